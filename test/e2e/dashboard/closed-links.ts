/**
 * Tests the connections that the gateway proxies from dashboard pages to members, with TLS on both sides and
 * authentication enabled.
 */
import { X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { NitroError, equalBytes } from '../../../base/index.ts'
import type { Encryption } from '../../../net/index.ts'
import { Identity, enter } from '../../../src/client/index.ts'
import { decodeInvite, nodeCertificates } from '../../../src/identity/index.ts'
import { connect } from '../../../src/index.ts'
import { hostsPrefix } from '../../../src/platform/runner/codec.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { dashboardOn, refusalOf } from './links.ts'
import type { Fixture } from './fixture.ts'

export async function closedLinks(report: Report, fixture: Fixture): Promise<void> {
  report.section('links with TLS and permissions')
  const { client, commands } = await fixture.closed()
  const { certificate, key } = await (await TestAuthority.found()).issue({ hosts: ['localhost'] })
  const certFile = join(commands.directory, 'links.pem')
  writeFileSync(certFile, certificate + pkcs8(key))
  const { invite } = await client.trust.invite({ service: 'nitro/gateway' })
  const port = await dashboardOn(commands, ['--invite', invite, '--cert-file', certFile, '--dashboard-read-only'])
  const known = new X509Certificate(certificate).raw
  const encryption: Encryption = {
    accepts: () => 'never',
    dials: () => 'never',
    judge: ({ certificates: [shown] }) =>
      shown !== undefined && equalBytes(shown, known) ? undefined : new NitroError('CertificateInvalid', 'another one'),
  }
  const page = { endpoints: [`wss://${port.address}`], encryption }
  await client.auth.userAdd('linda', { password: 'lovelace' })
  await commands.ok('role add links')
  await commands.ok('role grant-permission links readwrite links/ --prefix')
  await client.auth.userGrantRole('linda', 'links')
  await client.store.put('links/mode', 'blue')

  await report.check("a link is nobody's, although the gateway shows its certificate to the member", async () => {
    await using nobody = await connect(page)
    const asked = [nobody.store.range({ prefix: hostsPrefix }), nobody.admin.members(), nobody.admin.watches()]
    for (const told of await Promise.all(asked.map(refusalOf))) expect(told.startsWith('UserEmpty'), told)
  })

  await report.check('a password and an invite log in on it, also where it is read-only', async () => {
    const { invite: hers } = await client.trust.invite({ user: 'linda' })
    const device = { device: join(commands.directory, 'links-device'), invite: hers }
    for (const login of [{ user: 'linda', password: 'lovelace' }, device]) {
      await using linda = await connect({ ...page, ...login })
      expect((await linda.store.get('links/mode'))?.text() === 'blue', 'the key is not read')
      const asked = [linda.store.get('other'), linda.store.put('links/mode', 'red'), linda.admin.watches()]
      for (const told of await Promise.all(asked.map(refusalOf))) expect(told.startsWith('PermissionDenied'), told)
    }
  })
  await port.daemon.stop()

  if (fixture.isShort) return
  await report.check("wrong passwords delay the page's address, not the gateway's", async () => {
    const content = await enter(decodeInvite(invite), nodeCertificates)
    const gateway = new Identity(content, { certificates: nodeCertificates, wallMs: Date.now })
    // All pages on one machine share an IP address, so the test opens links as the gateway does, naming the page's
    // address.
    const logIn = (from: string, password: string): Promise<string> => {
      const endpoints = [`wss://${client.endpoint}/v1/link?from=${from}`]
      const options = { endpoints, encryption: gateway.encryption, user: 'linda', password }
      return refusalOf(connect(options).then((one) => one.close()))
    }
    for (let wrong = 0; wrong < 7; wrong++)
      expect((await logIn('192.0.2.1', 'wrong')).startsWith('AuthFailed'), 'let in')
    const order: string[] = []
    await Promise.all(
      ['192.0.2.1', '192.0.2.2'].map(async (from) => order.push(`${from} ${await logIn(from, 'lovelace')}`)),
    )
    expect(order.join() === '192.0.2.2 it was done,192.0.2.1 it was done', order.join())
  })
}
