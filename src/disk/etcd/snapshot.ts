/**
 * Converts a snapshot of etcd into a snapshot of the store. The file is etcd's database followed by its SHA-256. It is
 * read three times: for the checksum, to find the current value of each key, and to convert these values. Memory grows
 * with the number of keys, but not with their values or history. The same file always gives the same bytes, because the
 * members of a new cluster compare them.
 */
import { NitroError, emptyBytes, equalBytes, latin1, utf8 } from '../../../base/index.ts'
import type { Crypto, FileHandle, Files, KvRecord } from '../../../base/index.ts'
import { EtcdLeaseIds } from '../../../execution/format/etcd-lease-codec.ts'
import { defaultLimits } from '../../../execution/index.ts'
import { ForeignState } from '../../../execution/machine/foreign-state.ts'
import type { ForeignKey } from '../../../execution/machine/foreign-state.ts'
import { invalid } from '../snapshot/format.ts'
import { SnapshotSender } from '../snapshot/sender.ts'
import { BoltFile, damaged, isBolt } from './bolt.ts'
import { readKeys, revisionOf, surveyKeys } from './keys.ts'
import type { KeySurvey } from './keys.ts'
import { StoredMessage } from './stored-message.ts'
import { readUsers } from './users.ts'

const leaseFields = { id: 1, ttl: 2, remaining: 3 } as const
const hashBytes = 32
const sectorBytes = 512
const passes = 3
/** etcd records the version of its storage from 3.6 on. */
const knownVersions = /^3\.[4-7]\./

export interface EtcdSnapshotOptions {
  readonly files: Files
  readonly crypto: Crypto
  /** Accepts a database without a checksum. */
  readonly skipHashCheck?: boolean | undefined
  /** Gets the share of the work that is done, from 0 to 1. */
  readonly onProgress?: ((share: number) => void) | undefined
}

/** What a snapshot of etcd holds. */
export interface EtcdSnapshotInfo {
  /** The revision as etcd counts it. */
  readonly revision: number
  readonly keys: number
  readonly leases: number
  readonly users: number
  readonly roles: number
  readonly authEnabled: boolean
}

/** A snapshot that has passed all checks. */
export interface EtcdSnapshot {
  readonly info: EtcdSnapshotInfo
  /** The chunks of the store's snapshot. They can be read once. */
  readonly chunks: AsyncIterable<Uint8Array>
}

/** Throws `NotFound`, and `SnapshotInvalid` for a compressed file, as backup tools often make them. */
export async function isEtcdSnapshot(files: Files, path: string): Promise<boolean> {
  const start = await withFile(files, path, (file) => file.read(0, sectorBytes))
  if (start.length === 0) throw invalid('the file is empty')
  const signatures = { gzip: '\x1f\x8b\x08', zip: 'PK\x03\x04', zstd: '\x28\xb5\x2f\xfd', xz: '\xfd7zXZ', bzip2: 'BZh' }
  for (const [format, signature] of Object.entries(signatures)) {
    if (latin1(start).startsWith(signature)) throw invalid(`the file is compressed with ${format}; unpack it first`)
  }
  return isBolt(start)
}

/** Checks a snapshot and passes it to `use`. Throws `NotFound`, `SnapshotInvalid`, `UnsupportedFormat`, `LimitExceeded`. */
export async function withEtcdSnapshot<T>(
  path: string,
  options: EtcdSnapshotOptions,
  use: (snapshot: EtcdSnapshot) => Promise<T>,
): Promise<T> {
  return withFile(options.files, path, async (file) => use(await read(file, options)))
}

async function withFile<T>(files: Files, path: string, use: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await files.open(path, { readOnly: true })
  try {
    return await use(file)
  } finally {
    await file.close()
  }
}

async function read(file: FileHandle, options: EtcdSnapshotOptions): Promise<EtcdSnapshot> {
  const bolt = await BoltFile.open(file)
  const signingKey = await verifyHash(file, options)
  if (!(await bolt.has('key'))) throw invalid("the file is a bbolt database, but not etcd's")
  const compactRevision = await readMetadata(bolt)
  const progressed = (): void => options.onProgress?.(Math.min(1, (1 + bolt.readBytes / bolt.sizeBytes) / passes))
  const survey = await surveyKeys(bolt, progressed)
  // A compaction may have removed the last changes, if they were deletions.
  const revision = Math.max(survey.revision, compactRevision)
  const state = new ForeignState()
  await readUsers(bolt, state.auth, signingKey)
  const leases = await readLeases(bolt, state)
  // The store counts one less than etcd, and takes the next revision for the table of lease ids.
  const keys = keysOf(bolt, survey, leases, revision)
  async function* pages(): AsyncIterable<readonly KvRecord[]> {
    yield state.begin()
    for await (const key of keys) {
      const blocks = state.add(key)
      if (blocks.length > 0) yield blocks
      progressed()
    }
    yield state.finish(revision)
  }
  const head = { clusterId: new Uint8Array(32), ...ForeignState.position, revision, configuration: emptyBytes }
  const sender = new SnapshotSender({ view: { pages, close: async () => {} }, head, crypto: options.crypto })
  const { users, roles, enabled: authEnabled } = state.auth
  const counts = { keys: survey.current.length, leases: leases.known.size, users: users.size, roles: roles.size }
  return { info: { revision, ...counts, authEnabled }, chunks: sender.stream() }
}

