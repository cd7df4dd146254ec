import { Keyv } from 'keyv'
import { Keyv as Keyv6 } from 'keyv6'
import { expect, test } from 'vitest'
import { Eviction } from '../../src/integrations/eviction.ts'
import { keyvStore, sessionStore } from '../../src/integrations/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { captureWarnings } from '../support/warnings.ts'

const lasting = { maxBytes: Infinity }
const day = 86_400_000
const page = 'x'.repeat(2_000)

/** Unlike the stores of `world.ts`, these are not wrapped, so their quotas can be found. */
async function begin(size = 1, settings = {}) {
  const warnings = captureWarnings()
  const world = cluster(size, { seed: 3 })
  world.startAll()
  await world.until(() => world.converged(), 10_000)
  const answer = (promise) => world.answer<never>(promise, 60_000)
  const stores = world.names.map((name) => world.node(name).store)
  const { store, admin } = world.node('n1')
  await answer(admin.configure(settings))
  const fill = async (cache, count, from = 0) => {
    for (let at = from; at < from + count; at++) await answer(cache.set(`k${at}`, page, day))
  }
  /** Writes entries as release 0.5.0 does, which does not mark them as lasting or evictable. */
  const fillUnmarked = async (namespace, names) => {
    for (const name of names)
      await answer(store.put(`cache/=${namespace}/=${name}`, JSON.stringify({ name, writtenAtMs: 1, value: page })))
  }
  const stored = async (namespace = '') => {
    const { entries } = await answer(store.range({ prefix: `cache/=${namespace}/=`, sort: 'mod' }))
    const bytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
    return { bytes, names: entries.map((entry) => entry.json().name) }
  }
  return { world, answer, stores, store, admin, fill, fillUnmarked, stored, warnings }
}

test('three replicas keep a cache near its bound, and evict what was written longest ago', async () => {
  const { stores, answer, fill, stored } = await begin(3)
  const caches = stores.map((store) => keyvStore(store, { maxBytes: 20_000 }))
  for (let at = 0; at < 21; at++) {
    await fill(caches[at % 3], 1, at)
    if (at % 6 === 0) await answer(caches[0].set('rewritten', 'x'))
    if (at % 6 === 1) await answer(caches[0].get('k0'))
  }
  const { bytes, names } = await stored()
  expect(bytes).toBeGreaterThan(14_000)
  expect(bytes).toBeLessThanOrEqual(20_000)
  const newest = Array.from({ length: names.length - 1 }, (_, at) => `k${20 - at}`)
  expect(names.toSorted()).toEqual([...newest, 'rewritten'].toSorted())
})

test('rewriting one key evicts no other', async () => {
  const { store, fill, stored } = await begin()
  const cache = keyvStore(store, { maxBytes: 10_000 })
  await fill(cache, 2)
  for (let turn = 0; turn < 10; turn++) await fill(cache, 1, 2)
  expect((await stored()).names).toEqual(['k0', 'k1', 'k2'])
})

test('stores that each write once keep the bound too', async () => {
  const { world, answer, fill, stored } = await begin()
  for (let at = 0; at < 12; at++) {
    const client = await answer(world.client(`run${at}`).connect())
    await fill(keyvStore(client.store, { maxBytes: 10_000 }), 1, at)
    await answer(client.close())
  }
  expect((await stored()).names).toEqual(['k8', 'k9', 'k10', 'k11'])
})

test('a Keyv that is never called evicts what others have left, and only in its namespace', async () => {
  const { world, store, fill, fillUnmarked, stored } = await begin()
  await fillUnmarked('', 'abcdef')
  await fillUnmarked('pages', 'abcdef')
  await fill(new Keyv(keyvStore(store, { maxBytes: 1e9 }), { namespace: 'pages' }), 6)
  void new Keyv(keyvStore(store, lasting), { namespace: 'carts' })
  void new Keyv(keyvStore(store, { maxBytes: 6_000 }), { namespace: 'pages' })
  await world.run(1_500)
  expect((await stored('pages')).names).toEqual(['pages:k4', 'pages:k5'])
  expect((await stored()).names).toHaveLength(6)
})

test('two caches on three replicas are offered ten times the quota at once, and no login fails', async () => {
  const { world, stores, answer, admin } = await begin(3, { quotaBytes: 100_000 })
  const value = 'x'.repeat(10_000)
  const caches = stores.flatMap((store) =>
    ['a', 'b'].map((prefix) => keyvStore(store, { prefix, maxBytes: 1e9, timeoutMs: 10_000 })),
  )
  const writes = caches.flatMap((cache, at) =>
    Array.from({ length: 17 }, (_, n) => cache.set(`${at}-${n}`, value, day)),
  )
  const sessions = sessionStore(stores[0])
  for (let at = 0; at < 20; at++) {
    await answer(sessions.set(`id${at}`, { cookie: {} }))
    await world.run(20)
  }
  expect(await answer(Promise.all(writes))).toEqual(writes.map(() => true))
  expect((await answer(admin.status())).space.reachedQuotas).toEqual([])
})

