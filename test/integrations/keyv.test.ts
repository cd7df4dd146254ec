import { createCache as createCache7 } from 'cache-manager'
import { createCache as createCache8 } from 'cache-manager8'
import { Keyv as Keyv5 } from 'keyv'
import { Keyv as Keyv6 } from 'keyv6'
import { describe, expect, test } from 'vitest'
import { NitroError, put } from '../../src/index.ts'
import { keyvStore } from '../../src/integrations/index.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin, passWallTime, simulated } from './world.ts'

const lasting = { maxBytes: Infinity }
/** The wrapped stores use real timers, which must not end a call. */
const bounded = { maxBytes: 1e9, timeoutMs: 600_000 }
const oversized = 'x'.repeat(2 << 20)

async function contentOf(keyv) {
  const content = new Map()
  for await (const [key, value] of keyv.iterator()) content.set(key, value)
  return content
}

describe.each([
  [5, Keyv5],
  [6, Keyv6],
])('Keyv %i', (version, Keyv) => {
  // jaredwray/keyv#2147, microlinkhq/keyvhq#10
  test('clear spares namespaces that begin like its own', async () => {
    const { store } = await begin()
    const caches = [undefined, 'a', 'ab', 'a:b', 'a::b', 'a/=b'].map(
      (namespace) => new Keyv(keyvStore(store, lasting), { namespace }),
    )
    for (const [at, cache] of caches.entries()) await cache.set('k', at)
    for (const [at, cache] of caches.entries()) {
      expect([...(await contentOf(cache)).values()]).toEqual([at])
      await cache.clear()
      expect(await cache.has('k')).toBe(false)
    }
  })

  test.each([bounded, lasting])('a number is the same key as its text, with %j', async (options) => {
    const { store } = await begin()
    const keyv = new Keyv(keyvStore(store, options), { useKeyPrefix: false })
    await keyv.set(42, 'Ada')
    expect([await keyv.get(42), await keyv.get('42')]).toEqual(['Ada', 'Ada'])
  })

  test.each([
    ['ends the old value of a cache', bounded, undefined],
    ['leaves a lasting value', lasting, 'old'],
  ])('a refused write warns, and %s on every replica', async (_, options, left) => {
    const { store } = await begin()
    const warnings = captureWarnings()
    const [keyv, other] = [1, 2].map(() => new Keyv(keyvStore(store, options)))
    keyv.on('error', () => {})
    await keyv.set('k', 'old')
    expect(await keyv.set('k', oversized)).toBe(false)
    expect([await other.get('k'), await keyv.get('k')]).toEqual([left, left])
    expect(warnings()).toEqual([expect.stringContaining('a write of a cache failed')])
  })

  test('long and odd keys stay apart', async () => {
    const keyv = new Keyv(keyvStore((await begin()).store, lasting))
    const long = '€'.repeat(5_000)
    const keys = [`${long}a`, `${long}b`, '\0', '/', '%2f', '\uD800', '\uD801', '\uFFFD', '😀', '__proto__']
    for (const key of keys) await keyv.set(key, key)
    expect(await keyv.getMany(keys)).toEqual(keys)
    expect(await contentOf(keyv)).toEqual(new Map(keys.map((key) => [key, key])))
  })

  test.each([20, 1_500.5, 1e13])('an entry with a time to live of %d ms ends by the wall clock', async (ttl) => {
    const keyv = new Keyv(keyvStore((await begin()).store, lasting))
    await keyv.set('k', 1, ttl)
    passWallTime(ttl - 2)
    expect(await keyv.get('k')).toBe(1)
    passWallTime(4)
    expect([await keyv.has('k'), await keyv.delete('k')]).toEqual([false, false])
  })

  // jaredwray/keyv#455
  test('an expired entry leaves no key, and one that was rewritten without a time to live stays', async () => {
    const { store, pass, keyCount } = await begin()
    const keyv = new Keyv(keyvStore(store, lasting))
    for (const key of 'ab') await keyv.set(key, 1, 1_000)
    await keyv.set('b', Buffer.of(255))
    await pass(3_000)
    expect([await keyCount(), await keyv.get('b')]).toEqual([1, Buffer.of(255)])
  })

  test('calls that are not awaited take effect in their order', async () => {
    const keyv = new Keyv(keyvStore((await begin()).store, lasting))
    const writes = [
      ['one', () => keyv.set('k', 'one')],
      ['many', () => keyv.setMany([{ key: 'k', value: 'many' }])],
      [undefined, () => keyv.delete('k')],
      [undefined, () => keyv.deleteMany(['k'])],
      [undefined, () => keyv.clear()],
    ] as const
    for (const [, first] of writes) {
      for (const [value, second] of writes) {
        const [, , ...read] = await Promise.all([first(), second(), keyv.get('k'), keyv.getMany(['k']), first()])
        expect(read.slice(0, 2)).toEqual([value, [value]])
      }
    }
  })

  test('a failed read raises one error', async () => {
    captureWarnings()
    const failure = new NitroError('Timeout', 'no answer')
    const keyv = new Keyv(keyvStore({ txn() {}, get: () => Promise.reject(failure) }, lasting))
    const errors = []
    keyv.on('error', (error) => errors.push(error))
    expect([await keyv.get('k'), errors]).toEqual([undefined, [failure]])
  })

  test('calls with many keys answer in the form of this version', async () => {
    const keyv = new Keyv(keyvStore((await begin()).store, lasting))
    const keys = Array.from({ length: 130 }, (_, at) => `k${at}`)
    expect(await keyv.setMany(keys.map((key) => ({ key, value: key })))).toEqual(keys.map(() => true))
    expect(await keyv.getMany(keys)).toEqual(keys)
    expect(await keyv.deleteMany(['none', 'k0'])).toEqual(version === 5 ? false : [false, true])
    expect(await keyv.hasMany(['k0', 'k1'])).toEqual([false, true])
  })
})

