/** Compliance cases for record indexes: ordering, paging, concurrent writers, and indexes added to existing records. */
import { deepStrictEqual as same, rejects } from 'node:assert'
import { missing } from '../../../src/platform/service/index.ts'
import { isNitroError } from '../../../base/index.ts'
import type { RecordStore, Records } from '../../../src/platform/service/index.ts'
import type { TableChange } from '../../../src/platform/service/records/store.ts'
import { all, ids } from './fixture.ts'
import type { UntypedRecord, RecordCase, RecordFixture } from './fixture.ts'

/** Values in the order of an index. */
export const rising: readonly unknown[] = [
  ...[undefined, null, false, true],
  ...[
    -Infinity,
    -1e300,
    -10,
    -2,
    -0.5,
    -Number.MIN_VALUE,
    0,
    Number.MIN_VALUE,
    0.5,
    2,
    10,
    2 ** 53,
    Infinity,
    Number.NaN,
  ],
  ...[-(2n ** 70n), -16n, -15n, 0n, 15n, 16n, 2n ** 70n],
  ...[new Date(-1), new Date(0), new Date(1_700_000_000_000)],
  ...['', '\0', '\0\0', '\x01', '10', '2', 'Z', 'a', 'a\0', 'a\0b', 'a\x01', 'ab', 'ä', '\uffff', '😀'],
  ...[new Uint8Array(), Uint8Array.of(0), Uint8Array.of(0, 255), Uint8Array.of(255)],
]

export function upTo(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at)
}

/** Wraps the fixture's record store so that `before` runs before each change. */
export function interceptChanges({ place }: RecordFixture, before: (change: TableChange) => unknown): RecordStore {
  return {
    table(namespace, name) {
      const table = place.store.table(namespace, name)
      return {
        read: (id) => table.read(id),
        rows: (span) => table.rows(span),
        entries: (span) => table.entries(span),
        change: async (change) => (await before(change), table.change(change)),
      }
    },
  }
}

export async function fill(things: Records<UntypedRecord>, count: number): Promise<string[]> {
  await Promise.all(upTo(count).map((n) => things.put(`t${n}`, { n: -n })))
  return upTo(count).map((n) => `t${count - 1 - n}`)
}

async function increment(counters: Records<UntypedRecord>): Promise<void> {
  for (;;) {
    const { value, version } = (await counters.get('c')) ?? { value: { n: 0 }, version: null }
    try {
      return void (await counters.put('c', { n: Number(value['n']) + 1 }, { ifVersion: version }))
    } catch (error) {
      if (!isNitroError(error, 'Conflict')) throw error
    }
  }
}

