/** A discovered cluster starts its revisions, fencing tokens and lease ids at the wall time in microseconds. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { Machine, deployed } from '../../execution/index.ts'
import { connect } from '../../src/client/index.ts'
import { put } from '../../src/index.ts'
import type { Node } from '../../src/node/index.ts'
import { counterModule } from '../support/wasm.ts'
import { World } from './world.ts'

/** A time in 2027, at which the lower 32 bits overflow after a few writes. */
const first = 419_000 * 2 ** 32 - 8
const counter = deployed<{ add(args: object): number }, 'counter'>('counter', { methods: ['add'], queries: [] })

const world = new World()
let node: Node

beforeAll(async () => {
  const founding = vi.spyOn(Machine.prototype, 'applyConfiguration')
  founding.mockImplementation(function (this: Machine, ...args) {
    founding.mockRestore()
    this.raiseRevision(first)
    this.applyConfiguration(...args)
  })
  world.usual = { limits: { historyRevisions: 50 } }
  node = await world.open('a')
  await node.ready()
})

afterAll(async () => {
  await node.close()
  world.stop()
})

test('keys, history, leases, locks, documents, streams and modules outlast a restart and a snapshot', async () => {
  await using client = await world.connect('a')
  const { revision } = await client.store.put('k', 'old')
  expect(revision).toBe(first + 1)
  const lease = await client.leases.grant({ ttlMs: 600_000 })
  expect(lease.id).toBe(first + 1)
  await client.store.put('k', 'new', { lease: lease.id })
  const lock = await client.sync.lock('lock', { ttlMs: 600_000 })
  expect(lock.token).toBe(first + 3)
  const note = await client.store.doc('note')
  for (const digit of '9876543210') await note.change((doc) => doc.text('body').insert(0, digit)).anchored()
  await client.streams.append('shop/orders', [{ value: 'one' }])
  await client.admin.deployProgram('counter', counterModule())

  await node.close()
  node = await world.open('a')
  await using newcomer = await world.open('b', { join: ['a:1'], learner: true })
  await newcomer.ready()

  for (const name of ['a', 'b']) {
    const options = { endpoints: [`${name}:1`], followLeader: false, ports: world.clientPorts }
    await using reader = await connect({ ...options, programs: [counter] })
    const { store } = reader
    expect(await store.get('k')).toMatchObject({ createRevision: first + 1, modRevision: first + 2, lease: lease.id })
    expect((await store.get('k', { revision }))?.text()).toBe('old')
    await using watch = store.watch({ key: 'k', fromRevision: first + 2 })
    expect((await watch[Symbol.asyncIterator]().next()).value).toMatchObject({ revision: first + 2 })
    expect((await store.txn().if(lock.guard()).then(put('guarded', name)).commit()).succeeded).toBe(true)
    expect((await (await store.doc('note')).read()).value()).toEqual({ body: '0123456789' })
    expect((await reader.streams.read('shop/orders', { from: 1 })).events).toHaveLength(1)
    expect(await reader.programs.counter.add({ key: name, by: 2 })).toBe(2)
  }
  expect(await client.leases.revoke(lease.id)).toMatchObject({ deleted: 1 })
  await world.pass(500)
  expect((await newcomer.admin.hash()).hash).toBe((await node.admin.hash()).hash)
})

test('a watch from a revision of an earlier cluster fails, and names the first revision', async () => {
  for (const fromRevision of [1, first - 1]) {
    await using watch = node.store.watch({ prefix: '', fromRevision })
    const compacted = { code: 'Compacted', details: { compactRevision: first } }
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toMatchObject(compacted)
  }
})

test('history is compacted by its count of revisions', async () => {
  await Promise.all(Array.from({ length: 100 }, (_, at) => node.store.put('k', String(at))))
  const { revision, compactRevision } = await node.store.history('k')
  expect(revision - compactRevision).toBe(50)
})
