/**
 * Encrypts and decrypts secret settings. Each ciphertext is bound to its location, so it can't be decrypted after being
 * copied elsewhere.
 *
 *   u8 format 1, 4 bytes key id, 12 bytes nonce, the encrypted canonical value with its tag
 */
import {
  ByteReader,
  NitroError,
  concatBytes,
  decodeValue,
  encodeValue,
  equalBytes,
  isNitroError,
  utf8,
} from '../../../../base/index.ts'
import type { Random, Value } from '../../../../base/index.ts'
import { decrypt, deriveKey, encrypt, nonceBytes } from './cipher.ts'

const format = 1
const keyIdBytes = 4

export interface SecretCipherPorts {
  readonly random: Random
  /** Asks the cluster for the key of the namespace, as it was this many rotations of the authority ago. */
  readonly namespaceKey: (earlier: number) => Promise<Uint8Array>
}

interface Key {
  readonly bytes: Uint8Array
  /** Identifies the key without revealing anything about it. */
  readonly id: Uint8Array
}

/** Seals and opens the secrets of one namespace. */
export class SecretCipher {
  private readonly ports: SecretCipherPorts
  private known: Key | undefined

  constructor(ports: SecretCipherPorts) {
    this.ports = ports
  }

  /** Encrypts a value for a location. Throws `EncryptionRequired`, `PermissionDenied`. */
  async seal(location: string, value: Value): Promise<Uint8Array> {
    const message = encodeValue(value)
    // Always fetch the key. If the authority has been replaced, a secret encrypted with the cached key would be
    // unreadable.
    const { bytes, id } = await this.fetch(0)
    const nonce = this.ports.random.bytes(nonceBytes)
    return concatBytes([Uint8Array.of(format), id, nonce, encrypt(bytes, nonce, message, utf8(location))])
  }

  /** Decrypts a secret. Throws `DataCorrupt` if it was modified, moved, or encrypted under an authority that was replaced at once. */
  async open(location: string, sealed: Uint8Array): Promise<Value> {
    const reader = new ByteReader(sealed)
    const version = reader.u8()
    if (version !== format) throw new NitroError('UnsupportedFormat', `a secret of format ${version}`)
    const id = reader.raw(keyIdBytes)
    const nonce = reader.raw(nonceBytes)
    const key = this.known !== undefined && equalBytes(this.known.id, id) ? this.known : await this.find(id)
    if (key === undefined) {
      throw new NitroError(
        'DataCorrupt',
        'the secret was encrypted under an earlier authority of the cluster: it must be set anew',
      )
    }
    const message = decrypt(key.bytes, nonce, reader.raw(reader.remaining), utf8(location))
    if (message === undefined)
      throw new NitroError('DataCorrupt', 'the secret was changed, or moved from another place')
    return decodeValue(message)
  }

  /** Returns a secret encrypted with the present key: the same bytes if it is already. Throws as {@link open} does. */
  async sealAnew(location: string, sealed: Uint8Array): Promise<Uint8Array> {
    const { id } = await this.fetch(0)
    if (equalBytes(sealed.subarray(1, 1 + keyIdBytes), id)) return sealed
    return this.seal(location, await this.open(location, sealed))
  }

  /** Looks for a key among the present one and those before rotations of the authority. */
  private async find(id: Uint8Array): Promise<Key | undefined> {
    for (let earlier = 0; ; earlier++) {
      const key = await this.fetch(earlier).catch((error: unknown) => {
        if (!isNitroError(error, 'NotFound')) throw error
        return undefined
      })
      if (key === undefined || equalBytes(key.id, id)) return key
    }
  }

  private async fetch(earlier: number): Promise<Key> {
    const key = await this.ports.namespaceKey(earlier)
    const id = deriveKey(key, 'nitrostate settings id').subarray(0, keyIdBytes)
    this.known = { bytes: deriveKey(key, 'nitrostate settings'), id }
    return this.known
  }
}
