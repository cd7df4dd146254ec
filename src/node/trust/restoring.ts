/**
 * Recovers the cluster secret during a snapshot restore, from the backup or with an old member's keys, so that the certificate authority
 * and all identities stay valid in the new cluster.
 */
import { NitroError, latin1, replaceFile, systemRandom } from '../../../base/index.ts'
import type { Files, Random } from '../../../base/index.ts'
import { isTrustKey, readTrustRecord } from '../../../execution/index.ts'
import { MemberKeys, smallFilesIn } from '../../replica/index.ts'
import { nodeKeys } from '../../disk/index.ts'
import { restoredSecretName } from './reconciler.ts'

/** The trust records found in a backup. */
export class BackupTrust {
  /** Whether there is an authority. */
  isFounded = false
  /** Whether the authority was being rotated. */
  isRotating = false
  /** Users and services that had certificates when the backup was made. */
  readonly holders: string[] = []
  /** The cluster secret, encrypted for each member, by the latin1 of its public keys. */
  readonly seals: Map<string, Uint8Array> = new Map()

  /** Takes any record of the backup. */
  add(key: Uint8Array, value: Uint8Array): void {
    const record = isTrustKey(key) ? readTrustRecord(key, value) : undefined
    if (record?.kind === 'authority') {
      this.isFounded = true
      this.isRotating = record.authority.previous !== undefined
    } else if (record?.kind === 'seal') this.seals.set(record.keys, record.secret)
    else if (record?.kind === 'holder' && record.holder.serial > 0)
      this.holders.push(record.holder.name.replace(/^user\//, ''))
  }
}

/** The cluster secret; undefined if the backup has no authority, and so needs none. `oldDir` is the data directory of any member of the old cluster. Throws `InvalidArgument`. */
export async function secretOf(
  { seals, isFounded }: BackupTrust,
  oldDir: string,
  files: Files,
): Promise<Uint8Array | undefined> {
  const old = await MemberKeys.read(files, oldDir)
  if (old === undefined)
    throw new NitroError('InvalidArgument', `${oldDir} has no keys: it is not a member's data directory`)
  if (!isFounded) return undefined
  const sealed = seals.get(latin1(old.pair.publicKeys))
  const secret = sealed && old.pair.open(sealed)
  if (secret === undefined) {
    throw new NitroError(
      'InvalidArgument',
      `${oldDir} is not the data directory of a member that the backup knows: give that of one which had been a member for some seconds by then`,
    )
  }
  return secret
}

/** Leaves the cluster secret in a new data directory, sealed for its member, which gives it to the others when the cluster has formed. */
export async function saveSecret(
  secret: Uint8Array,
  dataDir: string,
  { files, random = systemRandom }: { readonly files: Files; readonly random?: Random | undefined },
): Promise<void> {
  const own = await MemberKeys.open({ random }, smallFilesIn(files, dataDir).keys)
  const copy = nodeKeys.seal(own.pair.publicKeys, secret, random.bytes(secret.length))
  await replaceFile(files, dataDir, restoredSecretName, copy)
}
