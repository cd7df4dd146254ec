/** Transactions that read more than one answer holds. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { Entry, Op, Store } from '../../src/api/index.ts'
import type { Node } from '../../src/node/index.ts'
import { createStore, del, get, put, range, txn } from '../../src/store/index.ts'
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

test('a range that would be answered with nothing has a page, and says that there is more', async () => {
  const store = await storeWith('a', 100)
  for (const key of ['a', 'b', 'c']) await store.put(key, 'x'.repeat(60))
  const [, , page] = resultsOf(
    await store
      .txn()
      .then(get('a'), get('b'), range({ start: 'b' }))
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