/** Returns a key for tokens that only holders of the file can compute. The checksum would not do, since logs show it. */
async function verifyHash(file: FileHandle, options: EtcdSnapshotOptions): Promise<Uint8Array> {
  const size = await file.size()
  const hasHash = size % sectorBytes === hashBytes
  if (!hasHash && options.skipHashCheck !== true) {
    throw invalid(
      'the checksum at its end is missing, so the file is cut or was not made by "etcdctl snapshot save". ' +
        'For the file member/snap/db of a stopped etcd, give --skip-hash-check (skipHashCheck)',
    )
  }
  const end = hasHash ? size - hashBytes : size
  const checksum = options.crypto.createSha256()
  const key = options.crypto.createSha256()
  key.update(utf8('nitrostate signing key'))
  const buffer = new Uint8Array(1 << 20)
  for (let at = 0; at < end; at += buffer.length) {
    const bytes = await file.read(at, Math.min(buffer.length, end - at), buffer)
    checksum.update(bytes)
    key.update(bytes)
    options.onProgress?.(at / end / passes)
  }
  if (hasHash && !equalBytes(checksum.digest(), await file.read(end, hashBytes))) {
    throw damaged('it does not match the SHA-256 at its end')
  }
  return key.digest()
}

/** Checks the version, and returns the revision of the last compaction. */
async function readMetadata(bolt: BoltFile): Promise<number> {
  let revision = 0
  for await (const [key, value] of bolt.records('meta')) {
    const name = latin1(key)
    if (name === 'scheduledCompactRev' || name === 'finishedCompactRev')
      revision = Math.max(revision, revisionOf(value))
    if (name === 'storageVersion' && !knownVersions.test(latin1(value))) {
      const version = JSON.stringify(latin1(value.subarray(0, 32)))
      throw new NitroError('UnsupportedFormat', `the snapshot is of etcd ${version}; versions up to 3.7 can be read`)
    }
  }
  return revision
}

interface Leases {
  readonly known: ReadonlyMap<bigint, unknown>
  readonly ids: EtcdLeaseIds
}

/** A lease begins anew unless etcd has recorded its remaining time, as after a restart of etcd. */
async function readLeases(bolt: BoltFile, state: ForeignState): Promise<Leases> {
  const known = new Map<bigint, readonly [ttlMs: number, remainingMs: number]>()
  for await (const [, value] of bolt.records('lease')) {
    const lease = new StoredMessage(value)
    const ttlMs = Math.max(1, lease.count(leaseFields.ttl)) * 1000
    const remainingMs = Number(lease.int64(leaseFields.remaining)) * 1000
    const id = lease.int64(leaseFields.id)
    if (id === 0n || ttlMs > defaultLimits.leaseTtlMsMax) throw damaged('a lease is malformed')
    known.set(id, [ttlMs, remainingMs > 0 ? Math.min(remainingMs, ttlMs) : ttlMs])
    if (known.size <= defaultLimits.leases) continue
    throw new NitroError(
      'LimitExceeded',
      `the snapshot has more than ${defaultLimits.leases} leases; revoke some in etcd`,
    )
  }
  const ids = EtcdLeaseIds.of([...known.keys()])
  for (const [id, times] of known) state.grant(ids.toStore(id), ...times)
  return { known, ids }
}

async function* keysOf(
  bolt: BoltFile,
  survey: KeySurvey,
  { known, ids }: Leases,
  revision: number,
): AsyncIterable<ForeignKey> {
  // A key whose lease is missing stays for ever in etcd, too.
  yield* readKeys(bolt, survey, (id) => (known.has(id) ? ids.toStore(id) : 0))
  for (const [position, { key, value }] of ids.encode().entries())
    yield { key: latin1(key), value, create: revision, mod: revision, version: 1, lease: 0, position }
}
