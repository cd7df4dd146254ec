/** Runs the loops that list something, while the body of the loop writes, deletes and compacts, and compares them with a map. */
import { expect } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { engineRecords } from '../../../src/platform/service/records/engine.ts'
import { Tables } from '../../../src/platform/service/records/records.ts'
import { keyvStore } from '../../../src/integrations/index.ts'
import { memoryRecords } from '../../service/records/memory-store.ts'
import type { Round } from './round.ts'

const allIds = Array.from({ length: 16 }, (_, at) => `k${String(at).padStart(2, '0')}`)

interface Item {
  readonly id: string
  readonly n?: number
}

interface Writer {
  put(id: string, n: number): Promise<unknown>
  delete(id: string): Promise<unknown>
  /** Something else that must not disturb the loop. */
  other?(): Promise<unknown>
}

/** Fills a list, runs its loop, and returns all that happened. */
async function run(round: Round, writer: Writer, loop: () => AsyncIterable<Item>) {
  const { draw } = round
  const now = new Map<string, { n: number }>()
  const change = async (id: string, n: number | undefined) => {
    await (n === undefined ? writer.delete(id) : writer.put(id, n))
    if (n === undefined) now.delete(id)
    else now.set(id, { n })
  }
  await Promise.all(allIds.filter(() => draw(5) > 0).map((id) => change(id, draw(100))))
  const states = [new Map(now)]
  const items: (Item & { readonly state: number })[] = []
  const style = ['quiet', 'visited', 'rare', 'swap', 'busy'][draw(5)]
  const compacts = draw(3) > 0
  let error
  try {
    for await (const item of loop()) {
      items.push({ ...item, state: states.length - 1 })
      if (items.length > 100) throw new Error('the loop does not end')
      const [one, other] = [allIds[draw(allIds.length)], allIds[draw(allIds.length)]]
      const changes: [string, number | undefined][] = []
      if (style === 'visited') changes.push([item.id, draw(4) === 0 ? undefined : draw(100)])
      if (style === 'busy' || (style === 'rare' && draw(4) === 0)) changes.push([one, draw(3) ? draw(100) : undefined])
      // This leaves the number of keys as it is.
      if (style === 'swap' && now.has(one) && !now.has(other)) changes.push([one, undefined], [other, draw(100)])
      for (const [id, n] of changes) {
        await change(id, n)
        states.push(new Map(now))
      }
      if (draw(8) === 0) await writer.other?.()
      if (compacts && draw(2) === 0) await round.compact()
    }
  } catch (thrown) {
    error = thrown
  }
  return { states, items, ids: items.map(({ id }) => id), error, compacts }
}

type Outcome = Awaited<ReturnType<typeof run>>

/** No id comes twice, each with a value that it had and that matches, and unless `mayMiss`, none is left out that matched throughout. */
function expectOnce(
  { states, items, ids, error }: Outcome,
  matches = (_id: string, _n: number) => true,
  mayMiss = false,
) {
  expect(error).toBeUndefined()
  expect(ids).toEqual([...new Set(ids)])
  for (const { id, n } of items) {
    const values = states.flatMap((state) => state.get(id)?.n ?? []).filter((one) => matches(id, one))
    expect(
      values.filter((one) => one === (n ?? one)),
      `${id} with ${n}`,
    ).not.toEqual([])
  }
  const throughout = allIds.filter((id) => states.every((state) => state.has(id) && matches(id, state.get(id).n)))
  if (!mayMiss) expect(ids).toEqual(expect.arrayContaining(throughout))
}

async function pinnedLoop(round: Round, writer: Writer, loop: (options) => AsyncIterable<Item>, skipped = new Set()) {
  const { draw } = round
  const options = { reverse: draw(2) === 0, limit: [4, 9][draw(6)], continueIfCompacted: draw(3) === 0 }
  const outcome = await run(round, writer, () => loop(options))
  const { states, items, ids, error } = outcome
  const order = options.reverse ? allIds.toReversed() : allIds
  if (options.continueIfCompacted && outcome.compacts) {
    const end = ids.length === options.limit ? order.indexOf(ids.at(-1)) : Infinity
    expectOnce(outcome, (id) => order.indexOf(id) <= end && !(skipped.has(id) && !ids.includes(id)))
    expect(ids).toEqual(order.filter((id) => ids.includes(id)).slice(0, options.limit))
    return
  }
  const [first, last] = [states[0], states.at(-1)]
  const snapshot = order.filter((id) => first.has(id) && !skipped.has(id)).map((id) => ({ id, n: first.get(id).n }))
  expect(items).toMatchObject(snapshot.slice(0, error ? items.length : options.limit))
  const hasChangedRest = order.slice(order.indexOf(ids.at(-1)) + 1).some((id) => first.get(id) !== last.get(id))
  if (error === undefined) return
  expect(error).toMatchObject({ code: 'Compacted', message: expect.stringContaining('continueIfCompacted') })
  expect(hasChangedRest).toBe(true)
  round.seen.add('Compacted')
}

async function* map<T>(from: AsyncIterable<T>, to: (one: T) => Item) {
  for await (const one of from) yield to(one)
}

