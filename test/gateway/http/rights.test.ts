/** The HTTP gateway in an encrypted cluster with authentication enabled. */
import { get } from 'node:https'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Gateway } from '../../../src/platform/gateway/http/index.ts'
import { requireSecureAddress } from '../../../src/platform/gateway/http/listening.ts'
import { relayedHeader } from '../../../src/platform/runner/codec.ts'
import { allowCalls } from '../../../src/platform/service/codec.ts'
import type { Context } from '../../../src/platform/service/index.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { GatewayWorld, ask, inDefault } from './world.ts'

const world = new GatewayWorld()
let gateway: Gateway
const logins: Record<string, Record<string, string>> = { nobody: {}, forger: { authorization: 'Bearer invented' } }

beforeAll(async () => {
  const { auth } = (await world.open(true)).node
  const who = (_input: unknown, { user }: Context): unknown => user
  await (await world.app('billing')).handle({ refund: who, erase: who }).start()
  await (await world.app('news')).handle({ call: who }).start()
  await world.want(inDefault('mailer'), 'app')
  await world.runner('m1')
  const { address } = await world.program(({ headers }, response) =>
    response.end(`${String(headers['nitrostate-user'])} ${headers.authorization}`),
  )
  for (const name of ['intranet', 'homepage']) {
    await world.want(inDefault(name), 'port')
    await world.report(inDefault(name), 1, 'm1', { address })
  }
  const rights = { ada: ['billing/refund', 'mailer', 'intranet'], eve: [], public: ['news', 'homepage'] }
  for (const [user, services] of Object.entries(rights)) {
    await auth.userAdd(user, user === 'public' ? { noPassword: true } : { password: 'secret' })
    await auth.roleAdd(user)
    await auth.userGrantRole(user, user)
    for (const one of services) await allowCalls(auth, user, `default/${one}`)
    if (user !== 'public') logins[user] = { authorization: `Bearer ${(await auth.authenticate(user, 'secret')).token}` }
  }
  gateway = await world.gateway()
})
afterAll(() => world.close())

const by = (who: string, path: string, more = {}) =>
  ask(gateway, path, { body: '', headers: { ...logins[who], ...more } })
const statuses = (path: string) =>
  Promise.all(['ada', 'eve', 'nobody', 'forger'].map(async (who) => (await by(who, path)).status))

test('a caller has the rights of its login, or those of public', async () => {
  expect(await statuses('/billing/refund')).toEqual([200, 403, 401, 401])
  expect(await statuses('/billing/erase')).toEqual([403, 403, 401, 401])
  expect([(await by('ada', '/billing/refund')).json, (await by('nobody', '/news')).json]).toEqual(['ada', 'public'])
  expect((await by('nobody', '/billing/refund', { 'nitrostate-user': 'root' })).status).toBe(401)
})

test('why a service is down, and what is named alike, is told only to who may call it', async () => {
  expect(await statuses('/mailer')).toEqual([503, 403, 401, 401])
  expect(await statuses('/billing/refnud')).toEqual([404, 403, 401, 401])
  const hints = await Promise.all(
    ['ada', 'eve'].map(async (who) => (await by(who, '/biling')).json.message.includes('billing')),
  )
  expect(hints).toEqual([true, false])
})

test('the home page and the OpenAPI document have what the caller may call', async () => {
  const seen = async (who: string): Promise<unknown> => {
    const read = async (path: string) => (await ask(gateway, path, { headers: { ...logins[who] } })).json
    return [
      (await read('/')).services.map(({ name }: { name: string }) => name),
      Object.keys((await read('/openapi.json')).paths),
    ]
  }
  expect(await seen('ada')).toEqual([['billing', 'intranet', 'mailer'], ['/billing/refund']])
  expect(await seen('nobody')).toEqual([['homepage', 'news'], ['/news/call']])
})

test('a website gets the user in place of the login, unless it is for everybody', async () => {
  expect(await statuses('/intranet')).toEqual([200, 403, 401, 401])
  expect((await by('ada', '/intranet')).text).toBe('ada undefined')
  expect((await by('forger', '/homepage', { 'nitrostate-user': 'ada' })).text).toBe('undefined Bearer invented')
})

test('a runner relays for the gateway alone', async () => {
  const other = await world.app('other', { namespace: 'nitro' })
  const options = { contentType: 'application/octet-stream', headers: { [relayedHeader]: 'default/intranet/1' } }
  const answers = other.callMany('runner', 'relay', Buffer.of(), options)[Symbol.asyncIterator]()
  await expect(answers.next()).rejects.toMatchObject({ reason: 'NotGateway' })
})

test('a gateway starts as no other user, and beyond loopback only with an identity and encryption', async () => {
  const client = await world.trust.client(
    world.node,
    await world.trust.identity(world.node, { user: 'chief', role: 'root' }),
  )
  await expect(world.gateway({ client })).rejects.toThrow('must be the user nitro/gateway, not chief')
  const check = (isEncrypted: boolean, hasIdentity: boolean) => () =>
    requireSecureAddress('0.0.0.0:8080', { isEncrypted, hasIdentity })
  expect(check(false, true)).toThrow('--cert-file')
  expect(check(true, false)).toThrow('--invite')
  expect(check(true, true)).not.toThrow()
})

test('each new connection is shown the certificate that counts then, and its names are those of the gateway', async () => {
  const authority = await TestAuthority.found()
  const issue = async (name: string) => {
    const { certificate, key } = await authority.issue({ name, hosts: [name] })
    return { certificates: certificate, key: pkcs8(key), covers: (host: string) => host === name }
  }
  let shown = await issue('one.example')
  const { address } = await world.gateway({ certificate: () => shown })
  const status = (host: string): Promise<unknown> =>
    new Promise((resolve) => {
      const options = { ca: authority.certificate, servername: host, headers: { host }, agent: false }
      get(`https://${address}/livez`, options, (response) => resolve(response.resume().statusCode)).on('error', () =>
        resolve('refused'),
      )
    })
  expect([await status('one.example'), await status('two.example')]).toEqual([200, 'refused'])
  shown = await issue('two.example')
  expect(await status('two.example')).toBe(200)
})
