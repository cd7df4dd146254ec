/** etcd's API on a cluster that came from a snapshot of etcd, and the copy back. */
import { hashSync } from 'bcryptjs'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { frameOf } from '../../../net/grpc/index.ts'
import { copyToEtcd } from '../../../src/platform/gateway/etcd/copy/copy.ts'
import { MemoryFiles, MemoryKvFactory } from '../../../src/disk/index.ts'
import { lease, message, put, restore, snapshot } from '../../disk/etcd/snapshot-file.ts'
import { openWorld } from './world.ts'

/** The first two are the same when they are rounded. */
const ids = [0x694d_77aa_9e38_2601n, 0x694d_77aa_9e38_2602n, -5n, 2n ** 53n - 2n ** 32n, 7n]
let world

async function openMoved(buckets) {
  const files = new MemoryFiles()
  await restore(files, snapshot(buckets))
  return openWorld({ dataDir: 'data', ports: { files, kv: new MemoryKvFactory(files) } })
}

beforeEach(async () => {
  world = await openMoved({
    key: ids.map((id, at) => put(at + 2, `k${id}`, 'v', { lease: id })),
    lease: ids.map((id) => lease(id, 600)),
    authUsers: [
      ['root', message('root', hashSync('gehéim', 4), ['root'])],
      ['slow', message('slow', hashSync('x', 4).replace('$04$', '$31$'))],
    ],
  })
})
afterEach(() => world.close())

const post = async (path, body, at = world) => (await at.post(`/v3/${path}`, body)).json
const rpc = async (method, request) =>
  Buffer.concat(await world.caller.raw(`/etcdserverpb.${method}`).end(frameOf(request)).toArray()).toString('hex')

test.each(ids)('the lease %s keeps its id over gRPC', async (id) => {
  const record = put(ids.indexOf(id) + 2, `k${id}`, 'v', { lease: id })[1].toString('hex')
  expect(await rpc('Lease/LeaseKeepAlive', message(id))).toContain(message([], id, 600).toString('hex'))
  for (const method of ['Range', 'RangeStream']) expect(await rpc(`KV/${method}`, message('k', 'l'))).toContain(record)
  await rpc('Lease/LeaseRevoke', message(id))
  expect(await rpc('KV/Range', message('k', 'l'))).not.toContain(record)
  expect((await world.node.store.range({ prefix: 'k' })).count).toBe(ids.length - 1)
})

test.each(ids)('the lease %s keeps its id in JSON', async (id) => {
  const [key, ID] = [btoa(`k${id}`), String(id)]
  expect(await post('lease/timetolive', `{"ID": ${ID}, "keys": true}`)).toMatchObject({
    ID,
    grantedTTL: '600',
    keys: [key],
  })
  expect((await post('lease/leases', {})).leases).toContainEqual({ ID })
  expect(await post('kv/txn', { compare: [{ key, target: 'LEASE', lease: ID }] })).toMatchObject({ succeeded: true })
  const lock = await post('lock/lock', { name: btoa('lock'), lease: ID })
  expect(atob(lock.key)).toBe(`lock/${id.toString(16)}`)
  expect((await post('kv/range', { key: lock.key })).kvs[0].lease).toBe(ID)
})

test('a password from etcd holds until it is changed', async () => {
  const { auth } = world.node
  await world.time.until(auth.enable())
  await world.time.pass(2_000)
  await expect(auth.authenticate('root', 'geheim')).rejects.toMatchObject({ code: 'AuthFailed' })
  await expect(auth.authenticate('slow', 'x')).rejects.toThrow('root must set another')
  expect((await auth.authenticate('root', 'gehéim')).token).not.toBe('')
  await auth.userChangePassword('root', 'new')
  await expect(auth.authenticate('root', 'gehéim')).rejects.toMatchObject({ code: 'AuthFailed' })
})

test("a copy keeps within etcd's limits, and reports the writes that it lacks", async ({ onTestFinished }) => {
  // This target knows the long ids, as after an attempt that failed.
  const target = await openMoved({ lease: ids.map((id) => lease(id, 5)) })
  onTestFinished(() => target.close())
  const { store } = world.node
  await Promise.all(Array.from({ length: 300 }, (_, at) => store.put(`p${at}`, new Uint8Array(at < 3 ? 900_000 : 1))))
  const options = { url: `http://${target.address}`, clock: world.time, scheduler: world.time, timeoutMs: 5_000 }
  await expect(copyToEtcd(world.node, options)).rejects.toThrow('revisions would go back')
  const onProgress = (share) => share === 0 && void store.put('late', '')
  expect(await copyToEtcd(world.node, { ...options, allowOlderRevisions: true, onProgress })).toEqual({
    keys: 305,
    leases: 5,
    expired: 0,
    laterRevisions: 1,
  })
  expect((await target.node.store.range({ countOnly: true })).count).toBe(305)
  expect(await post('lease/timetolive', { ID: String(ids[1]), keys: true }, target)).toMatchObject({
    grantedTTL: '600',
    keys: [btoa(`k${ids[1]}`)],
  })
})

test.for([true, false])(
  'a copy that outlasts its leases renews them, or else fails (renewing: %s)',
  async (isRenewing, { onTestFinished }) => {
    const [source, target] = [await openWorld(), await openWorld()]
    onTestFinished(() => Promise.all([source.close(), target.close()]))
    const { store, leases } = source.node
    await store.put('a', '', { lease: (await leases.grant({ ttlMs: 5_000 })).id })
    await store.put('b', new Uint8Array(2 ** 20))
    const entries = store.entries.bind(store)
    vi.spyOn(store, 'entries').mockImplementation(async function* (options) {
      yield* entries(options)
      for (let step = 0; step < 100; step++)
        await Promise.all([target.time.pass(100), target.post('/v3/lease/leases', {})])
    })
    const { time } = isRenewing ? target : source
    const options = {
      url: `http://${target.address}`,
      clock: time,
      scheduler: time,
      timeoutMs: 60_000,
      allowOlderRevisions: true,
    }
    const outcome = await copyToEtcd(source.node, options).then(({ keys }) => `${keys} keys`, String)
    expect(outcome).toMatch(isRenewing ? /^2 keys$/ : /etcd has 1 keys after 2 were copied/)
  },
)

test.for([0, 16])(
  'a copy keeps the order of those who wait for a lock, with lease ids that are padded to %i digits',
  async (digits, { onTestFinished }) => {
    const [source, target] = [await openWorld(), await openWorld()]
    onTestFinished(() => Promise.all([source.close(), target.close()]))
    const { store, leases } = source.node
    const granted = [await leases.grant({ ttlMs: 60_000 }), await leases.grant({ ttlMs: 60_000 })]
    const queue = granted.toReversed().map(({ id }) => ({ id, key: `lock/${id.toString(16).padStart(digits, '0')}` }))
    for (const { id, key } of queue) await store.put(key, '', { lease: id })
    const { time } = target
    const url = `http://${target.address}`
    await copyToEtcd(source.node, { url, clock: time, scheduler: time, timeoutMs: 5_000, allowOlderRevisions: true })
    const [holder, waiter] = await Promise.all(queue.map(({ key }) => target.node.store.get(key)))
    expect(holder.createRevision).toBeLessThan(waiter.createRevision)
  },
)