test('iterator and clear cover more keys than one request can', async () => {
  const { store, keyCount } = await begin()
  for (let batch = 0; batch < 101; batch++) {
    const names = Array.from({ length: 100 }, (_, at) => `${batch}-${at}`)
    await store
      .txn()
      .then(...names.map((name) => put(`cache/=/=${name}`, JSON.stringify({ name, value: '' }))))
      .commit()
  }
  expect((await contentOf(keyvStore(store, lasting))).size).toBe(10_100)
  await keyvStore(store, lasting).clear()
  expect(await keyCount()).toBe(0)
})

test('calls on a busy key share writes, and each gets its own result', async () => {
  captureWarnings()
  const { store, calls } = await begin()
  const cache = keyvStore(store, lasting)
  const round = (value) => [cache.set('k', value), cache.get('k'), cache.delete('k'), cache.delete('k')]
  const values = Array.from('abcde')
  expect(await Promise.all(values.flatMap(round))).toEqual(values.flatMap((value) => [true, value, true, false]))
  expect(calls).toEqual(['put', 'get', 'delete'])
  const refused = () => cache.set('k', oversized).catch(() => 'refused')
  const results = [cache.get('k'), cache.set('k', 'a'), cache.get('k'), refused(), cache.get('k')]
  expect(await Promise.all(results)).toEqual([undefined, true, 'a', 'refused', 'a'])
})

test('a delete does not overtake the end of a long list', async () => {
  const cache = keyvStore((await begin()).store, lasting)
  const entries = Array.from({ length: 202 }, (_, at) => ({ key: `k${at}`, value: 'old' }))
  await Promise.all([cache.setMany(entries), cache.delete('k201')])
  expect(await cache.getMany(['k200', 'k201'])).toEqual(['old', undefined])
})

test.each([
  [200, { timeoutMs: 200 }],
  [1_000, {}],
])(
  'in an outage a cache fails after %i ms and then at once, and a failed write ends the old value',
  async (ms, options) => {
    captureWarnings()
    const { world } = await simulated(3)
    const cache = keyvStore(world.node('n1').store, { ...options, maxBytes: 10_000 })
    await world.answer(cache.set('k', 'old'))
    for (const name of ['n2', 'n3']) world.crash(name)
    await expect(world.answer(cache.get('other'), ms + 50)).rejects.toMatchObject({
      code: 'Timeout',
      details: { waitMs: ms },
    })
    await expect(cache.set('k', 'new')).rejects.toMatchObject({ code: 'Unavailable' })
    world.start('n2')
    await world.run(5_000)
    expect(await world.answer(cache.get('k'))).toBeUndefined()
  },
)

