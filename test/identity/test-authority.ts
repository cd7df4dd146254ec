/** Authorities and certificates for tests, in PEM. */
import { generateKeyPairSync } from 'node:crypto'
import type { KeyObject } from 'node:crypto'
import type { CertificateWithKey } from '../../base/index.ts'
import { nodeCertificates } from '../../src/identity/index.ts'

/** The default validity period of test certificates. */
export const startMs = Date.UTC(2001, 0)
export const endMs = Date.UTC(2101, 0)

export interface IssuedPair {
  readonly key: KeyObject
  readonly certificate: string
}

export interface IssueOptions {
  readonly name?: string
  readonly hosts?: readonly string[]
  readonly startMs?: number
  readonly endMs?: number
  readonly rsaBits?: number
}

/** A certificate authority that does not belong to a cluster. */
export class TestAuthority {
  private readonly certified: CertificateWithKey

  private constructor(certified: CertificateWithKey) {
    this.certified = certified
  }

  static async found(): Promise<TestAuthority> {
    return new TestAuthority(await nodeCertificates.found(startMs, endMs))
  }

  get certificate(): string {
    return nodeCertificates.pem('certificate', this.certified.certificate)
  }

  /** `name` becomes the common name. */
  async issue({ name = 'somebody', hosts = [], rsaBits, ...dates }: IssueOptions = {}): Promise<IssuedPair> {
    const { privateKey: key, publicKey } =
      rsaBits === undefined
        ? generateKeyPairSync('ec', { namedCurve: 'P-256' })
        : generateKeyPairSync('rsa', { modulusLength: rsaBits })
    const wish = { holder: `user/${name}`, serial: 7, startMs, endMs, ...dates, hosts }
    const bytes = publicKey.export({ format: 'der', type: 'spki' })
    const certificate = await nodeCertificates.issue(this.certified, { ...wish, publicKey: bytes })
    return { key, certificate: nodeCertificates.pem('certificate', certificate) }
  }
}

export function pkcs8(key: KeyObject): string {
  return key.export({ format: 'pem', type: 'pkcs8' })
}
