/**
 * Copies the keys and leases of a cluster into an empty etcd, as of one revision. Keys without a lease go first and the
 * shortest leases last, because nobody renews a lease in etcd until the clients have moved.
 */
import { NitroError, isNitroError, latin1 } from '../../../../../base/index.ts'
import { EtcdLeaseIds, etcdLeaseIdsKey } from '../../../../../execution/format/etcd-lease-codec.ts'
import { rpcCodes } from '../../../../../net/grpc/index.ts'
import type { Entry, Leases, Store, TimeToLive } from '../../../../api/index.ts'
import type { Encodable } from '../schema/index.ts'
import { storeToEtcd } from '../schema/revision.ts'
import { secondsOf } from '../services/renewals.ts'
import { EtcdClient } from './etcd-client.ts'
import type { EtcdClientOptions } from './etcd-client.ts'

/** What fits a transaction under etcd's default limits. */
const batch = { keys: 128, bytes: 1 << 20 } as const
const leasesAtOnce = 16
const allKeys = { key: Uint8Array.of(0), range_end: Uint8Array.of(0), count_only: true }

export interface CopySource {
  readonly store: Store
  readonly leases: Leases
}

export interface CopyOptions extends EtcdClientOptions {
  /** Whether etcd may be at a lower revision than the cluster. */
  readonly allowOlderRevisions?: boolean | undefined
  /** Gets the share of the keys that are copied. It is first called when etcd has passed the checks. */
  readonly onProgress?: (share: number) => void
}

export interface CopyResult {
  readonly keys: number
  readonly leases: number
  /** The keys that were left out because their leases ended during the copy. */
  readonly expired: number
  /** How many revisions the cluster has taken during the copy. etcd lacks their changes. */
  readonly laterRevisions: number
}

type LeasedKey = Pick<Entry, 'key' | 'lease' | 'createRevision'>

/** Throws `InvalidArgument` if etcd is not empty, `details.neededRevision` with it if etcd is behind, and the errors of both clients. */
export async function copyToEtcd(source: CopySource, options: CopyOptions): Promise<CopyResult> {
  const { timeoutMs, url } = options
  const { count, revision } = await source.store.range({ countOnly: true, timeoutMs })
  const leaseIds = EtcdLeaseIds.decode((await source.store.get(etcdLeaseIdsKey, { timeoutMs }))?.value)
  const etcd = new EtcdClient(options, leaseIds)
  try {
    const found = await etcd.call('Range', allKeys)
    if (found.count > 0)
      throw new NitroError('InvalidArgument', `etcd at ${url} is not empty: it has ${found.count} keys`)
    const [theirs, neededRevision] = [found.header?.revision ?? 0, storeToEtcd(revision)]
    if (theirs < neededRevision && options.allowOlderRevisions !== true) {
      const message = `revisions would go back: etcd is at ${theirs}, and this cluster at ${neededRevision}`
      throw new NitroError('InvalidArgument', message, { details: { neededRevision } })
    }
    options.onProgress?.(0)
    const copy = new Copy(source, etcd, leaseIds, { revision, timeoutMs }, (keys) => options.onProgress?.(keys / count))
    await copy.run()
    const after = await source.store.range({ countOnly: true, timeoutMs })
    const { keys, leases } = copy
    return { keys, leases, expired: count - keys, laterRevisions: after.revision - revision }
  } finally {
    etcd.close()
  }
}

class Copy {
  keys = 0
  leases = 0
  private readonly source: CopySource
  private readonly etcd: EtcdClient
  private readonly leaseIds: EtcdLeaseIds
  private readonly read: { readonly revision: number; readonly timeoutMs: number }
  private readonly progressed: (keys: number) => void
  private readonly byLease = new Map<number, LeasedKey[]>()
  /** The keys of locks and elections, whose order of creation decides who holds them. */
  private readonly queued: LeasedKey[] = []

