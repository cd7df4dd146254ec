/**
 * A member's decrypted copy of the cluster secret. It protects the certificate authority's private key, and the keys
 * for logins, TLS session tickets and namespaces are derived from it. The log holds it only in encrypted form, once for
 * each member.
 */
import { latin1, trustPurposes } from '../../../base/index.ts'
import type { CertificateWithKey, KeyPair, Keys } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'

export const secretBytes = 32

export class ClusterSecret {
  readonly epoch: number
  readonly bytes: Uint8Array
  private readonly keys: Keys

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
}
