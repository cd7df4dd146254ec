/**
 * Reads the keys of etcd's database. Its bucket `key` holds every change since the last compaction, under its revision:
 *
 *   u64 big-endian revision, '_', u64 big-endian position within the revision, and 't' for a deletion
 */
import { NitroError, fromLatin1, latin1, text } from '../../../base/index.ts'
import { defaultLimits, maxValueBytes } from '../../../execution/index.ts'
import { maxChangedKeys } from '../../../execution/machine/foreign-state.ts'
import type { ForeignKey } from '../../../execution/machine/foreign-state.ts'
import { damaged, viewOf } from './bolt.ts'
import type { BoltFile } from './bolt.ts'
import { StoredMessage } from './stored-message.ts'

const fields = { key: 1, create: 2, mod: 3, version: 4, value: 5, lease: 6 } as const
const revisionBytes = 17
/** Leaves room for the revisions that restores skip. */
const revisionMax = 2 ** 52
const examplesMax = 5

/** Which changes are the current values of their keys. */
export interface KeySurvey {
  /** Their places in the bucket, ascending. */
  readonly current: Float64Array
  /** etcd's revision of the last change. */
  readonly revision: number
}

/** Reads and checks all changes. Throws `SnapshotInvalid`, and `LimitExceeded` for keys that the store cannot hold. */
export async function surveyKeys(bolt: BoltFile, progressed: () => void): Promise<KeySurvey> {
  const places = new Map<string, number>()
  const unfit = new Map<string, string>()
  const leases = new Map<string, bigint>()
  let place = -1
  let revision = 1
  for await (const [at, value] of bolt.records('key')) {
    place++
    revision = revisionOf(at)
    // `etcdutl snapshot restore --bump-revision` leaves an empty change at the new revision.
    if (value.length === 0) continue
    const change = new StoredMessage(value)
    const key = latin1(change.bytes(fields.key))
    unfit.delete(key)
    leases.delete(key)
    if (at.length > revisionBytes) places.delete(key)
    else {
      checkRevisions(change, revision)
      places.set(key, place)
      if (change.int64(fields.lease) !== 0n) leases.set(key, change.int64(fields.lease))
      const reason = whyUnfit(key, change.bytes(fields.value))
      if (reason !== undefined) unfit.set(key, reason)
    }
    progressed()
  }
  if (unfit.size > 0) throw unfitKeys(unfit)
  checkKeysOfLeases(leases.values())
  return { current: Float64Array.from(places.values()).sort(), revision }
}

/** The current values in the order of their changes, with the store's revisions, which are one below etcd's. */
export async function* readKeys(
  bolt: BoltFile,
  { current }: KeySurvey,
  leaseOf: (id: bigint) => number,
): AsyncIterable<ForeignKey> {
  let place = 0
  let found = 0
  for await (const [at, value] of bolt.records('key')) {
    if (place++ !== current[found]) continue
    found++
    const change = new StoredMessage(value)
    yield {
      key: latin1(change.bytes(fields.key)),
      value: change.bytes(fields.value),
      create: change.count(fields.create) - 1,
      mod: change.count(fields.mod) - 1,
      version: change.count(fields.version),
      lease: leaseOf(change.int64(fields.lease)),
      position: viewOf(at).getUint32(revisionBytes - 4),
    }
  }
  if (found !== current.length) throw damaged('it changed while it was read')
}

/** Throws `SnapshotInvalid`, `LimitExceeded`. */
export function revisionOf(bytes: Uint8Array): number {
  if (bytes.length < revisionBytes || bytes.length > revisionBytes + 1) throw damaged('a revision is malformed')
  const revision = viewOf(bytes).getBigUint64(0)
  if (revision <= revisionMax) return Number(revision)
  throw new NitroError('LimitExceeded', `the snapshot has the revision ${revision}; at most 2^52 is allowed`)
}

function checkRevisions(change: StoredMessage, revision: number): void {
  const create = change.count(fields.create)
  const isSound = create > 1 && create <= revision && change.count(fields.mod) === revision
  if (isSound && change.count(fields.version) > 0 && change.bytes(fields.key).length > 0) return
  throw damaged(`the change at revision ${revision} is malformed`)
}

function checkKeysOfLeases(leases: Iterable<bigint>): void {
  const counts = new Map<bigint, number>()
  for (const id of leases) counts.set(id, (counts.get(id) ?? 0) + 1)
  for (const [id, count] of counts) {
    if (count <= maxChangedKeys) continue
    const message = `the lease ${id.toString(16)} has ${count} keys, of at most ${maxChangedKeys}; spread them over more leases in etcd`
    throw new NitroError('LimitExceeded', message)
  }
}

function whyUnfit(key: string, value: Uint8Array): string | undefined {
  const { keyBytes } = defaultLimits
  if (key.startsWith('\0')) return 'begins with a zero byte'
  if (key.length > keyBytes) return `has ${key.length} bytes, of at most ${keyBytes}`
  return value.length > maxValueBytes ? `has a value of ${value.length} bytes, of at most ${maxValueBytes}` : undefined
}

function unfitKeys(unfit: ReadonlyMap<string, string>): NitroError {
  const examples = [...unfit]
    .slice(0, examplesMax)
    .map(([key, reason]) => `${JSON.stringify(text(fromLatin1(key.slice(0, 200))))} ${reason}`)
  return new NitroError(
    'LimitExceeded',
    `NitroState cannot hold ${unfit.size} of the snapshot's keys: ${examples.join('; ')}. ` +
      'Change or delete them in etcd, and save another snapshot',
  )
}