test.each([
  ['a lasting Keyv', lasting, 1],
  ['a long list of a cache', { maxBytes: 1e6 }, 101],
])('by default, %s may take longer than a second', async (_, options, length) => {
  const { world } = await simulated(3)
  const adapter = keyvStore(world.node('n1').store, options)
  const entries = Array.from({ length }, (_none, at) => ({ key: `k${at}`, value: '' }))
  for (const name of ['n2', 'n3']) world.crash(name)
  const written = adapter.setMany(entries)
  await world.run(3_000)
  world.start('n2')
  expect(await world.answer(written, 7_000)).toEqual(entries.map(() => true))
})

test('only a text that is too large as JSON is stored unescaped', async () => {
  captureWarnings()
  const { store, world, answer } = await begin()
  await answer(world.node('n1').admin.configure({ valueBytes: 1_000 }))
  const cache = keyvStore(store, lasting)
  const [small, large] = [100, 260].map((count) => '"\n\\'.repeat(count))
  await Promise.all([cache.set('small', small, 60_000), cache.set('large', large, 60_000)])
  expect(await contentOf(cache)).toEqual(new Map(Object.entries({ small, large })))
  expect((await store.get('cache/=/=small')).json()).toMatchObject({ value: small })
  await expect(cache.set('large', `${large}\uD800`)).rejects.toMatchObject({ code: 'ValueTooLarge' })
  passWallTime(60_000)
  expect(await contentOf(cache)).toEqual(new Map())
})

test('Keyv 4, which takes the store for its options, finds the store among them', async () => {
  const adapter = keyvStore((await begin()).store, lasting)
  expect({ ...adapter }.store).toBe(adapter)
  expect(() => JSON.stringify(adapter)).not.toThrow()
})

test('a value that Keyv has not serialized is refused', async () => {
  captureWarnings()
  await expect(keyvStore((await begin()).store, lasting).set('k', { value: new Map() })).rejects.toThrow(
    'serialization',
  )
})

test.each([
  [7, createCache7, Keyv5],
  [8, createCache8, Keyv6],
])('cache-manager %i shares a result among replicas until it expires or is deleted', async (_, createCache, Keyv) => {
  const { stores } = await begin(3)
  const [a, b, c] = stores.map((store) => createCache({ stores: [new Keyv(keyvStore(store, lasting))], ttl: 5_000 }))
  expect([await a.wrap('k', () => 1), await b.wrap('k', () => 2)]).toEqual([1, 1])
  passWallTime(5_000)
  expect(await c.wrap('k', () => 3)).toBe(3)
  await a.del('k')
  expect(await b.wrap('k', () => 4)).toBe(4)
})

// jaredwray/keyv#1142
test('a store refuses a second Keyv 6 with another namespace, but its only Keyv may change the namespace', async () => {
  const adapter = keyvStore((await begin()).store, lasting)
  const first = new Keyv6(adapter, { namespace: 'a' })
  first.namespace = 'b'
  await first.set('k', 1)
  expect(() => new Keyv6(adapter, { namespace: 'c' })).toThrow('once for each namespace')
  expect(await first.get('k')).toBe(1)
})

// jaredwray/keyv#1495
test('a Keyv 5 cannot clear or write the namespace of another that has taken its store', async () => {
  const adapter = keyvStore((await begin()).store, lasting)
  const warnings = captureWarnings()
  const [first, second] = ['a', 'b'].map((namespace) => new Keyv5(adapter, { namespace, throwOnErrors: true }))
  expect(warnings()).toEqual([expect.stringContaining('once for each namespace')])
  await second.set('k', 1)
  await expect(first.clear()).rejects.toThrow('once for each namespace')
  await expect(first.set('k', 2)).rejects.toThrow('once for each namespace')
  expect(await second.get('k')).toBe(1)
})

test('a refused entry of a list spares a later write of its key, and the rest of the list', async () => {
  captureWarnings()
  const adapter = keyvStore((await begin()).store, lasting)
  const rest = Array.from({ length: 101 }, (_, at) => ({ key: `k${at}`, value: 'new' }))
  await expect(adapter.setMany([{ key: 'k0', value: oversized }, ...rest])).rejects.toThrow('bytes')
  expect(await adapter.getMany(['k0', 'k100'])).toEqual(['new', 'new'])
})

