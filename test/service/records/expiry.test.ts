/** Records are hidden by the app's clock, and deleted only when their store's time agrees. */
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
  const appOf = (aheadMs: number) => {
    const clock = { aheadMs, wallMs: () => world.nowMs + clock.aheadMs, monotonicMs: () => world.nowMs }
    const tables = new Tables({
      clock,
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

test('a clock that a test advances expires records, but only for its own app', async () => {
  const { appOf } = start()
  const app = appOf(0)
  await app.logins.put('a', 1, { ttlMs: 5_000 })
  app.clock.aheadMs = hourMs
  expect([await app.logins.get('a'), await ids(app.logins.find())]).toEqual([undefined, []])
  await app.close()
  expect(await appOf(0).logins.get('a')).toBeDefined()
})

test.each([
  ["the app's clock is slightly ahead", 1_500, {}],
  ["the app's clock is far ahead", hourMs, {}],
  ["the store's clock is ahead", 0, { storeAheadMs: hourMs }],
  ["the store's time is unknown", hourMs, { failure: new Error('no answer') }],
  ['the app may not ask for the time', 26 * hourMs, { failure: new NitroError('PermissionDenied', 'no locks') }],
])('nothing is deleted early if %s', async (_, aheadMs, fault) => {
  const { world, appOf, isStored } = start()
  await appOf(0).logins.put('a', 1, { ttlMs: 1_000 })
  Object.assign(world, fault)
  const app = appOf(aheadMs)
  await app.logins.put('b', 1)
  await app.close()
  expect(await isStored('a')).toBe(true)
})

test.each([undefined, new NitroError('PermissionDenied', 'no locks')])(
  'a reader deletes expired records (%s)',
  async (failure) => {
    const { world, appOf, isStored } = start()
    const [writer, reader] = [appOf(0), appOf(0)]
    for (const id of ['a', 'b']) await writer.logins.put(id, 1, { ttlMs: 1_000 })
    await writer.close()
    Object.assign(world, { nowMs: world.nowMs + 1_000 + (failure ? 48 * hourMs : 0), failure })
    await reader.logins.get('a')
    await reader.close()
    expect(await isStored('b')).toBe(false)
  },
)

test('records that have not expired never ask for the time', async () => {
  const { world, appOf } = start()
  const app = appOf(0)
  await app.logins.put('a', 1, { ifVersion: null, ttlMs: 1_000 })
  await ids(app.logins.find())
  await app.close()
  expect(world.asked).toBe(0)
})

test("a service may read the cluster's time, and holds no lock afterwards", async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const node = await world.node()
  const { sync } = await world.client(node, await world.identity(node, { service: 'shop/signup' }))
  expect(await clusterTimeMs(sync, 'shop')).toBeGreaterThan(0)
  expect(await node.sync.list()).toEqual([])
})
