/** Values of collections and records that are read and written back, through schemas that strip or transform fields. */
import { type } from 'arktype'
import * as v from 'valibot'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createApp } from '../../../src/platform/service/index.ts'
import { txn } from '../../../src/store/index.ts'
import { World } from '../../node/world.ts'

const toCents = (euros) => euros * 100
const price = z.number().transform(toCents)
const Product = z.object({ name: z.string(), price })
const products = [
  ['zod', Product],
  ['valibot', v.object({ name: v.string(), price: v.pipe(v.number(), v.transform(toCents)) })],
  ['arktype', type({ '+': 'delete', name: 'string', price: type('number').pipe(toCents) })],
  ['an asynchronous schema', Product.refine(async () => true)],
]
const tea = { name: 'Tea', price: 3 }
const rename = (old) => ({ ...old, name: 'Green tea' })
const twice = { code: 'InvalidArgument', message: expect.stringContaining('a second time') }
let world, node, app

beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  app = createApp({ cluster: node })
})
afterEach(async () => {
  await app.close()
  await node.close()
  world.stop()
})

function collection(schema?) {
  const values = node.store.collection('v/', { schema })
  return {
    get: async () => (await values.get('a')).value,
    put: (value) => values.put('a', value),
    change: (change) => values.update('a', change),
  }
}

function records(schema?) {
  const values = app.records('v', { schema })
  return {
    get: async () => (await values.get('a')).value,
    put: (value) => values.put('a', value),
    async change(change) {
      const { value, version } = await values.get('a')
      await values.put('a', change(value), { ifVersion: version })
    },
  }
}

