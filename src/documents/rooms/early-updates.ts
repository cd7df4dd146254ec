/**
 * Buffers and retries document updates that a cluster member relayed before their dependencies arrived from the log.
 * Their writer may have left, so they might never be offered again.
 */
import type { Scheduler, Timer } from '../../../base/index.ts'
import { roomPayloadBytesMax } from '../../../net/gossip/codec.ts'
import type { TellMessage } from '../../../net/gossip/codec.ts'

const gapMs = 250
const triesMax = 20

export class EarlyUpdates {
  private readonly scheduler: Scheduler
  private readonly receive: (tell: TellMessage) => void
  private readonly tries = new WeakMap<TellMessage, number>()
  private readonly held: TellMessage[] = []
  private bytes = 0
  private timer: Timer | undefined

  constructor(scheduler: Scheduler, receive: (tell: TellMessage) => void) {
    this.scheduler = scheduler
    this.receive = receive
  }

  hold(tell: TellMessage): void {
    const tries = this.tries.get(tell) ?? 0
    if (tries === triesMax || this.bytes > roomPayloadBytesMax) return
    this.tries.set(tell, tries + 1)
    this.held.push(tell)
    this.bytes += tell.bytes.length
    this.timer ??= this.scheduler.after(gapMs, () => {
      this.timer = undefined
      this.bytes = 0
      for (const one of this.held.splice(0)) this.receive(one)
    })
  }

  close(): void {
    this.timer?.cancel()
  }
}
