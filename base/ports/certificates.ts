/** Certificates as a port. They are PEM where TLS takes them, and DER where they are compared or sent. */

/** A certificate as the product reads it. */
export interface CertificateFacts {
  /** Whose it is: `user/NAME` or `member/NAME`. Undefined for certificates that no cluster has issued. */
  readonly holder: string | undefined
  /** The name of the authority's key, from the certificate itself; see {@link Certificates.trustOf}. */
  readonly trust: string
  /** The last common name of the subject, which is the user in foreign certificates. */
  readonly commonName: string
  /** The number that the authority gave it; 0 in foreign certificates. */
  readonly serial: number
  /** Wall time in ms since 1970. */
  readonly startMs: number
  readonly endMs: number
}

/** A certificate with its private key, DER. */
export interface Certified {
  readonly certificate: Uint8Array
  readonly key: Uint8Array
}

/** Certificates begin this long before they are issued, for clocks that are behind. */
export const certificateLeadMs = 3_600_000

/** What a new certificate says. */
export interface CertificateWish {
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
  /** A new authority, valid between these wall times. */
  found(startMs: number, endMs: number): Promise<Certified>
  /** Issues a certificate, DER. */
  issue(authority: Certified, wish: CertificateWish): Promise<Uint8Array>
  /** A new key pair, DER. */
  newKey(): { readonly key: Uint8Array; readonly publicKey: Uint8Array }
  /** Throws `CertificateInvalid` for bytes that are no certificate. */
  read(certificate: Uint8Array): CertificateFacts
  /** Whether an authority has issued the certificate. Dates are not looked at. */
  isIssuedBy(certificate: Uint8Array, authority: Uint8Array): boolean
  /** 32 hexadecimal digits that stand for an authority's key. */
  trustOf(authority: Uint8Array): string
  /** The PEM form of a certificate or private key. */
  pem(kind: 'certificate' | 'key', bytes: Uint8Array): string
}

/** Whether somebody who shows these certificates is a member of the cluster whose authority has this id. Dates are not looked at. */
export function isMemberOf(tools: Certificates, trust: string, [own, authority]: readonly Uint8Array[]): boolean {
  return (
    own !== undefined &&
    authority !== undefined &&
    tools.trustOf(authority) === trust &&
    tools.isIssuedBy(own, authority) &&
    // Users have certificates of the same authority, and secrets are not for them.
    tools.read(own).holder?.startsWith('member/') === true
  )
}
