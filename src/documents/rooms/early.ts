/**
 * Buffers and retries document updates that a cluster member relayed before their dependencies arrived from the log.
 * Their writer may have left, so they might never be offered again.
 */
import type { Scheduler, Timer } from '../../../base/index.ts'
import { toldBytesMax } from '../../../net/gossip/codec.ts'
import type { Tell } from '../../../net/gossip/codec.ts'

const gapMs = 250
const triesMax = 20

export class Early {
  private readonly scheduler: Scheduler
  private readonly hear: (tell: Tell) => void
  private readonly tries = new WeakMap<Tell, number>()
  private readonly held: Tell[] = []
  private bytes = 0
  private timer: Timer | undefined

  constructor(scheduler: Scheduler, hear: (tell: Tell) => void) {
    this.scheduler = scheduler
    this.hear = hear
  }

  hold(tell: Tell): void {
    const tries = this.tries.get(tell) ?? 0
    if (tries === triesMax || this.bytes > toldBytesMax) return
    this.tries.set(tell, tries + 1)
    this.held.push(tell)
    this.bytes += tell.bytes.length
    this.timer ??= this.scheduler.after(gapMs, () => {
      this.timer = undefined
      this.bytes = 0
      for (const one of this.held.splice(0)) this.hear(one)
    })
  }

  close(): void {
    this.timer?.cancel()
  }
}
