/** What callers see on their open connections, in the cases that the matrix does not tell apart. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { Agent, request } from 'node:https'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { NitroError, silentLogger, utf8 } from '../../base/index.ts'
import { createAuthorizer } from '../../src/platform/service/auth/create.ts'
import { Caller } from '../gateway/etcd/caller.ts'
import { until } from '../node/trust/world.ts'
import { credentialOf } from './credentials.ts'
import { tlsOf } from './ways.ts'
import { AccessWorld, certificateTtlMs } from './world.ts'

const user = 'ada'
let world: AccessWorld
let tls

beforeEach(async () => {
  world = await new AccessWorld().open()
  tls = tlsOf(await credentialOf(world, 'certificate', user))
})
afterEach(() => world.close())

function callerWith(shown) {
  const caller = new Caller(world.node.address, undefined, shown)
  world.atEnd(() => caller.close())
  return caller
}

test('a client of gRPC whose certificate has expired is sent to a new connection, and keeps its watch', async () => {
  const key = utf8('key')
  const put = async (by: Caller) => (await by.call('etcdserverpb.KV/Put', 'PutRequest', { key })).code
  const caller = callerWith(tls)
  const watch = caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  watch.send({ create_request: { key } })
  await watch.next()
  world.time.wallAheadMs = certificateTtlMs + 1_000
  const sentAway = once(caller.session, 'goaway')
  expect(await put(caller)).toBe(14)
  await sentAway
  expect(await put(callerWith(tls))).toBe(16)
  expect(await put(callerWith(tlsOf({ identity: await world.trust.identity(world.node, { user }) })))).toBe(0)
  expect((await watch.next()).events).toHaveLength(1)
})

test('a client of JSON whose certificate has expired renews its lease, and another call closes its connection', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1, ...tls })
  world.atEnd(() => agent.destroy())
  const post = async (path: string, body: object) => {
    const sent = request(`https://${world.node.address}/v3/${path}`, { agent, method: 'POST' })
    const [response] = await once(sent.end(JSON.stringify(body)), 'response')
    return `${response.statusCode} ${response.headers.connection} ${await response.toArray()}`
  }
  expect(await post('lease/grant', { ID: 7, TTL: 600 })).toMatch(/^200 keep-alive/)
  world.time.wallAheadMs = certificateTtlMs + 1_000
  expect(await post('lease/keepalive', { ID: 7 })).toMatch(/^200 keep-alive.*"TTL":"600"/)
  expect(await post('lease/grant', { TTL: 600 })).toMatch(/^503 close/)
})

test("a waiter for a lock of etcd's API keeps its place when its user's password changes", async () => {
  const { node } = world
  await node.store.put('key/holder', '')
  const locked = callerWith(tls).call('v3lockpb.Lock/Lock', 'LockRequest', { name: utf8('key') })
  await until(node, async () => (await node.admin.watches()).watches.some((one) => one.user === user))
  await node.auth.userChangePassword(user, 'another')
  await node.store.delete('key/holder')
  expect(await locked).toMatchObject({ code: 0 })
})

test('a streaming call outlasts an outage and the expiry of its certificate, but not a later revocation', async () => {
  const { node, time } = world
  const who = vi.fn((shown) => node.auth.who(shown)).mockRejectedValueOnce(new NitroError('Timeout', 'no answer'))
  const { end } = openCall({ who, allows: node.auth.allows }, { certificate: new X509Certificate(tls.cert).raw })
  time.wallAheadMs = certificateTtlMs + 1_000
  await time.skip(10_000)
  expect(end).not.toHaveBeenCalled()
  await node.trust.revoke(user)
  await time.skip(5_000)
  expect(end.mock.calls[0]).toMatchObject([{ code: 'CertificateRevoked', executed: 'maybe' }])
})

/** Follows an open call of the user, as an app that asks through `auth` does. */
function openCall(auth, credentials) {
  const authorizer = createAuthorizer({ ...world.ports, auth, logger: silentLogger, namespace: 'default' })
  const end = vi.fn()
  world.atEnd(authorizer.follow({ credentials, service: 'news', endpoint: 'follow', user }, end))
  return { end, admit: async () => authorizer.admit(credentials, 'news', 'follow') }
}

test.each([
  ['the authority is replaced', 'Unavailable', ({ trust }) => trust.replaceAuthority()],
  ['the app is revoked', 'CertificateRevoked', ({ trust }) => trust.revoke('default/news')],
])('an app ends open calls and refuses known callers after %s', async (_, code, shutOut) => {
  const { node, time, trust } = world
  const app = await world.connect({ identity: await trust.identity(node, { service: 'default/news' }) })
  const { end, admit } = openCall(app.auth, { certificate: new X509Certificate(tls.cert).raw })
  expect(await admit()).toBe(user)
  await shutOut(node)
  await time.skip(30_000)
  expect(end.mock.calls[0]).toMatchObject([{ code }])
  await expect(time.until(admit())).rejects.toMatchObject({ code })
})

test('an app that embeds a member ends the calls with certificates of a replaced authority', async () => {
  const { node, time } = world
  const { end } = openCall(node.auth, { certificate: new X509Certificate(tls.cert).raw })
  await node.trust.replaceAuthority()
  await time.skip(5_000)
  expect(end.mock.calls[0]).toMatchObject([{ code: 'CertificateInvalid' }])
})

test('a streaming call outlasts a rotation of the authority, but not a later revocation', async () => {
  const { node, time } = world
  const { end } = openCall(node.auth, { certificate: new X509Certificate(tls.cert).raw })
  const { rotation } = node.nodeTrust
  await rotation.begin({})
  for (const step of ['switch', 'retire']) await rotation.step(step, 2, true, {})
  await time.skip(5_000)
  expect(end).not.toHaveBeenCalled()
  await node.trust.revoke(user)
  await time.skip(5_000)
  expect(end.mock.calls[0]).toMatchObject([{ code: 'CertificateRevoked' }])
})

test('a revocation ends what a certificate has open, also when the cluster has forgotten its expired holder', async () => {
  const { node, time } = world
  const { end } = openCall(node.auth, { certificate: new X509Certificate(tls.cert).raw })
  const { id: ID } = await node.leases.grant({ ttlMs: 600_000 })
  const renewals = callerWith(tls).open('etcdserverpb.Lease/LeaseKeepAlive', 'LeaseKeepAliveRequest')
  const renews = () => {
    renewals.send({ ID })
    return renewals.next().then(
      (answer) => answer?.TTL > 0,
      () => false,
    )
  }
  expect(await renews()).toBe(true)
  time.wallAheadMs = 30 * 86_400_000
  await node.trust.invite({ user: 'bob' })
  expect([node.replica.group.machine.trust.holders.has(`user/${user}`), await renews()]).toEqual([false, true])
  await node.trust.revoke(user)
  await time.skip(5_000)
  expect([end.mock.calls[0]?.[0].code, await renews()]).toEqual(['CertificateRevoked', false])
})
