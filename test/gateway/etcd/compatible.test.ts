/** What `etcdCompatible` changes, and the ids of new leases. */
import { expect, onTestFinished, test } from 'vitest'
import { EtcdLeaseIds } from '../../../execution/format/etcd-lease-codec.ts'
import { ProlongedTokens } from '../../../src/node/auth/prolonged-tokens.ts'
import { MemoryFiles, MemoryKvFactory } from '../../../src/disk/index.ts'
import { lease, put, restore, snapshot } from '../../disk/etcd/snapshot-file.ts'
import { openWorld } from './world.ts'

const invalid = 'etcdserver: invalid auth token'
const wrongLogin = 'etcdserver: authentication failed, invalid user ID or password'
const key = btoa('k')

async function open(etcdCompatible, options = {}) {
  const world = await openWorld(options, { etcdCompatible })
  onTestFinished(() => world.close())
  const { auth } = world.node
  /** The answer, or the text of the refusal. */
  const post = async (path, body, token = '') => {
    const request = { method: 'POST', body: JSON.stringify(body), headers: { token } }
    const answer = await (await fetch(`http://${world.address}/v3/${path}`, request)).json()
    return answer.message ?? answer.error?.message ?? answer.result ?? answer
  }
  const login = async () => (await post('auth/authenticate', { name: 'root', password: 'secret' })).token
  const protect = async () => {
    await auth.userAdd('root', { password: 'secret' })
    await auth.userGrantRole('root', 'root')
    await world.time.until(auth.enable())
    await world.time.pass(2_000)
    return login()
  }
  return { ...world, post, protect }
}

test('without the option, no password is right after a change to the empty one, by whichever API', async () => {
  const { node, post, protect } = await open(false)
  const token = await protect()
  const logIn = (password) => post('auth/authenticate', { name: 'root', password })
  expect(await post('auth/user/changepw', { name: 'root', password: '' }, token)).toHaveProperty('header')
  expect([await logIn(''), await logIn('secret')]).toEqual(Array(2).fill(wrongLogin))
  await node.auth.userChangePassword('root', '')
  expect(await logIn('')).toBe(wrongLogin)
})

test.each([true, false])('use prolongs a token, until it is idle for its lifetime: %s', async (isOn) => {
  const { post, protect, time } = await open(isOn, { authTokenTtlMs: 10_000 })
  const token = await protect()
  for (const path of ['kv/put', 'lease/keepalive', 'kv/range']) {
    await time.pass(6_000)
    await post(path, { key }, token)
  }
  expect(await post('kv/range', { key }, token)).toEqual(isOn ? expect.objectContaining({ count: '1' }) : invalid)
  await time.pass(11_000)
  await post('lease/keepalive', {}, token)
  expect(await post('kv/range', { key }, token)).toBe(invalid)
})

test('a new password ends a prolonged token', async () => {
  const { node, post, protect, time } = await open(true, { authTokenTtlMs: 10_000 })
  const token = await protect()
  await time.pass(6_000)
  expect(await post('kv/put', { key }, token)).toHaveProperty('header')
  await node.auth.userChangePassword('root', 'other')
  expect(await post('kv/put', { key }, token)).toBe(invalid)
})

test('the token that was idle for longest is forgotten first, and tokens for one request displace none', () => {
  const tokens = new ProlongedTokens(1000, 2)
  for (const [at, token] of ['a', 'b', 'a', 'c'].entries()) tokens.use(token, 1000, 500 + 100 * at)
  tokens.use('new', 1900, 901)
  expect(['a', 'b', 'c'].map((token) => tokens.use(token, 1000, 1100))).toEqual([true, false, true])
})

async function moved(id, ...others) {
  const files = new MemoryFiles()
  await restore(
    files,
    snapshot({ key: [put(2, 'k', 'v', { lease: id })], lease: [...others, id].map((one) => lease(one, 600)) }),
  )
  return { dataDir: 'data', ports: { files, kv: new MemoryKvFactory(files) } }
}

