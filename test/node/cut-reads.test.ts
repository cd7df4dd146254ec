/** Reads and transactions that read more than one answer holds. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { Entry, Op, Store } from '../../src/api/index.ts'
import type { Node } from '../../src/node/index.ts'
import { createStore, del, get, put, range, txn } from '../../src/store/index.ts'
import { wholeRange } from '../../src/store/whole-reads.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from './world.ts'

let world: World
let nodes: Node[]
beforeEach(() => {
  world = new World()
  nodes = []
})
afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

/** A store whose responses hold at most `rangeBytes` of records. */
async function storeWith(name: string, rangeBytes: number): Promise<Store> {
  const node = await world.open(name, { limits: { rangeBytes } })
  nodes.push(node)
  await node.ready()
  return node.store
}

/** The results of a transaction without conditions: its first branch always runs. */
function resultsOf<Results>(
  outcome: { readonly succeeded: true; readonly results: Results } | { readonly succeeded: false },
): Results {
  if (!outcome.succeeded) throw new Error('there was nothing that could fail')
  return outcome.results
}

const shown = (entry: Entry | undefined): string | undefined => entry?.text()

test('a key that is there is never told to be missing, also one that the transaction changes before or after', async () => {
  const store = await storeWith('a', 100)
  const value = 'x'.repeat(60)
  for (const key of ['a', 'b', 'c', 'd', 'e']) await store.put(key, `${key}${value}`)
  const inner = txn().then(get('d'), del('d'), get('d'))
  const ops = [get('a'), get('b'), get('c'), put('c', 'new'), get('c'), inner, get('none')] as const
  const [a, b, c, , changed, within, none] = resultsOf(
    await store
      .txn()
      .then(...ops)
      .commit(),
  )
  const nested = resultsOf(within)
  expect([a, b, c].map(shown)).toEqual(['a', 'b', 'c'].map((key) => key + value))
  expect([shown(changed), shown(nested[0]), nested[2], none]).toEqual(['new', `d${value}`, undefined, undefined])
})

test('a range with a limit that would be answered with nothing has a page, and says that there is more', async () => {
  const store = await storeWith('a', 100)
  for (const key of ['a', 'b', 'c']) await store.put(key, 'x'.repeat(60))
  const [, , page] = resultsOf(
    await store
      .txn()
      .then(get('a'), get('b'), range({ start: 'b', limit: 5 }))
      .commit(),
  )
  expect([page.entries.map((entry) => entry.keyText()), page.more, page.count]).toEqual([['b'], true, 2])
})

test('when what it read is forgotten before it is fetched, the error says that the transaction has run', async () => {
  const store = await storeWith('a', 100)
  for (const key of ['a', 'b']) await store.put(key, 'x'.repeat(99))
  const { engine } = nodes[0] as Node
  const query = (): Promise<never> => Promise.reject(new NitroError('Compacted', 'gone'))
  const forgetful = createStore({ ...engine, query }, { clock: world.time, scheduler: world.time })
  const reading = forgetful.txn().then(get('a'), get('b'), put('b', 'new')).commit()
  await expect(reading).rejects.toMatchObject({ code: 'Compacted', executed: 'yes', retryable: false })
  expect(shown(await store.get('b'))).toBe('new')
})

test('random transactions read the same whether their answers have room or not', async () => {
  const [tight, roomy] = [await storeWith('tight', 40), await storeWith('roomy', 1 << 20)]
  const random = seededRandom(11)
  const draw = (count: number): number => random.u32() % count
  for (let round = 0; round < 60; round++) {
    const changed = new Set<string>()
    const ops = Array.from({ length: 1 + draw(8) }, (_, at): Op => {
      const key = `k${draw(5)}`
      if (draw(3) > 0 || changed.has(key)) return get(key)
      changed.add(key)
      return draw(3) === 0 ? del(key) : put(key, `${round} ${at} ${'x'.repeat(draw(40))}`)
    })
    const [left, right] = await Promise.all(
      [tight, roomy].map((store) =>
        store
          .txn()
          .then(...ops)
          .commit(),
      ),
    )
    expect(left).toEqual(right)
  }
})

const keysOf = ({ entries }): string => entries.map((entry) => entry.keyText()).join('')

test('a range without a limit is the same in every order, whether one answer has room for it or not', async () => {
  const open = async (name, limits) => {
    const node = await world.open(name, { limits })
    nodes.push(node)
    await node.ready()
    for (const [at, key] of 'dbfagcedbhb'.split('').entries()) await node.store.put(key, String(at % 3))
    return node.store
  }
  const [tight, roomy] = [await open('tight', { rangeRecords: 2 }), await open('roomy', {})]
  for (const sort of ['key', 'version', 'create', 'mod', 'value']) {
    for (const extra of [{}, { keysOnly: true }, { revision: 7 }, { minModRevision: 4 }, { start: 'b', end: 'g' }]) {
      for (const query of [false, true].map((reverse) => ({ ...extra, sort, reverse })))
        expect(await tight.range(query), JSON.stringify(query)).toEqual(await roomy.range(query))
    }
  }
  expect(await tight.history('b')).toEqual(await roomy.history('b'))
  expect(await tight.range({ limit: 5 })).toMatchObject({ entries: { length: 2 }, more: true })
})

test('a range shows one revision, although its keys change between its pages', async () => {
  const store = await storeWith('a', 100)
  for (const key of 'abcd') await store.put(key, 'x'.repeat(60))
  const { engine } = nodes[0] as Node
  const query = async (...args) => {
    const answer = await engine.query(...args)
    await store.txn().then(del('c'), put('e', 'new')).commit()
    return answer
  }
  const read = await createStore({ ...engine, query }, { clock: world.time, scheduler: world.time }).range()
  expect([keysOf(read), read.more, read.count, read.revision]).toEqual(['abcd', false, 4, 4])
})

test('a range of more than 64 MiB is refused, and the error names entries', async () => {
  const request = { start: Uint8Array.of(1), fromKey: true }
  const entries = [{ key: request.start, value: new Uint8Array(1 << 20) }]
  let pages = 0
  const read = async () => {
    pages++
    return { revision: 1, count: 100, more: true, entries }
  }
  const refusal = { code: 'LimitExceeded', message: expect.stringContaining('entries()') }
  await expect(wholeRange(read, request, await read())).rejects.toMatchObject(refusal)
  expect(pages).toBe(64)
  await expect(wholeRange(read, request, { ...(await read()), count: 1e6 })).rejects.toMatchObject(refusal)
  expect(pages).toBe(65)
})

test('a transaction that reads a range and then deletes it returns all that it has deleted', async () => {
  const store = await storeWith('a', 100)
  for (const key of 'abcd') await store.put(key, 'x'.repeat(60))
  const [read] = resultsOf(
    await store
      .txn()
      .then(range({ start: 'b' }), del({ start: 'b' }))
      .commit(),
  )
  expect([keysOf(read), read.more]).toEqual(['bcd', false])
})

test('a range between two changes of its keys cannot be completed, which the transaction says', async () => {
  const store = await storeWith('a', 100)
  for (const key of 'abc') await store.put(key, 'x'.repeat(60))
  const reading = store.txn().then(put('d', ''), range({}), del('a')).commit()
  await expect(reading).rejects.toMatchObject({ code: 'LimitExceeded', executed: 'yes' })
})
