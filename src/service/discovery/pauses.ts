/** Pauses between attempts that fail. */
import { fraction } from '../../../base/index.ts'
import { pause } from '../../sync/index.ts'
import type { SourcePorts } from './discovery.ts'

const pauseMsMin = 100
const pauseMsMax = 5_000

/** Pauses that double, and differ between processes, so that they do not all come back at once. */
export class Pauses {
  private readonly ports: Pick<SourcePorts, 'scheduler' | 'random'>
  private nextMs = pauseMsMin

  constructor(ports: Pick<SourcePorts, 'scheduler' | 'random'>) {
    this.ports = ports
  }

  /** Resolves after the next pause, or at once when the signal aborts. */
  wait(signal: AbortSignal): Promise<void> {
    const pauseMs = this.nextMs * (0.5 + fraction(this.ports.random) / 2)
    this.nextMs = Math.min(this.nextMs * 2, pauseMsMax)
    return pause(this.ports.scheduler, pauseMs, signal)
  }

  /** It worked: the next pause is short again. */
  reset(): void {
    this.nextMs = pauseMsMin
  }
}
