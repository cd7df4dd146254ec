/**
 * Rebases operations on a tree. They are merged into a copy of the target's tree in the order of their original timestamps,
 * and the target's nodes are then moved to match it. These moves get new timestamps, since none may precede a compacted one.
 * The first timestamps of compacted and rebased moves come from `kept-operations.ts`.
 */
import type { Row } from '../codec/rows.ts'
import { sameValue } from '../codec/values.ts'
import type { Place } from '../doc/state.ts'
import { copyOf } from '../kernel/cell.ts'
import { maxReplicaId } from '../kernel/dot.ts'
import type { Past } from '../kernel/dot.ts'
import { noValue } from '../kernel/op.ts'
import type { Op } from '../kernel/op.ts'
import { compareMoves, dotOf, isNodeId, nodeId, rootId, trashId } from '../types/tree-move.ts'
import type { Move, TreePlace } from '../types/tree-move.ts'
import { treeOps } from '../types/tree.ts'
import type { Tree } from '../types/tree.ts'
import type { OperationTransfer } from './operation-transfer.ts'
import type { Transfer } from './transfer.ts'

export function canPlaceInTree(transfer: Transfer, { kind, key, value }: Row): boolean {
  if (kind === treeOps.delete) return !transfer.isAwaited(dotOf(key))
  const nodes = kind === treeOps.set ? [key] : [key, (value as readonly [string, string])[0]]
  return !nodes.some((node) => isNodeId(node) && transfer.isMissing(dotOf(node)))
}

export class TreeRebase {
  private readonly transfer: Transfer
  private readonly kept: OperationTransfer
  private readonly place: Place
  private readonly tree: Tree
  private readonly wanted: Tree
  /** The latest rebased move of the target that precedes the remaining ones. They must come after its new timestamp. */
  private lastRebased: Move | undefined

  constructor(transfer: Transfer, kept: OperationTransfer, place: Place) {
    this.kept = kept
    this.transfer = transfer
    this.place = place
    this.tree = place.content as Tree
    this.wanted = copyOf(this.tree) as Tree
    this.lastRebased = this.wanted.log.lastMove(
      (move) => transfer.from.graph.lvOf(move.rid, move.seq) < 0 && transfer.sourceOf(move) >= 0,
    )
  }

  repeat(lv: number, op: Op, past: Past): void {
    const { transfer, place, tree, wanted } = this
    if (op.kind === treeOps.create) {
      const to = this.destinationOf(op)
      transfer.write(lv, 1, 1, () => transfer.into.perform(place, op.kind, '', [to.parent, to.position]))
      return this.merge(lv, op, this.nodeOf(nodeId(op.rid, op.seq)), to)
    }
    const node = this.nodeOf(op.key)
    if (tree.place(node) === undefined) return
    if (op.kind !== treeOps.set) return this.move(lv, op, node)
    wanted.apply({ ...op, key: node }, past)
    const value = wanted.get(node)
    if (sameValue(value, op.value) || !sameValue(value, tree.get(node)))
      transfer.write(lv, 1, 1, () => transfer.into.perform(place, op.kind, node, value, op))
  }

  /** One more move can decide which of the others' moves would make a cycle, so it may move several nodes. */
  private move(lv: number, op: Op, node: string): void {
    const { transfer, place, wanted } = this
    if (!this.prepareMove(lv, op, node)) return
    wanted.log.watch()
    this.merge(lv, op, node, this.destinationOf(op))
    const moved = wanted.log.moves().map(([one]) => [one, depthOf(wanted, one)] as const)
    transfer.write(lv, 1, moved.length, () => {
      for (const [one] of moved.sort(([, a], [, b]) => a - b)) {
        const { parent, position } = wanted.place(one) ?? { parent: trashId, position: '' }
        if (parent === trashId) transfer.into.perform(place, treeOps.delete, one, noValue)
        else transfer.into.perform(place, treeOps.move, one, [parent, position])
      }
    })
  }

  /** Compares a move with the concurrent ones of its node that the copy would misjudge. Returns false if it loses. */
  private prepareMove(lv: number, op: Op, node: string): boolean {
    const { kept, lastRebased } = this
    const { base } = this.transfer.into.state.graph
    const original = kept.originalAt(lv) ?? op
    const rivals = kept.concurrentWith(lv, this.place, dotOf(node))
    const later = rivals.filter((one) => compareMoves(one, original) > 0)
    const hasNewTime = lastRebased !== undefined || compareMoves(original, op) !== 0
    if (later.length > 0) return !hasNewTime && later.every((one) => kept.target.lvOf(one) >= base)
    if (rivals.length === 0) return true
    const beaten = this.wanted.log.lastMove(
      (move) => move.node === node && rivals.some((one) => one === kept.target.get(move)),
    )
    if (beaten !== undefined && [op, lastRebased ?? op].every((one) => compareMoves(one, beaten) < 0))
      this.lastRebased = beaten
    return true
  }

  private merge(lv: number, { rid, seq, high, low }: Op, node: string, place: TreePlace): void {
    const move = { rid, seq, high, low, node, place }
    const last = this.lastRebased && { ...this.lastRebased, rid: maxReplicaId, seq: lv, node, place }
    this.wanted.log.add(last !== undefined && compareMoves(move, last) < 0 ? last : move)
  }

  private destinationOf({ kind, value }: Op): TreePlace {
    if (kind === treeOps.delete) return { parent: trashId, position: '' }
    const [parent, position] = value as readonly [string, string]
    return { parent: this.nodeOf(parent), position }
  }

  private nodeOf(node: string): string {
    if (!isNodeId(node)) return node
    const { rid, seq } = this.transfer.idOf(dotOf(node))
    return nodeId(rid, seq)
  }
}

/** How many steps a node is away from the root or the trash. Nodes higher up go first, so that no move makes a cycle on the way. */
function depthOf(tree: Tree, node: string): number {
  let depth = 0
  for (let at = tree.place(node)?.parent; at !== undefined && at !== rootId; at = tree.place(at)?.parent) depth++
  return depth
}
