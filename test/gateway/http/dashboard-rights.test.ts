/** The dashboard's port in an encrypted cluster with authentication enabled. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemScheduler, text, utf8 } from '../../../base/index.ts'
import { clientHello, connectSession, wsTransport } from '../../../net/node.ts'
import { hedgedCall } from '../../../src/client/login/hedged-call.ts'
import { nodePlatform } from '../../../src/client/node-client.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client, ConnectOptions, Identity } from '../../../src/client/index.ts'
import { queryHandlers, queryEndpoints } from '../../../src/platform/runner/endpoints.ts'
import { bytesOf, hostsPrefix } from '../../../src/platform/runner/codec.ts'
import { addNamespace, developerRole } from '../../../src/platform/runner/deploy/index.ts'
import type { DeployPorts } from '../../../src/platform/runner/deploy/index.ts'
import { service } from '../../../src/platform/service/index.ts'
import { startIssuer } from '../../support/issuer.ts'
import type { Issuer } from '../../support/issuer.ts'
import { GatewayWorld, ask } from './world.ts'

const world = new GatewayWorld()
const clients: Client[] = []
const ada = { user: 'ada', password: 'secret' }
const line = { at: 1, instance: 1, stream: 'out', text: 'hello' } as const
let issuer: Issuer
let identity: Identity
let at: { address: string }

async function page(url: string, more: Partial<ConnectOptions> = {}): Promise<Client> {
  const client = await connect({ endpoints: [url], ...more })
  clients.push(client)
  return client
}

const behind = (forwardedFor: string): Promise<string> => world.proxy(at, forwardedFor)

/** The address under which the node knows a client of ada. */
async function addressAt(url: string, more: Partial<ConnectOptions> = {}): Promise<string | undefined> {
  const name = `page ${clients.length}`
  const client = await page(url, { ...ada, name, ...more })
  await client.store.watch({ key: 'shop/a' }).opened
  return (await world.node.admin.watches()).watches.find((one) => one.client === name)?.address
}

beforeAll(async () => {
  issuer = await startIssuer()
  const { node, trust } = await world.open(true, { companyLogins: { issuer: issuer.url, audience: 'nitro' } })
  const { auth } = node
  await addNamespace({ client: node } as unknown as DeployPorts, 'shop')
  for (const user of ['ada', 'eve']) await auth.userAdd(user, { password: 'secret' })
  await auth.roleGrantPermission(developerRole('shop'), { access: 'read', key: utf8('shop/a'), rangeEnd: utf8('') })
  await auth.userGrantRole('ada', developerRole('shop'))
  identity = await trust.identity(node, { service: 'nitro/gateway' })
  const { dashboardAddress = '' } = await world.gateway({
    client: await trust.client(node, identity),
    isBehindProxy: true,
    dashboard: { listen: '127.0.0.1:0', folder: '.', encryption: identity.encryption },
  })
  at = { address: dashboardAddress }
})

afterAll(async () => {
  await Promise.all(clients.map((one) => one.close()))
  await world.close()
  await issuer.stop()
})

test("a link is nobody's, not the gateway's, until the page logs in", async () => {
  const gateway = await world.trust.client(world.node, identity)
  await gateway.store.range({ prefix: hostsPrefix })
  const stranger = await page(`ws://${at.address}`)
  await expect(stranger.store.range({ prefix: hostsPrefix })).rejects.toMatchObject({ code: 'UserEmpty' })
  await expect(stranger.admin.members()).rejects.toMatchObject({ code: 'UserEmpty' })
  const known = await page(`ws://${at.address}`, ada)
  expect(await known.store.get('shop/a')).toBeUndefined()
  await expect(known.store.get('other')).rejects.toMatchObject({ code: 'PermissionDenied' })
})

test("a company's token logs in on a link, and a page can't make a machine join", async () => {
  const known = await page(`ws://${at.address}`, { token: await issuer.token('ada') })
  expect(await known.store.get('shop/a')).toBeUndefined()
  const joining = hedgedCall(nodePlatform, { endpoints: [`ws://${at.address}`] }, 'join', {})
  await expect(joining).rejects.toThrow('no machine joins through the dashboard')
})

test("the page's address is believed of the gateway alone, which believes only its proxy's word", async () => {
  const direct = `wss://${world.node.address}/v1/link?from=192.0.2.1`
  const other = await world.trust.identity(world.node, { service: 'shop/billing' })
  expect(await addressAt(await behind('192.0.2.1, 192.0.2.7'))).toBe('192.0.2.7')
  expect(await addressAt(`ws://${at.address}/v1/link?from=192.0.2.1`)).toBe('127.0.0.1')
  expect(await addressAt(direct, { encryption: identity.encryption })).toBe('192.0.2.1')
  expect(await addressAt(direct, { encryption: other.encryption })).toBe('127.0.0.1')
})