const openMoved = async (isOn, id) => open(isOn, await moved(id))

test.each([0x694d_77aa_9e38_2601n, 7n])(
  'any token renews the lease %s from etcd, and does nothing else',
  async (id) => {
    const { post, protect, time } = await openMoved(true, id)
    const [root, old, ID] = [await protect(), 'old.53', String(id)]
    for (const token of [old, '']) {
      await time.pass(3_000)
      expect(await post('lease/keepalive', { ID }, token)).toMatchObject({ ID, TTL: '600' })
      expect(Number((await post('lease/timetolive', { ID }, root)).TTL)).toBeGreaterThanOrEqual(599)
    }
    for (const path of ['lease/revoke', 'lease/timetolive', 'kv/range', 'kv/put'])
      expect(await post(path, { ID, key, lease: ID }, old)).toBe(invalid)
    const own = await post('lease/grant', { TTL: 600 }, root)
    expect(await post('lease/keepalive', { ID: own.ID }, old)).toBe(invalid)
    await post('lease/revoke', { ID }, root)
    expect(await post('lease/keepalive', { ID }, old)).toEqual({ header: expect.anything(), ID })
    await post('lease/grant', { ID, TTL: 600 }, root)
    expect(await post('lease/keepalive', { ID }, old)).toBe(invalid)
  },
)

test.each([0x694d_77aa_9e38_2601n, 7n])('a later lease with the id %s needs a valid token', async (original) => {
  const { node, post, protect, time } = await open(true, await moved(original, 5n))
  const [root, ID] = [await protect(), String(original)]
  const { lease: id } = await node.store.get('k')
  await node.leases.revoke(id)
  await node.leases.grant({ id, ttlMs: 600_000 })
  await time.pass(3_000)
  expect(await post('lease/keepalive', { ID }, 'old.53')).toBe(invalid)
  expect((await node.leases.timeToLive(id)).remainingMs).toBeLessThan(599_000)
  expect(await post('lease/keepalive', { ID }, root)).toMatchObject({ TTL: '600' })
})

test('a renewed lease is still from etcd after a restart', async () => {
  const options = await moved(7n)
  const first = await open(true, options)
  await first.protect()
  await first.node.leases.keepAlive(7)
  await first.node.close()
  const { post } = await open(true, options)
  expect(await post('lease/keepalive', { ID: 7 }, 'old.53')).toMatchObject({ TTL: '600' })
})

test('a lease that was imported without its mark is renewed with a valid token', async () => {
  const { node, post, protect, time } = await open(true)
  const [original, ID] = [2n ** 60n, String(2n ** 60n)]
  const ids = EtcdLeaseIds.of([original])
  for (const one of ids.encode()) await time.until(node.store.put(one.key, one.value))
  await node.leases.grant({ id: ids.toStore(original), ttlMs: 600_000 })
  expect(await post('lease/keepalive', { ID }, await protect())).toMatchObject({ TTL: '600' })
  expect(await post('lease/keepalive', { ID }, 'old.53')).toBe(invalid)
})

test('without the option, a lease from etcd needs a valid token', async () => {
  const { post, protect } = await openMoved(false, 7n)
  await protect()
  expect(await post('lease/keepalive', { ID: 7 }, 'old.53')).toBe(invalid)
})

test('two clusters give out different lease ids, also for locks without a lease', async () => {
  const names = new Set()
  for (const { post } of [await open(false), await open(false)])
    names.add((await post('lease/grant', { TTL: 60 })).ID).add((await post('lock/lock', { name: key })).key)
  expect(names.size).toBe(4)
})

test('a grant passes over an id that a client has chosen', async () => {
  const { post } = await open(false)
  const taken = String(Number((await post('lease/grant', { TTL: 60 })).ID) + 1)
  await post('lease/grant', { TTL: 60, ID: taken })
  expect(await post('lease/grant', { TTL: 60 })).toMatchObject({ TTL: '60', ID: expect.not.stringContaining(taken) })
})
