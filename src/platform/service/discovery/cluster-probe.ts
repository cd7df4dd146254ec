/**
 * Probes whether the cluster is reachable, so that instance lists can be marked stale. A watch reports no error when
 * all nodes are down, so a small read is sent every few seconds while services are watched. The read is linearizable,
 * because a partitioned node would keep serving local reads.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import type { SourcePorts } from './discovery.ts'
import { servicesPrefix } from './entry.ts'

const probeIntervalMs = 3_000
const probeTimeoutMs = 2_000

/** The parts of a node or client that the probe uses. */
interface ProbeTarget {
  readonly store: Store
  readonly endpoint?: string
}

export class ClusterProbe {
  private readonly state: ProbeTarget
  private readonly ports: Pick<SourcePorts, 'clock' | 'scheduler' | 'namespace'>
  private timer: Timer | undefined
  private isSilent = false
  /** When the cluster last answered. */
  private answeredMs: number

  constructor(state: ProbeTarget, ports: Pick<SourcePorts, 'clock' | 'scheduler' | 'namespace'>) {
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
    this.timer ??= this.ports.scheduler.after(probeIntervalMs, () => void this.probe())
  }

  /** Records a response from the cluster. */
  answered(): void {
    this.answeredMs = this.ports.clock.monotonicMs()
    this.isSilent = false
  }

  private async probe(): Promise<void> {
    const { timer } = this
    try {
      await this.state.store.get(servicesPrefix(this.ports.namespace), { timeoutMs: probeTimeoutMs })
      this.answered()
    } catch (error) {
      // A rejection also proves that the cluster is reachable.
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
