/**
 * Limits how many signed frames a member checks in one turn of the event loop. Anybody may send frames, and one message
 * can hold enough of them to keep the thread busy with signatures for seconds. Connections whose frames wait take turns.
 */
import { NitroError } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { CommandOwner } from '../../wire/index.ts'

export interface FrameQueueSizes {
  readonly perTurn: number
  /** The frames that may wait, of one owner and of all. */
  readonly perOwner: number
  readonly waitingMax: number
}

const defaultSizes: FrameQueueSizes = { perTurn: 32, perOwner: 1024, waitingMax: 16_384 }

type Check = (command: Uint8Array, owner: CommandOwner, tag: number) => void

export class FrameQueue {
  private readonly scheduler: Scheduler
  private readonly check: Check
  private readonly sizes: FrameQueueSizes
  /** In the order in which the owners are served. */
  private readonly queues = new Map<CommandOwner, { readonly command: Uint8Array; readonly tag: number }[]>()
  private waiting = 0
  private checkedInTurn = 0

  constructor(scheduler: Scheduler, check: Check, sizes = defaultSizes) {
    this.scheduler = scheduler
    this.check = check
    this.sizes = sizes
  }

  add(command: Uint8Array, owner: CommandOwner, tag: number): void {
    const { perOwner, perTurn, waitingMax } = this.sizes
    if (this.waiting === 0 && this.checkedInTurn < perTurn) return this.run(command, owner, tag)
    const queue = this.queues.get(owner) ?? []
    // An owner's first frame is always taken, so that a few connections cannot keep all others out.
    if (queue.length >= perOwner || (this.waiting >= waitingMax && queue.length > 0))
      return owner.failed(tag, new NitroError('Overloaded', `${this.waiting} signed frames are already waiting`))
    queue.push({ command, tag })
    this.queues.set(owner, queue)
    this.waiting++
  }

  private run(command: Uint8Array, owner: CommandOwner, tag: number): void {
    if (this.checkedInTurn++ === 0) this.scheduler.endOfTurn(this.nextTurn)
    this.check(command, owner, tag)
  }

  private readonly nextTurn = (): void => {
    this.checkedInTurn = 0
    for (const [owner, queue] of this.queues) {
      if (this.checkedInTurn >= this.sizes.perTurn) return
      const next = queue.shift()
      this.queues.delete(owner)
      if (queue.length > 0) this.queues.set(owner, queue)
      this.waiting--
      if (next !== undefined) this.run(next.command, owner, next.tag)
    }
  }
}
