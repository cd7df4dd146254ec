/** The documents on which the laws of rebasing work, and the views by which they compare them. */
import type { Value } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { TreeNode } from '../../../crdt/index.ts'
import { plain } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import { optionsOf } from './doc-history.ts'
import { diceOf } from './history.ts'
import { show } from './law.ts'
import type { Dice } from './subjects.ts'

/** Two documents with a common base: one with a writer's pending changes, and one with the changes of others. */
interface Fixture {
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
  return { own, log, dice, ends }
}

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
