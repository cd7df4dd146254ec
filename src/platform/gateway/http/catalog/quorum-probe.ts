/**
 * Probes the cluster's quorum, to decide whether the HTTP gateway can trust the service registry. Apps give up their
 * leases while there is no quorum. When it returns, an app that is slow to reconnect loses its registry entries
 * although it is still running.
 */
import { runsInKey } from '../../../runner/codec.ts'
import { atMost, pause } from '../../../../waiting/index.ts'
import type { GatewayPorts } from './ports.ts'

/** Well below the ten-second TTL of a registry entry. */
const probeIntervalMs = 2_000
/** Apps try to reconnect at least every five seconds. */
const recoveryMs = 10_000

export class QuorumProbe {
  /** True from a failed probe until apps have had time to register again. */
  isRegistryUnreliable = false

  /** `recovered` is called when `isRegistryUnreliable` becomes false. */
  constructor(ports: GatewayPorts, signal: AbortSignal, recovered: () => void) {
    void this.run(ports, signal, recovered)
  }

  private async run(
    { client, clock, scheduler }: GatewayPorts,
    signal: AbortSignal,
    recovered: () => void,
  ): Promise<void> {
    let silentAtMs = 0
    for (;;) {
      await pause(scheduler, probeIntervalMs, signal)
      if (signal.aborted) return
      if (
        !(await atMost(scheduler, probeIntervalMs, client.store.get(runsInKey, { timeoutMs: probeIntervalMs, signal })))
      ) {
        silentAtMs = clock.monotonicMs()
        this.isRegistryUnreliable = true
      } else if (this.isRegistryUnreliable && clock.monotonicMs() - silentAtMs >= recoveryMs) {
        this.isRegistryUnreliable = false
        recovered()
      }
    }
  }
}
