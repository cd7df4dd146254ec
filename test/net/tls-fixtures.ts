/** Certificates, and transports that encrypt with them. */
import { systemScheduler } from '../../base/index.ts'
import type { CertificateWithKey } from '../../base/index.ts'
import { wsTransport } from '../../net/node.ts'
import type { Credentials, Encryption, ListenerCredentials, PlainText, Transport } from '../../net/index.ts'
import type { WsTransportOptions } from '../../net/sockets/ws.ts'
import { nodeCertificates } from '../../src/identity/index.ts'

/** OpenSSL checks the real date, so this period must include it. */
const span = { startMs: Date.UTC(2020), endMs: Date.UTC(2049) }
const certificates = nodeCertificates

/** The credentials of a member and a user of one cluster. */
export interface TestCredentials {
  readonly authority: string
  readonly member: Credentials
  readonly user: Credentials
}

async function issue(authority: CertificateWithKey, holder: string, serial: number): Promise<Credentials> {
  const { key, publicKey } = certificates.newKey()
  const own = await certificates.issue(authority, {
    holder,
    publicKey,
    serial,
    ...span,
    hosts: ['127.0.0.1'],
  })
  const chain = certificates.pem('certificate', own) + certificates.pem('certificate', authority.certificate)
  return { key: certificates.pem('key', key), certificates: chain }
}

async function make(): Promise<TestCredentials> {
  const authority = await certificates.found(span.startMs, span.endMs)
  const [member, user] = [await issue(authority, 'member/n1', 1), await issue(authority, 'user/ada', 2)]
  return { authority: certificates.pem('certificate', authority.certificate), member, user }
}

let made: Promise<TestCredentials> | undefined

/** Made once for all tests of a file. */
export function testCredentials(): Promise<TestCredentials> {
  made ??= make()
  return made
}

/** The encryption of a listener. Those with equal `ticketKeys` resume each other's sessions. */
export async function listening(plain: PlainText, ticketKeys?: Uint8Array): Promise<Encryption> {
  const { authority, member } = await testCredentials()
  const listener: ListenerCredentials = { ...member, authorities: [authority], ticketKeys }
  return { accepts: () => plain, dials: () => 'never', listener: () => listener }
}

/** The encryption settings of a client, with an optional certificate. */
export function dialing(plain: PlainText, own?: Credentials): Encryption {
  return { accepts: () => 'never', dials: () => plain, own: () => own }
}

/** A transport over sockets of this machine. */
export function secured(encryption: Encryption, more: Partial<WsTransportOptions> = {}): Transport {
  return wsTransport({ scheduler: systemScheduler, encryption, ...more })
}
