/** CRDT laws for rebasing: the result equals that of a merge, but consists of new events. */
import fc from 'fast-check'
import type { Value } from '../../../base/index.ts'
import { Doc, Redoer, redo } from '../../../crdt/index.ts'
import type { DocList, DocMovableList, TreeNode } from '../../../crdt/index.ts'
import { cellKinds, plain } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import { optionsOf } from './doc-history.ts'
import { diceOf } from './history.ts'
import type { Law } from './law.ts'
import { same, show } from './law.ts'
import { sequenceKinds, undoneKinds } from './sequence-kinds.ts'
import type { Dice } from './subjects.ts'

/**
 * Three documents: the common base, one with a writer's pending changes, and one with the changes of others since the
 * base.
 */
interface Fixture {
  readonly common: Doc
  readonly own: Doc
  readonly log: Doc
  readonly dice: Dice
  /** How many events the writer had made after each bundle. */
  readonly ends: readonly number[]
}

function edited(kind: DocKind, doc: Doc, dice: Dice, edits: number): number[] {
  const ends = [0]
  for (let i = 0; i < edits; i++) {
    kind.edit(doc, dice)
    if (i < edits - 1 && dice(2) === 0) continue
    doc.commit()
    ends.push(doc.version().get(doc.replica) ?? 0)
  }
  return ends
}

export function fixtureOf(kind: DocKind, seed: number, others: boolean): Fixture {
  const dice = diceOf(seed)
  let wall = 1000
  const open = (replica: number): Doc => new Doc({ ...optionsOf(replica), wallMs: () => (wall += dice(3)) })
  const common = open(1)
  edited(kind, common, dice, dice(8))
  const own = open(2)
  const log = open(3)
  for (const doc of [own, log]) doc.merge(common)
  const ends = edited(kind, own, dice, 1 + dice(6))
  if (others) edited(kind, log, dice, 1 + dice(5))
  return { common, own, log, dice, ends }
}

const law = (says: string, kind: DocKind, check: (kind: DocKind, seed: number) => void): Law => ({
  id: 'R1',
  says,
  type: `changes of a ${kind.name} made again${undoneKinds.includes(kind) ? ', some undone' : ''}`,
  concurrentPerRun: 0,
  property: () => fc.property(fc.nat(0x7fff_ffff), (seed) => check(kind, seed)),
})

/** Returns the visible state, without node ids and initial values. */
export function shown(kind: DocKind, doc: Doc): unknown {
  if (kind.root !== 'tree') return [plain(doc.value()), kind.root === 'text' ? marksOf(doc) : undefined]
  const bare = ({ value, children }: TreeNode): unknown => [value, children.map(bare)]
  return doc.tree('it').nodes().map(bare)
}

/** Returns the marks of each character, without comment ids. */
function marksOf(doc: Doc): unknown {
  return doc
    .text('it')
    .richText()
    .flatMap(({ text, marks, many }) => {
      const all = [
        [...marks].map((mark) => show(mark)).sort(),
        [...many].map(([key, named]) => [key, named.map(({ value }) => show(value)).sort()]),
      ]
      return Array.from({ length: text.length }, () => all)
    })
}

/** Delivers a prefix of the pending changes to the log before the rebase. */
export function arrive({ common, own, log, dice, ends }: Fixture): void {
  log.merge(own.at(new Map([...common.version(), [own.replica, ends[dice(ends.length)] ?? 0]])))
}

const aloneIsExact = (kind: DocKind, seed: number): void => {
  const fixture = fixtureOf(kind, seed, false)
  const { common, own, log, dice } = fixture
  // Text that is restored as a copy loses its marks.
  if (dice(3) === 0 && !(undoneKinds.includes(kind) && kind.name === 'marked text')) arrive(fixture)
  redo(own, common.version(), log)
  same(shown(kind, log), shown(kind, own), 'changes made again where nothing else has changed')
}

/** Each bundle is rebased by itself, and the target's clock is ahead of all of them, as after a long time offline. */
const stepsAreExact = (kind: DocKind, seed: number): void => {
  const { own, log, dice, ends: first } = fixtureOf(kind, seed, false)
  const ends = [...first, ...edited(kind, own, dice, 1 + dice(8)).slice(1)]
  const into = Doc.decode(log.encode(), { ...optionsOf(4), wallMs: () => 1_000_000 })
  const redoer = new Redoer(own, into)
  for (const [i, end] of ends.entries()) {
    redoer.redo(ends[i - 1] ?? 0, end)
    into.commit()
  }
  same(shown(kind, into), shown(kind, own), 'changes made again one at a time')
}

function isMap(value: Value | undefined): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the visible state with sequences sorted, so that their order is ignored. */
export function loose(kind: DocKind, doc: Doc): unknown {
  const sorted = (value: Value | undefined): unknown => {
    if (typeof value === 'string') return value.split('').sort()
    if (Array.isArray(value)) return value.map((one: Value) => show(one)).sort()
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
    // If another writer set the same key, that writer's value wins.
    const entries = Object.entries(value).filter(
      ([key]) =>
        kind.name !== 'nested map' || !'xyz'.includes(key) || isMap((value as Readonly<Record<string, Value>>)[key]),
    )
    return entries.map(([key, one]: [string, Value]) => [key, sorted(one)])
  }
  if (kind.root === 'movableList') return doc.movableList('it').length
  if (kind.root !== 'tree') return sorted(plain(doc.value()))
  const bare = ({ value, children }: TreeNode): string => show([value, children.map(bare).sort()])
  return doc.tree('it').nodes().map(bare).sort()
}

