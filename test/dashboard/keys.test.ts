import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fromLatin1, latin1, utf8 } from '../../base/index.ts'
import type { Access, Permission, Store } from '../../src/api/index.ts'
import { buildTxn } from '../../src/cli/txn/document.ts'
import { commandFor, commit, transactionOf, cliCommand } from '../../src/platform/dashboard/data/changes.ts'
import {
  allowedSpans,
  homeOf,
  keyOf,
  keyText,
  readablePrefixes,
  spanOf,
} from '../../src/platform/dashboard/data/keys.ts'
import { readListing, readPreviews } from '../../src/platform/dashboard/data/listing.ts'
import type { Row } from '../../src/platform/dashboard/data/listing.ts'
import { rightsOf } from '../../src/platform/dashboard/session/rights.ts'
import { openNode } from '../../src/index.ts'

const keyFrom = (parts: readonly string[], maxLength: number): fc.Arbitrary<string> =>
  fc.array(fc.constantFrom(...parts), { minLength: 1, maxLength }).map((all) => all.join(''))
const permission = (key: string, end: string, access: Access = 'read'): Permission => ({
  access,
  key: fromLatin1(key),
  rangeEnd: fromLatin1(end),
})
const userWith = (...permissions: Permission[]): ReturnType<typeof rightsOf> =>
  rightsOf({ user: 'ada', roles: [], permissions }, false)

describe('keys as text', () => {
  test('text stays as it is, and what is not seen or no UTF-8 becomes an escape', () => {
    expect(keyText(latin1(utf8('C:\\día/🙂 1')))).toBe('C:\\día/🙂 1')
    expect(keyText('a\n\xff\xc3\xa9\xe2\x80\xae ')).toBe(String.raw`a\x0a\xffé\xe2\x80\xae\x20`)
  })

  test('every key is read back from its text', async () => {
    const keys = keyFrom(
      ['\\', 'x', 'X', '4', 'f', ' ', '\0', '\xc3', '\xa9', '\xff', '\xed\xa0\x80', '\xef\xbb\xbf'],
      9,
    )
    await fc.assert(
      fc.property(keys, (key) => keyOf(keyText(key)) === key),
      { numRuns: 2000 },
    )
  })
})

describe('what a user may see', () => {
  test('the spans hold exactly the keys with the prefix that a node allows', async () => {
    const key = keyFrom(['a', 'b', '/', '\0n'], 3)
    const end = fc.oneof(key, fc.constantFrom('', '\0'))
    const permissions = fc.array(fc.tuple(key, end, fc.constantFrom<Access>('read', 'write', 'readwrite')), {
      maxLength: 4,
    })
    const holds = fc.property(permissions, fc.constantFrom('', 'a', '\0n'), key, (given, prefix, rest) => {
      const user = userWith(...given.filter(([from, to]) => to <= '\0' || from < to).map((one) => permission(...one)))
      const asked = prefix + rest
      fc.pre(prefix !== '' || !asked.startsWith('\0'))
      const within = allowedSpans(user, 'read', prefix).filter(
        ({ start, end: to }) => start <= asked && (to === undefined || asked < to),
      )
      expect(within.length).toBe(user.may('read', fromLatin1(asked)) ? 1 : 0)
    })
    await fc.assert(holds, { numRuns: 1000 })
  })

  test('the page begins in the innermost folder that holds all of it', () => {
    const shop = permission('shop/', 'shop0')
    expect(homeOf(userWith(shop, permission('\0nshop/', '\0nshop0')))).toBe('shop/')
    expect(homeOf(userWith(permission('shop/a/1', ''), permission('shop/b/', 'shop/b0')))).toBe('shop/')
    expect(homeOf(userWith(shop, permission('team/', 'team0')))).toBe('')
    expect(readablePrefixes(userWith(shop, permission('x', 'z')), '')).toEqual(['shop/'])
    expect(readablePrefixes(userWith(shop), 'shop/a')).toEqual(['shop/a'])
  })
})

