/**
 * Rebases changes of a document's tree. The original operations are merged into a copy of the target tree, and the
 * target's nodes are then created, moved and set to match the copy.
 */
import type { Value } from '../../base/index.ts'
import { sameValue } from '../codec/values.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Dot } from '../kernel/dot.ts'
import { noValue } from '../kernel/op.ts'
import type { Op } from '../kernel/op.ts'
import { nodeId, rootId, trashId } from '../types/tree-move.ts'
import { Tree, treeOps } from '../types/tree.ts'
import { mergedCell } from './rebase-cells.ts'
import type { IdMap } from './rebase-ids.ts'
import type { Place } from './state.ts'

/** Rebases the writer's operations on a tree. */
export function rebaseTree(ids: IdMap, place: Place, target: Place, ranges: Ranges): void {
  const { into } = ids
  const source = place.content as Tree
  const tree = target.content as Tree
  const touched = new Set<string>()
  const wanted = new Tree()
  /** The operation as it would be in the other document. */
  const translated = (op: Op): Op => {
    const node = op.kind === treeOps.create ? nodeId(op.rid, op.seq) : ids.ofNode(op.key)
    touched.add(node)
    if (op.kind !== treeOps.create && op.kind !== treeOps.move) return { ...op, key: node }
    const [parent, position] = op.value as readonly [string, string]
    return { ...op, key: node, value: [knownAbove(parent), position] }
  }
  const isAwaited = (node: string): boolean => tree.place(ids.ofNode(node)) === undefined && ids.isAwaited(dotOf(node))
  /** A parent that does not exist in the target is replaced by its nearest ancestor that does. */
  const knownAbove = (parent: string): string => {
    let at = parent
    while (at !== rootId && at !== trashId && (wanted.place(ids.ofNode(at)) === undefined || isAwaited(at)))
      at = source.place(at)?.parent ?? rootId
    return at === trashId ? rootId : ids.ofNode(at)
  }
  mergedCell(ids, place, target, ranges, translated, wanted)
  // One more move can decide which of the others' moves would make a cycle.
  for (const [node, { parent, position }] of wanted.log.places) {
    const now = tree.place(node)
    if (now?.parent !== parent || now.position !== position) touched.add(node)
  }
  const depths = [...touched].map((node) => [node, depthOf(wanted, node)] as const)
  for (const [node] of depths.sort(([, a], [, b]) => a - b)) {
    const to = wanted.place(node)
    const now = tree.place(ids.ofNode(node))
    if (to === undefined || to.parent === trashId) {
      if (now !== undefined && now.parent !== trashId) into.perform(target, treeOps.delete, ids.ofNode(node), noValue)
      continue
    }
    if (isAwaited(node)) continue
    const value: Value = [ids.ofNode(to.parent), to.position]
    if (now === undefined) {
      ids.recordCreated([dotOf(node)])
      into.perform(target, treeOps.create, '', value)
    } else if (now.parent !== value[0] || now.position !== to.position)
      into.perform(target, treeOps.move, ids.ofNode(node), value)
    if (!sameValue(tree.get(ids.ofNode(node)), wanted.get(node)))
      into.perform(target, treeOps.set, ids.ofNode(node), wanted.get(node))
  }
}

function dotOf(node: string): Dot {
  const [rid, seq] = node.split(':').map(Number) as [number, number]
  return { rid, seq }
}

/** How many steps a node is away from the root or the trash. Nodes higher up go first, so that no move makes a cycle on the way. */
function depthOf(tree: Tree, node: string): number {
  let depth = 0
  for (let at = tree.place(node)?.parent; at !== undefined && at !== rootId; at = tree.place(at)?.parent) depth++
  return depth
}
