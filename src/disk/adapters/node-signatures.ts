/** Implements the `Signatures` port with node:crypto: ECDSA on the curve P-256 with SHA-256. */
import { createECDH, createHmac, createPrivateKey, createPublicKey, sign, verify } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import { latin1, utf8 } from '../../../base/index.ts'
import type { SigningKey, Signatures } from '../../../base/index.ts'

const coordinateBytes = 32
/** The order of the curve's group (FIPS 186-5, SP 800-186 section 3.2.1.3). */
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n
const hash = 'sha256'
/** r and s as they are, without ASN.1 around them. */
const dsaEncoding = 'ieee-p1363'

export const nodeSignatures: Signatures = {
  pair(secret): SigningKey {
    const scalar = scalarOf(secret)
    const curve = createECDH('prime256v1')
    curve.setPrivateKey(scalar)
    const publicKey = new Uint8Array(curve.getPublicKey().subarray(1))
    const jwk = { ...jwkOf(publicKey), d: Buffer.from(scalar).toString('base64url') }
    const key = createPrivateKey({ key: jwk, format: 'jwk' })
    return { publicKey, sign: (message) => sign(hash, message, { key, dsaEncoding }) }
  },
  isPublicKey: (publicKey) => keyOf(publicKey) !== undefined,
  verify(publicKey, message, signature) {
    const key = keyOf(publicKey)
    return key !== undefined && verify(hash, message, { key, dsaEncoding }, signature)
  },
}

/** A private key from 1 to the order less one. 128 bits more than needed make all of them equally likely (FIPS 186-5, A.2.1). */
function scalarOf(secret: Uint8Array): Uint8Array {
  const part = (label: string): string => createHmac(hash, secret).update(utf8(label)).digest('hex')
  const wide = BigInt(`0x${part('nitrostate p-256 1')}${part('nitrostate p-256 2').slice(0, 32)}`)
  return Buffer.from(((wide % (order - 1n)) + 1n).toString(16).padStart(2 * coordinateBytes, '0'), 'hex')
}

function jwkOf(publicKey: Uint8Array): { readonly kty: string; readonly crv: string; x: string; y: string } {
  const text = (from: number): string =>
    Buffer.from(publicKey.subarray(from, from + coordinateBytes)).toString('base64url')
  return { kty: 'EC', crv: 'P-256', x: text(0), y: text(coordinateBytes) }
}

/** Parsing a key costs about as much as verifying with it, and the same users sign again and again. Oldest first. */
const parsedKeys = new Map<string, KeyObject>()
const parsedKeysMax = 1024

function keyOf(publicKey: Uint8Array): KeyObject | undefined {
  const name = latin1(publicKey)
  const known = parsedKeys.get(name)
  if (known !== undefined) return known
  const key = parse(publicKey)
  if (key === undefined) return undefined
  if (parsedKeys.size >= parsedKeysMax) parsedKeys.delete(parsedKeys.keys().next().value as string)
  parsedKeys.set(name, key)
  return key
}

function parse(publicKey: Uint8Array): KeyObject | undefined {
  if (publicKey.length !== 2 * coordinateBytes) return undefined
  try {
    return createPublicKey({ key: jwkOf(publicKey), format: 'jwk' })
  } catch {
    return undefined
  }
}
