/**
 * Whether the cluster answers. Watches survive the loss of all nodes in silence, so while services are followed, a small read asks every
 * few seconds. It goes through the leader: a node that is cut off from the others would go on to tell what it knows.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import type { SourcePorts } from './discovery.ts'
import { servicesPrefix } from './entry.ts'

const askMs = 3_000
const answerMs = 2_000

/** The parts of a node or client that are asked. */
interface Asked {
  readonly store: Store
  readonly endpoint?: string
}

export class Vitality {
  private readonly state: Asked
  private readonly ports: Pick<SourcePorts, 'clock' | 'scheduler' | 'namespace'>
  private timer: Timer | undefined
  private isSilent = false
  /** When the cluster last answered. */
  private answeredMs: number

  constructor(state: Asked, ports: Pick<SourcePorts, 'clock' | 'scheduler' | 'namespace'>) {
    this.state = state
    this.ports = ports
    this.answeredMs = ports.clock.monotonicMs()
  }

  /** For how long the cluster has been silent, in milliseconds; undefined while it answers. */
  get silentMs(): number | undefined {
    // A client without a connection knows it before any read has failed.
    const isSilent = this.isSilent || this.state.endpoint === ''
    return isSilent ? this.ports.clock.monotonicMs() - this.answeredMs : undefined
  }

  start(): void {
    this.timer ??= this.ports.scheduler.after(askMs, () => void this.ask())
  }

  /** Something came from the cluster. */
  answered(): void {
    this.answeredMs = this.ports.clock.monotonicMs()
    this.isSilent = false
  }

  private async ask(): Promise<void> {
    const { timer } = this
    try {
      await this.state.store.get(servicesPrefix(this.ports.namespace), { timeoutMs: answerMs })
      this.answered()
    } catch (error) {
      // A refusal is an answer, too.
      if (isNitroError(error) && !error.retryable && error.code !== 'Closed') this.answered()
      else this.isSilent = true
    }
    if (this.timer !== timer) return
    this.timer = undefined
    this.start()
  }

  stop(): void {
    this.timer?.cancel()
    this.timer = undefined
  }
}
