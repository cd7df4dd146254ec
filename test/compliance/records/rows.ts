/** Compliance cases for single records: values, ids, versions, TTLs and invalid input. */
import { deepStrictEqual as same, notStrictEqual, rejects, throws } from 'node:assert'
import { z } from 'zod'
import { all, ids } from './fixture.ts'
import type { UntypedRecord, RecordCase } from './fixture.ts'

const conflict = { code: 'Conflict', retryable: false }

export const rowCases: readonly RecordCase[] = [
  {
    name: 'a record is read as it was put, until it is deleted',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things')
      const value = { text: 'a\0ü😀', at: new Date(5), big: 2n ** 70n, bytes: Uint8Array.of(0, 255), list: [1, null] }
      same(await things.get('a'), undefined)
      const { version } = await things.put('a', value)
      same(await fixture.app().records('things').get('a'), { id: 'a', value, version, expiresAt: undefined })
      same([await things.delete('a'), await things.delete('a'), await things.get('a')], [true, false, undefined])
      const files = fixture.app().records('files')
      await files.put('empty', new Uint8Array())
      same((await files.get('empty'))?.value, new Uint8Array())
    },
  },
  {
    name: 'ids and fields stay texts, whatever they say, and sort by their bytes',
    async run(fixture) {
      const field = `"; DROP TABLE nitrostate_records; --`
      const things = fixture.app().records<UntypedRecord>('things', { indexes: [field] })
      const sorted = [
        '\0',
        '$1',
        '%',
        "'); DELETE FROM nitrostate_records; --",
        '../i',
        'B',
        '\\x00',
        '_',
        'a',
        'a\0',
        'ä',
      ]
      sorted.push('\ufeffa', '😀', '😀'.repeat(128))
      await Promise.all(sorted.map((id) => things.put(id, { [field]: id })))
      same(await ids(things.find()), sorted)
      same(await ids(things.find({ order: field })), sorted)
      same(await ids(things.find({ prefix: '%' })), ['%'])
      same(await ids(things.find({ where: { [field]: '_' } })), ['_'])
    },
  },
  {
    name: 'tables and namespaces do not see each other',
    async run(fixture) {
      await fixture.app().records<number>('a').put('x', 1)
      await fixture.app().records<number>('a-b').put('y', 2)
      await fixture.app(`${fixture.namespace}-b`).records<number>('a').put('z', 3)
      same(await ids(fixture.app().records('a').find()), ['x'])
    },
  },
  {
    name: 'a put with a version keeps and indexes the stored fields that its schema strips',
    async run(fixture) {
      const users = fixture.app().records<UntypedRecord>('users', { indexes: ['blocked'] })
      const old = fixture.app().records('users', { schema: z.object({ visits: z.number() }) })
      const { version } = await users.put('ada', { visits: 0, blocked: true })
      await old.put('ada', { visits: 1 }, { ifVersion: version })
      const [found] = await all(users.find({ where: { blocked: true } }))
      same(found?.value, { visits: 1, blocked: true })
    },
  },
  {
    name: 'a version holds until the next put, and never again',
    async run(fixture) {
      const numbers = fixture.app().records<number>('numbers')
      const first = await numbers.put('a', 1, { ifVersion: null })
      await rejects(numbers.put('a', 2, { ifVersion: null }), { ...conflict, message: /"a" of numbers exists/ })
      const second = await numbers.put('a', 1, { ifVersion: first.version })
      notStrictEqual(second.version, first.version)
      await rejects(numbers.put('a', 3, { ifVersion: first.version }), conflict)
      await rejects(numbers.delete('a', { ifVersion: first.version }), conflict)
      same(await numbers.delete('a', { ifVersion: second.version }), true)
      await rejects(numbers.delete('a', { ifVersion: second.version }), { ...conflict, message: /does not exist/ })
      await numbers.put('a', 1)
      await rejects(numbers.put('a', 4, { ifVersion: first.version }), conflict)
      same((await numbers.get('a'))?.value, 1)
    },
  },
  {
    name: 'writes of one app to one id keep their order, and the values that they were called with',
    async run(fixture) {
      const things = fixture.app().records<{ n: number }>('things')
      const value = { n: 0 }
      const writes: Promise<unknown>[] = []
      for (; value.n < 10; value.n++) writes.push(things.delete('a'), things.put('a', value))
      await Promise.all(writes)
      same((await things.get('a'))?.value, { n: 9 })
    },
  },
  {
    name: 'a record is gone when its time is over, unless it was put again without one',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things', { indexes: ['n'] })
      const { version } = await things.put('short', { n: 1 }, { ttlMs: 50 })
      await things.put('kept', { n: 2 }, { ttlMs: 50 })
      await things.put('kept', { n: 2 })
      await things.put('long', { n: 3 }, { ttlMs: 51 })
      fixture.nowMs += 49
      same((await things.get('short'))?.expiresAt, new Date(fixture.nowMs + 1))
      fixture.nowMs += 1
      same(await things.get('short'), undefined)
      same([await ids(things.find()), await ids(things.find({ order: 'n', limit: 1 }))], [['kept', 'long'], ['kept']])
      await rejects(things.put('short', {}, { ifVersion: version }), conflict)
      await things.put('short', {}, { ifVersion: null })
      fixture.nowMs += 1
      same(await things.delete('long'), false)
    },
  },
  {
    name: 'later writes take away such records with all their entries, also those of programs that end at once',
    async run(fixture) {
      const first = fixture.app()
      const things = first.records<UntypedRecord>('things', { indexes: ['a', 'b'] })
      await Promise.all([1, 2, 3].map((n) => things.put(`t${n}`, { a: n }, { ttlMs: 1_000 * n })))
      await first.close()
      same(await fixture.stored('things'), { rows: 3, entries: 9 })
      fixture.nowMs += 2_000
      const second = fixture.app()
      await second.records<UntypedRecord>('things').put('later', {})
      await second.close()
      same(await fixture.stored('things'), { rows: 2, entries: 5 })
    },
  },
  {
    name: 'what the schema makes of a value is stored, and what it refuses is not',
    async run(fixture) {
      const schema = z.object({ email: z.string().toLowerCase(), age: z.number().default(0) })
      const users = fixture.app().records('users', { schema, indexes: ['email'] })
      await users.put('ada', { email: 'Ada@Example.org' })
      await rejects(users.put('bob', { email: 7 as never }), {
        code: 'InvalidArgument',
        message: /^email: expected string/,
      })
      const found = await all(users.find({ where: { email: 'ada@example.org' } }))
      same(
        [found.map(({ value }) => value), await users.get('bob')],
        [[{ email: 'ada@example.org', age: 0 }], undefined],
      )
    },
  },
  {
    name: 'bad input is refused by its name, and nothing is stored',
    async run(fixture) {
      const app = fixture.app()
      const things = app.records<UntypedRecord>('things', { indexes: ['a'] })
      const wrong = (message: RegExp): object => ({ code: 'InvalidArgument', message })
      throws(() => app.records('a/b'), wrong(/the table is "a\/b"/))
      throws(() => app.records('a', { indexes: 'a' as never }), wrong(/^indexes is "a"/))
      throws(() => app.records('a', { schema: {} as never }), wrong(/^schema is an object/))
      for (const id of ['', 7 as never, '\ud800']) await rejects(things.get(id), wrong(/^the id is/))
      await rejects(things.put('ä'.repeat(257), {}), { code: 'KeyTooLarge', message: /514 bytes/ })
      await rejects(things.put('a', { a: 'x'.repeat(512 * 1024) }), { code: 'ValueTooLarge' })
      await rejects(things.put('a', undefined as never), wrong(/no value/))
      await rejects(things.put('a', {}, { expireIn: 5 } as never), wrong(/^expireIn: put\(\) has no such option/))
      for (const ttlMs of [0, Number.NaN, Infinity]) await rejects(things.put('a', {}, { ttlMs }), wrong(/^ttlMs is/))
      await rejects(things.put('a', {}, { ifVersion: 1 as never }), wrong(/^ifVersion is 1/))
      await rejects(things.put('a', {}, { ifVersion: undefined as never }), wrong(/^ifVersion is undefined/))
      await rejects(things.delete('a', { ifVersion: undefined as never }), wrong(/^ifVersion is undefined/))
      await rejects(things.put('a', {}, { ttl: 60 } as never), wrong(/^ttl: .*ttlMs/))
      await rejects(all(things.find({ where: { a: undefined } })), wrong(/^where\.a is undefined.*`missing`/))
      await rejects(all(things.find({ where: undefined as never })), wrong(/^where must be an object/))
      await rejects(all(things.find({ prefix: undefined as never })), wrong(/^prefix is undefined/))
      await rejects(all(things.find({ where: { b: 1 } })), wrong(/^where: b has no index; .* names a$/))
      await rejects(all(things.find({ order: 'b' })), wrong(/^order: b has no index/))
      await rejects(all(things.find({ where: { a: [1] } })), wrong(/^where\.a is an object/))
      await rejects(all(things.find({ order: 'a', after: 'ada' })), wrong(/^after is "ada"; it must be the cursor/))
      await rejects(all(things.find({ limit: -1 })), wrong(/^limit is -1/))
      same(await fixture.stored('things'), { rows: 0, entries: 0 })
    },
  },
  {
    name: 'the longest records, ids and values of fields fit',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things', { indexes: ['a'] })
      const value = { a: '\0'.repeat(512 * 1024 - 16) }
      await things.put('x'.repeat(512), value)
      const [found] = await all(things.find({ where: value, order: 'a' }))
      same(found?.value, value)
      same(await ids(things.find({ order: 'a', after: found.cursor })), [])
    },
  },
]