describe.each([
  ['a collection', collection],
  ['a record', records],
])('%s', (_kind, open) => {
  async function changed(schema, first, change) {
    const value = open(schema)
    await value.put(first)
    await value.change(change)
    return value.get()
  }

  /** What newer code reads, after code with this schema has changed its value. */
  async function changedByOldCode(schema, stored, change) {
    await open().put(stored)
    await open(schema).change(change)
    return open().get()
  }

  describe.each(products)('with %s', (_name, schema) => {
    test('keeps an unchanged price, and refuses a changed one', async () => {
      expect(await changed(schema, tea, rename)).toEqual({ name: 'Green tea', price: 300 })
      await expect(open(schema).change((old) => ({ ...old, price: old.price + 1 }))).rejects.toMatchObject(twice)
      await expect(open(schema).change((old) => Object.assign(old, { price: 4 }))).rejects.toThrow('(at price)')
      await open(schema).change((old) => ({ name: 'Tea', price: old.price / 100 }))
      expect(await open(schema).get()).toEqual({ name: 'Tea', price: 300 })
    })

    test('takes fresh input in a plain put, and refuses what a read gives', async () => {
      const product = open(schema)
      for (const euros of [3, 3, 0, 0, 4]) await product.put({ ...tea, price: euros })
      await expect(product.put(rename(await product.get()))).rejects.toMatchObject(twice)
      expect(await product.get()).toEqual({ name: 'Tea', price: 400 })
    })

    test('keeps the stored value of an unknown field, and never takes the given one', async () => {
      const change = (old) => ({ ...rename(old), blocked: false, isAdmin: true })
      const stored = await changedByOldCode(schema, { ...tea, blocked: true }, change)
      expect(stored).toEqual({ name: 'Green tea', price: 3, blocked: true })
      await open(schema).put({ ...tea, price: 5, isAdmin: true })
      expect(Object.keys(await open().get())).toEqual(['name', 'price'])
    })
  })

  const Order = z.object({ items: z.array(Product) })
  const milk = { name: 'Milk', price: 2 }

  test.each([
    ['reversed', (items) => items.reverse(), [200, 300]],
    ['filtered', (items) => items.slice(1), [200]],
    ['renamed', (items) => items.map(rename), [300, 200]],
    ['preceded by a fresh one', (items) => [{ name: 'Jam', price: 5 }, ...items], [500, 300, 200]],
  ])('keeps the prices of items that are %s', async (_name, change, prices) => {
    const { items } = await changed(Order, { items: [tea, milk] }, (old) => ({ items: change(old.items) }))
    expect(items.map((item) => item.price)).toEqual(prices)
  })

  test.each([
    ['changed', ([first, second]) => [first, { ...second, price: 201 }]],
    ['repeated', (items) => [...items, items[0]]],
  ])('refuses the price of an item that is %s', async (_name, change) => {
    const changing = changed(Order, { items: [tea, milk] }, (old) => ({ items: change(old.items) }))
    await expect(changing).rejects.toMatchObject(twice)
  })

  test.each([
    [
      'a default',
      z.object({ name: z.string(), price: z.number().default(3).transform(toCents) }),
      { name: '' },
      rename,
      { price: 300 },
    ],
    ['a field that is set first', Product.partial(), {}, () => ({ price: 3 }), { price: 300 }],
    ['an object that moves', z.record(z.string(), Product), { a: tea }, ({ a }) => ({ b: a }), { b: { price: 300 } }],
    ['a whole value', price, 3, (cents) => cents, 300],
    [
      'a normalized field',
      Product.extend({ name: z.string().toLowerCase() }),
      tea,
      rename,
      { name: 'green tea', price: 300 },
    ],
    [
      'a field of another type',
      z.object({ n: z.string().transform((text) => text.length) }),
      { n: 'a' },
      () => ({ n: 'abc' }),
      { n: 3 },
    ],
    [
      'a derived field',
      z.object({ n: z.number(), twice: z.number().optional() }).transform(({ n }) => ({ n, twice: 2 * n })),
      { n: 1 },
      (old) => ({ ...old, n: 2 }),
      { twice: 4 },
    ],
    [
      'a date that is modified',
      z.object({ at: z.coerce.date() }),
      { at: new Date(0) },
      (old) => (old.at.setTime(5), old),
      { at: new Date(5) },
    ],
  ])('gives the right result for %s', async (_name, schema, first, change, expected) => {
    expect({ value: await changed(schema, first, change) }).toMatchObject({ value: expected })
  })

  const Item = z.object({ id: z.number(), count: z.number() })
  const User = z.object({
    name: z.string(),
    note: z.string().optional(),
    home: z.object({ city: z.string() }).optional(),
    items: z.array(Item).optional(),
  })
  const [one, two] = [
    { id: 1, count: 1, gift: true },
    { id: 2, count: 1, gift: false },
  ]
  const fresh = { id: 3, count: 1 }

  test('keeps unknown fields at any depth, and loses the known ones that were removed', async () => {
    const stored = { name: 'Ada', note: 'a', blocked: true, home: { city: 'Oslo', floor: 2 } }
    expect(await changedByOldCode(User, stored, () => ({ name: 'Bob', home: { city: 'Bern' } }))).toEqual({
      name: 'Bob',
      blocked: true,
      home: { city: 'Bern', floor: 2 },
    })
  })

  test.each([
    [
      'copied',
      (items) => items.reverse().map((item) => ({ ...item, count: 5 })),
      [two, one].map((item) => ({ ...item, count: 5 })),
    ],
    ['cloned', (items) => structuredClone(items).reverse(), [two, one]],
    ['rebuilt as they were', (items) => items.map(({ id, count }) => ({ id, count })), [one, two]],
    ['rotated', (items) => [...items.slice(1), { ...fresh, gift: 'forged' }], [two, fresh]],
  ])('keeps the unknown fields of items that are %s', async (_name, change, items) => {
    const update = (old) => ({ ...old, items: change(old.items) })
    expect(await changedByOldCode(User, { name: '', items: [one, two] }, update)).toEqual({ name: '', items })
  })

  test('recognizes each of thousands of items without comparing it with all others', async () => {
    const items = Array.from({ length: 3_000 }, (_, at) => ({ name: `${at}`, price: at + 0.5, rank: at }))
    const reverse = (old) => ({ items: structuredClone(old.items).reverse() })
    expect(await changedByOldCode(Order, { items }, reverse)).toEqual({ items: items.toReversed() })
  })

  test('refuses an item that takes the place of one with unknown fields', async () => {
    const update = (old) => ({ ...old, items: [old.items[0], { id: 2, count: 5 }] })
    await expect(changedByOldCode(User, { name: '', items: [one, two] }, update)).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: expect.stringContaining('(at items[1].gift); copy each item'),
    })
  })

  test('does not keep the fields of another variant', async () => {
    const Payment = z.union([
      z.object({ by: z.literal('card'), number: z.string() }),
      z.object({ by: z.literal('cash') }),
    ])
    const stored = { by: 'card', number: '4242', blocked: true }
    const change = (old) => ({ ...old, by: 'cash' })
    expect(await changedByOldCode(Payment, stored, change)).toEqual({ by: 'cash', blocked: true })
  })
})

