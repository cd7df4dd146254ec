/** Compliance cases for removing indexes and tables, beside other apps and with interruptions. */
import { deepStrictEqual as same, rejects } from 'node:assert'
import { ids } from './fixture.ts'
import type { RecordCase, RecordsApp, UntypedRecord } from './fixture.ts'
import { fill, interceptChanges, upTo } from './indexes.ts'

const thingsOf = (app: RecordsApp, ...indexes: string[]) => app.records<UntypedRecord>('things', { indexes })

export const removalCases: readonly RecordCase[] = [
  {
    name: 'a removed index frees its entries and its share of the limit, and the records stay as they are',
    async run(fixture) {
      const app = fixture.app()
      await thingsOf(app, ...upTo(16).map((n) => `f${n}`)).put('a', { f15: 1, more: 2 }, { ttlMs: 1e12 })
      const things = thingsOf(fixture.app(), 'f15', 'more')
      const before = await things.get('a')
      await rejects(things.put('b', {}), /app\.removeIndex\('things', field\)\. Not declared here are: f0, .*f14$/)
      same([await app.removeIndex('things', 'f0'), await app.removeIndex('things', 'f0')], [true, false])
      same(await app.removeIndex('others', 'f0'), false)
      same(await fixture.stored('things'), { rows: 1, entries: 16 })
      for (const where of [{ more: 2 }, { f15: 1 }]) same(await ids(things.find({ where })), ['a'])
      same(await things.get('a'), before)
    },
  },
  {
    name: 'indexes come and go beyond the count of their numbers, beside one that stays',
    async run(fixture) {
      const app = fixture.app()
      await thingsOf(app, 'kept').put('a', { kept: 1, n: 1 })
      for (const _ of upTo(66)) {
        same(await ids(thingsOf(app, 'n').find({ where: { n: 1 } })), ['a'])
        same(await fixture.stored('things'), { rows: 1, entries: 2 })
        await app.removeIndex('things', 'n')
      }
      same(await ids(thingsOf(fixture.app(), 'kept').find({ order: 'kept' })), ['a'])
    },
  },
  {
    name: 'a query whose index is removed while it runs gives each record once',
    async run(fixture) {
      const things = thingsOf(fixture.app(), 'n')
      const expected = await fill(things, 8)
      for (const reverse of [false, true]) {
        const found: string[] = []
        for await (const { id } of things.find({ order: 'n', reverse })) {
          found.push(id)
          await fixture.app().removeIndex('things', 'n')
        }
        same(found, reverse ? expected.toReversed() : expected)
      }
    },
  },
  {
    name: 'wherever the removal of an index is interrupted, queries stay complete and a second call finishes it',
    async run(fixture) {
      const app = fixture.app()
      for (const steps of upTo(5)) {
        await fill(thingsOf(app, 'n'), 5)
        let left = steps
        const dying = interceptChanges(fixture, () => left-- <= 0 && Promise.reject(new Error('the app dies')))
        await rejects(fixture.through(dying).removeIndex('things', 'n'), /the app dies/)
        await thingsOf(app).delete('t0')
        await thingsOf(app).put('t1', { n: -9 })
        same(await ids(thingsOf(app, 'n').find({ order: 'n' })), ['t1', 't4', 't3', 't2'])
        await app.removeIndex('things', 'n')
        same(await fixture.stored('things'), { rows: 4, entries: 0 })
      }
    },
  },
  {
    name: 'a removed table has no records and no indexes left',
    async run(fixture) {
      const app = fixture.app()
      await fill(thingsOf(app, 'n'), 7)
      await app.records<number>('things-2').put('a', 1)
      same([await app.removeTable('things'), await app.removeTable('things')], [true, false])
      same(await fixture.stored('things'), { rows: 0, entries: 0 })
      same((await fixture.place.store.recordTableNames?.(fixture.namespace)) ?? ['things-2'], ['things-2'])
      await thingsOf(app).put('a', { n: 1 })
      same(await fixture.stored('things'), { rows: 1, entries: 0 })
    },
  },
  {
    name: 'records that are written while their table is removed are in its indexes if they stay',
    async run(fixture) {
      const things = thingsOf(fixture.app(), 'n')
      for (const _ of upTo(4)) {
        await fill(things, 3)
        const writes = upTo(24).map((n) => things.put(`w${n % 8}`, { n }))
        await Promise.all([...writes, fixture.app().removeTable('things')])
        same((await ids(things.find({ order: 'n' }))).toSorted(), await ids(things.find()))
      }
    },
  },
]
