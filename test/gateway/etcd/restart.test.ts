/** What clients of etcd see while a member starts and stops. */
import { once } from 'node:events'
import { afterEach, expect, test } from 'vitest'
import { Caller } from './caller.ts'
import { bytes, openWorld } from './world.ts'

const path = 'etcdserverpb.KV/Put'
const request = { key: bytes('k') }
let world
afterEach(() => world.close())

test.each([
  ['is being opened', { absent: true }],
  ['catches up', { facts: { ready: false } }],
])('a node that %s lets a connection wait, and then serves it', async (_, state) => {
  world = await openWorld({}, state)
  let isGreeted = false
  world.caller.session.on('remoteSettings', () => (isGreeted = true))
  const put = world.caller.call(path, 'PutRequest', request)
  await world.post('/v3/maintenance/status', {})
  await world.time.pass(5_000)
  expect(isGreeted).toBe(false)
  Object.assign(world, { absent: false, facts: {} })
  await world.time.pass(50)
  expect(await put).toMatchObject({ code: 0 })
})

test('a node that finds no leader soon answers for its status', async () => {
  world = await openWorld({}, { facts: { ready: false, leader: '' } })
  await world.time.pass(1_600)
  expect(await world.caller.call('etcdserverpb.Maintenance/Status', 'StatusRequest', {})).toMatchObject({ code: 0 })
})

test('a stop sends clients elsewhere, and waits for their writes but not for their watches or abandoned calls', async () => {
  world = await openWorld()
  const { caller, gateway, time } = world
  const [put, abandoned] = [caller.open(path, 'PutRequest'), caller.open(path, 'PutRequest')]
  const watch = caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  watch.send({ create_request: request })
  await watch.next()
  abandoned.stream.destroy()
  let isDrained = false
  const drained = gateway.drain(1e9).then(() => (isDrained = true))
  await once(caller.session, 'goaway')
  expect((await world.post('/v3/kv/put', { key: 'YQ==' })).status).toBe(503)
  expect(await new Caller(world.address).call(path, 'PutRequest', request)).toMatchObject({ code: -1 })
  await time.pass(1_000)
  expect(isDrained).toBe(false)
  put.send(request)
  put.end()
  expect(await put.outcome).toMatchObject({ code: 0 })
  await time.until(drained)
})

test('a call that never ends delays a stop only up to the limit', async () => {
  world = await openWorld()
  world.caller.open(path, 'PutRequest')
  await world.caller.ok(path, 'PutRequest', request)
  const startMs = world.time.monotonicMs()
  await world.time.until(world.gateway.drain(4_000))
  expect(world.time.monotonicMs() - startMs).toBeLessThan(4_100)
})