async function findLoop(round: Round, isCluster: boolean) {
  const { draw, name, ports, store } = round
  const warnings = []
  const backend = { store: isCluster ? engineRecords(store) : memoryRecords()(), namespace: 'shop' }
  const tables = new Tables({
    ...ports,
    logger: { ...silentLogger, warn: (fields) => warnings.push(fields) },
    backend: async () => backend,
    clusterTimeMs: async () => undefined,
    isClockGiven: () => true,
    capacities: { pageRows: 3, sortedRows: 4, sortedBytes: 1 << 20 },
  })
  const indexes = ['n', 'minus', 'group']
  const table = tables.records<{ n: number; minus: number; group: string }>(name, { indexes } as never)
  const groupOf = (id: string) => (allIds.indexOf(id) % 4 === 0 ? 'rare' : 'common')
  const writer: Writer = {
    put: (id, n) => table.put(id, { n, minus: -n, group: groupOf(id) }),
    delete: (id) => table.delete(id),
    // Another app changes the layout.
    other: () => tables.records(name, { indexes: [`new${draw(9)}`] } as never).delete('none'),
  }
  const [group, least, order] = [['rare', 'common'][draw(4)], [5, 40][draw(3)], ['n', 'minus'][draw(3)]]
  const query = { where: group ? { group } : {}, range: least && { n: { gte: least } }, order, reverse: draw(2) === 0 }
  const outcome = await run(round, writer, () => map(table.find(query), ({ id, value }) => ({ id, n: value.n })))
  await tables.close()
  const isSorted = (order ?? least) !== undefined
  const matches = (id: string, n: number) => groupOf(id) === (group ?? groupOf(id)) && n >= (least ?? 0)
  expectOnce(outcome, matches, isCluster ? warnings.length > 0 : isSorted)
  if (warnings.length > 0) round.seen.add('a warning')
  if (!isCluster || !isSorted || !outcome.compacts) expect(warnings).toEqual([])
  // A value is at most as old as its page, or as the records that were sorted in memory with it.
  for (const [at, { id, n, state }] of outcome.items.entries()) {
    const since = group || (least && order === 'minus') ? 0 : (outcome.items[at - 2]?.state ?? 0)
    expect(outcome.states.slice(since, state + 1).map((one) => one.get(id)?.n)).toContain(n)
  }
}

async function unpinnedLoop(round: Round, writer: Writer, loop: () => AsyncIterable<Item>) {
  expectOnce(await run(round, writer, loop))
}

export const listLoops: Record<string, (round: Round) => Promise<void>> = {
  async 'Store.entries'(round) {
    const { store, name, draw } = round
    const prefix = `${name}/`
    const writer = { put: (id, n) => store.put(prefix + id, String(n)), delete: (id) => store.delete(prefix + id) }
    const skipped = new Set<string>()
    const isFiltered = draw(3) === 0
    async function* loop(options) {
      const { entries } = await store.range({ prefix, sort: 'mod', limit: 3 })
      if (isFiltered) for (const entry of entries) skipped.add(entry.keyText().slice(prefix.length))
      const minModRevision = isFiltered ? entries.at(-1).modRevision + 1 : undefined
      const all = store.entries({ prefix, minModRevision, ...options })
      yield* map(all, (entry) => ({ id: entry.keyText().slice(prefix.length), n: entry.json() }))
    }
    await pinnedLoop(round, writer, loop, skipped)
  },
  async 'Collection.list'(round) {
    const numbers = round.store.collection<number>(`${round.name}/`)
    await pinnedLoop(round, numbers, (options) => map(numbers.list(options), ({ id, value }) => ({ id, n: value })))
  },
  'Records.find': (round) => findLoop(round, round.draw(4) > 0),
  async 'KeyvStore.iterator'(round) {
    const cache = keyvStore(round.store, { prefix: round.name, maxBytes: Infinity })
    const writer = { put: (id, n) => cache.set(id, String(n)), delete: (id) => cache.delete(id) }
    await unpinnedLoop(round, writer, () => map(cache.iterator(), ([id, n]) => ({ id, n: Number(n) })))
  },
  async 'DocumentStore.docs'(round) {
    const { store, name } = round
    const prefix = `${name}/`
    async function put(id: string) {
      await using doc = await store.doc(prefix + id)
      await doc.change((draft) => draft.counter('edits').add(1)).anchored()
    }
    const loop = () => map(store.docs({ prefix }), ({ key }) => ({ id: key.slice(prefix.length) }))
    await unpinnedLoop(round, { put, delete: (id) => store.deleteDoc(prefix + id) }, loop)
  },
  async 'EventStreams.list'(round) {
    const { streams } = round.caller
    const prefix = `${round.name}/`
    const writer = {
      put: (id) => streams.append(prefix + id, [{ value: 'x' }]),
      delete: (id) => streams.remove(prefix + id),
    }
    await unpinnedLoop(round, writer, () =>
      map(streams.list({ prefix }), ({ name }) => ({ id: name.slice(prefix.length) })),
    )
  },
}
