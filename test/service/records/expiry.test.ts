/** Records expire by the time of their store, whatever the clocks of the apps say. */
import { expect, onTestFinished, test } from 'vitest'
import { NitroError, silentLogger, systemRandom } from '../../../base/index.ts'
import { clusterTimeMs } from '../../../src/platform/service/records/cluster-time.ts'
import { Tables } from '../../../src/platform/service/records/records.ts'
import { ids } from '../../compliance/records/fixture.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { TrustWorld } from '../../node/trust/world.ts'
import { memoryRecords } from './memory-store.ts'

const hourMs = 3_600_000

function start() {
  const store = memoryRecords()()
  const world = { nowMs: 100 * hourMs, storeAheadMs: 0, asked: 0, failure: undefined as Error | undefined }
  const appOf = (aheadMs: number, isClockGiven = false) => {
    const clock = { aheadMs, wallMs: () => world.nowMs + clock.aheadMs, monotonicMs: () => world.nowMs }
    const tables = new Tables({
      clock,
      isClockGiven,
      logger: silentLogger,
      random: systemRandom,
      scheduler: new VirtualTime(),
      backend: async () => ({ store, namespace: 'shop' }),
      clusterTimeMs: async () => (
        world.asked++,
        world.failure ? Promise.reject(world.failure) : world.nowMs + world.storeAheadMs
      ),
    })
    return { clock, logins: tables.records<number, number>('logins'), close: () => tables.close() }
  }
  const isStored = async (id: string) => (await store.table('shop', 'logins').read(id)) !== undefined
  return { world, appOf, isStored }
}

test.each([hourMs, -hourMs])('an app whose clock is off by %i ms agrees with the others on expiry', async (aheadMs) => {
  const { world, appOf } = start()
  const [right, wrong] = [appOf(0).logins, appOf(aheadMs).logins]
  await right.put('a', 1, { ttlMs: 5_000 })
  await wrong.put('b', 1, { ttlMs: 5_000 })
  world.nowMs += 4_999
  await expect(wrong.put('a', 2, { ifVersion: null })).rejects.toMatchObject({ code: 'Conflict' })
  for (const logins of [wrong, right]) expect(await ids(logins.find())).toEqual(['a', 'b'])
  world.nowMs += 1
  for (const logins of [wrong, right]) expect(await ids(logins.find())).toEqual([])
  expect(world.asked).toBe(2)
})

test.each([
  ["the app's clock is slightly ahead", 1_500, {}, false],
  ['a supplied clock is ahead', hourMs, {}, true],
  ["the store's clock is ahead", 0, { storeAheadMs: hourMs }, false],
  ["the store's time is unknown", hourMs, { failure: new Error('no answer') }, false],
])('nothing is deleted early if %s', async (_, aheadMs, fault, isClockGiven) => {
  const { world, appOf, isStored } = start()
  await appOf(0).logins.put('a', 1, { ttlMs: 1_000 })
  Object.assign(world, fault)
  const app = appOf(aheadMs, isClockGiven)
  await app.logins.put('b', 1)
  await app.close()
  expect(await isStored('a')).toBe(true)
})

test('a clock that jumps while the store tells no time hides nothing', async () => {
  const { world, appOf } = start()
  const { clock, logins } = appOf(0)
  await logins.put('a', 1, { ttlMs: 1_000 })
  world.failure = new Error('no answer')
  clock.aheadMs = hourMs
  expect(await logins.get('a')).toBeDefined()
})

test.each([undefined, new NitroError('PermissionDenied', 'no locks')])(
  'a reader deletes expired records (%s)',
  async (failure) => {
    const { world, appOf, isStored } = start()
    const [writer, reader] = [appOf(0), appOf(0)]
    for (const id of ['a', 'b']) await writer.logins.put(id, 1, { ttlMs: 1_000 })
    await writer.close()
    Object.assign(world, { nowMs: world.nowMs + 1_000, failure })
    await reader.logins.get('a')
    await reader.close()
    expect(await isStored('b')).toBe(false)
  },
)

test('records without a time to live never ask for the time', async () => {
  const { world, appOf } = start()
  const app = appOf(0)
  await app.logins.put('a', 1, { ifVersion: null })
  await ids(app.logins.find())
  await app.close()
  expect(world.asked).toBe(0)
})

test("a service may read the cluster's time, and holds no lock afterwards", async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const node = await world.node()
  const { sync } = await world.client(node, await world.identity(node, { service: 'shop/signup' }))
  const ports = { clock: { wallMs: () => Infinity, monotonicMs: () => 0 }, scheduler: new VirtualTime() }
  expect(await clusterTimeMs(sync, 'shop', ports)).toBeGreaterThan(0)
  expect(await node.sync.list()).toEqual([])
})
