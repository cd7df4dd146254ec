import { runInNewContext } from 'node:vm'
import { type } from 'arktype'
import * as v from 'valibot'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { z } from 'zod'
import { key, put } from '../../../src/store/index.ts'
import { World } from '../../node/world.ts'

const User = z.object({ name: z.string(), age: z.number().default(0) })
let world, node, store, users

beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  store = node.store
  users = store.collection('users/', { schema: User })
})
afterEach(async () => {
  await node.close()
  world.stop()
})

async function ids(options) {
  const found = []
  for await (const { id } of users.list(options)) found.push(id)
  return found
}

describe('writes', () => {
  test('values are created, changed and deleted', async () => {
    expect(await users.putIfAbsent('a', { name: 'Ada' })).toMatchObject({ succeeded: true })
    expect(await users.putIfAbsent('a', { name: 'Ben' })).toMatchObject({
      succeeded: false,
      entry: { value: { name: 'Ada' } },
    })
    const results = await Promise.all(
      [1, 2, 3].map(() => users.update('a', (user) => ({ ...user, age: user.age + 1 }))),
    )
    expect(new Set(results.map(({ entry }) => entry.value.age))).toEqual(new Set([1, 2, 3]))
    expect(await users.update('a', (user) => void user.age++)).toMatchObject({
      entry: { id: 'a', value: { age: 3 }, version: 4 },
    })
    await users.update('a', () => null)
    expect(await users.get('a')).toBeUndefined()
  })

  test('writes that are not awaited keep their order', async () => {
    await Promise.all([users.put('a', { name: 'Ada' }), users.delete('a')])
    expect(await ids()).toEqual([])
  })

  test('an update keeps the expiry unless it gives another, and a put removes it', async () => {
    for (const id of ['kept', 'longer', 'removed']) await users.put(id, { name: id }, { ttlMs: 1_000 })
    await users.putIfAbsent('new', { name: '' }, { ttlMs: 1_000 })
    await users.update('kept', (user) => user)
    await users.update('longer', (user) => user, { ttlMs: 60_000 })
    await users.put('removed', { name: '' })
    await world.pass(4_000)
    expect(await ids()).toEqual(['longer', 'removed'])
  })

  test.each([
    ['zod', User],
    ['valibot', v.object({ name: v.string(), age: v.optional(v.number(), 0) })],
    ['arktype', type({ name: 'string', age: 'number = 0' })],
    ['an asynchronous schema', User.refine(async () => true)],
  ])('%s validates, and its defaults are stored as JSON', async (_name, schema) => {
    const people = store.collection('p/', { schema })
    await people.put('a', { name: 'Ada' })
    await expect(people.put('a', { name: 1 })).rejects.toMatchObject({
      code: 'InvalidArgument',
      details: { key: 'p/a', path: 'name' },
    })
    expect((await store.get('p/a')).text()).toBe('{"name":"Ada","age":0}')
  })

  let count = 0
  test.each([
    ['a default that varies', z.object({ n: z.number().default(() => ++count) }), {}, { n: 1 }],
    ['a transformation that must run once', z.number().transform((n) => n * 100), 2, 200],
    ['a transformation to another type', z.string().transform(async (text) => text.length), 'abc', 3],
    ['a restored date', z.coerce.date(), new Date(5), new Date(5)],
    ['a restored bigint', z.coerce.bigint(), 2n ** 70n, 2n ** 70n],
    ['a restored set', z.array(z.number()).transform((list) => new Set(list)), [1], new Set([1])],
    ['an undefined field', undefined, { a: undefined, b: -0, c: null }, { b: 0, c: null }],
    ['false', undefined, false, false],
    ['a large number', undefined, 2 ** 60, 2 ** 60],
    ['an object of another realm', undefined, runInNewContext('({ a: [1] })'), { a: [1] }],
    ['__proto__', undefined, JSON.parse('{"__proto__":{"a":1}}'), { ['__proto__']: { a: 1 } }],
  ])('%s reads back', async (_name, schema, input, output) => {
    const values = store.collection('v/', { schema })
    await values.put('a', input)
    expect((await values.get('a')).value).toStrictEqual(output)
  })

  const circle = {}
  circle.self = circle
  test.each([
    ['NaN (at a[0])', { a: [NaN] }],
    ['undefined (at [0])', [undefined]],
    ['the Date (at a)', { a: new Date(0) }],
    ['the Map (at a)', { a: new Map() }],
    ['the Uint8Array', Uint8Array.of(1)],
    ['the bigint (at a)', { a: 1n }],
    ['the function (at a)', { a() {} }],
    ['Infinity', Infinity],
    ['cannot be undefined', undefined],
    ['cannot be null', null],
    ['circular', circle],
    ['nested too deeply', JSON.parse('['.repeat(100_000) + ']'.repeat(100_000))],
    ['would refuse its JSON (at: ', { at: new Date(0) }, z.object({ at: z.date() })],
  ])('a value that would not read back is refused: %s', async (words, value, schema?) => {
    await expect(store.collection('v/', { schema }).put('a', value)).rejects.toMatchObject({
      code: 'InvalidArgument',
      message: expect.stringContaining(words),
    })
    expect(await store.get('v/a')).toBeUndefined()
  })

  test('a slow schema is subject to timeoutMs and signal, and nothing is written afterwards', async () => {
    let release
    const released = new Promise((resolve) => (release = resolve))
    const slow = store.collection('users/', { schema: User.refine(async ({ name }) => name === 'quick' || released) })
    await users.put('a', { name: 'Ada' })
    const aborter = new AbortController()
    const calls = [{ timeoutMs: 100 }, { signal: aborter.signal }].flatMap((options) => [
      slow.put('b', { name: '' }, options),
      slow.putIfAbsent('c', { name: '' }, options),
      slow.putIfAbsent('a', { name: 'quick' }, options),
      slow.get('a', options),
      slow.list(options).next(),
    ])
    const codes = Promise.all(calls.map((call) => call.catch(({ code }) => code)))
    await world.pass(200)
    aborter.abort({ code: 'aborted' })
    release(true)
    expect(await codes).toEqual([...Array(5).fill('Timeout'), ...Array(5).fill('aborted')])
    await world.pass(200)
    expect(await ids()).toEqual(['a'])
  })

  test('null counts as no options', async () => {
    await users.putIfAbsent('a', { name: 'Ada' }, null)
    await users.put('a', { name: 'Ben' }, null)
    expect((await users.update('a', (user) => user, null)).entry.version).toBe(3)
  })

  test('wrong ids, prefixes and options are refused', async () => {
    for (const id of [undefined, 1, '\ud800']) await expect(users.delete(id)).rejects.toThrow('an id must')
    expect(() => store.collection('')).toThrow('needs a prefix')
    expect(() => store.collection('u/', User)).toThrow('{ schema }')
    expect(() => store.collection('u/', { schema: {} })).toThrow('Standard Schema')
    expect(() => store.collection('u/', { ttlMs: 5 })).toThrow('each write')
    expect(() => users.op.put('a', { name: '' }, { ttlMs: 0 })).toThrow('whole milliseconds')
    await expect(store.put('a', { a: 1 })).rejects.toThrow('store.collection()')
  })
})