test('writes that fail in an outage end the old values afterwards, but no newer one', async () => {
  captureWarnings()
  const { store, keyCount } = await begin()
  const timeout = () => Promise.reject(new NitroError('Timeout', 'no answer'))
  const [cutOff, other] = [
    { get: store.get, txn: store.txn, range: store.range, add: store.add, put: timeout, delete: timeout },
    store,
  ].map((one) => keyvStore(one, bounded))
  for (const key of 'abc') await other.set(key, 'old')
  passWallTime(10)
  await Promise.allSettled([cutOff.set('a', 'lost'), cutOff.delete('b'), cutOff.set('c', 'lost')])
  passWallTime(10)
  await other.set('c', 'newer')
  expect([...(await contentOf(cutOff)).values()]).toEqual(['newer'])
  expect(await cutOff.getMany(['a', 'b', 'c'])).toEqual([undefined, undefined, 'newer'])
  // The calls of this store take turns, so each count lets the deletions make one step.
  for (let turn = 0; turn < 8; turn++) await keyCount()
  expect(await other.getMany(['a', 'b', 'c'])).toEqual([undefined, undefined, 'newer'])
})

test('in an outage, a failed set leaves a lasting value, and a failed delete is completed afterwards', async () => {
  captureWarnings()
  const { store, keyCount } = await begin()
  const timeout = () => Promise.reject(new NitroError('Timeout', 'no answer'))
  const cutOff = keyvStore({ get: store.get, txn: store.txn, put: timeout, delete: timeout }, lasting)
  const other = keyvStore(store, lasting)
  for (const key of 'ab') await other.set(key, 'old')
  passWallTime(10)
  await Promise.allSettled([cutOff.set('a', 'lost'), cutOff.set('a', 'lost too'), cutOff.delete('b')])
  expect(await cutOff.getMany(['a', 'b'])).toEqual(['old', undefined])
  for (let turn = 0; turn < 8; turn++) await keyCount()
  expect(await other.getMany(['a', 'b'])).toEqual(['old', undefined])
})

describe('after an outage', () => {
  /** Two caches with old values. The first is on the one member that is left. */
  async function inOutage() {
    captureWarnings()
    const { world, pass } = await begin(3)
    const [first, ...lost] = world.names
    const cacheOn = (name) => keyvStore(world.node(name).store, { maxBytes: 1e9 })
    const answer = (call) => world.answer(call, 60_000)
    const cutOff = cacheOn(first)
    for (const key of 'ab') await answer(cutOff.set(key, 'old'))
    for (const name of lost) world.crash(name)
    await pass(5_000)
    const recover = async () => {
      await pass(30_000)
      for (const name of lost) world.start(name)
      await answer(world.node(first).store.put('back', ''))
      await pass(500)
      return cacheOn(lost[0])
    }
    return { cutOff, answer, pass, recover }
  }

  test('a clear that has failed ends the old values, but no newer one', async () => {
    const { cutOff, answer, pass, recover } = await inOutage()
    await expect(answer(cutOff.clear())).rejects.toMatchObject({ code: 'Timeout' })
    await expect(answer(cutOff.clear())).rejects.toMatchObject({ code: 'Unavailable' })
    const other = await recover()
    await answer(other.set('b', 'newer'))
    expect(await answer(cutOff.getMany(['a', 'b']))).toEqual([undefined, 'newer'])
    await pass(2_000)
    expect(await answer(other.getMany(['a', 'b']))).toEqual([undefined, 'newer'])
  })

  test.each([
    ['set', (cache) => cache.set('a', 'lost')],
    ['delete', (cache) => cache.delete('a')],
    ['clear', (cache) => cache.clear()],
  ])('a %s that has failed ends the old value, although its process makes no further call', async (_, write) => {
    const { cutOff, answer, pass, recover } = await inOutage()
    await expect(answer(cutOff.get('b'))).rejects.toMatchObject({ code: 'Timeout' })
    await expect(answer(write(cutOff))).rejects.toMatchObject({ code: 'Unavailable' })
    const other = await recover()
    await pass(2_000)
    expect(await answer(other.get('a'))).toBeUndefined()
  })
})

test('a value of another format is a miss with a warning, and a failed write removes it like any other', async () => {
  const warnings = captureWarnings()
  const { store } = await begin()
  const adapter = keyvStore(store, bounded)
  await adapter.set('a', 'good')
  await store.put('cache/=/=b', 'no JSON')
  expect(await adapter.getMany(['a', 'b'])).toEqual(['good', undefined])
  expect([...(await contentOf(adapter)).keys()]).toEqual(['a'])
  expect(warnings()).toEqual([expect.stringContaining('under cache/=/ has another format')])
  await expect(adapter.set('b', oversized)).rejects.toThrow('bytes')
  expect(await store.get('cache/=/=b')).toBeUndefined()
})
