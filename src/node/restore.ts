/** Restores a backup: makes data directories from which a new cluster forms. */
import {
  NitroError,
  OptionRules,
  checkObject,
  hex,
  replaceFile,
  systemClock,
  systemRandom,
  utf8,
} from '../../base/index.ts'
import type { Clock, Crypto, Files, Random } from '../../base/index.ts'
import { holdsDrawKey, wallTimeIn } from '../../execution/index.ts'
import { parseAddress } from '../../net/index.ts'
import {
  foundingBytes,
  memberFileNames,
  minRevisionName,
  recoveryName,
  saveMinRevision,
  seedName,
  trialName,
} from '../replica/index.ts'
import {
  decryptSecret,
  giveToOwnerOf,
  isEtcdSnapshot,
  lockName,
  makeDirectoryForOwner,
  nodeCrypto,
  nodeFiles,
  readBackup,
  saveSnapshotFile,
  verifyBackup,
  withEtcdSnapshot,
  writeIdentity,
} from '../disk/index.ts'
import type { EtcdSnapshotInfo } from '../disk/index.ts'
import { withReadProgress } from './backups/read-progress.ts'
import { minRevisionMax, restoredRevision } from './first-revision.ts'
import type { KnownRevision } from './first-revision.ts'
import { AppSecrets } from './trust/app-secrets.ts'
import { BackupTrust, saveSecret, secretOf } from './trust/restoring.ts'

const restoreRules = new OptionRules<RestoreOptions>({
  file: 'any',
  dataDir: 'string',
  name: 'string',
  listen: 'string',
  peers: 'object',
  keys: 'string',
  keyFile: 'string',
  loseSecrets: 'boolean',
  minRevision: 'number',
  skipHashCheck: 'boolean',
  trial: 'boolean',
  onProgress: 'function',
  clock: 'object',
  files: 'object',
  crypto: 'object',
  random: 'object',
})

/** The snapshot to restore, and the member to restore it for. */
export interface RestoreOptions {
  /** A snapshot file of NitroState, which may be encrypted, or of etcd from 3.4 on. */
  readonly file: string
  /** The file with the private key of an encrypted backup. If the backup holds the cluster secret, `keys` is not needed. */
  readonly keyFile?: string | undefined
  /** The data directory to make. If it exists, it must be empty. */
  readonly dataDir: string
  /** The member's name and address. Omit both for a replica that will start with `discover`. */
  readonly name?: string | undefined
  readonly listen?: string | undefined
  /** All members of the new cluster, including this member. Default: only this member. */
  readonly peers?: Readonly<Record<string, string>> | undefined
  /**
   * The data directory of any member of the old cluster. With it, the certificate authority, all identities and the secrets of
   * apps stay valid; without it, every certificate holder must be invited again.
   */
  readonly keys?: string | undefined
  /**
   * Restores a backup with secrets of apps although neither `keys` nor `keyFile` gives the cluster secret. They are lost, unless
   * another member of the new cluster gets it.
   */
  readonly loseSecrets?: boolean | undefined
  /**
   * The new cluster continues at this revision at least. A single member never begins below the time in microseconds. Several `peers`
   * need one number for all of them, which is at most a day behind that time: compute `Date.now() * 1000` once for each new cluster.
   */
  readonly minRevision?: number | undefined
  /** Accepts a database of etcd that has no checksum, such as the file `member/snap/db` of a stopped member. */
  readonly skipHashCheck?: boolean | undefined
  /** Leaves the cluster secret out. The copy then gets an authority of its own, and no identity takes it for the original. */
  readonly trial?: boolean | undefined
  /** Gets the share of the work that is done, from 0 to 1. */
  readonly onProgress?: ((share: number) => void) | undefined
  /** Ports, for tests. */
  readonly clock?: Clock | undefined
  readonly files?: Files | undefined
  readonly crypto?: Crypto | undefined
  readonly random?: Random | undefined
}

