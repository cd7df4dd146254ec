/**
 * The port for issuing, parsing and verifying X.509 certificates. They are PEM when passed to TLS, and DER when
 * compared or sent.
 */

/** The fields of a certificate that NitroState uses. */
export interface CertificateInfo {
  /** `user/NAME` or `member/NAME`. Undefined for a certificate that was not issued by a cluster. */
  readonly holder: string | undefined
  /** The fingerprint of the authority's key, as the certificate itself states it; see {@link Certificates.trustOf}. */
  readonly trust: string
  /** The last common name of the subject. In a certificate from an external authority, this is the user name. */
  readonly commonName: string
  /** The serial number; 0 in a certificate from an external authority. */
  readonly serial: number
  /** Wall time in ms since 1970. */
  readonly startMs: number
  readonly endMs: number
}

/** A certificate with its private key, DER. */
export interface CertificateWithKey {
  readonly certificate: Uint8Array
  readonly key: Uint8Array
}

/** Certificates are backdated by this much, to tolerate clocks that are behind. */
export const certificateBackdateMs = 3_600_000

/** The contents of a certificate that is to be issued. */
export interface CertificateTemplate {
  readonly holder: string
  /** The public key of the holder, DER. */
  readonly publicKey: Uint8Array
  readonly serial: number
  readonly startMs: number
  readonly endMs: number
  /** Host names and IP addresses at which the holder can be reached. */
  readonly hosts: readonly string[]
}

export interface Certificates {
  /** Creates a certificate authority that is valid between these wall-clock times. */
  found(startMs: number, endMs: number): Promise<CertificateWithKey>
  /** Issues a certificate, DER. */
  issue(authority: CertificateWithKey, template: CertificateTemplate): Promise<Uint8Array>
  /** A new key pair, DER. */
  newKey(): { readonly key: Uint8Array; readonly publicKey: Uint8Array }
  /** Parses a certificate. Throws `CertificateInvalid` if the bytes are malformed. */
  read(certificate: Uint8Array): CertificateInfo
  /** Whether the authority issued the certificate. Does not check the validity period. */
  isIssuedBy(certificate: Uint8Array, authority: Uint8Array): boolean
  /** Whether untrusted bytes are an authority with its key, which can issue certificates that TLS accepts. Default: all are. */
  isAuthority?(authority: CertificateWithKey): boolean
  /** Returns the fingerprint of an authority's key: 32 hexadecimal digits. */
  trustOf(authority: Uint8Array): string
  /** The PEM form of a certificate or private key. */
  pem(kind: 'certificate' | 'key', bytes: Uint8Array): string
}

/**
 * Whether this certificate chain identifies a member of the cluster whose authority has the fingerprint `trust`. Does
 * not check validity periods.
 */
export function isMemberOf(tools: Certificates, trust: string, [own, authority]: readonly Uint8Array[]): boolean {
  return (
    own !== undefined &&
    authority !== undefined &&
    tools.trustOf(authority) === trust &&
    tools.isIssuedBy(own, authority) &&
    // The same authority issues the certificates of users, who must not receive secrets.
    tools.read(own).holder?.startsWith('member/') === true
  )
}
