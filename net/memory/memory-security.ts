/**
 * Simulates TLS in the in-memory network. Nothing is encrypted, but links report the same certificates and channel
 * binding as TLS would, so the layers above make the same decisions. The binding comes from the network's random
 * source.
 */
import type { NitroError, Random } from '../../base/index.ts'
import type { Encryption, LinkSecurity } from '../link/encryption.ts'

const bindingBytes = 32

/** What the two ends of a new link know of each other. */
export interface LinkEnds {
  /** What the dialing end knows of the listener. */
  readonly dialed: LinkSecurity
  readonly accepted: LinkSecurity
  /** Set if the dialer rejects the listener's certificate. */
  readonly refusal: NitroError | undefined
}

/** A link is encrypted if both ends support it. A listener that requires TLS has to reject plaintext links itself. */
export function isEncrypted(
  dialer: Encryption | undefined,
  listener: Encryption | undefined,
  address: string,
): boolean {
  return dialer !== undefined && dialer.dials(address) !== 'only' && (listener?.accepts() ?? 'only') !== 'only'
}

const prepared = new WeakMap<Encryption, Promise<void>>()

/** Lets each end create its credentials, once. */
export async function prepare(ends: readonly (Encryption | undefined)[]): Promise<void> {
  for (const one of ends) {
    if (one?.prepare === undefined) continue
    const done = prepared.get(one) ?? one.prepare()
    prepared.set(one, done)
    await done
  }
}

/** The handshake of two prepared ends. */
export function shakeHands(dialer: Encryption, listener: Encryption, random: Random): LinkEnds {
  const binding = random.bytes(bindingBytes)
  const shown = listener.listener?.()
  const certificates = read(dialer.own?.()?.certificates)
  const authorities = read(shown?.authorities.join(''))
  const issuer = certificates.at(-1)
  // Expiry is not checked, as in a resumed TLS session.
  const isIssued = issuer !== undefined && authorities.some((one) => Buffer.compare(one, issuer) === 0)
  const dialed = { binding, certificates: read(shown?.certificates), isIssued: true }
  return { dialed, accepted: { binding: binding.slice(), certificates, isIssued }, refusal: dialer.judge?.(dialed) }
}

/** The certificates of a PEM text, DER. */
function read(pem = ''): readonly Uint8Array[] {
  const parts = pem.match(/(?<=-----BEGIN CERTIFICATE-----)[^-]+/g) ?? []
  return parts.map((one) => Uint8Array.from(Buffer.from(one, 'base64')))
}
