/** The simulator's workload of range reads, at the current and at past revisions, and of history compaction. */
import type { NitroError } from '../../../../base/index.ts'
import type { Entry } from '../../../../src/api/index.ts'
import type { KeyedRecord, ReadAnswer } from '../../checkers/facts.ts'
import type { WorkloadOperation } from './operation.ts'

/** How far back reads and compactions go. */
const pastMax = 60

/** The ranges that are read: the keys of transactions, registers, keys under leases, or all keys. */
const ranges: readonly (readonly [start: string, end: string])[] = [
  ['t/', 't0'],
  ['r', 's'],
  ['lease/', 'lease0'],
  ['a', 'z'],
]

/** Makes a linearizable read of a range, at the current revision or at a past revision. */
export const readOperation: WorkloadOperation = {
  name: 'read',
  weight: 0.25,
  async run(context) {
    const { random, shared, coverage } = context.world
    const known = shared.known()
    const [start, end] = random.pick(ranges)
    const lot = random.between(0, 1)
    const past = Math.max(1, known.revision - Math.floor(random.between(0, pastMax)))
    const asked = lot < 0.3 || known.revision === 0 ? 0 : lot < 0.95 ? past : known.revision + 1_000_000
    const result = await context.attempt(
      'reads a range',
      () =>
        context.connection.store.range({
          start,
          end,
          ...(asked === 0 ? {} : { revision: asked }),
          ...context.readOptions(),
        }),
      ['Compacted', 'FutureRevision'],
    )
    if (result === undefined) return
    let answer: ReadAnswer
    if ('refused' in result) {
      answer = refusalOf(result.refused)
      coverage.hit(
        answer.refused === 'Compacted' ? 'history: read of a compacted revision' : 'history: read of the future',
      )
    } else {
      const { revision, count, entries } = result.value
      answer = { revision, count, records: entries.map(recordOf) }
      coverage.hit(asked === 0 ? 'history: range read now' : 'history: read in the past')
    }
    context.world.tell({ kind: 'read', client: context.client.name, known, start, end, asked, answer })
  },
}

function refusalOf(error: NitroError): Extract<ReadAnswer, { readonly refused: string }> {
  return error.code === 'Compacted'
    ? { refused: 'Compacted', revision: Number(error.details['compactRevision']) }
    : { refused: 'FutureRevision', revision: Number(error.details['revision']) }
}

/** A record in the form that checkers use. */
export function recordOf(entry: Entry): KeyedRecord {
  const { createRevision, modRevision, version, lease } = entry
  return { key: entry.keyText(), value: entry.text(), createRevision, modRevision, version, lease }
}

/** Compacts old history, and sometimes all history. */
export const compactOperation: WorkloadOperation = {
  name: 'compact',
  weight: 0.04,
  async run(context) {
    const { random, shared, coverage } = context.world
    const { revision: newest } = shared.known()
    if (newest === 0) return
    const revision = Math.max(1, newest - (random.chance(0.3) ? 0 : Math.floor(random.between(0, pastMax))))
    const result = await context.attempt(
      'compacts',
      () => context.connection.store.compact(revision, context.options),
      ['Compacted'],
    )
    if (result === undefined || 'refused' in result) return
    coverage.hit('history: compacted on request')
    context.world.tell({ kind: 'compact', client: context.client.name, revision })
  },
}
