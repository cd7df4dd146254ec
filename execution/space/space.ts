/**
 * Decides whether the state may grow. It measures the state in a way that is equal on all members, and refuses a command
 * that would exceed a quota, or that writes while a member which the cluster needs is short of disk or memory.
 * Coordination, and methods that work off a backlog, go on within their allowances.
 */
import { NitroError } from '../../base/index.ts'
import type { Usage } from '../format/cluster-codec.ts'
import { lackOfSpace } from '../format/error-messages.ts'
import { backlogAllowanceFlag } from '../format/flags.ts'
import { decodeResult, explainedResult, okStatus } from '../format/result.ts'
import { auditStream } from '../format/stream-event-codec.ts'
import { Allowance, backlogAllowanceOf, defaultBacklogFloors, shares } from './allowance.ts'
import type { BacklogFloors } from './allowance.ts'
import { describeConsumers } from './consumers.ts'
import { footprintOf } from './footprint.ts'
import type { Footprint, MeasuredParts } from './footprint.ts'
import { Growth, itemBytes } from './growth.ts'
import { QuotaAlarm } from './quota-alarm.ts'
import type { Settings } from './settings.ts'
import { Shortages } from './shortages.ts'

const measures = [
  ['quotaBytes', 'bytes'],
  ['quotaKeys', 'keys'],
] as const

export class Space {
  readonly shortages: Shortages = new Shortages()
  readonly allowance: Allowance = new Allowance()
  readonly alarms: Readonly<Record<'quotaBytes' | 'quotaKeys', QuotaAlarm>> = {
    quotaBytes: new QuotaAlarm(),
    quotaKeys: new QuotaAlarm(),
  }
  /** Whether `backlogAllowanceFlag` is on. */
  hasBacklogAllowance = (): boolean => false
  private readonly parts: MeasuredParts
  private readonly settings: Settings
  private readonly floors: BacklogFloors

  constructor(parts: MeasuredParts, settings: Settings, floors: BacklogFloors = defaultBacklogFloors) {
    this.floors = floors
    this.parts = parts
    this.settings = settings
  }

  get bytes(): number {
    const { state, documents, streams, leases } = this.parts
    return state.bytes + documents.bytes + this.eventBytes + (streams.count + leases.chargedCount) * itemBytes
  }

  /** While signatures are required, the audit stream is left out, because a single member can fill it. */
  private get eventBytes(): number {
    const { state, streams } = this.parts
    return streams.bytes - (state.boundsUnsigned() ? (streams.find(auditStream)?.bytes ?? 0) : 0)
  }

  get keys(): number {
    const { state, documents, streams, leases } = this.parts
    return state.index.size + documents.count + streams.count + leases.chargedCount
  }

  get historyBytes(): number {
    const { state, documents } = this.parts
    return state.history.bytes + state.short.history.bytes + (documents.state?.history.bytes ?? 0)
  }

  /** The compact revision that would leave half of the larger history of keys, but at most `revisionMax`. */
  revisionToHalveHistory(revisionMax: number): number {
    const { histories, revision } = this.parts.state
    const history = histories.reduce((a, b) => (b.bytes > a.bytes ? b : a))
    return history.revisionForSize(history.bytes / 2, Math.min(revisionMax, revision))
  }

  get kinds(): Usage['kinds'] {
    const { state, documents, streams, leases } = this.parts
    return {
      keys: { count: state.index.size, bytes: state.bytes },
      documents: { count: documents.count, bytes: documents.bytes },
      streams: { count: streams.count, bytes: this.eventBytes + streams.count * itemBytes },
      leases: { count: leases.chargedCount, bytes: leases.chargedCount * itemBytes },
    }
  }

  /** The memory that the state takes on this node. */
  get footprint(): Footprint {
    return footprintOf(this.parts)
  }

  /** Whether a shortage asks for the room of orphaned leases, and some are left. */
  get hasOrphansToEnd(): boolean {
    const { leases, state } = this.parts
    return this.shortages.reclaimed === 'leases' && leases.stored.orphaned.size > 0 && state.hasReclaimingFlag()
  }

  /** A sentence that says what takes a resource. */
  consumersOf(resource: unknown): string {
    return describeConsumers(this, this.parts, resource)
  }

  /** Returns the caller's copy of a result `NoSpace`, which says what takes the room; undefined for any other result. */
  explained(result: Uint8Array): Uint8Array | undefined {
    if (result[0] === okStatus || !this.isLimited) return undefined
    const decoded = decodeResult(result)
    if (decoded.ok || decoded.error.code !== 'NoSpace') return undefined
    const { error } = decoded
    return explainedResult(error, lackOfSpace(error.details, this.consumersOf(error.details['resource'])))
  }

  /** The quotas whose alarm is raised. */
  get reachedQuotas(): ('quotaBytes' | 'quotaKeys')[] {
    const used = { quotaBytes: this.bytes, quotaKeys: this.keys }
    return (['quotaBytes', 'quotaKeys'] as const).filter((name) =>
      this.alarms[name].isRaised(used[name], this.settings.values[name]),
    )
  }

