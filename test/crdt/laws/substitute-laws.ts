/** CRDT laws for rebasing the changes of several writers, in parts and by different devices. */
import * as fc from 'fast-check'
import { Doc } from '../../../crdt/index.ts'
import { Rebaser, settleRetaining } from '../../../crdt/internal.ts'
import type { EventRange } from '../../../crdt/internal.ts'
import { optionsOf } from './doc-history.ts'
import { cellKinds } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import type { Law } from './law.ts'
import { same } from './law.ts'
import { fixtureOf, loose, shown } from './rebase-fixture.ts'
import { sequenceKinds, undoneKinds } from './sequence-kinds.ts'
import type { Dice } from './subjects.ts'

/** Rebases onto a fork of `log`, and gives `log` the result as updates. */
function rebase(source: Doc, changes: readonly EventRange[], log: Doc, dice: Dice, bySubstitute: boolean): void {
  const random = (): number => dice(0x1_0000) * 0x1_0000 + dice(0x1_0000)
  const into = Doc.decode(log.encode(), { ...optionsOf(100 + dice(0x1_0000)), wallMs: () => 1_000_000 })
  const rebaser = new Rebaser(source, into, { random, nowMs: 1_000_000 })
  const written = changes.map((change) => rebaser.repeat(change, bySubstitute))
  same(written.includes(undefined), false, 'a change was not placed')
  log.applyAll([...written.flat(), ...rebaser.finish()].map(({ update }) => update))
  same(log.value(), into.value(), 'the target, and a copy that got its updates')
}

function rangesOf(replica: number, ends: readonly number[]): EventRange[] {
  return ends.slice(1).map((upTo, i) => ({ replica, from: ends[i], upTo }))
}

/** A second writer builds on the first. One device rebases some of the first one's changes, and another one all. */
function inTurns(kind: DocKind, seed: number): void {
  const { own, log, dice, ends } = fixtureOf(kind, seed, false)
  const second = own.fork(4)
  for (let edits = 1 + dice(5); edits > 0; edits--) kind.edit(second, dice)
  const first = rangesOf(own.replica, ends)
  // Content that another substitute has deleted comes back as a copy, without its marks.
  const early = undoneKinds.includes(kind) && kind.name === 'marked text' ? first.length : dice(first.length + 1)
  rebase(own, first.slice(0, early), log, dice, true)
  if (dice(2) === 0) log.settle(log.version())
  rebase(second, [...first, ...rangesOf(4, [0, second.version().get(4) ?? 0])], log, dice, true)
  same(shown(kind, log), shown(kind, second), 'changes rebased in two parts')
}

function likeAMerge(kind: DocKind, seed: number): void {
  const { own, log, dice, ends } = fixtureOf(kind, seed, true)
  const merge = log.fork(9)
  merge.merge(own)
  // Compaction loses who made the removals and moves of these types.
  if (!/counter|disable-wins|remove-wins|nested map|tree|movable/.test(kind.name)) log.settle(log.version())
  // A fold keeps that for these types.
  else if (/disable-wins|remove-wins/.test(kind.name) && dice(2) === 0)
    settleRetaining(log, log.version(), { day: 1, writersMax: 0, orderBytesMax: Infinity })
  const before = log.version()
  rebase(own, rangesOf(own.replica, ends), log, dice, dice(2) === 0)
  const view = (doc: Doc): unknown =>
    kind.root === 'multiValue' ? new Set(doc.multiValue('it').values().map(String).sort()) : loose(kind, doc)
  same([view(log)].flatMap(listed), [view(merge)].flatMap(listed), 'changes rebased, and merged')
  const compacted = log.fork(7)
  compacted.settle(before)
  same(shown(kind, compacted), shown(kind, log), 'rebased changes, after their past was compacted')
}

const listed = (one: unknown): unknown[] => (one instanceof Set ? [...one] : [one])

export const substituteLaws: readonly Law[] = [...cellKinds, ...sequenceKinds, ...undoneKinds].flatMap((kind) =>
  Object.entries({
    'each takes effect once, whoever rebases it': inTurns,
    'they give what a merge gives': likeAMerge,
  }).map(([says, check]) => ({
    id: 'R3',
    says,
    type: `shared changes of a ${kind.name}${undoneKinds.includes(kind) ? ', some undone' : ''}`,
    concurrentPerRun: 0,
    property: () => fc.property(fc.nat(0x7fff_ffff), (seed) => check(kind, seed)),
  })),
)