describe('reads', () => {
  test('a byte order mark is ignored', async () => {
    await store.put('users/a', '\uFEFF{"name":"Ada"}\r\n')
    expect((await users.get('a')).value).toEqual({ name: 'Ada', age: 0 })
  })

  test.each([
    '',
    'Ada',
    'null',
    '{"name":1}',
    '{"name":"","age":9007199254740993}',
    Buffer.from('{"name":"é"}', 'latin1'),
  ])('the stored value %s gives an error with its key, and can be deleted', async (value) => {
    await store.put('users/a', value)
    for (const read of [() => users.get('a'), () => users.update('a', () => null), ids]) {
      await expect(read()).rejects.toMatchObject({ code: 'InvalidValue', details: { key: 'users/a', id: 'a' } })
    }
    expect(await users.delete('a')).toMatchObject({ deleted: 1 })
  })

  test('a list stays within its collection, and can skip invalid values', async () => {
    for (const name of ['users', 'users/a', 'users/ab', 'users/é', 'users0']) await store.put(name, '{"name":""}')
    expect(await ids({ prefix: 'a' })).toEqual(['a', 'ab'])
    expect(await ids({ start: 'ab' })).toEqual(['ab', 'é'])
    expect(await ids({ end: 'ab' })).toEqual(['a'])
    expect(await ids({ reverse: true, limit: 1 })).toEqual(['é'])
    await store.put('users/aa', '?')
    const skipped = []
    expect(await ids({ limit: 2, onInvalid: ({ details }) => skipped.push(details.id) })).toEqual(['a', 'ab'])
    expect(skipped).toEqual(['aa'])
  })

  test('a watch goes on after an invalid value, and can be closed while it waits', async () => {
    const [all, one] = [users.watch(), users.watch({ id: 'b' })]
    await Promise.all([all.opened, one.opened])
    await store
      .txn()
      .then(put('users/bad', '?'), users.op.put('b', { name: 'Ben' }))
      .commit()
    await users.delete('bad')
    const ben = { type: 'put', id: 'b', value: { name: 'Ben' } }
    expect((await all.next()).value.events).toMatchObject([
      { type: 'invalid', error: { details: { key: 'users/bad' } } },
      ben,
    ])
    expect((await all.next()).value.events).toEqual([{ type: 'delete', id: 'bad' }])
    expect((await one.next()).value.events).toMatchObject([ben])
    const waiting = all.next()
    await all.return()
    expect(await waiting).toMatchObject({ done: true })
  })
})

describe('transactions', () => {
  test('conditions and operations mix with those of the store', async () => {
    const txn = store
      .txn()
      .if(users.key('a').missing(), key('frozen').missing())
      .then(users.op.put('a', { name: 'Ada' }), put('last', 'a'))
      .else(users.op.get('a'), users.op.get('b'), users.op.delete('a'))
    expect(await txn.commit()).toMatchObject({ succeeded: true })
    expect((await txn.commit()).results).toMatchObject([{ value: { name: 'Ada' } }, undefined, { deleted: 1 }])
  })

  test('an invalid value does not hide that the transaction has run', async () => {
    const { results } = await store.txn().then(put('users/a', '?'), users.op.get('a')).commit()
    expect(() => results[1].value).toThrow(expect.objectContaining({ code: 'InvalidValue', executed: 'yes' }))
  })

  test('an asynchronous schema has operations of its own', async () => {
    const { op } = store.collection('users/', { schema: User.refine(async ({ name }) => name !== '') })
    expect(() => op.put('a', { name: '' })).toThrow('putAsync')
    const { results } = await store
      .txn()
      .then(await op.putAsync('a', { name: 'Ada' }), op.getAsync('a'), op.get('a'))
      .commit()
    expect((await results[1]).value.name).toBe('Ada')
    expect(() => results[2].value).toThrow('getAsync')
  })
})