  get usage(): Omit<Usage, 'kinds'> {
    return { bytes: this.bytes, keys: this.keys, historyBytes: this.historyBytes, shortages: this.shortages.all }
  }

  /** Whether a command can be refused for lack of room. */
  get isLimited(): boolean {
    const { quotaBytes, quotaKeys } = this.settings.values
    return quotaBytes !== 0 || quotaKeys !== 0 || this.shortages.blocking !== undefined
  }

  /** Begins to count the growth of a command. Returns undefined if nothing limits it, so that nothing is counted. */
  growth(mayExceedQuota = false): Growth | undefined {
    if (!this.isLimited) return undefined
    return new Growth(this.parts.state, this.parts.leases.stored, (growth) => this.admit(growth, mayExceedQuota))
  }

  /** Whether no byte of data could be added. */
  get isFull(): boolean {
    const { quotaBytes } = this.settings.values
    return this.shortages.blocking !== undefined || (quotaBytes !== 0 && this.bytes >= quotaBytes)
  }

  /** Makes a change that is never refused, and leaves coordination as much of its allowance as it had. */
  exempt<T>(change: () => T): T {
    const { allowance, bytes, keys, historyBytes } = this
    const result = change()
    allowance.shift('bytes', this.bytes - bytes)
    allowance.shift('keys', this.keys - keys)
    allowance.shift('bytesWithHistory', this.bytes + this.historyBytes - bytes - historyBytes)
    return result
  }

  /** Renews the allowance where there is room again. Called for each entry. */
  renewAllowance(): void {
    const { allowance } = this
    if (allowance.baselines === undefined || this.shortages.blocking !== undefined) return
    const { quotaBytes, quotaKeys } = this.settings.values
    allowance.renew('bytesWithHistory')
    if (quotaBytes === 0 || this.bytes <= quotaBytes) allowance.renew('bytes')
    if (quotaKeys === 0 || this.keys <= quotaKeys) allowance.renew('keys')
  }

  private admit(growth: Growth, mayExceedQuota: boolean): void {
    const { blocking } = this.shortages
    if (blocking !== undefined && !this.passesShortage(growth)) {
      throw new NitroError('NoSpace', '', { details: { resource: blocking.resource, member: blocking.member } })
    }
    if (mayExceedQuota) return this.admitMarked({ bytes: growth.writtenBytes - growth.freedBytes, keys: growth.keys })
    this.checkQuota('quotaBytes', 'bytes', growth.writtenBytes - growth.freedBytes, growth.share)
    this.checkQuota('quotaKeys', 'keys', growth.keys, growth.share)
  }

  /** The quotas' alarms are left alone, because they tell whether other writes fit. */
  private admitMarked(growth: Readonly<Record<'bytes' | 'keys', number>>): void {
    const isOn = this.hasBacklogAllowance()
    const quotas = measures.flatMap(([resource, measure]) => {
      const [limit, needed] = [this.settings.values[resource], growth[measure]]
      if (limit === 0 || needed <= 0) return []
      const [used, allowance] = [this[measure], isOn ? backlogAllowanceOf(limit, this.floors[measure]) : 0]
      if (used + needed <= limit + allowance) return { measure, ceiling: limit + allowance }
      const details = { resource, limit, used, needed, ...(isOn ? { allowance } : { flag: backlogAllowanceFlag }) }
      throw new NitroError('NoSpace', '', { details })
    })
    // Locks keep their own allowance. The ceiling keeps turns of growth and deletion from raising it without end.
    for (const { measure, ceiling } of quotas) this.allowance.shift(measure, growth[measure], ceiling)
  }

  private passesShortage({ writtenBytes, freedBytes, keys, share }: Growth): boolean {
    // Freed bytes stay on the disk for a while. If each rewrite at least halves a value, all rewrites together take less than its size.
    if (freedBytes > 0 && freedBytes >= 2 * writtenBytes) return true
    const { allowance, bytes } = this
    return (
      allowance.admits('bytes', share, bytes, writtenBytes - freedBytes) &&
      allowance.admits('keys', share, this.keys, keys) &&
      allowance.admits('bytesWithHistory', share, bytes + this.historyBytes, writtenBytes)
    )
  }

  private checkQuota(
    resource: 'quotaBytes' | 'quotaKeys',
    measure: 'bytes' | 'keys',
    needed: number,
    share: number,
  ): void {
    if (needed <= 0) return
    const limit = this.settings.values[resource]
    const used = this[measure]
    if (share === shares.data) this.alarms[resource].attempted(used, needed, limit)
    if (limit === 0 || used + needed <= limit || this.allowance.admits(measure, share, used, needed)) return
    throw new NitroError('NoSpace', '', { details: { resource, limit, used, needed } })
  }
}
