/** Bounded caches on members whose disk or memory is smaller than the bound. */
import { expect, test } from 'vitest'
import { spaceOf } from '../../src/store/index.ts'
import { keyvStore, sessionStore } from '../../src/integrations/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { captureWarnings } from '../support/warnings.ts'

const mebibyte = 1 << 20

async function begin(size: number, prepare: (member, name: string) => unknown) {
  captureWarnings()
  const world = cluster(size, { seed: 3 })
  for (const name of world.names) prepare(world.member(name), name)
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const answer = (promise) => world.answer<never>(promise, 60_000)
  return { world, answer, ...world.node('n1') }
}

const smallDisk = ({ disk }) => (disk.space.capacityBytes = mebibyte)
const smallHeap = ({ memory }) =>
  Object.assign(memory, { capacityBytes: 120_000, bytesPerKey: 0, isHeapLimitChosen: true })

test.each([
  { resource: 'disk', prepare: smallDisk, burst: 8, value: 'x'.repeat(20_000) },
  { resource: 'memory', prepare: smallHeap, burst: 80, value: 'x' },
])('a cache gives way before a lack of $resource refuses a login', async ({ prepare, burst, value }) => {
  const { world, answer, store, admin } = await begin(1, prepare)
  const [cache, sessions] = [keyvStore(store, { maxBytes: 1e9 }), sessionStore(store)]
  for (let round = 0; round < 20; round++) {
    await answer(Promise.all(Array.from({ length: burst }, (_, at) => cache.set(`${round}-${at}`, value))))
    await world.run(500)
    await answer(sessions.set(`id${round}`, { cookie: {} }))
    expect((await answer(admin.usage())).shortages).toEqual([])
  }
  await world.run(4_000)
  expect([await answer(cache.set('last', value)), await answer(cache.get('0-0'))]).toEqual([true, undefined])
})

test('a cache follows the room of a majority, whichever member it asks, and however much others have taken', async () => {
  const { world, answer, store } = await begin(3, ({ disk }) => (disk.space.capacityBytes = 8 * mebibyte))
  const leave = async (name: string, bytes: number) => {
    world.member(name).disk.space.foreignBytes = 8 * mebibyte - bytes
    await world.run(1_500)
  }
  // A disk of this size is short with 2.6 MiB left, and the margin for caches is 0.4 MiB.
  await leave('n1', 2 * mebibyte)
  await leave('n2', 3.5 * mebibyte)
  const cache = keyvStore(store, { maxBytes: 1e9 })
  expect(await answer(cache.set('k', 'v'))).toBe(true)

  await leave('n1', 8 * mebibyte)
  await leave('n2', 2.9 * mebibyte)
  expect(await answer(cache.get('k'))).toBe('v')
  await leave('n3', 2.9 * mebibyte)
  expect([await answer(cache.get('k')), await answer(cache.set('k', 'v'))]).toEqual([undefined, false])
  await answer(store.put('order', 'v'))
})

test('a cache works on a disk that other programs have filled to 90 %', async () => {
  const disk = { capacityBytes: 6000 * mebibyte, foreignBytes: 5400 * mebibyte }
  const { answer, store } = await begin(1, (member) => Object.assign(member.disk.space, disk))
  expect(await answer(keyvStore(store, { maxBytes: 1e9 }).set('k', 'v'))).toBe(true)
})

test('the history stays if other programs have taken far more of the disk than it could free', async () => {
  const { world, answer, store } = await begin(1, ({ disk }) => (disk.space.capacityBytes = 8 * mebibyte))
  const { revision } = await answer(store.put('order', 'x'.repeat(1000)))
  await answer(store.put('order', ''))
  await answer(keyvStore(store, { maxBytes: 1e9 }).set('k', 'v'))
  world.member('n1').disk.space.foreignBytes = 5.25 * mebibyte
  await world.run(4_000)
  expect(await answer(store.get('order', { revision }))).toBeDefined()
})

test('a full member that is cut off does not take its own room for that of the cluster', async () => {
  const { world, answer, store } = await begin(3, ({ disk }) => (disk.space.capacityBytes = 8 * mebibyte))
  world.member('n1').disk.space.foreignBytes = 6 * mebibyte
  await world.run(1_500)
  world.isolate('n1', 'cut')
  await world.run(3_000)
  expect((await answer(spaceOf(store).headrooms())).disk.spare).toBeGreaterThan(mebibyte)
})
