/**
 * Whether the registry can be believed. Apps give their leases up while the cluster has no majority. When that comes back, an app that is
 * slow to reach it again loses its entries, although it runs.
 */
import { runsInKey } from '../../../runner/codec.ts'
import { atMost, pause } from '../../../../waiting/index.ts'
import type { GatewayPorts } from './ports.ts'

/** Well below the ten seconds that an entry lasts. */
const beatMs = 2_000
/** Apps try at least every five seconds to get back. */
const recoveryMs = 10_000

export class Pulse {
  /** From when the cluster is silent until its apps have had time to come back. */
  isShaken = false

  /** `calmed` is called when `isShaken` has become false. */
  constructor(ports: GatewayPorts, signal: AbortSignal, calmed: () => void) {
    void this.feel(ports, signal, calmed)
  }

  private async feel(
    { client, clock, scheduler }: GatewayPorts,
    signal: AbortSignal,
    calmed: () => void,
  ): Promise<void> {
    let silentAtMs = 0
    for (;;) {
      await pause(scheduler, beatMs, signal)
      if (signal.aborted) return
      if (!(await atMost(scheduler, beatMs, client.store.get(runsInKey, { timeoutMs: beatMs, signal })))) {
        silentAtMs = clock.monotonicMs()
        this.isShaken = true
      } else if (this.isShaken && clock.monotonicMs() - silentAtMs >= recoveryMs) {
        this.isShaken = false
        calmed()
      }
    }
  }
}