test('a cache leaves room under a quota of keys', async () => {
  const { store, answer, fill, stored } = await begin(1, { quotaKeys: 12 })
  await fill(keyvStore(store, { maxBytes: 1e9 }), 15)
  await answer(store.put('order', '', { ttlMs: day }))
  expect((await stored()).names.slice(-2)).toEqual(['k13', 'k14'])
})

test('an idle cache gives way to other data, declines entries while that takes the room, and comes back', async () => {
  const { world, store, answer, fill, stored, warnings } = await begin(1, { quotaBytes: 50_000 })
  const cache = keyvStore(store, { maxBytes: 1e9 })
  await fill(cache, 17)
  for (let at = 0; at < 9; at++) {
    await answer(store.put(`orders/${at}`, 'x'.repeat(5_000)))
    await world.run(600)
  }
  expect([await answer(cache.set('k', page)), (await stored()).names]).toEqual([false, []])
  expect(warnings()).toEqual([expect.stringContaining('lower maxBytes'), expect.stringContaining('has not kept')])
  await answer(store.deleteRange({ prefix: 'orders/' }))
  expect(await answer(cache.set('k', page))).toBe(true)
})

test('an entry beyond the bound ends its old value, and evicts no other', async () => {
  const { store, answer, fill, stored } = await begin()
  const cache = keyvStore(store, { maxBytes: 10_000 })
  await fill(cache, 2)
  expect([await answer(cache.set('k1', page.repeat(5))), (await stored()).names]).toEqual([false, ['k0']])
})

test('with Infinity nothing is evicted, and the refusal names the option', async () => {
  const { store, fill, stored } = await begin(1, { quotaBytes: 8_000 })
  await expect(fill(keyvStore(store, lasting), 4)).rejects.toMatchObject({
    code: 'NoSpace',
    message: expect.stringContaining('maxBytes'),
  })
  expect((await stored()).names).toEqual(['k0', 'k1', 'k2'])
})

test('an eviction takes more entries than it can remember, and spares one that is written meanwhile', async () => {
  const { store, answer, fill, stored } = await begin()
  const cache = keyvStore(store, { maxBytes: 1e9 })
  await fill(cache, 12)
  let rewritten
  const excessOf = async (bytes) => {
    await (rewritten ??= cache.set('k1', page))
    return { bytes: bytes - 7_000, keys: 0 }
  }
  await answer(new Eviction(store, 2, 3).run(['cache/=/='], excessOf))
  expect((await stored()).names).toEqual(['k10', 'k11', 'k1'])
})

test.each([undefined, null, 0, 64, Number.NaN, -Infinity, '64mb'])('maxBytes cannot be %s', (maxBytes) => {
  expect(() => keyvStore({ txn() {} }, { maxBytes })).toThrow('maxBytes')
})

test('a store without options is refused, and the error names both choices', () => {
  expect(() => keyvStore({ txn() {} })).toThrow(/needs maxBytes.*64_000_000.*Infinity/)
})

test('a cache on another replica neither evicts nor counts the lasting entries of its namespace', async () => {
  const { stores, answer, fill, stored } = await begin(3)
  for (const name of 'abcdef') await answer(keyvStore(stores[0], lasting).set(name, page, day))
  await fill(keyvStore(stores[1], { maxBytes: 6_000 }), 6)
  expect((await stored()).names).toEqual(['a', 'b', 'c', 'd', 'e', 'f', 'k4', 'k5'])
})

test('a cache that gives way to other data spares lasting entries', async () => {
  const { store, answer, fill, stored } = await begin(1, { quotaBytes: 30_000 })
  await answer(keyvStore(store, lasting).set('cart', page))
  await fill(keyvStore(store, { maxBytes: 1e9 }), 20)
  expect((await stored()).names).toEqual(expect.arrayContaining(['cart', 'k19']))
  expect((await stored()).names).not.toContain('k0')
})

test.each([
  [5, Keyv, 'keyv'],
  [6, Keyv6, ''],
])(
  'unmarked entries stay if a lasting Keyv %i has their namespace, even before it writes',
  async (_, Class, namespace) => {
    const { store, fill, fillUnmarked, stored } = await begin()
    await fillUnmarked(namespace, 'abcd')
    const pages = new Class(keyvStore(store, { maxBytes: 6_000 }))
    void new Class(keyvStore(store, lasting))
    await fill(pages, 6)
    expect((await stored(namespace)).names).toEqual([
      'a',
      'b',
      'c',
      'd',
      expect.stringMatching(/k4$/),
      expect.stringMatching(/k5$/),
    ])
  },
)

test('unmarked entries stay if a later page of their namespace has a lasting entry', async () => {
  const { store, answer, fill, fillUnmarked, stored } = await begin()
  await fillUnmarked('', 'abcd')
  await fill(keyvStore(store, { maxBytes: 1e9 }), 2)
  await answer(keyvStore(store, lasting).set('z', page))
  await answer(new Eviction(store, 2, 3).run(['cache/=/='], (bytes) => ({ bytes, keys: 0 })))
  expect((await stored()).names).toEqual(['a', 'b', 'c', 'd', 'z'])
})
