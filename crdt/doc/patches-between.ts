/**
 * Diffs the values of two documents into patches, so that a view can be updated when its document is replaced, as after
 * a rebase. The documents need no events in common. A text or list that differs yields one edit, from the first
 * differing unit to the last.
 */
import type { Value } from '../../base/index.ts'
import { elementOf, sameValue } from '../codec/values.ts'
import type { Step } from '../kernel/container.ts'
import { KeyedCell } from '../kernel/keyed-cell.ts'
import { ElementSet } from '../types/sets.ts'
import { rootId, trashId } from '../types/tree-move.ts'
import { Tree } from '../types/tree.ts'
import { copyPatch } from './copies.ts'
import type { Doc } from './doc.ts'
import type { Patch } from './patches.ts'
import type { DocContent } from './sequence.ts'
import { isSequence } from './sequence.ts'
import { TextContent } from './sequence-types.ts'
import type { Place } from './state.ts'

type Children = ReadonlyMap<string, Place> | undefined

/** Returns the patches that turn the values of `before` into those of `after`. */
export function patchesBetween(before: Doc, after: Doc): Patch[] {
  const patches: Patch[] = []
  compareAll(patches, before.core.state.forest.roots, after.core.state.forest.roots)
  return patches.map(copyPatch)
}

function compareAll(patches: Patch[], before: Children, after: Children): void {
  for (const name of new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])) {
    const [old, now] = [before?.get(name), after?.get(name)]
    const place = (now ?? old) as Place
    // A place that is missing in one of them counts as an empty one.
    compare(patches, place.path(), old?.content ?? place.type.create(), now?.content ?? place.type.create())
    compareAll(patches, old?.children, now?.children)
  }
}

function compare(patches: Patch[], path: readonly Step[], before: DocContent, after: DocContent): void {
  if (isSequence(before)) compareSequences(patches, path, before, after)
  else if (before instanceof KeyedCell) compareKeys(patches, path, before, after as KeyedCell<unknown>)
  else if (before instanceof Tree) compareTrees(patches, path, before, after as Tree)
  else {
    const [old, now] = [before.value(), after.value()]
    if (!sameValue(old, now)) patches.push({ type: 'value', path, before: old, after: now })
  }
}

function compareSequences(patches: Patch[], path: readonly Step[], before: DocContent, after: DocContent): void {
  const [old, now] = [before.value(), after.value()] as readonly (string | readonly Value[])[]
  const [a, b] = [old as string, now as string]
  const same = typeof old === 'string' ? (x: unknown, y: unknown) => x === y : sameValues
  const most = Math.min(a.length, b.length)
  let start = 0
  while (start < most && same(a[start], b[start])) start++
  let end = 0
  while (end < most - start && same(a[a.length - 1 - end], b[b.length - 1 - end])) end++
  const removed = a.length - start - end
  const inserted = b.slice(start, b.length - end)
  if (removed > 0 || inserted.length > 0) {
    patches.push({ type: 'sequence', path, edits: [{ position: start, removed, inserted }] })
  }
  if (!(before instanceof TextContent && after instanceof TextContent)) return
  const spans = after.spans()
  if (spans.length > 0 || before.spans().length > 0) patches.push({ type: 'marks', path, spans })
}

function sameValues(a: unknown, b: unknown): boolean {
  return sameValue(a as Value, b as Value)
}

function compareKeys(
  patches: Patch[],
  path: readonly Step[],
  before: KeyedCell<unknown>,
  after: KeyedCell<unknown>,
): void {
  for (const key of new Set([...before.allKeys(), ...after.allKeys()])) {
    const [old, now] = [before.shown(key), after.shown(key)]
    if (sameValue(old, now)) continue
    if (after instanceof ElementSet) {
      patches.push({ type: 'set', path, element: elementOf(key), added: now !== undefined })
    } else patches.push({ type: 'map', path, key, before: old, after: now })
  }
}

/** Parents come before their children, and nodes that are gone come last. */
function compareTrees(patches: Patch[], path: readonly Step[], before: Tree, after: Tree): void {
  const nodesOf = (tree: Tree): string[] => {
    const all = [...tree.children(rootId)]
    for (const node of all) for (const child of tree.children(node)) all.push(child)
    return all
  }
  const present = new Set(nodesOf(after))
  for (const node of present) {
    const [old, now] = [before.place(node), after.place(node)]
    const value = after.get(node)
    const isMoved = old?.parent !== now?.parent || old?.position !== now?.position
    if (isMoved || !sameValue(before.get(node), value)) {
      patches.push({ type: 'tree', path, node, before: old, after: now, value })
    }
  }
  for (const node of nodesOf(before)) {
    if (present.has(node)) continue
    const gone = { parent: trashId, position: '' }
    patches.push({ type: 'tree', path, node, before: before.place(node), after: gone, value: before.get(node) })
  }
}
