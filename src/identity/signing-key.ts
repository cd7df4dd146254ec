/** Opens the private key with which an identity signs commands, or with which an invite is redeemed. */
import { createECDH, createPrivateKey, sign } from 'node:crypto'
import type { SigningKey } from '../../base/index.ts'

/** `secret` is the private P-256 key, 32 bytes. Throws if it is none. */
export function signingKeyOf(secret: Uint8Array): SigningKey {
  const curve = createECDH('prime256v1')
  curve.setPrivateKey(secret)
  const publicKey = Uint8Array.from(curve.getPublicKey().subarray(1))
  const [x = '', y = '', d = ''] = [publicKey.subarray(0, 32), publicKey.subarray(32), secret].map((bytes) =>
    Buffer.from(bytes).toString('base64url'),
  )
  const key = createPrivateKey({ key: { kty: 'EC', crv: 'P-256', x, y, d }, format: 'jwk' })
  return { publicKey, sign: (message) => Uint8Array.from(sign('sha256', message, { key, dsaEncoding: 'ieee-p1363' })) }
}