describe('a record alone', () => {
  test('keeps its unknown fields if the schema refuses what is stored', async () => {
    await records().put({ note: 'a', blocked: true })
    await records(z.object({ name: z.string(), note: z.string().optional() })).change(() => ({ name: 'Ada' }))
    expect(await records().get()).toEqual({ name: 'Ada', blocked: true })
  })

  test.each([
    ['zod', z.object({ name: z.string(), note: z.string().optional() })],
    ['valibot', v.object({ name: v.string(), note: v.optional(v.string()) })],
  ])('keeps its unknown fields when an invalid field is removed with %s', async (_name, schema) => {
    await records().put({ name: 'Ada', note: 7, blocked: true })
    await records(schema).change(({ name }) => ({ name }))
    expect(await records().get()).toEqual({ name: 'Ada', blocked: true })
  })

  test('is not written back by a strict schema that lacks one of its fields', async () => {
    await records().put({ name: 'Ada', blocked: true })
    const old = records(z.strictObject({ name: z.string() }))
    await expect(old.change(() => ({ name: 'Bob' }))).rejects.toThrow('blocked')
  })

  test('does not hash a salted password again', async () => {
    let salt = 0
    const user = records(z.object({ name: z.string(), password: z.string().transform((text) => `${++salt}:${text}`) }))
    await user.put({ name: 'Ada', password: 'secret' })
    await user.change(rename)
    expect((await user.get()).password).toBe('1:secret')
  })
})

test.each([
  ['dates in one second', (ms) => new Date(ms), 'toJSON'],
  ['texts that the schema converts', (ms) => new Date(ms).toISOString(), 'toString'],
])('a record with thousands of %s is written back without comparing each with all others', async (_name, make, use) => {
  const items = Array.from({ length: 2_000 }, (_, at) => ({ at: make(at % 1_000), note: 'unknown' }))
  await createApp({ cluster: node }).records('logs').put('a', { items })
  const logs = app.records('logs', { schema: z.object({ items: z.array(z.object({ at: z.coerce.date() })) }) })
  const { value, version } = await logs.get('a')
  const comparisons = vi.spyOn(Date.prototype, use)
  onTestFinished(() => comparisons.mockRestore())
  await logs.put('a', { items: value.items.toReversed() }, { ifVersion: version })
  expect(comparisons.mock.calls.length).toBeLessThan(50 * items.length)
})

describe('a collection alone', () => {
  test.each([
    ['is no valid input', z.number().max(10).transform(toCents), 3],
    ['has another type', z.array(z.number()).transform((list) => new Set(list)), [1]],
    ['is a fallback', z.enum(['active']).catch('active'), 'blocked'],
  ])('keeps the stored form of an unchanged field whose output %s', async (_name, field, stored) => {
    await collection().put({ name: 'Tea', field: stored })
    await collection(z.object({ name: z.string(), field })).change(rename)
    expect(await collection().get()).toEqual({ name: 'Green tea', field: stored })
  })

  test.each(products)('refuses a transaction with %s that puts what a read gives', async (_name, schema) => {
    const { op } = node.store.collection('v/', { schema })
    const commit = async (value) => {
      const nested = txn().then(await op.putAsync('a', value))
      return node.store.txn().then(nested).commit()
    }
    await collection(schema).put(tea)
    await commit({ ...tea, price: 4 })
    await expect(commit(await collection(schema).get())).rejects.toMatchObject({ ...twice, executed: 'no' })
  })

  test('keeps the order of calls that are not awaited, although a put reads first', async () => {
    const goods = node.store.collection('v/', { schema: Product })
    const calls = await Promise.all([
      goods.put('a', tea),
      goods.get('a'),
      goods.put('a', { ...tea, price: 4 }),
      goods.delete('a'),
      goods.putIfAbsent('a', { ...tea, price: 5 }),
    ])
    expect([calls[1].value.price, (await goods.get('a')).value.price]).toEqual([300, 500])
  })
})
