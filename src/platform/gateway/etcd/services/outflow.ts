/**
 * The send queue of an etcd watch stream. Messages wait while a slow client's buffer is full, and when the time budget
 * of this event loop turn is spent: an event that a thousand watchers see is a thousand messages, and the node must
 * stay responsive, above all to its peers. Queued messages are not encoded yet, and all watchers of an event share its
 * data.
 */
import type { SharedTurns } from '../../../../../base/index.ts'
import type { StreamCall } from '../rpc/call.ts'

/** The outgoing messages of one stream. */
export class Outflow {
  private readonly call: StreamCall<never>
  private readonly turns: SharedTurns
  private readonly waiting: (() => void)[] = []

  constructor(call: StreamCall<never>, turns: SharedTurns) {
    this.call = call
    this.turns = turns
  }

  /** Calls `send` after all earlier entries; immediately if nothing holds it back. */
  push(tell: () => void): void {
    this.waiting.push(tell)
    if (this.waiting.length === 1) this.flow()
  }

  private flow(): void {
    const { call, turns, waiting } = this
    let told = 0
    while (told < waiting.length && !call.isFull && turns.hasTime) waiting[told++]?.()
    waiting.splice(0, told)
    if (waiting.length === 0) return
    const goOn = (): void => this.flow()
    if (call.isFull) call.drained(goOn)
    else turns.later(goOn)
  }
}
