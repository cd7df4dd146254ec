/**
 * Implements the `Certificates` port with node:crypto: generates keys, and issues, parses and verifies X.509
 * certificates.
 */
import { X509Certificate, createPrivateKey, createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto'
import { NitroError, messageOf } from '../../base/index.ts'
import type { CertificateInfo, CertificateWithKey, Certificates } from '../../base/index.ts'
import { holderOf, keyId } from './names.ts'
import { signingKeyOf } from './signing-key.ts'

const lineLength = 64
/** Parsed authority certificates, cached because every connection is verified against the same one. */
const authorities = new WeakMap<Uint8Array, X509Certificate>()
const labels = { certificate: 'CERTIFICATE', key: 'PRIVATE KEY' } as const

export const nodeCertificates: Certificates = {
  async found(startMs, endMs) {
    const { issueAuthority } = await import('./issuing.ts')
    const { key } = newKey()
    return { key, certificate: issueAuthority(key, startMs, endMs) }
  },
  async issue(authority, wish) {
    const { issueTo } = await import('./issuing.ts')
    return issueTo(authority, wish)
  },
  newKey,
  signingKey: signingKeyOf,
  read(certificate): CertificateInfo {
    const read = parse(certificate)
    const [uri = ''] = /(?<=\bURI:)spiffe:[^,\s]+/.exec(read.subjectAltName ?? '') ?? []
    const named = holderOf(uri)
    const [device] = /(?<=(?:^|, )DirName:serialNumber=)\d+/.exec(read.subjectAltName ?? '') ?? []
    return {
      holder: named?.holder,
      trust: named?.trust ?? '',
      commonName: commonNameOf(read),
      serial: named === undefined ? 0 : Number.parseInt(read.serialNumber, 16),
      ...(named !== undefined && device !== undefined && { device: Number(device) }),
      startMs: Date.parse(read.validFrom),
      endMs: Date.parse(read.validTo),
    }
  },
  isIssuedBy(certificate, authority) {
    let issuer = authorities.get(authority)
    if (issuer === undefined) {
      issuer = parse(authority)
      authorities.set(authority, issuer)
    }
    const one = parse(certificate)
    return one.checkIssued(issuer) && one.verify(issuer.publicKey)
  },
  isAuthority,
  sign: ({ key }, bytes) => sign('sha256', bytes, { key: Buffer.from(key), format: 'der', type: 'pkcs8' }),
  isSignedBy: (bytes, signature, authority) => verify('sha256', bytes, parse(authority).publicKey, signature),
  trustOf: (authority) => keyId(parse(authority).publicKey.export({ format: 'der', type: 'spki' })),
  pem(kind, bytes) {
    const lines =
      Buffer.from(bytes)
        .toString('base64')
        .match(new RegExp(`.{1,${lineLength}}`, 'g')) ?? []
    return `-----BEGIN ${labels[kind]}-----\n${lines.join('\n')}\n-----END ${labels[kind]}-----\n`
  },
}

/**
 * The last common name is the most specific one, as in Active Directory's `CN=Users, CN=ada`. The text in `subject` is meant for display,
 * and has escapes; only the legacy object has the values themselves.
 */
function commonNameOf(certificate: X509Certificate): string {
  // `toLegacyObject` breaks the module `tls` for the whole process unless that is loaded first.
  process.getBuiltinModule('node:tls')
  const subject = certificate.toLegacyObject().subject as { readonly CN?: string | string[] } | undefined
  return [subject?.CN].flat().at(-1) ?? ''
}

function isAuthority({ certificate, key }: CertificateWithKey): boolean {
  try {
    const read = parse(certificate)
    const privateKey = createPrivateKey({ key: Buffer.from(key), format: 'der', type: 'pkcs8' })
    // The parser also takes PEM, and ignores trailing bytes.
    if (!read.raw.equals(certificate) || privateKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1') return false
    const isSelfSigned = read.checkIssued(read) && read.verify(read.publicKey)
    return read.ca && isSelfSigned && read.checkPrivateKey(privateKey)
  } catch {
    return false
  }
}

function newKey(): { readonly key: Uint8Array; readonly publicKey: Uint8Array } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return {
    key: privateKey.export({ format: 'der', type: 'pkcs8' }),
    publicKey: createPublicKey(privateKey).export({ format: 'der', type: 'spki' }),
  }
}

function parse(certificate: Uint8Array): X509Certificate {
  try {
    return new X509Certificate(certificate)
  } catch (error) {
    throw new NitroError('CertificateInvalid', `this is no certificate: ${messageOf(error)}`, { cause: error })
  }
}
