/** Copies the keys and leases of a cluster into an empty etcd, as of one revision. */
import { NitroError, isNitroError, latin1 } from '../../../../../base/index.ts'
import type { Clock } from '../../../../../base/index.ts'
import { EtcdLeaseIds, etcdLeaseIdsKey } from '../../../../../execution/format/etcd-lease-codec.ts'
import type { Entry, Leases, Store } from '../../../../api/index.ts'
import type { Encodable } from '../schema/index.ts'
import { storeToEtcd } from '../schema/revision.ts'
import { secondsOf } from '../services/renewals.ts'
import { EtcdClient } from './etcd-client.ts'
import type { EtcdClientOptions } from './etcd-client.ts'
import { LeaseKeeper } from './lease-keeper.ts'

/** What fits a transaction under etcd's default limits. */
const batch = { keys: 128, bytes: 1 << 20 } as const
const leasesAtOnce = 64
const allKeys = { key: Uint8Array.of(0), range_end: Uint8Array.of(0), count_only: true }

export interface CopySource {
  readonly store: Store
  readonly leases: Leases
}

export interface CopyOptions extends EtcdClientOptions {
  readonly clock: Clock
  /** Whether etcd may be at a lower revision than the cluster. */
  readonly allowOlderRevisions?: boolean | undefined
  /** Gets the share of the keys that are copied. It is first called when etcd has passed the checks. */
  readonly onProgress?: (share: number) => void
}

export interface CopyResult {
  readonly keys: number
  readonly leases: number
  /** The keys that were left out because their leases had ended in the cluster. */
  readonly expired: number
  /** How many revisions the cluster has taken during the copy. etcd lacks their changes. */
  readonly laterRevisions: number
}

type Puts = Encodable<'RequestOp'>[]

/** Throws `InvalidArgument` if etcd is not empty, `details.neededRevision` with it if etcd is behind, and the errors of both clients. */
export async function copyToEtcd({ store, leases }: CopySource, options: CopyOptions): Promise<CopyResult> {
  const { timeoutMs, onProgress } = options
  const { count, revision } = await store.range({ countOnly: true, timeoutMs })
  const leaseIds = EtcdLeaseIds.decode((await store.get(etcdLeaseIdsKey, { timeoutMs }))?.value)
  const etcd = new EtcdClient(options, leaseIds)
  const keeper = new LeaseKeeper(etcd, options)
  let keys = 0
  const copy = async (): Promise<void> => {
    await copyLeases(leases, keeper, timeoutMs)
    for await (const success of transactionsOf(store.entries({ revision, timeoutMs }), keeper, leaseIds)) {
      if (success.length === 0) continue
      await etcd.call('Txn', { success })
      keys += success.length
      onProgress?.(keys / count)
    }
  }
  try {
    await checkTarget(etcd, storeToEtcd(revision), options)
    onProgress?.(0)
    await keeper.during(copy())
    const found = (await etcd.call('Range', allKeys)).count
    if (found !== keys) {
      throw new NitroError(
        'Unavailable',
        `etcd has ${found} keys after ${keys} were copied: leases ended there, or another client wrote to it`,
      )
    }
    const after = await store.range({ countOnly: true, timeoutMs })
    return { keys, leases: keeper.granted.size, expired: count - keys, laterRevisions: after.revision - revision }
  } finally {
    etcd.close()
  }
}

async function checkTarget(
  etcd: EtcdClient,
  neededRevision: number,
  { url, allowOlderRevisions }: CopyOptions,
): Promise<void> {
  const { count, header } = await etcd.call('Range', allKeys)
  if (count > 0) throw new NitroError('InvalidArgument', `etcd at ${url} is not empty: it has ${count} keys`)
  const revision = header?.revision ?? 0
  if (revision >= neededRevision || allowOlderRevisions === true) return
  const message = `revisions would go back: etcd is at ${revision}, and this cluster at ${neededRevision}`
  throw new NitroError('InvalidArgument', message, { details: { neededRevision } })
}

async function copyLeases(leases: Leases, keeper: LeaseKeeper, timeoutMs: number): Promise<void> {
  const copyOne = async (id: number): Promise<void> => {
    try {
      await keeper.grant(id, secondsOf((await leases.timeToLive(id, { timeoutMs })).grantedMs))
    } catch (error) {
      if (!isNitroError(error, 'LeaseNotFound')) throw error
    }
  }
  const ids = await leases.list({ timeoutMs })
  for (let at = 0; at < ids.length; at += leasesAtOnce) await Promise.all(ids.slice(at, at + leasesAtOnce).map(copyOne))
}

/**
 * The keys of locks and elections end with the id of their lease, and the oldest of them holds. So these go last, in the
 * order of their creation, and each in a revision of its own.
 */
async function* transactionsOf(
  entries: AsyncIterable<Entry>,
  { granted }: LeaseKeeper,
  leaseIds: EtcdLeaseIds,
): AsyncIterable<Puts> {
  const queued: (readonly [createRevision: number, put: Encodable<'PutRequest'>])[] = []
  let puts: Puts = []
  let bytes = 0
  for await (const { key, value, lease, createRevision } of entries) {
    if (lease !== 0 && !granted.has(lease)) continue
    if (lease !== 0 && endsWithId(key, leaseIds.toEtcd(lease))) {
      // Views would keep the whole page in memory.
      queued.push([createRevision, { key: Uint8Array.from(key), value: Uint8Array.from(value), lease }])
      continue
    }
    if (puts.length === batch.keys || bytes + key.length + value.length > batch.bytes) {
      yield puts
      puts = []
      bytes = 0
    }
    puts.push({ request_put: { key, value, lease } })
    bytes += key.length + value.length
  }
  yield puts
  for (const [, put] of queued.sort(([a], [b]) => a - b)) yield [{ request_put: put }]
}

/** etcd's clients write the id in decimal or hexadecimal, and `etcdctl lease grant` pads it with zeros. */
function endsWithId(key: Uint8Array, id: number | bigint): boolean {
  const written = /\/0*(-?[1-9a-f][\da-f]*)$/.exec(latin1(key))?.[1]
  return written === id.toString(16) || written === id.toString(10)
}