/** Facts about the restored data. */
export interface RestoreResult {
  /** The cluster id, 64 hexadecimal digits; empty with several members or `discover`, where the founding decides it. */
  readonly clusterId: string
  /** The revision of the backup. The new cluster continues far above it. */
  readonly revision: number
  /** The number of stored records in the backup. */
  readonly records: number
  /** Users and services that must be invited again, because neither the backup nor `keys` gave the cluster secret. */
  readonly inviteAnew: readonly string[]
  /**
   * Whether the backup has a key for draws. Backups do not contain its shares, so the new cluster generates another
   * key.
   */
  readonly hadDrawKey: boolean
  /** Set if the backup was decrypted by other means and holds the cluster secret, which stayed unused without `keyFile`. */
  readonly hasUnusedSecret?: true
  /** Set if the backup was made during a rotation of the authority, which goes on in the new cluster. */
  readonly isRotating?: true
  /** What the file held, if it was a snapshot of etcd. */
  readonly etcd?: EtcdSnapshotInfo
}

type Seed = Omit<RestoreResult, 'clusterId'>
type Ports = { readonly files: Files; readonly crypto: Crypto }

/** The files of a restore. The identity makes them valid, so it is the first row, and is removed first. */
export const restoredNames: readonly string[] = memberFileNames(({ madeBy }) => madeBy === 'restore').flatMap(
  (name) => [name, `${name}.tmp`],
)

const incarnationBytes = 16
/** Files that a new volume has, or that an interrupted restore or a refused start leaves behind. */
const ignoredNames: ReadonlySet<string> = new Set([
  'lost+found',
  `${seedName}.tmp`,
  minRevisionName,
  `${minRevisionName}.tmp`,
  recoveryName,
  lockName,
])

/**
 * Makes a data directory out of a snapshot file. Run it for every member with the same file and `minRevision`, then start them with the
 * same `peers`. They form a new cluster, with new incarnations, a new cluster id, and revisions that were never used before.
 * Throws `SnapshotInvalid`, `NotFound`, `InvalidArgument` (the directory is not empty, a key or `minRevision` is missing or wrong, or
 * secrets of apps would be lost), `DiskFull`; for a snapshot of etcd also `UnsupportedFormat` and `LimitExceeded`.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<RestoreResult> {
  checkObject(options, 'what restoreSnapshot is given', "{ file: 'backup.snap', dataDir: 'data/n1', ... }")
  restoreRules.check(options, 'restoreSnapshot')
  const files = options.files ?? nodeFiles
  const crypto = options.crypto ?? nodeCrypto
  const { file, dataDir, name = 'restored', listen } = options
  checkNewMember(options)
  const { minRevision = 0 } = options
  if (!Number.isInteger(minRevision) || minRevision < 0 || minRevision > minRevisionMax)
    throw new NitroError('InvalidArgument', `minRevision: must be a whole number from 0 to ${minRevisionMax}`)
  const save = (await isEtcdSnapshot(files, file)) ? saveSeedOfEtcd : saveSeed
  const seed = await save(options, { files, crypto })
  if (options.trial === true) await replaceFile(files, dataDir, trialName, utf8('This is a trial restore.\n'))
  const incarnation = (options.random ?? systemRandom).bytes(incarnationBytes)
  await writeIdentity(files, dataDir, {
    name,
    incarnation,
    clusterId: undefined,
    raftId: undefined,
    bootstrap: undefined,
    stage: 'new',
  })
  if (files === nodeFiles)
    await giveToOwnerOf(
      dataDir,
      restoredNames.map((one) => `${dataDir}/${one}`),
    )
  const alone = listen !== undefined && !hasPeers(options)
  const clusterId = alone ? hex(crypto.sha256(foundingBytes([{ name, incarnation, address: listen }]))) : ''
  return { clusterId, ...seed }
}

type NewMember = Pick<RestoreOptions, 'dataDir' | 'name' | 'listen' | 'peers'>

/** Throws `InvalidArgument` if a restore would refuse this member or its directory. */
export async function checkRestoreTarget(member: NewMember, files: Files): Promise<void> {
  checkNewMember(member)
  await checkEmpty(files, member.dataDir)
}

function checkNewMember({ name, listen, peers }: NewMember): void {
  const isForDiscovery = name === undefined && listen === undefined && peers === undefined
  if (!isForDiscovery && (name === undefined || listen === undefined)) {
    const message = 'give both name and listen; for a replica with discover, omit name, listen and peers'
    throw new NitroError('InvalidArgument', message)
  }
  if (listen !== undefined) parseAddress(listen)
  if (peers !== undefined && !Object.hasOwn(peers, name as string)) {
    throw new NitroError('InvalidArgument', `peers: ${name} itself is missing`)
  }
}

