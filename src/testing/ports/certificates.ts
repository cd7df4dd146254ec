/**
 * Fake certificates for virtual clusters. Real ones are signed with numbers that differ from run to run, and cost
 * milliseconds. These are unsigned and only name their issuer, which is enough because no simulated process forges an
 * issuer.
 */
import { ByteReader, ByteWriter, NitroError, hex } from '../../../base/index.ts'
import type { CertificateInfo, Certificates, CertificateTemplate } from '../../../base/index.ts'
import { nodeCertificates } from '../../identity/index.ts'
import { nodeCrypto } from '../../disk/index.ts'
import type { SeededRandom } from '../runtime/random.ts'

const magic = 0x7e57
const keyBytes = 32
const idBytes = 16

/** Members check their certificates every ten seconds, by clocks that may be slow by a fifth. */
export const certifyMs = 12_500

interface Content extends Omit<CertificateTemplate, 'hosts'> {
  /** The public key of the authority. */
  readonly issuer: Uint8Array
}

const publicKeyOf = (key: Uint8Array): Uint8Array => nodeCrypto.sha256(key)
const idOf = (publicKey: Uint8Array): string => hex(publicKey.subarray(0, idBytes))

/** The certificates of one process. */
export function simulatedCertificates(random: SeededRandom): Certificates {
  const newKey = (): { readonly key: Uint8Array; readonly publicKey: Uint8Array } => {
    const key = random.bytes(keyBytes)
    return { key, publicKey: publicKeyOf(key) }
  }
  return {
    found(startMs, endMs) {
      const { key, publicKey } = newKey()
      const certificate = encode({ holder: '', publicKey, issuer: publicKey, serial: 0, startMs, endMs })
      return Promise.resolve({ key, certificate })
    },
    issue: (authority, wish) => Promise.resolve(encode({ ...wish, issuer: publicKeyOf(authority.key) })),
    newKey,
    read: factsOf,
    isIssuedBy: (certificate, authority) => idOf(decode(certificate).issuer) === idOf(decode(authority).publicKey),
    isAuthority({ certificate, key }) {
      try {
        return idOf(decode(certificate).publicKey) === idOf(publicKeyOf(key))
      } catch {
        return false
      }
    },
    trustOf: (authority) => idOf(decode(authority).publicKey),
    pem: (kind, bytes) => nodeCertificates.pem(kind, bytes),
  }
}

/** Decodes the fields of a simulated certificate. */
export function factsOf(certificate: Uint8Array): CertificateInfo {
  const { holder, issuer, serial, device, startMs, endMs } = decode(certificate)
  const named = holder === '' ? undefined : holder
  return { holder: named, trust: idOf(issuer), commonName: '', serial, device, startMs, endMs }
}

/** The same certificate with another validity period, to simulate an expired one. */
export function withDates(certificate: Uint8Array, startMs: number, endMs: number): Uint8Array {
  return encode({ ...decode(certificate), startMs, endMs })
}

function encode({ holder, publicKey, issuer, serial, device, startMs, endMs }: Content): Uint8Array {
  const writer = new ByteWriter(128)
  writer.u16(magic)
  writer.string(holder)
  writer.blob(publicKey)
  writer.blob(issuer)
  writer.uint(serial)
  writer.uint(Math.floor(startMs))
  writer.uint(Math.floor(endMs))
  if (device !== undefined && device !== serial) writer.uint(device)
  return writer.take()
}

function decode(certificate: Uint8Array): Content {
  const reader = new ByteReader(certificate)
  if (reader.u16() !== magic) throw new NitroError('CertificateInvalid', 'this is no certificate of the simulation')
  const holder = reader.string()
  const publicKey = reader.blob()
  const issuer = reader.blob()
  const content = { holder, publicKey, issuer, serial: reader.uint(), startMs: reader.uint(), endMs: reader.uint() }
  return reader.remaining === 0 ? content : { ...content, device: reader.uint() }
}
