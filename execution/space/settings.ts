/** The replicated settings of a cluster: the values that were chosen in the log, over the defaults from `limits`. */
import { settingNames } from '../format/cluster-codec.ts'
import type { CheckedChanges, ClusterSettings } from '../format/cluster-codec.ts'
import { documentBytesRange } from '../format/document-sizes-codec.ts'
import { defaultLimits, maxValueBytes } from '../format/limits.ts'
import type { MachineLimits } from '../format/limits.ts'
import { moduleLimits } from '../format/module-codec.ts'

/** The default bound of a new cluster's history. */
const newHistoryBytes = 256 * 1024 * 1024

export type StoredSettings = {
  /** `null` marks a setting that was reset, which a member's initial settings must not set again. */
  readonly chosen: CheckedChanges
  /** 0 in a cluster that is older than its settings, so that an upgrade discards no history. */
  readonly defaultHistoryBytes: number
  /** Absent in a cluster that is older than its settings. It holds only without `limits`. */
  readonly defaultValueBytes?: number
}

export class Settings {
  /** The values in force. */
  values: ClusterSettings
  /** Undefined as long as nothing differs from `limits`. */
  stored: StoredSettings | undefined
  /** The limits that handlers check. `valueBytes`, `leaseKeys` and `transactionKeys` follow their settings. */
  readonly limits: { -readonly [Name in keyof MachineLimits]: number }
  /** The limits as they are without settings. */
  readonly givenLimits: MachineLimits
  private readonly defaults: ClusterSettings
  private readonly hasOwnLimits: boolean

  constructor(limits: MachineLimits) {
    const { historyRevisions, historyMs, valueBytes } = limits
    this.limits = { ...limits }
    this.givenLimits = limits
    this.hasOwnLimits = Object.entries(limits).some(([name, value]) => value !== Reflect.get(defaultLimits, name))
    this.defaults = {
      quotaBytes: 0,
      quotaKeys: 0,
      historyRevisions,
      historyMs,
      historyBytes: 0,
      valueBytes,
      moduleFuel: moduleLimits.fuel,
      documentBytes: documentBytesRange.usual,
      leaseKeys: limits.leaseKeys,
      transactionKeys: limits.transactionKeys,
      previousBytes: limits.rangeBytes,
    }
    this.values = this.defaults
  }

  /** False in a cluster that was founded by release 0.2.0 or earlier. */
  get hasDefaultsOfNewCluster(): boolean {
    return this.stored?.defaultValueBytes !== undefined
  }

  /** The settings that have ever been set or reset. */
  get chosen(): CheckedChanges {
    return this.stored?.chosen ?? {}
  }

  /**
   * Bounds the history of a new cluster by bytes, unless `limits` asks for more history than usual. Without `limits`,
   * values may be as large as etcd's.
   */
  useDefaultsOfNewCluster(): void {
    if (this.defaults.historyRevisions > defaultLimits.historyRevisions) return
    this.load({ chosen: this.chosen, defaultHistoryBytes: newHistoryBytes, defaultValueBytes: maxValueBytes })
  }

  change(changes: CheckedChanges): void {
    this.load({ defaultHistoryBytes: 0, ...this.stored, chosen: { ...this.chosen, ...changes } })
  }

  load(stored: StoredSettings): void {
    const values = { ...this.defaults, historyBytes: stored.defaultHistoryBytes }
    if (!this.hasOwnLimits) values.valueBytes = stored.defaultValueBytes ?? values.valueBytes
    for (const name of settingNames) values[name] = stored.chosen[name] ?? values[name]
    this.stored = stored
    this.values = values
    this.limits.valueBytes = values.valueBytes
    this.limits.leaseKeys = values.leaseKeys
    this.limits.transactionKeys = values.transactionKeys
  }
}
