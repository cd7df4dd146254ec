/**
 * A member's decrypted copy of the cluster secret. It protects the certificate authority's private key, and the keys
 * for logins, TLS session tickets and namespaces are derived from it. The log holds it only in encrypted form, once for
 * each member.
 */
import { concatBytes, latin1, trustPurposes } from '../../../base/index.ts'
import type { CertificateWithKey, KeyPair, Keys } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'

export const secretBytes = 32
/** Earlier secrets are kept, so that old revisions of settings can be read. These many fit into `trustLimits.keyBytes`. */
const earlierMax = 100

export class ClusterSecret {
  readonly epoch: number
  readonly bytes: Uint8Array
  private readonly keys: Keys
  private inherited: readonly ClusterSecret[] | undefined

  constructor(keys: Keys, epoch: number, bytes: Uint8Array) {
    this.keys = keys
    this.epoch = epoch
    this.bytes = bytes
  }

  /** Opens the member's copy of the secret; undefined if there is none for its keys. */
  static of(keys: Keys, own: KeyPair, { trust }: Machine): ClusterSecret | undefined {
    const sealed = trust.seals.get(latin1(own.publicKeys))
    const bytes = sealed && own.open(sealed)
    return bytes === undefined || trust.authority === undefined
      ? undefined
      : new ClusterSecret(keys, trust.authority.epoch, bytes)
  }

  /** Derives a 32-byte key for one purpose. */
  derive(purpose: string): Uint8Array {
    return this.keys.derive(this.bytes, purpose)
  }

  /** Encrypts the authority's private key for the log. */
  lock(authorityKey: Uint8Array): Uint8Array {
    return this.keys.encrypt(this.derive(trustPurposes.authority), authorityKey)
  }

  /** The authority with its private key; undefined if this secret is not its own. */
  authority({ trust }: Machine): CertificateWithKey | undefined {
    if (trust.authority === undefined) return undefined
    const key = this.keys.decrypt(this.derive(trustPurposes.authority), trust.authority.key)
    return key && { certificate: trust.authority.certificate, key }
  }

  /** The secrets that this one, the present one, has replaced by rotation, newest first. */
  earlier({ trust }: Machine): readonly ClusterSecret[] {
    if (this.inherited !== undefined) return this.inherited
    const locked = trust.authority?.lineage?.secrets
    const all = (locked && this.keys.decrypt(this.derive(trustPurposes.earlierSecrets), locked)) ?? new Uint8Array()
    this.inherited = Array.from({ length: Math.floor(all.length / secretBytes) }, (_, at) => {
      return new ClusterSecret(this.keys, this.epoch - 1 - at, all.slice(at * secretBytes, (at + 1) * secretBytes))
    })
    return this.inherited
  }

  /** Encrypts the secrets that this one replaces, newest first, for the log. */
  lockEarlier(secrets: readonly ClusterSecret[]): Uint8Array {
    const all = concatBytes(secrets.slice(0, earlierMax).map(({ bytes }) => bytes))
    return this.keys.encrypt(this.derive(trustPurposes.earlierSecrets), all)
  }

  /** The secret that is in use, and those before it. Until the switch of a rotation, this one is not among them. */
  inUseAndEarlier(machine: Machine): readonly ClusterSecret[] {
    const earlier = this.earlier(machine)
    return machine.trust.authority?.previous?.isInUse === true ? earlier : [this, ...earlier]
  }

  /** During a rotation, the previous authority with its private key. */
  previousAuthority(machine: Machine): CertificateWithKey | undefined {
    const previous = machine.trust.authority?.previous
    const [secret] = this.earlier(machine)
    const key = previous && secret && this.keys.decrypt(secret.derive(trustPurposes.authority), previous.key)
    return key && { certificate: previous.certificate, key }
  }
}
