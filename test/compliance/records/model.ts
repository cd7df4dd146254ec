/** Compliance case for record stores: compares random writes and queries with a naively filtered and sorted list. */
import { deepStrictEqual as same } from 'node:assert'
import { missing } from '../../../src/platform/service/index.ts'
import type { RecordQuery } from '../../../src/platform/service/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { rising } from './indexes.ts'
import { comparisons, typeOf } from './ranges.ts'
import { all } from './fixture.ts'
import type { UntypedRecord, RecordCase } from './fixture.ts'

const seed = 11
const rounds = 6
const fields = ['kind', 'group', 'rank'] as const
/** How many values each field takes: some are equal in most records, some in few. */
const spread = { kind: 2, group: 9, rank: rising.length }
const idsOfRecords = ['a', 'ab', 'b', 'c'].flatMap((start) =>
  ['', '0', '1', '2', '3', '4', '5'].map((end) => start + end),
)

/** A record, with the positions of its values in {@link rising}. */
interface ModelRecord {
  readonly id: string
  readonly ranks: Readonly<Record<string, number>>
  readonly untilMs: number
}

/** The bounds of each field, as positions in {@link rising}. */
type ModelRanges = Readonly<Record<string, Readonly<Record<string, number>>>>

function isWithin(rank: number, bounds: ModelRanges[string]): boolean {
  return Object.entries(bounds).every(
    ([name, bound]) => typeOf(rising[rank]) === typeOf(rising[bound]) && comparisons[name](rank, bound),
  )
}

function valueOf(ranks: ModelRecord['ranks'], absent?: typeof missing): UntypedRecord {
  return Object.fromEntries(
    Object.entries(ranks).map(([field, rank]) => [field, rising[rank] === undefined ? absent : rising[rank]]),
  )
}

function expected(
  records: readonly ModelRecord[],
  where: ModelRecord['ranks'],
  ranges: ModelRanges,
  query: RecordQuery<UntypedRecord>,
): readonly string[] {
  const { order = Object.keys(ranges)[0] ?? '', prefix = '', reverse } = query
  const found = records
    .filter(
      ({ id, ranks }) => id.startsWith(prefix) && Object.entries(where).every(([field, rank]) => ranks[field] === rank),
    )
    .filter(({ ranks }) => Object.entries(ranges).every(([field, bounds]) => isWithin(ranks[field], bounds)))
    .toSorted((a, b) => (a.ranks[order] ?? 0) - (b.ranks[order] ?? 0) || (a.id < b.id ? -1 : 1))
    .map(({ id }) => id)
  return reverse === true ? found.toReversed() : found
}

export const modelCase: RecordCase = {
  name: `random queries, read in two parts, give what a sorted list gives (seed ${seed})`,
  async run(fixture) {
    const random = seededRandom(seed)
    const draw = (bound: number): number => (random.u32() >>> 8) % bound
    const ranksOf = (some: readonly (typeof fields)[number][]): ModelRecord['ranks'] =>
      Object.fromEntries(some.map((field) => [field, draw(spread[field])]))
    const things = fixture.app().records<UntypedRecord>('things', { indexes: fields })
    const plain = new Map<string, ModelRecord>()

    const write = (): Promise<unknown> => {
      const id = idsOfRecords[draw(idsOfRecords.length)] ?? ''
      plain.delete(id)
      if (draw(6) === 0) return things.delete(id)
      const [ranks, ttlMs] = [ranksOf(fields), draw(4) === 0 ? 1 + draw(2_000) : undefined]
      plain.set(id, { id, ranks, untilMs: fixture.nowMs + (ttlMs ?? Infinity) })
      return things.put(id, valueOf(ranks), { ttlMs })
    }
    const boundsOf = (field: (typeof fields)[number]): ModelRanges[string] => {
      const ranks = [...rising.keys()].filter((rank) => rank < spread[field] && typeOf(rising[rank]) !== undefined)
      const first = ranks[draw(ranks.length)]
      const alike = ranks.filter((rank) => typeOf(rising[rank]) === typeOf(rising[first]))
      const [low, high] = [first, alike[draw(alike.length)]].toSorted((a, b) => a - b)
      const [lower, upper] = [{ [['gt', 'gte'][draw(2)]]: low }, { [['lt', 'lte'][draw(2)]]: high }]
      return [lower, upper, { ...lower, ...upper }][draw(3)]
    }
    const ask = async (): Promise<unknown> => {
      const where = ranksOf(fields.filter((field) => draw(field === 'rank' ? 12 : 3) === 0))
      const ranged = (['rank', 'group'] as const).filter(() => draw(3) === 0)
      const ranges = Object.fromEntries(ranged.map((field) => [field, boundsOf(field)]))
      const query = {
        where: valueOf(where, missing),
        range: Object.fromEntries(ranged.map((field) => [field, valueOf(ranges[field])])),
        order: fields[draw(5)],
        prefix: ['a', 'ab', 'b1'][draw(8)] ?? '',
        reverse: draw(2) === 0,
      }
      const living = [...plain.values()].filter(({ untilMs }) => untilMs > fixture.nowMs)
      const limit = draw(5)
      const first = await all(things.find({ ...query, limit }))
      const found = [...first, ...(await all(things.find({ ...query, after: first.at(-1)?.cursor })))]
      const asked = { query, first: first.length, ids: found.map(({ id }) => id) }
      same(asked, { query, first: Math.min(limit, found.length), ids: expected(living, where, ranges, query) })
      return found.map(({ id, value, cursor, expiresAt }) => ({ id, value, cursor, expiresAt }))
    }

    const answers: unknown[] = []
    for (let round = 0; round < rounds; round++) {
      await Promise.all(Array.from({ length: 20 }, write))
      fixture.nowMs += 1_000
      answers.push(await Promise.all(Array.from({ length: 50 }, ask)))
    }
    return answers
  },
}