  constructor(
    source: CopySource,
    etcd: EtcdClient,
    leaseIds: EtcdLeaseIds,
    read: Copy['read'],
    progressed: Copy['progressed'],
  ) {
    this.source = source
    this.etcd = etcd
    this.leaseIds = leaseIds
    this.read = read
    this.progressed = progressed
  }

  async run(): Promise<void> {
    const leases = await this.readLeases()
    await this.put(this.unleased())
    for (const some of slices(leases, leasesAtOnce)) await Promise.all(some.map((lease) => this.copyLease(lease)))
    for (const key of this.queued.sort((a, b) => a.createRevision - b.createRevision)) await this.putLeased([key])
  }

  /** The longest come first. */
  private async readLeases(): Promise<TimeToLive[]> {
    const { leases } = this.source
    const { timeoutMs } = this.read
    const readOne = (id: number): Promise<TimeToLive | never[]> =>
      leases.timeToLive(id, { timeoutMs }).catch((error: unknown) => {
        if (isNitroError(error, 'LeaseNotFound')) return []
        throw error
      })
    const found: TimeToLive[] = []
    for (const ids of slices(await leases.list({ timeoutMs }), batch.keys)) {
      found.push(...(await Promise.all(ids.map(readOne))).flat())
    }
    return found.sort((a, b) => b.grantedMs - a.grantedMs)
  }

  /** Yields the keys without a lease, and notes the names of the others. */
  private async *unleased(): AsyncIterable<Entry> {
    for await (const entry of this.source.store.entries(this.read)) {
      const { key, lease, createRevision } = entry
      if (lease === 0) yield entry
      else this.listOf(entry).push({ key: Uint8Array.from(key), lease, createRevision })
    }
  }

  private listOf({ key, lease }: Entry): LeasedKey[] {
    const id = this.leaseIds.toEtcd(lease)
    if ([16, 10].some((radix) => latin1(key).endsWith(`/${id.toString(radix)}`))) return this.queued
    const list = this.byLease.get(lease) ?? []
    this.byLease.set(lease, list)
    return list
  }

  private async copyLease({ id, grantedMs }: TimeToLive): Promise<void> {
    const grant = (): Promise<unknown> => this.etcd.call('LeaseGrant', { ID: id, TTL: secondsOf(grantedMs) })
    await grant().catch(async (error: unknown) => {
      if (!hasStatus(error, rpcCodes.failedPrecondition)) throw error
      // An earlier attempt has left the lease, which may be about to end.
      await this.etcd.call('LeaseRevoke', { ID: id })
      await grant()
    })
    this.leases++
    await this.putLeased(this.byLease.get(id) ?? [])
  }

  private async putLeased(keys: readonly LeasedKey[]): Promise<void> {
    await this.put(this.entriesOf(keys)).catch((error: unknown) => {
      if (!hasStatus(error, rpcCodes.notFound)) throw error
    })
  }

  private async *entriesOf(keys: readonly LeasedKey[]): AsyncIterable<Entry> {
    for (const some of slices(keys, leasesAtOnce)) {
      const entries = await Promise.all(some.map(({ key }) => this.source.store.get(key, this.read)))
      yield* entries.filter((entry) => entry !== undefined)
    }
  }

  private async put(entries: AsyncIterable<Entry>): Promise<void> {
    let success: Encodable<'RequestOp'>[] = []
    let bytes = 0
    const send = async (): Promise<void> => {
      if (success.length === 0) return
      await this.etcd.call('Txn', { success })
      this.keys += success.length
      this.progressed(this.keys)
      success = []
      bytes = 0
    }
    for await (const { key, value, lease } of entries) {
      if (success.length === batch.keys || bytes + key.length + value.length > batch.bytes) await send()
      success.push({ request_put: { key, value, lease } })
      bytes += key.length + value.length
    }
    await send()
  }
}

function hasStatus(error: unknown, status: number): boolean {
  return isNitroError(error) && error.details['status'] === status
}

function* slices<T>(list: readonly T[], length: number): Iterable<readonly T[]> {
  for (let at = 0; at < list.length; at += length) yield list.slice(at, at + length)
}
