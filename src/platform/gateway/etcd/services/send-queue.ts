/**
 * The send queue of an etcd watch stream. Messages wait while a slow client's buffer is full, and when the time budget
 * of this event loop turn is spent: an event that a thousand watchers see is a thousand messages, and the node must
 * stay responsive, above all to its peers. Queued messages are not encoded yet, and all watchers of an event share its
 * data.
 */
import type { TurnBudget } from '../../../../../base/index.ts'
import type { StreamCall } from '../rpc/call.ts'

/** The outgoing messages of one stream. */
export class SendQueue {
  private readonly call: StreamCall<never>
  private readonly budget: TurnBudget
  private readonly waiting: (() => void)[] = []

  constructor(call: StreamCall<never>, budget: TurnBudget) {
    this.call = call
    this.budget = budget
  }

  /** Calls `send` after all earlier entries; immediately if nothing holds it back. */
  push(send: () => void): void {
    this.waiting.push(send)
    if (this.waiting.length === 1) this.flow()
  }

  private flow(): void {
    const { call, budget, waiting } = this
    let sent = 0
    while (sent < waiting.length && !call.isFull && budget.hasTime) waiting[sent++]?.()
    waiting.splice(0, sent)
    if (waiting.length === 0) return
    const goOn = (): void => this.flow()
    if (call.isFull) call.drained(goOn)
    else budget.later(goOn)
  }
}
