/**
 * One token bucket for each member of a BFT cluster, refilled by log time. A bucket holds the fuel of one second. A
 * command runs if anything is left and pays afterwards, so a bucket can be in debt.
 *
 * Some commands may overdraw an empty bucket. The overdraft is counted apart, so that no debt blocks them, and is
 * repaid first, so that it adds nothing to the rate.
 */
import { NitroError, faultyOf } from '../../base/index.ts'
import type { FuelOrder, FuelReport } from '../format/fuel-codec.ts'
import type { Makers } from './makers.ts'

/** By default, all members that may be Byzantine share a quarter of each second. */
const faultyFuelPerSecond = 250_000_000
const overdraftShare = 1 / 4
/** How long a member takes to earn one rare function type, if only one may be Byzantine, and how far it may be ahead. */
const rareTypes = { earnMs: 120_000, aheadMs: 14 * 24 * 3_600_000 } as const

export type Bucket = {
  readonly member: number
  /** What is missing from a full bucket. */
  used: number
  overdraft: number
  /** The log time until the member has earned the rare function types that it has deployed. */
  typesMs: number
}

export type StoredFuel = {
  readonly chosenRate: number | null
  readonly limitsAll: boolean
  readonly orders: number
  readonly refusesFounder?: true
  readonly buckets: readonly Bucket[]
}

export class Buckets {
  /** Whether all commands cost fuel, or only deploys and calls of modules. An upgrade must not slow a cluster down. */
  limitsAll = false
  private readonly makers: Makers
  /** The operator's choice; null for the default. */
  private chosenRate: number | null = null
  /** How many orders of the operator have been applied. */
  private orders = 0
  /** Set once the operators have changed. Voters still verify orders by the founding key, so that they all decide alike. */
  private refusesFounder = false
  private buckets: Bucket[] = []

  constructor(makers: Makers) {
    this.makers = makers
  }

  private get faulty(): number {
    return Math.max(0, faultyOf(this.makers.members.length))
  }

  /** The fuel of each member per second, which is also the size of its bucket; 0 for no limit. */
  get rate(): number {
    if (!this.makers.areRequired) return 0
    return this.chosenRate ?? (this.faulty === 0 ? 0 : Math.floor(faultyFuelPerSecond / this.faulty))
  }

  get overdraftMax(): number {
    return this.rate * overdraftShare
  }

  private earnedIn(ms: number): number {
    return Math.floor(this.rate / 1000) * ms
  }

  /** The bucket of the current entry's maker. */
  get current(): Bucket {
    const known = this.find(this.makers.current)
    if (known !== undefined) return known
    const bucket = { member: this.makers.current, used: 0, overdraft: 0, typesMs: 0 }
    this.buckets.push(bucket)
    return bucket
  }

  private find(id: number): Bucket | undefined {
    return this.buckets.find(({ member }) => member === id)
  }

  /** What a member has left, `laterMs` after the last entry; negative for a debt. */
  leftOf(member: number, laterMs = 0): number {
    const { used = 0, overdraft = 0 } = this.find(member) ?? {}
    return this.rate - Math.max(0, used + overdraft - this.earnedIn(Math.max(0, laterMs)))
  }

  /** Adds the fuel of so much log time, and forgets the buckets that are full. */
  refill(ms: number): void {
    if (ms === 0 || this.buckets.length === 0) return
    const earned = this.earnedIn(ms)
    for (const bucket of this.buckets) {
      const repaid = Math.min(bucket.overdraft, earned)
      bucket.overdraft -= repaid
      bucket.used = Math.max(0, bucket.used - (earned - repaid))
      bucket.typesMs = Math.max(0, bucket.typesMs - ms)
    }
    this.buckets = this.buckets.filter(({ used, overdraft, typesMs }) => used + overdraft + typesMs > 0)
  }

  /** Charges the current maker for rare function types (`modules/rare-types.ts`), whatever the rate. Throws `LimitExceeded`. */
  chargeRareTypes(count: number): void {
    const earnMs = rareTypes.earnMs * this.faulty
    const bucket = this.current
    if (bucket.typesMs + count * earnMs > rareTypes.aheadMs) {
      const details = { name: 'rareFunctionTypes', limit: Math.floor(rareTypes.aheadMs / earnMs) }
      throw new NitroError('LimitExceeded', '', { details })
    }
    bucket.typesMs += count * earnMs
  }

  /** Applies an order of the founding operator, whose signature the voters have verified. Throws `PermissionDenied`, `Conflict`. */
  obey({ number, rate }: FuelOrder): void {
    if (this.refusesFounder)
      throw new NitroError('PermissionDenied', 'the operators have changed, so the founding key sets no fuel', {
        details: { reason: 'operators' },
      })
    if (number !== this.orders + 1)
      throw new NitroError('Conflict', 'the rate of fuel has changed since this order was signed; sign it again')
    this.setRate(rate)
  }

  /** From now on, only a signed change sets the rate. */
  refuseFounder(): void {
    this.refusesFounder = true
  }

  /** Sets the rate, or the default for null, and fills all buckets. */
  setRate(rate: number | null): void {
    this.orders++
    this.chosenRate = rate
    this.limitsAll = true
    for (const bucket of this.buckets) Object.assign(bucket, { used: 0, overdraft: 0 })
  }

  report(laterMs: number): FuelReport {
    const { limitsAll, orders, rate } = this
    const members = this.makers.members.map(({ id, name }) => ({ name, left: Math.max(0, this.leftOf(id, laterMs)) }))
    return { rate, limitsAll, orders, members }
  }

  /** Undefined while there is nothing to store, as always on Raft. */
  get stored(): StoredFuel | undefined {
    const { chosenRate, limitsAll, orders, buckets } = this
    if (this.refusesFounder) return { chosenRate, limitsAll, orders, buckets, refusesFounder: true }
    return limitsAll || buckets.length > 0 ? { chosenRate, limitsAll, orders, buckets } : undefined
  }

  /** A cluster that is restored from a backup has other members and perhaps another operator, so it gets the defaults. */
  startAnew(): void {
    this.load(undefined)
    this.limitsAll = this.makers.areRequired
  }

  load(stored: StoredFuel | undefined): void {
    this.chosenRate = stored?.chosenRate ?? null
    this.limitsAll = stored?.limitsAll ?? false
    this.orders = stored?.orders ?? 0
    this.refusesFounder = stored?.refusesFounder === true
    this.buckets = stored?.buckets.map((bucket) => ({ ...bucket })) ?? []
  }
}