function hasPeers({ peers = {} }: NewMember): boolean {
  return Object.keys(peers).length > 1
}

function leastRevision(options: RestoreOptions, known: readonly KnownRevision[], ofFile = 0): number {
  const { minRevision: given = 0, clock = systemClock } = options
  return restoredRevision({ known, ofFile, given, isShared: hasPeers(options) }, clock.wallMs())
}

/** `isOpen`: the directory is that of a running replica, which is no member yet, and begins exactly where its merge has said. */
export async function saveSeed(options: RestoreOptions, { files, crypto }: Ports, isOpen = false): Promise<Seed> {
  const { file, keyFile, dataDir, keys, random, trial = false } = options
  if (trial && keys !== undefined) throw new NitroError('InvalidArgument', 'give trial or keys, not both')
  const source = await withReadProgress(files, [file, file], options.onProgress)
  let hadDrawKey = false
  let lastWriteMs = 0
  const trust = new BackupTrust()
  const appSecrets = new AppSecrets()
  const visit = (key: Uint8Array, value: Uint8Array): void => {
    trust.add(key, value)
    appSecrets.add(key, value)
    lastWriteMs ||= wallTimeIn(key, value)
    hadDrawKey ||= holdsDrawKey(key, value)
  }
  const { revision, records, encryptedSecret, minRevision } = await verifyBackup(source, file, {
    keyFile,
    crypto,
    visit,
  })
  if (!isOpen) await checkEmpty(files, dataDir)
  // Wrong keys are refused before anything is written, or the next try would find a directory that is not empty.
  let secret: Uint8Array | undefined
  if (keys !== undefined) secret = await secretOf(trust, keys, files)
  else if (encryptedSecret && keyFile !== undefined && !trial)
    secret = await decryptSecret(files, encryptedSecret, keyFile)
  if (secret === undefined && !trial && options.loseSecrets !== true)
    appSecrets.checkNone(encryptedSecret !== undefined)
  const known = lastWriteMs === 0 ? [] : [{ revision, timeMs: lastWriteMs }]
  const least = isOpen ? minRevision : leastRevision(options, known, minRevision)
  await makeDataDirectory(files, dataDir)
  await saveMinRevision(files, dataDir, least, { revision, lastWriteMs })
  // First, so that no node starts from a directory that has the data, but not the keys that were asked for.
  if (secret !== undefined) await saveSecret(secret, dataDir, { files, random })
  await saveSnapshotFile(files, `${dataDir}/${seedName}`, readBackup(source, file, keyFile), crypto)
  const inviteAnew = secret === undefined ? trust.holders : []
  const hasUnusedSecret = secret === undefined && encryptedSecret !== undefined && !trial
  const isRotating = secret !== undefined && trust.isRotating
  const remarks = { ...(hasUnusedSecret && { hasUnusedSecret }), ...(isRotating && { isRotating }) }
  return { revision, records, inviteAnew, hadDrawKey, ...remarks }
}

async function saveSeedOfEtcd(options: RestoreOptions, { files, crypto }: Ports): Promise<Seed> {
  const { file, dataDir, keys, skipHashCheck, onProgress } = options
  if (keys !== undefined) throw new NitroError('InvalidArgument', 'keys: a snapshot of etcd needs no keys of a member')
  await checkEmpty(files, dataDir)
  const least = leastRevision(options, [])
  return withEtcdSnapshot(file, { files, crypto, skipHashCheck, onProgress }, async ({ info, chunks }) => {
    await makeDataDirectory(files, dataDir)
    await saveMinRevision(files, dataDir, least)
    const { revision, records } = await saveSnapshotFile(files, `${dataDir}/${seedName}`, chunks, crypto)
    onProgress?.(1)
    return { revision, records, inviteAnew: [], hadDrawKey: false, etcd: info }
  })
}

function makeDataDirectory(files: Files, dataDir: string): Promise<void> {
  return files === nodeFiles ? makeDirectoryForOwner(dataDir) : files.makeDirectory(dataDir)
}

async function checkEmpty(files: Files, dataDir: string): Promise<void> {
  if ((await files.list(dataDir)).every((name) => ignoredNames.has(name))) return
  const message = `${dataDir} is not empty; a restore makes a new directory. Name another one, or move this one aside`
  throw new NitroError('InvalidArgument', message)
}
