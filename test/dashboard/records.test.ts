import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { literalOf, scalarOf } from '../../src/platform/dashboard/data/literals.ts'
import { inspect, queryAt, readTableNames, readTableRow } from '../../src/platform/dashboard/records/model.ts'
import { TableInspector, tablePrefix } from '../../src/platform/service/codec.ts'
import { openShop } from './fixture.ts'

const prefix = tablePrefix('shop', 'users')

async function withUsers() {
  const shop = await openShop()
  const users = shop.app.records<{ zip: unknown }>('users', { indexes: ['zip'] })
  for (const [id, zip] of Object.entries({ ada: 30, bob: '30', 'b/ö': 10, cy: 30, dan: 20 }))
    await users.put(id, { zip })
  return { ...shop, users, table: inspect(shop.root, 'users') }
}

describe('records', () => {
  test('tables are listed in pages, and only those that the user may read whole', async () => {
    const { app, root, readerOf } = await withUsers()
    for (const name of ['carts', 'users-old']) await app.records(name).put('a', 1)
    const request = { prefix: '', from: '', rowsMax: 2 }
    const { names, next } = await readTableNames(root, request)
    expect(names).toEqual(['carts', 'users-old'])
    expect(await readTableNames(root, { ...request, from: next! })).toEqual({ names: ['users'] })
    const ada = readerOf([prefix, '\0nshop/records/users0'], ['\0nshop/records/carts/ra'])
    expect(await readTableNames(ada, request)).toEqual({ names: ['users'] })
  })

  test.each([
    [{}, 'ada b/ö | bob cy | dan'],
    [{ text: 'b' }, 'b/ö bob'],
    [{ order: 'zip', reverse: '' }, 'bob cy | ada dan | b/ö'],
    [{ field: 'zip', text: '30' }, 'ada cy'],
    [{ field: 'zip', text: '"30"' }, 'bob'],
  ])('the URL parameters %j give the pages %s', async (at, expected) => {
    const { table } = await withUsers()
    const pagesAfter = async (after?: string): Promise<string> => {
      const { records, more } = await table.page({ ...queryAt({ ...at, after }), limit: 2 }, Infinity)
      return records.map(({ id }) => id).join(' ') + (more ? ` | ${await pagesAfter(records.at(-1)?.cursor)}` : '')
    }
    expect(await pagesAfter()).toBe(expected)
  })

  test('a page of large records ends early', async () => {
    const { table } = await withUsers()
    expect(await table.page({}, 1)).toMatchObject({ records: [{ id: 'ada' }], more: true })
  })

  test('an incomplete index is not used, since it would miss records, and is not completed', async () => {
    const { app, table } = await withUsers()
    await app.records<{ age: number }>('users', { indexes: ['age'] }).put('eve', { age: 3 })
    await expect(table.page({ order: 'age' }, Infinity)).rejects.toMatchObject({ code: 'InvalidArgument' })
    expect(await table.summary()).toEqual({ count: 6, indexes: ['zip'], incompleteIndexes: ['age'] })
  })

  test('an expired record is hidden', async () => {
    const { node, users, table } = await withUsers()
    await users.put('ada', { zip: 1 }, { ttlMs: 3_600_000 })
    const endMs = (await table.get('ada'))!.expiresAt!.getTime()
    const later = new TableInspector(
      node.store,
      { wallMs: () => endMs, monotonicMs: () => 0 },
      { namespace: 'shop', name: 'users' },
      {},
    )
    expect([await later.get('ada'), (await later.page({ prefix: 'a' }, Infinity)).records]).toEqual([undefined, []])
  })

  test('a damaged row hides neither the other records nor the other tables', async () => {
    const { node, root, table } = await withUsers()
    await node.store.put(`${prefix}rbob`, 'typed by hand')
    expect(await table.page({}, Infinity)).toMatchObject({ records: { length: 4 }, unreadable: ['bob'] })
    await node.store.put(`${prefix}r`, 'typed by hand')
    expect(await readTableRow(root, 'users')).toEqual({ name: 'users', summary: undefined })
  })

  test('a delete removes the index entries too, and is refused if the record has changed', async () => {
    const { node, users, table } = await withUsers()
    const keyCount = async () => (await node.store.range({ prefix, countOnly: true })).count
    const before = await keyCount()
    const old = await users.put('eve', { zip: 1 })
    const { version } = await users.put('eve', { zip: 2 }, { ttlMs: 3_600_000 })
    await expect(table.delete('eve', old.version)).rejects.toMatchObject({ code: 'Conflict' })
    await table.delete('eve', version)
    expect([await users.get('eve'), await keyCount()]).toEqual([undefined, before])
  })
})

describe('values as text', () => {
  test('JSON looks as usual, apart from the last digits of large numbers and the sign of zero', async () => {
    const rounded = (json: string) => json.replaceAll(/-?\d[\d.e+-]*/g, (digits) => String(Number(digits)))
    await fc.assert(
      fc.property(
        fc.jsonValue(),
        (value) => rounded(literalOf(value, Infinity, 'indented')) === rounded(JSON.stringify(value, undefined, 2)),
      ),
    )
  })

  test('other types stay recognizable, and no character reverses the text', () => {
    const value = [new Map([[1n, new Set([new Date(0)])]]), Uint8Array.of(0, 255), NaN, undefined, 'a\u202eb']
    expect(literalOf(value)).toBe(
      '[Map {1n: Set [1970-01-01T00:00:00.000Z]}, Bytes(00ff), NaN, undefined, "a\\u202eb"]',
    )
  })

  test('every value that an index can find is read back from its text', async () => {
    const numbers = fc.double().filter((one) => !Object.is(one, -0))
    const constants = fc.constantFrom(true, false, null, undefined)
    const values = fc.oneof(
      fc.string({ unit: 'binary' }),
      numbers,
      fc.bigInt(),
      fc.date({ noInvalidDate: true }),
      fc.uint8Array(),
      constants,
    )
    await fc.assert(
      fc.property(values, (value) => {
        expect(scalarOf(literalOf(value, Infinity))).toEqual(value)
      }),
      { numRuns: 1000 },
    )
  })

  test.each(['ada@example.org', '007', '12345678901234567890', '2026-01-31', '"open', 'Bytes(z)'])(
    '%s is a string',
    (typed) => {
      expect(scalarOf(typed)).toBe(typed)
    },
  )
})
