/** Restores a backup: makes data directories from which a new cluster forms. */
import { NitroError, OptionRules, checkObject, hex, systemRandom } from '../../base/index.ts'
import type { Crypto, Files, Random } from '../../base/index.ts'
import { holdsDrawKey } from '../../execution/index.ts'
import { parseAddress } from '../../net/index.ts'
import { foundingBytes, seedName } from '../replica/index.ts'
import {
  nodeCrypto,
  nodeFiles,
  readSnapshotFile,
  saveSnapshotFile,
  verifySnapshotFile,
  writeIdentity,
} from '../storage/index.ts'
import { saveSecret, secretOf, trustIn } from './trust/restoring.ts'

const restoreRules = new OptionRules<RestoreOptions>({
  file: 'any',
  dataDir: 'string',
  name: 'string',
  listen: 'string',
  peers: 'object',
  keys: 'string',
  files: 'object',
  crypto: 'object',
  random: 'object',
})

/** The snapshot to restore, and the member to restore it for. */
export interface RestoreOptions {
  /** A snapshot file. */
  readonly file: string
  /** The data directory to make. If it exists, it must be empty. */
  readonly dataDir: string
  /** The member's name and address. Omit both for a replica that will start with `discover`. */
  readonly name?: string | undefined
  readonly listen?: string | undefined
  /** All members of the new cluster, including this member. Default: only this member. */
  readonly peers?: Readonly<Record<string, string>> | undefined
  /**
   * The data directory of any member of the old cluster. With it, the certificate authority and all identities stay
   * valid; without it, every certificate holder must be invited again. It is enough to pass it for one member of the
   * new cluster.
   */
  readonly keys?: string | undefined
  /** Ports, for tests. */
  readonly files?: Files | undefined
  readonly crypto?: Crypto | undefined
  readonly random?: Random | undefined
}

/** Facts about the restored data. */
export interface RestoreResult {
  /** The cluster id, 64 hexadecimal digits; empty with several members or `discover`, where the founding decides it. */
  readonly clusterId: string
  /** The revision of the backup. The new cluster continues at a revision that is at least 10^9 higher. */
  readonly revision: number
  /** The number of stored records in the backup. */
  readonly records: number
  /** Users and services that must be invited again, because no keys of an old member were given. */
  readonly inviteAnew: readonly string[]
  /**
   * Whether the backup has a key for draws. Backups do not contain its shares, so the new cluster generates another
   * key.
   */
  readonly hadDrawKey: boolean
}

const incarnationBytes = 16

/**
 * Makes a data directory out of a snapshot file. Run it for every member with the same file, then start the members with the
 * same `peers`. They form a new cluster, with new incarnations, a new cluster id, and revisions that were never used before.
 * Throws `SnapshotInvalid`, `NotFound`, `InvalidArgument` (the directory is not empty), `DiskFull`.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<RestoreResult> {
  checkObject(options, 'what restoreSnapshot is given', "{ file: 'backup.snap', dataDir: 'data/n1', ... }")
  restoreRules.check(options, 'restoreSnapshot')
  const files = options.files ?? nodeFiles
  const crypto = options.crypto ?? nodeCrypto
  const { file, dataDir, name = 'restored', listen, peers } = options
  const isForDiscovery = options.name === undefined && listen === undefined && peers === undefined
  if (!isForDiscovery && (options.name === undefined || listen === undefined)) {
    const message = 'give both name and listen; for a replica with discover, omit name, listen and peers'
    throw new NitroError('InvalidArgument', message)
  }
  if (listen !== undefined) parseAddress(listen)
  if (peers !== undefined && !Object.hasOwn(peers, name)) {
    throw new NitroError('InvalidArgument', `peers: ${name} itself is missing`)
  }
  const info = await verifySnapshotFile(files, file, crypto)
  if ((await files.list(dataDir)).length > 0) {
    const message = `${dataDir} is not empty; a restore makes a new directory. Delete what a restore that was cut short has left`
    throw new NitroError('InvalidArgument', message)
  }
  let hadDrawKey = false
  const trust = await trustIn(files, file, crypto, (key, value) => {
    hadDrawKey ||= holdsDrawKey(key, value)
  })
  // Wrong keys are refused before anything is written, or the next try would find a directory that is not empty.
  const secret = options.keys === undefined ? undefined : await secretOf(trust, options.keys, files)
  await files.makeDirectory(dataDir)
  // First, so that no node starts from a directory that has the data, but not the keys that were asked for.
  if (secret !== undefined) await saveSecret(secret, dataDir, { files, random: options.random })
  await saveSnapshotFile(files, `${dataDir}/${seedName}`, readSnapshotFile(files, file), crypto)
  const incarnation = (options.random ?? systemRandom).bytes(incarnationBytes)
  await writeIdentity(files, dataDir, {
    name,
    incarnation,
    clusterId: undefined,
    raftId: undefined,
    bootstrap: undefined,
    stage: 'new',
  })
  const alone = listen !== undefined && Object.keys(peers ?? {}).length <= 1
  const clusterId = alone ? hex(crypto.sha256(foundingBytes([{ name, incarnation, address: listen }]))) : ''
  const inviteAnew = options.keys === undefined ? trust.holders : []
  return { clusterId, revision: info.revision, records: info.records, inviteAnew, hadDrawKey }
}
