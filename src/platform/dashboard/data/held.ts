/** Reads the first page of the lists of locks and of leases, passing over internal ones unless they are wanted. */
import { fromLatin1, isNitroError, latin1, utf8 } from '../../../../base/index.ts'
import { decodeSyncKey, decodeSyncListResult, encodeSyncListArgs, syncKinds } from '../../../../execution/codec.ts'
import type { SyncHolding, SyncListItem, SyncListRequest, SyncResource } from '../../../../execution/codec.ts'
import type { Engine, Leases, TimeToLive } from '../../../api/index.ts'
import { groupOf } from '../../../sync/index.ts'
import { committed } from '../session/current-user.ts'
import { isInternalKey, isInternalResource } from './internal.ts'
import { keyText } from './keys.ts'

export interface ListRequest {
  readonly rowsMax: number
  readonly showsInternal: boolean
  readonly signal?: AbortSignal
}

/** Returns the name that permissions use, in latin1: `namespace/name`. */
export function resourceName({ kind, namespace, name }: SyncResource): string {
  const { group, item } = kind === syncKinds.assign ? groupOf(name) : { group: name, item: undefined }
  const whole = namespace.length === 0 ? latin1(group) : `${latin1(namespace)}/${latin1(group)}`
  return item === undefined ? whole : `${whole}: ${latin1(utf8(item))}`
}

const valueBytesShown = 200

export function heldValueText(value: Uint8Array): string {
  return keyText(latin1(value.subarray(0, valueBytesShown))) + (value.length > valueBytesShown ? '…' : '')
}

/** A holder's label, and in an election its value. The lease names only a holder that has neither. */
export function holderText(kind: number, { label, value, lease }: SyncHolding): string {
  const names = new Set([keyText(latin1(label)), kind === syncKinds.leader ? heldValueText(value) : ''])
  return [...names].filter((one) => one !== '').join(': ') || `lease ${lease}`
}

/** Returns the list requests that cover this prefix. Any of its slashes may be the end of the namespace. */
export function requestsOf(prefix: string): readonly Pick<SyncListRequest, 'namespace' | 'prefix'>[] {
  if (prefix === '') return [{}]
  const ends = [-1, ...[...prefix.matchAll(/(?!^)\//g)].map(({ index }) => index)]
  return ends.map((end) => ({
    namespace: fromLatin1(prefix.slice(0, Math.max(0, end))),
    prefix: fromLatin1(prefix.slice(end + 1)),
  }))
}

/** Returns more than `rowsMax` resources if there are more. `sync.list` would read all of them. */
export async function readLocks(
  engine: Engine,
  prefixes: readonly string[],
  { rowsMax, showsInternal, signal }: ListRequest,
): Promise<readonly SyncListItem[]> {
  const found: SyncListItem[] = []
  for (const request of prefixes.flatMap(requestsOf)) {
    let after: SyncResource | undefined
    for (let limit = rowsMax + 1; found.length <= rowsMax; limit *= 2) {
      const args = encodeSyncListArgs({ ...request, after, limit })
      const answer = await engine.query('sync', 'list', args, { ...committed, signal })
      const { resources, more } = decodeSyncListResult(answer.slice())
      found.push(...resources.filter((one) => showsInternal || !isInternalResource(one)))
      if (!more) break
      after = resources.at(-1)
    }
  }
  return found
}

export interface LeaseRow extends Omit<TimeToLive, 'keys' | 'more'> {
  /** A few of its keys and locks in latin1, the user's own first. */
  readonly holds: readonly { readonly name: string; readonly isLock: boolean }[]
  readonly hasInternalKeys: boolean
  /** Whether it has keys, and all are known to be internal. */
  readonly isInternal: boolean
}

/** A lease's keys cannot be paged. A few are read each time, more only when their number changes, and very many never. */
const leaseKeys = { shown: 3, alwaysRead: 20, readMax: 1000 } as const

/** Returns an empty array if the lease has ended since it was listed. */
async function readLease(
  leases: Leases,
  id: number,
  last: LeaseRow | undefined,
  signal?: AbortSignal,
): Promise<LeaseRow[]> {
  try {
    const lease = await leases.timeToLive(id, { ...committed, signal })
    const { keyCount, remainingMs } = lease
    if (keyCount > leaseKeys.alwaysRead && keyCount === last?.keyCount) return [{ ...last, remainingMs }]
    if (keyCount === 0 || keyCount > leaseKeys.readMax) return [leaseRow(lease)]
    return [leaseRow(await leases.timeToLive(id, { ...committed, keys: true, signal }))]
  } catch (error) {
    if (isNitroError(error, 'LeaseNotFound')) return []
    throw error
  }
}

function leaseRow({ keys: all, more, ...lease }: TimeToLive): LeaseRow {
  // Other reserved keys, such as the mark of a cancelled wait for a lock, do not tell whose the lease is.
  const keys = all.filter((key) => key[0] !== 0 || isInternalKey(key) || decodeSyncKey(key) !== undefined)
  const own = keys.filter((key) => !isInternalKey(key))
  const holds = (own.length > 0 ? own : keys).slice(0, leaseKeys.shown).map((key) => {
    const resource = decodeSyncKey(key)
    return { name: resource ? resourceName(resource) : latin1(key), isLock: resource !== undefined }
  })
  const hasInternalKeys = own.length < keys.length
  return { ...lease, holds, hasInternalKeys, isInternal: hasInternalKeys && own.length === 0 && !more }
}

export interface LeaseList {
  /** More than `rowsMax` if there are more. */
  readonly rows: readonly LeaseRow[]
  /** All leases that were read, hidden ones too, by id. */
  readonly read: ReadonlyMap<number, LeaseRow>
}

export async function readLeases(
  leases: Leases,
  idPrefix: string,
  { rowsMax, showsInternal, signal }: ListRequest,
  last?: LeaseList,
): Promise<LeaseList> {
  const ids = (await leases.list({ ...committed, signal })).filter((id) => String(id).startsWith(idPrefix))
  const rows: LeaseRow[] = []
  const read = new Map<number, LeaseRow>()
  while (ids.length > 0 && rows.length <= rowsMax) {
    const reads = ids.splice(0, rowsMax + 1).map((id) => readLease(leases, id, last?.read.get(id), signal))
    for (const lease of (await Promise.all(reads)).flat()) {
      read.set(lease.id, lease)
      if (showsInternal || !lease.isInternal) rows.push(lease)
    }
  }
  return { rows, read }
}
