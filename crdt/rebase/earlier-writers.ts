/**
 * Keeps the event counts for which a snapshot has no room: released clients refuse one with over 1,000 writers. Only its
 * writer's count tells a returning device whether a change was committed.
 *
 * A fold puts them into one mark of the snapshot, earliest writer first, at about six bytes each. Only rebasing reads it.
 */
import { ByteWriter } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { keptWriters } from '../codec/snapshot.ts'
import type { FrontierRecord } from '../codec/snapshot.ts'
import { dotsOf } from '../doc/collect-spans.ts'
import { writersOf } from '../doc/snapshot.ts'
import type { DocState } from '../doc/state.ts'
import { daysKept, keepInSnapshot, readFromSnapshot } from './reserved.ts'

const key = 'writers'
/** A snapshot with fewer writers has left out none. */
const writersAlwaysKept = 800

type Count = readonly [rid: number, count: number]

export interface EarlierWriters {
  /** Each with the day on which it left the snapshot. */
  readonly writers: readonly (readonly [rid: number, count: number, day: number])[]
  /** No forgotten writer wrote later than this one. Undefined if none is forgotten. */
  readonly limit: Count | undefined
}

export function earlierWritersOf(state: DocState): EarlierWriters {
  const { ground } = state.graph
  if (ground === undefined || ground.counts.size < writersAlwaysKept) return { writers: [], limit: undefined }
  const oldest = oldestOf(ground)
  return readFromSnapshot(state, key, (reader) => decode(reader, oldest)) ?? { writers: [], limit: oldest }
}

/** Puts the counts of at most `writersMax` earlier writers into the state from which a snapshot is written. */
export function keepWriters(then: DocState, day: number, writersMax: number): void {
  const { graph } = then
  const present = writersOf(graph)
  const heads = dotsOf(graph, graph.frontier)
  const counts = new Map(keptWriters(present, heads))
  if (counts.size < writersAlwaysKept) return
  const before = earlierWritersOf(then)
  const added = present.filter(([rid]) => !counts.has(rid)).map(([rid, count]) => [rid, count, day] as const)
  const all = [...before.writers, ...added]
  const firstRecent = all.findIndex(([, , since]) => day - since <= daysKept)
  const dropped = firstRecent < 0 ? all.length : Math.max(firstRecent, all.length - writersMax)
  const last = all[dropped - 1]
  const limit = last === undefined ? before.limit : ([last[0], last[1]] as const)
  keepInSnapshot(then, key, encode({ writers: all.slice(dropped), limit }, oldestOf({ counts, heads })))
}

/** Heads stay in a snapshot whatever their age. */
function oldestOf({ counts, heads }: FrontierRecord): Count {
  const ends = new Set(heads.map(({ rid }) => rid))
  const all = [...counts]
  return all.find(([rid]) => !ends.has(rid)) ?? (all[0] as Count)
}

/** The snapshot's oldest writer, the limit or two zeros, and the writers. A day and a zero precede those of that day. */
function encode({ writers, limit }: EarlierWriters, oldest: Count): Uint8Array {
  const writer = new ByteWriter()
  const pair = ([first, second]: Count): void => {
    writer.uint(first)
    writer.uint(second)
  }
  pair(oldest)
  pair(limit ?? [0, 0])
  for (const [at, [rid, count, day]] of writers.entries()) {
    if (day !== writers[at - 1]?.[2]) pair([day, 0])
    pair([rid, count])
  }
  return writer.take()
}

/** Returns undefined if a later compaction has not continued the list. */
function decode(reader: ByteReader, oldest: Count): EarlierWriters | undefined {
  if (reader.uint() !== oldest[0] || reader.uint() !== oldest[1]) return undefined
  const limit = [reader.uint(), reader.uint()] as const
  const writers: [number, number, number][] = []
  for (let day = 0; reader.remaining > 0;) {
    const [first, count] = [reader.uint(), reader.uint()]
    if (count === 0) day = first
    else writers.push([first, count, day])
  }
  return { writers, limit: limit[1] === 0 ? undefined : limit }
}
