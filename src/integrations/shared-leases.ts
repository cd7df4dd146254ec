/**
 * Lets keys with close deadlines share a lease. Their values carry the exact deadline, so the lease only has to clean up.
 *
 * Deadlines fall into buckets, which are at most a twentieth of the time to live wide. The first write of a bucket adds that width to
 * its time to live, and the next ones attach their keys to its automatic lease. So a lease ends after each deadline of its bucket,
 * by at most two widths.
 */
import { type Clock, isNitroError } from '../../base/index.ts'
import type { Condition, Store, WriteOptions } from '../api/index.ts'
import { LeaseSharing, key as keyTest, put, range, timeOf } from '../store/index.ts'
import { Pacer } from '../waiting/index.ts'
import { isUnreachable } from './call-timeout.ts'
import { leaseMs } from './expiry.ts'

export interface ExpiringWrite {
  readonly key: string
  readonly text: string
  /** Within the bounds of a lease. */
  readonly ttlMs: number
  /** A narrower bucket than usual, for a value that carries no deadline. It must be a power of two. */
  readonly widthMs?: number
  readonly conditions?: readonly Condition[]
  /** Whether the key is written if the conditions hold, or unless they do. */
  readonly when?: 'if' | 'unless'
}

interface Written {
  readonly revision: number
  /** Only if it was asked for. */
  readonly lease?: number | undefined
}

interface SharedLease {
  readonly firstWrite: Promise<Written | undefined>
  /** When that write was sent, by the monotonic clock. */
  readonly sentMs: number
  readonly ttlMs: number
  id: number | undefined
  writes: number
}

/** A write that waits for the first one shares its timeout, so it must have begun at about the same time. */
const joinMsMax = 100

/** The lease may be gone, be full, have a key of another user, or be longer than the cluster allows. Nothing was written then. */
const refusals = new Set<string>(['LeaseNotFound', 'LimitExceeded', 'PermissionDenied', 'InvalidArgument'])

export class SharedLeases {
  readonly #store: Store
  readonly #sharing: LeaseSharing
  readonly #writesMax: number
  readonly #bucketsMax: number
  readonly #clock: Clock
  readonly #pacer: Pacer
  /** By the middle of the bucket, which differs between widths because they are powers of two. The oldest lease comes first. */
  readonly #leases = new Map<number, SharedLease>()
  #revision = 0
  #isWriteOnly = false

  /** The README gives the reasons for the number of writes that share a lease. */
  constructor(store: Store, writesMax: number = 1000, bucketsMax: number = 256) {
    const time = timeOf(store)
    this.#store = store
    this.#clock = time.clock
    this.#pacer = new Pacer(time)
    this.#sharing = new LeaseSharing(store, time.clock)
    this.#writesMax = writesMax
    this.#bucketsMax = bucketsMax
  }

  /** Resolves with undefined if the conditions prevent the write. It may be sent late or repeatedly. */
  async write(write: ExpiringWrite): Promise<Written | undefined> {
    const isSafe = this.#sharing.isSafe()
    if (isSafe !== true && !(await isSafe)) return this.writeAlone(write)
    let denials = 0
    for (let attempt = 0; attempt < 2 && !this.#isWriteOnly; attempt++) {
      const widthMs = write.widthMs ?? 2 ** Math.floor(Math.log2(write.ttlMs / 20))
      const bucket = (Math.floor((this.#clock.wallMs() + write.ttlMs) / widthMs) + 0.5) * widthMs
      const joined = this.#join(bucket, write.ttlMs)
      const lease = joined ?? this.#begin(bucket, write, leaseMs(write.ttlMs + widthMs))
      try {
        if (joined === undefined) return await lease.firstWrite
        const id = lease.id ?? (await this.#awaitId(lease))
        if (id !== undefined) return await this.#attach(write, id)
      } catch (error) {
        if (!isNitroError(error) || !refusals.has(error.code)) throw error
        if (error.code === 'PermissionDenied' && joined === undefined) denials++
        this.#forget(bucket, lease)
      }
    }
    const written = await this.writeAlone(write)
    // A client that may not read its keys cannot learn their leases.
    if (denials === 2) this.#isWriteOnly = true
    return written
  }

  /** Sends the write at once, with a lease of its own. */
  async writeAlone(write: ExpiringWrite): Promise<Written | undefined> {
    return this.#send(write, { ttlMs: write.ttlMs })
  }

  #join(bucket: number, ttlMs: number): SharedLease | undefined {
    const lease = this.#leases.get(bucket)
    if (lease === undefined || lease.writes >= this.#writesMax) return undefined
    const ageMs = this.#clock.monotonicMs() - lease.sentMs
    // The bucket alone would mislead after the wall clock was set back.
    if (ageMs + ttlMs > lease.ttlMs || (lease.id === undefined && ageMs > joinMsMax)) return undefined
    lease.writes++
    return lease
  }

  #begin(bucket: number, write: ExpiringWrite, ttlMs: number): SharedLease {
    const sentMs = this.#clock.monotonicMs()
    const firstWrite = this.#transact(write, { ttlMs }, true)
    const lease: SharedLease = { firstWrite, sentMs, ttlMs, id: undefined, writes: 1 }
    const settle = (written?: Written): void => {
      lease.id = written?.lease
      if (written === undefined) this.#forget(bucket, lease)
      else this.#revision = Math.max(this.#revision, written.revision)
    }
    firstWrite.then(settle, () => settle())
    this.#leases.delete(bucket)
    this.#leases.set(bucket, lease)
    if (this.#leases.size > this.#bucketsMax) this.#leases.delete(this.#leases.keys().next().value as number)
    return lease
  }

  #forget(bucket: number, lease: SharedLease): void {
    if (this.#leases.get(bucket) === lease) this.#leases.delete(bucket)
  }

  async #awaitId(lease: SharedLease): Promise<number | undefined> {
    const failure = await lease.firstWrite.catch((error: unknown) => error)
    await this.#pacer.turn()
    if (isUnreachable(failure)) throw failure
    return lease.id
  }

  /**
   * A restore makes another cluster, which old clients refuse and which skips the ids that were given out. But a cluster whose disks
   * were set back gives an id out again, perhaps to a lock. Its revisions show that, and the key then leaves the lease.
   */
  async #attach(write: ExpiringWrite, lease: number): Promise<Written | undefined> {
    const before = this.#revision
    const written = await this.#send(write, { lease })
    if (written === undefined) return undefined
    this.#revision = Math.max(this.#revision, written.revision)
    if (written.revision > before) return written
    this.#leases.clear()
    this.#revision = written.revision
    const conditions = [keyTest(write.key).mod.eq(written.revision)]
    return (await this.writeAlone({ ...write, when: 'if', conditions })) ?? written
  }

  #send(write: ExpiringWrite, expiry: WriteOptions): Promise<Written | undefined> {
    return write.conditions ? this.#transact(write, expiry, false) : this.#store.put(write.key, write.text, expiry)
  }

  async #transact(write: ExpiringWrite, expiry: WriteOptions, readsLease: boolean): Promise<Written | undefined> {
    const { key, text, conditions = [], when = 'if' } = write
    const reads = readsLease ? [range({ start: key, end: `${key}\0`, keysOnly: true })] : []
    const ops = [put(key, text, expiry), ...reads] as const
    const txn = this.#store.txn().if(...conditions)
    const { succeeded, revision, results } = await (when === 'if' ? txn.then(...ops) : txn.else(...ops)).commit()
    return succeeded === (when === 'if') ? { revision, lease: results[1]?.entries[0]?.lease } : undefined
  }
}
