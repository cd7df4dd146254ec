/**
 * Rebases changes of a document's tree. The original operations are merged into a copy of the target tree, and the
 * target's nodes are then created, moved and set to match the copy. The copy lasts from step to step: a rebased move has
 * a new timestamp, with which it would overrule the writer's later moves.
 */
import type { Value } from '../../base/index.ts'
import type { Row } from '../codec/rows.ts'
import { sameValue } from '../codec/values.ts'
import type { Dot } from '../kernel/dot.ts'
import { noValue } from '../kernel/op.ts'
import type { Op } from '../kernel/op.ts'
import { nodeId, rootId, trashId } from '../types/tree-move.ts'
import type { Tree } from '../types/tree.ts'
import { treeOps } from '../types/tree.ts'
import type { IdMap } from './rebase-ids.ts'
import type { Place } from './state.ts'

/** Rebases the writer's operations on a tree, which are rows of the source. */
export function rebaseTree(ids: IdMap, place: Place, target: Place, rows: readonly Row[]): void {
  const { into } = ids
  const source = place.content as Tree
  const tree = target.content as Tree
  const touched = new Set<string>()
  const { cell, created } = ids.mergedOf(tree)
  const wanted = cell as Tree
  const inCopy = (node: string): string => (created.has(node) ? node : ids.ofNode(node))
  /** The operation as it would be in the other document. */
  const translated = (op: Op): Op => {
    const node = op.kind === treeOps.create ? nodeId(op.rid, op.seq) : inCopy(op.key)
    touched.add(node)
    if (op.kind !== treeOps.create && op.kind !== treeOps.move) return { ...op, key: node }
    const [parent, position] = op.value as readonly [string, string]
    if (op.kind === treeOps.create) created.set(node, position)
    return { ...op, key: node, value: [knownAbove(parent), position] }
  }
  const isAwaited = (node: string): boolean => tree.place(ids.ofNode(node)) === undefined && ids.isAwaited(dotOf(node))
  /** A parent that does not exist in the target is replaced by its nearest ancestor that does. */
  const knownAbove = (parent: string): string => {
    let at = parent
    while (at !== rootId && at !== trashId && (wanted.place(inCopy(at)) === undefined || isAwaited(at)))
      at = source.place(at)?.parent ?? rootId
    return at === trashId ? rootId : inCopy(at)
  }
  wanted.log.watch()
  for (const row of rows) wanted.apply(translated(ids.from.state.opOf(row)), ids.pastOf(row.position))
  // One more move can decide which of the others' moves would make a cycle.
  for (const [node] of wanted.log.moves()) touched.add(node)
  const depths = [...touched].map((node) => [node, depthOf(wanted, node)] as const)
  for (const [node] of depths.sort(([, a], [, b]) => a - b)) {
    const to = wanted.place(node)
    const now = tree.place(ids.ofNode(node))
    if (to === undefined || to.parent === trashId) {
      // Its children need a parent, in case a later change brings it back.
      if (now === undefined && created.has(node) && wanted.log.siblings(node) !== undefined) {
        ids.recordCreated(dotOf(node))
        into.perform(target, treeOps.create, '', [rootId, created.get(node) as string])
        into.perform(target, treeOps.delete, ids.ofNode(node), noValue)
      }
      if (now !== undefined && now.parent !== trashId) into.perform(target, treeOps.delete, ids.ofNode(node), noValue)
      continue
    }
    if (isAwaited(node)) continue
    const value: Value = [ids.ofNode(to.parent), to.position]
    if (now === undefined) {
      ids.recordCreated(dotOf(node))
      into.perform(target, treeOps.create, '', value)
    } else if (now.parent !== value[0] || now.position !== to.position)
      into.perform(target, treeOps.move, ids.ofNode(node), value)
    if (!sameValue(tree.get(ids.ofNode(node)), wanted.get(node)))
      into.perform(target, treeOps.set, ids.ofNode(node), wanted.get(node))
  }
}

export function dotOf(node: string): Dot {
  const [rid, seq] = node.split(':').map(Number) as [number, number]
  return { rid, seq }
}

/** How many steps a node is away from the root or the trash. Nodes higher up go first, so that no move makes a cycle on the way. */
export function depthOf(tree: Tree, node: string): number {
  let depth = 0
  for (let at = tree.place(node)?.parent; at !== undefined && at !== rootId; at = tree.place(at)?.parent) depth++
  return depth
}