test('only root lists the watches, with their client, user and range', async () => {
  const client = await page(`ws://${at.address}`, { ...ada, name: 'lister' })
  await client.store.watch({ key: 'shop/a' }).opened
  await expect(client.admin.watches()).rejects.toMatchObject({ code: 'PermissionDenied' })
  const root = await world.trust.client(world.node, await world.trust.identity(world.node, { user: 'root' }))
  const listed = (await root.admin.watches()).watches.filter((one) => one.client === 'lister')
  expect(listed.map(({ user, of, start, end, slow }) => [user, of, text(start), text(end), slow])).toEqual([
    ['ada', 'keys', 'shop/a', 'shop/a\0', false],
  ])
})

test('runners tell logs and figures to who may read them, and not to the gateway', async () => {
  const { node } = world
  const runner = await world.app('runner', { namespace: 'nitro' })
  const answers = queryHandlers({
    auth: node.auth,
    monotonicMs: () => 0,
    host: { stats: () => [{ instance: 1, memoryMb: 2, cpuMs: 3 }] },
    machine: {
      async *readLogs() {
        yield [line]
      },
    },
  })
  await runner.handle(service('runner', queryEndpoints), answers).start()
  await node.store.put(
    `${hostsPrefix}m1`,
    bytesOf({ memoryMb: 1, labels: {}, node: '', address: runner.address ?? '' }),
  )
  const by = async (user: string) => ({
    authorization: `Bearer ${(await node.auth.authenticate(user, 'secret')).token}`,
  })
  const callers = [{ ...(await by('ada')), 'x-forwarded-for': '192.0.2.10' }, await by('eve'), {}]
  const all = (path: string) => Promise.all(callers.map((headers) => ask(at, path, { headers })))
  const [logs, stats] = [
    await all('/v1/logs?namespace=shop&name=cart'),
    await all('/v1/stats?namespace=shop&name=cart'),
  ]
  expect([...logs, ...stats].map(({ status }) => status)).toEqual([200, 403, 401, 200, 403, 401])
  expect(JSON.parse(logs[0]?.text ?? '')).toEqual({ lines: [{ ...line, host: 'm1' }] })
  expect(stats[0]?.json).toEqual({ stats: [{ host: 'm1', instance: 1, memoryMb: 2, cpuMs: 3 }], silent: [] })
  expect((await all('/v1/logs?namespace=bank&name=cart'))[0]?.status).toBe(403)
  expect((await all('/v1/logs?namespace=shop&name=cart&tail=1001'))[0]?.json.message).toContain('from 0 to 1000')
})

test('who may not read logs hears nothing of runners that are gone, and can follow none', async () => {
  const { auth, store } = world.node
  await store.delete(`${hostsPrefix}m1`)
  await store.put(`${hostsPrefix}gone`, bytesOf({ memoryMb: 1, labels: {}, node: '', address: 'no address' }))
  const tokenOf = async (user: string): Promise<string> => (await auth.authenticate(user, 'secret')).token
  const answers = async (token: string | undefined): Promise<string> => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const told = ['stats', 'logs'].map((what) => ask(at, `/v1/${what}?namespace=shop&name=cart`, { headers }))
    return (await Promise.all(told))
      .map(({ status, text }) => `${status}${text.includes('"gone"') ? ' gone' : ''}`)
      .join()
  }
  const tokens = [await tokenOf('ada'), await tokenOf('eve'), 'invented', undefined]
  expect(await Promise.all(tokens.map(answers))).toEqual(['200 gone,200 gone', '403,403', '401,401', '401,401'])
  await store.delete(`${hostsPrefix}gone`)
  expect((await ask(at, '/v1/logs?namespace=shop&name=cart&follow')).status).toBe(401)
})

test('pages of other machines are served only while permissions are in force', async () => {
  const url = await behind('192.0.2.10')
  const open = await page(url)
  await world.node.auth.disable()
  await expect(open.auth.roleAdd('mine')).rejects.toThrow(/only while authentication is enabled/)
  const options = { scheduler: systemScheduler, timeoutMs: 5_000, verify: () => undefined }
  const link = await wsTransport(options).dial(`${url}/v1/link`, options)
  const hello = clientHello('page', new Uint8Array(16))
  await expect(connectSession(link, hello, options)).rejects.toMatchObject({ code: 'AuthNotEnabled' })
  expect(await (await page(`ws://${at.address}`)).auth.roleList()).not.toContain('mine')
  const logs = await ask(at, '/v1/logs?namespace=shop&name=cart', { headers: { 'x-forwarded-for': '192.0.2.10' } })
  expect(logs.json.message).toContain('only while permissions are in force')
})
