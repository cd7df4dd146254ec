/** The client through which faults change the settings of the cluster. */
import { isNitroError } from '../../../base/index.ts'
import type { SettingChanges } from '../../../execution/index.ts'
import type { ClusterClient } from '../../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from '../cluster/cluster.ts'

/** Longer than a run. A change that was given up could take effect after the one that undoes it. */
const patientMs = 1_000_000
const retryMs = 500

/** Makes changes one after the other, and repeats each until it is acknowledged. */
export class SettingsClient {
  private readonly cluster: Cluster
  private readonly laterNodes: readonly string[]
  private readonly queue: SettingChanges[] = []
  private process: ClusterClient | undefined

  /** `laterNodes` may be added during the run. */
  constructor(cluster: Cluster, laterNodes: readonly string[]) {
    this.cluster = cluster
    this.laterNodes = laterNodes
  }

  get isIdle(): boolean {
    return this.queue.length === 0
  }

  change(changes: SettingChanges): void {
    this.process ??= this.cluster.client('settings', this.laterNodes)
    if (this.queue.push(changes) === 1) void this.work(this.process)
  }

  liftQuotas(): void {
    if (this.process !== undefined) this.change({ quotaBytes: null, quotaKeys: null })
  }

  private async work(process: ClusterClient): Promise<void> {
    for (let [changes] = this.queue; changes !== undefined; [changes] = this.queue) {
      try {
        const client = await process.connect()
        await client.admin.configure(changes, { timeoutMs: patientMs }).finally(() => void client.close())
        this.queue.shift()
      } catch (error) {
        if (!isNitroError(error)) throw error
        await new Promise<void>((resolve) => process.life.scheduler.after(retryMs, resolve))
      }
    }
  }
}
