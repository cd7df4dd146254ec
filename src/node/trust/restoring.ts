/**
 * Recovers the cluster secret during a snapshot restore, using an old member's keys, so that the certificate authority
 * and all identities stay valid in the new cluster.
 */
import { NitroError, latin1, replaceFile, systemRandom } from '../../../base/index.ts'
import type { Crypto, Files, Random } from '../../../base/index.ts'
import { isTrustKey, readTrustRecord } from '../../../execution/index.ts'
import { MemberKeys } from '../../replica/index.ts'
import { SnapshotReceiver, nodeKeys, readSnapshotFile } from '../../storage/index.ts'
import { restoredSecretName } from './reconciler.ts'

/** The trust records found in a backup. */
export interface BackupTrust {
  /** Whether there is an authority. */
  readonly isFounded: boolean
  /** Users and services that had certificates when the backup was made. */
  readonly holders: readonly string[]
  /** The cluster secret, encrypted for each member, by the latin1 of its public keys. */
  readonly seals: ReadonlyMap<string, Uint8Array>
}

/** Reads a snapshot file. Throws `SnapshotInvalid`. `other` sees all other records, so that the file is read once. */
export async function trustIn(
  files: Files,
  file: string,
  crypto: Crypto,
  other: (key: Uint8Array, value: Uint8Array) => void,
): Promise<BackupTrust> {
  let isFounded = false
  const holders: string[] = []
  const seals = new Map<string, Uint8Array>()
  const receiver = new SnapshotReceiver(crypto, {
    records(batch) {
      for (const { key, value } of batch) {
        if (value === undefined) continue
        const record = isTrustKey(key) ? readTrustRecord(key, value) : undefined
        if (record === undefined) other(key, value)
        else if (record.kind === 'authority') isFounded = true
        else if (record.kind === 'seal') seals.set(record.keys, record.secret)
        else if (record.kind === 'holder') holders.push(record.holder.name.replace(/^user\//, ''))
      }
      return Promise.resolve()
    },
  })
  for await (const chunk of readSnapshotFile(files, file)) if ((await receiver.accept(chunk)) === 'done') break
  return { isFounded, holders, seals }
}

/** The cluster secret. `oldDir` is the data directory of any member of the old cluster. Throws `InvalidArgument`. */
export async function secretOf({ seals }: BackupTrust, oldDir: string, files: Files): Promise<Uint8Array> {
  const old = await MemberKeys.read(files, oldDir)
  if (old === undefined)
    throw new NitroError('InvalidArgument', `${oldDir} has no keys: it is not a member's data directory`)
  const sealed = seals.get(latin1(old.pair.publicKeys))
  const secret = sealed && old.pair.open(sealed)
  if (secret === undefined) {
    throw new NitroError('InvalidArgument', `${oldDir} is not the data directory of a member that the backup knows`)
  }
  return secret
}

/** Leaves the cluster secret in a new data directory, sealed for its member, which gives it to the others when the cluster has formed. */
export async function saveSecret(
  secret: Uint8Array,
  dataDir: string,
  { files, random = systemRandom }: { readonly files: Files; readonly random?: Random | undefined },
): Promise<void> {
  const own = await MemberKeys.open({ files, random, keys: nodeKeys }, dataDir)
  const copy = nodeKeys.seal(own.pair.publicKeys, secret, random.bytes(secret.length))
  await replaceFile(files, dataDir, restoredSecretName, copy)
}