export const indexCases: readonly RecordCase[] = [
  {
    name: 'missing fields, booleans, numbers, dates, texts and bytes each sort as they should, and equal only themselves',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things', { indexes: ['v'] })
      // Ids fall while values rise.
      const expected = rising.map((_, at) => String(999 - at))
      await Promise.all([things.put('0', { v: [1] }), ...expected.map((id, at) => things.put(id, { v: rising[at] }))])
      same(await ids(things.find({ order: 'v' })), [...expected, '0'])
      same(await ids(things.find({ order: 'v', reverse: true })), ['0', ...expected.toReversed()])
      const equal = await Promise.all(
        rising.map((v) => ids(things.find({ where: { v: v === undefined ? missing : v } }))),
      )
      same(
        equal,
        expected.map((id) => [id]),
      )
      same(await ids(things.find({ where: { v: -0 } })), [expected[rising.indexOf(0)]])
    },
  },
  {
    name: 'long texts are equal only as a whole, and sort by their first 256 bytes',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things', { indexes: ['v'] })
      const long = 'x'.repeat(256)
      const values = { a: 'y', b: `${long}2`, c: `${long}1`, d: long }
      await Promise.all(Object.entries(values).map(([id, v]) => things.put(id, { v })))
      same(await ids(things.find({ where: { v: `${long}1` } })), ['c'])
      same(await ids(things.find({ order: 'v' })), ['d', 'b', 'c', 'a'])
    },
  },
  {
    name: 'a cursor goes on where its record stood, also among equals and when the record is gone',
    async run(fixture) {
      const things = fixture.app().records<UntypedRecord>('things', { indexes: ['n'] })
      await Promise.all(upTo(9).map((at) => things.put(`t${at}`, { n: at % 2 })))
      const seen: string[] = []
      for (let after: string | undefined; seen.length < 9;) {
        const page = await all(things.find({ order: 'n', after, limit: 2 }))
        seen.push(...page.map(({ id }) => id))
        after = page.at(-1)?.cursor
        same(await things.delete(seen.at(-1) ?? ''), true)
      }
      same(seen.join(' '), 't0 t2 t4 t6 t8 t1 t3 t5 t7')
    },
  },
  {
    name: 'of apps that count by versions none loses a step',
    async run(fixture) {
      const tables = upTo(3).map(() => fixture.app().records<UntypedRecord>('counters', { indexes: ['n'] }))
      await Promise.all(tables.flatMap((counters) => upTo(4).map(() => increment(counters))))
      same((await tables[0]?.get('c'))?.value, { n: 12 })
      same(await fixture.stored('counters'), { rows: 1, entries: 1 })
    },
  },
  {
    name: 'apps that write and delete the same records at once leave exactly the entries of what stays',
    async run(fixture) {
      const open = (): Records<UntypedRecord> =>
        fixture.app().records<UntypedRecord>('things', { indexes: ['app', 'n'] })
      const write = (things: Records<UntypedRecord>, app: number): Promise<unknown>[] =>
        upTo(12).map((n) =>
          n < 8 && (n + app) % 3 === 0 ? things.delete(`t${n % 4}`) : things.put(`t${n % 4}`, { app, n }),
        )
      await Promise.all(upTo(3).flatMap((app) => write(open(), app)))
      same(await fixture.stored('things'), { rows: 4, entries: 8 })
      same(await ids(open().find({ order: 'n' })), ['t0', 't1', 't2', 't3'])
      same((await ids(open().find({ order: 'app' }))).length, 4)
    },
  },
  {
    name: 'an index that is declared later has all records, whose versions and times stay',
    async run(fixture) {
      const old = fixture.app().records<UntypedRecord>('things')
      const expected = await fill(old, 8)
      await old.put('t0', { n: 0 }, { ttlMs: 500 })
      const before = await old.get('t0')
      const young = fixture.app().records<UntypedRecord>('things', { indexes: ['n'] })
      same(await ids(young.find({ order: 'n' })), expected)
      same(await young.get('t0'), before)
    },
  },
  {
    name: 'an app that has never heard of an index keeps it, even in a write that was under way',
    async run(fixture) {
      const young = fixture.app().records<UntypedRecord>('things', { indexes: ['n'] })
      const declare = (change: TableChange): unknown => change.id === 'late' && all(young.find({ order: 'n' }))
      const old = fixture.through(interceptChanges(fixture, declare)).records<UntypedRecord>('things')
      await fill(old, 3)
      await old.put('late', { n: 5 })
      await Promise.all([old.put('t2', { n: 9 }), old.delete('t1')])
      same(await ids(young.find({ order: 'n' })), ['t0', 'late', 't2'])
      same(await fixture.stored('things'), { rows: 3, entries: 3 })
    },
  },
  {
    name: 'indexes that several apps declare while others write have all records',
    async run(fixture) {
      const old = fixture.app().records<UntypedRecord>('things')
      await fill(old, 12)
      const writes = upTo(24).map((n) => old.put(`t${n}`, { n, m: -n }))
      const tables = ['n', 'm', 'n'].map(
        (field) => [field, fixture.app().records<UntypedRecord>('things', { indexes: [field] })] as const,
      )
      const read = (): Promise<string[][]> => Promise.all(tables.map(([order, things]) => ids(things.find({ order }))))
      await Promise.all([...writes, read()])
      const expected = upTo(24).map((n) => `t${n}`)
      same(await read(), [expected, expected.toReversed(), expected])
      same(await fixture.stored('things'), { rows: 24, entries: 48 })
    },
  },
  {
    name: 'an index that was left half made is finished by the next who needs it',
    async run(fixture) {
      const expected = await fill(fixture.app().records('things'), 8)
      const die = (change: TableChange): unknown => change.id === 't5' && Promise.reject(new Error('the app dies'))
      const dying = fixture.through(interceptChanges(fixture, die)).records<UntypedRecord>('things', { indexes: ['n'] })
      await rejects(all(dying.find({ order: 'n' })), /the app dies/)
      same(
        await ids(
          fixture
            .app()
            .records<UntypedRecord>('things', { indexes: ['n'] })
            .find({ order: 'n' }),
        ),
        expected,
      )
    },
  },
  {
    name: 'a table takes 16 indexes, and goes on when one more is refused',
    async run(fixture) {
      const app = fixture.app()
      const full = app.records<UntypedRecord>('things', { indexes: upTo(16).map((n) => `f${n}`) })
      await full.put('a', { f15: 1 }, { ttlMs: 100 })
      await rejects(app.records<UntypedRecord>('things', { indexes: ['more'] }).put('b', {}), { code: 'LimitExceeded' })
      await full.put('a', Object.fromEntries(upTo(16).map((n) => [`f${n}`, 2])), { ttlMs: 200 })
      same(await ids(full.find({ where: { f15: 2 } })), ['a'])
    },
  },
]