describe('on a node', () => {
  let node: Awaited<ReturnType<typeof openNode>>
  beforeAll(async () => void (node = await openNode()))
  afterAll(() => node.close())
  const putAll = (keys: readonly string[], value = ''): Promise<unknown> =>
    Promise.all(keys.map((key) => node.store.put(fromLatin1(key), value)))

  test('the pages of a folder have each readable key or its folder once, with the right counts', async () => {
    const keys = [
      ...new Set(await fc.sample(keyFrom(['a', 'b', '/', '\xff'], 5), { numRuns: 300, seed: 1 })),
      'a'.repeat(4096),
    ]
    await putAll(keys)
    const some = userWith(
      permission('a/', 'a/b'),
      permission('a/b/', 'a/b0'),
      permission('ab', ''),
      permission('b', '\0'),
    )
    for (const user of [rightsOf({ user: '', roles: [], permissions: [] }, false), some]) {
      for (const prefix of ['', 'a', 'a/', '\xff', '/']) {
        const seen = keys.filter((key) => key.startsWith(prefix) && user.may('read', fromLatin1(key))).toSorted()
        const wanted = new Map<string, number | undefined>()
        for (const key of seen) {
          const folder = key.slice(0, key.indexOf('/', prefix.length) + 1)
          wanted.set(folder || key, folder === '' ? undefined : (wanted.get(folder) ?? 0) + 1)
        }
        const rows: Row[] = []
        for (let from: string | undefined = ''; from !== undefined;) {
          const page = await readListing(node.store, {
            prefix,
            spans: allowedSpans(user, 'read', prefix),
            from,
            rowsMax: 4,
          })
          expect([page.count, page.rows.length <= 4]).toEqual([seen.length, true])
          rows.push(...page.rows)
          from = page.next
        }
        expect(rows.map(({ key, count }) => [key, count])).toEqual([...wanted])
      }
    }
  })

  test('large folders are leapt over, and large values end the reading of previews', async () => {
    await putAll(Array.from({ length: 2000 }, (_, at) => `many/${at % 4}/${at}`))
    await putAll(
      Array.from({ length: 30 }, (_, at) => `many/value-${at}`),
      'x'.repeat(200_000),
    )
    let [keys, values] = [0, 0]
    const counting: Pick<Store, 'range' | 'get'> = {
      get: (key, options) => node.store.get(key, options).finally(() => values++),
      async range(options) {
        const page = await node.store.range(options)
        keys += page.entries.length
        return page
      },
    }
    const { rows } = await readListing(counting, { prefix: 'many/', spans: [spanOf('many/')], from: '', rowsMax: 200 })
    const first = await readPreviews(counting, rows, new Map())
    expect([rows.length, keys < 300, values]).toEqual([34, true, 10])
    expect((await readPreviews(counting, rows, first)).size).toBe(20)
    expect(values).toBe(20)
  })

  test('a change counts only on the revision that was seen and keeps the lease; so does its command line', async () => {
    const { store } = node
    const { id } = await node.leases.grant({ ttlMs: 3_600_000 })
    const byLine: typeof commit = async (_store, change) =>
      (await buildTxn(store.txn(), JSON.parse(transactionOf(change))).commit()).succeeded
        ? undefined
        : { found: undefined }
    for (const [key, make] of [
      ['made\xff', commit],
      ['typed\xff', byLine],
    ] as const) {
      const stale = { modRevision: (await store.put(fromLatin1(key), 'a', { lease: id })).revision, lease: id }
      const value = Uint8Array.of(255)
      expect(await make(store, { key, base: stale, value })).toBeUndefined()
      expect(await make(store, { key, base: stale, value: undefined })).toBeDefined()
      expect(await make(store, { key, base: undefined, value: utf8('b') })).toBeDefined()
      const base = await store.get(fromLatin1(key))
      expect([base?.lease, ...(base?.value ?? [])]).toEqual([id, 255])
      expect(await make(store, { key, base, value: undefined })).toBeUndefined()
      expect(await store.get(fromLatin1(key))).toBeUndefined()
    }
  })
})

test('a change is shown as put or del, unless its key or value is no argument', () => {
  const base = { modRevision: 7, lease: 9 }
  const shown = (key: string, value: Uint8Array | undefined): string =>
    commandFor({ key, base, value }).command.join(' ')
  expect(shown('a', utf8('b'))).toBe('nitrostate put a b --if-rev 7 --lease 9')
  expect(shown('a', undefined)).toBe('nitrostate del a --if-rev 7')
  const odd = [utf8('-'), utf8('\0'), Uint8Array.of(255), utf8('b'.repeat(200_000))]
  expect([shown('a\xff', undefined), ...odd.map((value) => shown('a', value))]).toEqual(Array(5).fill('nitrostate txn'))
})

test('no argument of a command is taken for a flag', () => {
  expect(cliCommand('user add', ['-x'], ['--no-password'])).toEqual([
    'nitrostate',
    'user',
    'add',
    '--no-password',
    '--',
    '-x',
  ])
  expect(cliCommand('get', ['a\0'])).toBeUndefined()
})