/** Types whose merge depends on the causal history. If it was compacted, rebased changes count as later. */
const needsPast = /counter|disable-wins|remove-wins|nested map|tree|movable/

const likeAMerge = (kind: DocKind, seed: number): void => {
  const fixture = fixtureOf(kind, seed, true)
  const { common, own, log, dice } = fixture
  const merge = log.fork(9)
  merge.merge(own)
  // A writer that restores deleted content cannot know whether others have deleted it too.
  if (dice(3) === 0 && !undoneKinds.includes(kind)) arrive(fixture)
  // This is the reason for rebasing: the log may have compacted all events that the changes depend on.
  if (!needsPast.test(kind.name) && dice(2) === 0) log.settle(log.version())
  const before = show(loose(kind, log))
  const old = log.fork(8)
  redo(own, common.version(), log)
  // The new changes must not refer to anything that was deleted before them, since compaction drops that.
  const compacted = log.fork(7)
  compacted.settle(old.version())
  same(shown(kind, compacted), shown(kind, log), 'changes made again, after their past was compacted')
  // If another writer set the same register, that writer's value wins.
  if (kind.root === 'register' || kind.root === 'multiValue') {
    if (show(loose(kind, log)) !== before)
      same(loose(kind, log), loose(kind, merge), 'a register set again, and merged')
    return
  }
  if (kind.name === 'map') {
    for (const key of ['x', 'y', 'z']) {
      const value = log.map('it').get(key)
      if (show(value) !== show(old.map('it').get(key)))
        same(value, merge.map('it').get(key), `${key} set again, and merged`)
    }
    return
  }
  same(loose(kind, log), loose(kind, merge), 'changes made again, and merged')
}

/** Elements that are all different, so each can be followed. */
function editUnique(list: DocList | DocMovableList, dice: Dice, next: () => number): { put: number[]; taken: Value[] } {
  const put: number[] = []
  const taken: Value[] = []
  for (let edits = 1 + dice(4); edits > 0; edits--) {
    const { length } = list
    const what = length === 0 ? 0 : dice(4)
    if (what === 1) {
      const at = dice(length)
      taken.push(list.get(at) as Value)
      list.delete(at)
    } else if (what === 2 && 'move' in list) list.move(dice(length), dice(length))
    else {
      put.push(next())
      list.insert(dice(length + 1), [put.at(-1) as number])
    }
  }
  return { put, taken }
}

/** One of several changes was rejected, and the others are rebased without it. */
function withoutOne(root: 'list' | 'movableList', seed: number): void {
  const dice = diceOf(seed)
  let count = 0
  const next = (): number => count++
  const [own, log] = [new Doc(optionsOf(1)), new Doc(optionsOf(2))]
  const base = editUnique(log[root]('it'), dice, next)
  own.merge(log)
  const start = own.version()
  const bundles = Array.from({ length: 2 + dice(4) }, () => {
    const from = own.version().get(1) ?? 0
    return { ...editUnique(own[root]('it'), dice, next), from, to: own.version().get(1) ?? 0 }
  })
  const others = editUnique(log[root]('it'), dice, next)
  const into = log.fork(3)
  const redoer = new Redoer(own, into)
  const refused = dice(bundles.length + 1)
  const made = bundles.filter((_bundle, i) => i !== refused)
  for (const { from, to } of made) {
    redoer.redo(from, to)
    into.commit()
  }
  const all = [base, others, ...made]
  const taken = new Set(all.flatMap((one) => one.taken))
  const wanted = all.flatMap(({ put }) => put).filter((one) => !taken.has(one))
  const numbers = (values: readonly Value[]): Value[] => [...values].sort((a, b) => Number(a) - Number(b))
  // A move brings back what others have deleted, and keeps what it did not see.
  const lasting = (values: readonly Value[]): Value[] =>
    numbers(root === 'list' ? values : values.filter((one) => made.some(({ put }) => put.includes(one as number))))
  same(lasting(into[root]('it').values()), lasting(wanted), `after all but bundle ${refused} since ${show([...start])}`)
}

/** The rights of a bounded counter belong to a writer, so not all of its changes can be rebased. */
const kinds = [...cellKinds.filter(({ root }) => root !== 'boundedCounter'), ...sequenceKinds, ...undoneKinds]

export const rebaseLaws: readonly Law[] = kinds.flatMap((kind) => [
  law('alone they give the same', kind, aloneIsExact),
  ...(kind.name === 'marked text' && undoneKinds.includes(kind)
    ? []
    : [law('one at a time they give the same', kind, stepsAreExact)]),
  law('beside those of others they give what a merge gives', kind, likeAMerge),
])

/** Laws for rebasing a subset of a writer's changes, one at a time. */
export const partialRebaseLaws: readonly Law[] = (['list', 'movableList'] as const).map((root) => ({
  id: 'R2',
  says: 'one can be left out, and no own element of the others is lost or doubled',
  type: `changes of a ${root} made again`,
  concurrentPerRun: 0,
  property: () => fc.property(fc.nat(0x7fff_ffff), (seed) => withoutOne(root, seed)),
}))
