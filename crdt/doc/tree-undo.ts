/**
 * Undo and redo for a document's trees. The locations and values of a bundle's nodes are recorded before and after it.
 * If no other replica has changed the tree since, the nodes switch between those states. Otherwise the tree is
 * recomputed without or with the bundle, and the nodes that differ are changed. A remote move that lost to the bundle,
 * or formed a cycle with it, then takes effect.
 */
import type { Value } from '../../base/index.ts'
import { sameValue } from '../codec/values.ts'
import type { Forest } from '../kernel/container.ts'
import { noValue } from '../kernel/op.ts'
import type { Op } from '../kernel/op.ts'
import { nodeId, rootId, trashId } from '../types/tree-move.ts'
import type { TreePlace } from '../types/tree-move.ts'
import { Tree, treeOps } from '../types/tree.ts'
import { replay } from './cell-undo.ts'
import type { DocCore } from './core.ts'
import type { DocContent } from './sequence.ts'
import type { Place } from './state.ts'

/** The state of a node. A node without a place is deleted, or not created yet. */
interface NodeState {
  readonly place: TreePlace | undefined
  readonly value: Value
}

/** What one bundle did to a tree; see the header. */
export class TreeChange {
  private readonly core: DocCore
  private place: Place
  private tree: Tree
  private readonly before = new Map<string, NodeState>()
  private readonly after = new Map<string, NodeState>()
  private readonly from: number
  private end = -1
  private isDone = true

  /** `lv` is the bundle's first operation on the tree. Each operation is given to {@link note} before it is carried out. */
  constructor(core: DocCore, place: Place, tree: Tree, lv: number) {
    this.core = core
    this.place = place
    this.tree = tree
    this.from = lv
  }

  /** Records the state of the operation's node before the operation. */
  note(op: Op): void {
    const node = op.kind === treeOps.create ? nodeId(op.rid, op.seq) : op.key
    if (!this.before.has(node)) this.before.set(node, stateOf(this.tree, node))
  }

  /** Must be called when the bundle has ended. */
  close(): void {
    if (this.end >= 0) return
    this.end = this.core.state.graph.length
    for (const node of this.before.keys()) this.after.set(node, stateOf(this.tree, node))
  }

  /** Switches to the document's new state after compaction. */
  moveTo(forest: Forest<DocContent>): void {
    const place = forest.at(this.place.path())
    // If the root has been fenced since, keep the stale tree, so that `toggle` does nothing.
    if (this.place.content === this.tree) this.tree = place.content as Tree
    this.place = place
  }

  /** Undoes or redoes the change. */
  toggle(): void {
    const { tree, place } = this
    this.isDone = !this.isDone
    // The root has been fenced since.
    if (place.content !== tree) return
    const wanted = this.recompute()
    const nodes =
      wanted === undefined ? this.before.keys() : new Set([...wanted.log.places.keys(), ...this.before.keys()])
    const [last, next] = this.isDone ? [this.before, this.after] : [this.after, this.before]
    const changes: [string, NodeState][] = []
    for (const node of nodes) {
      if (wanted !== undefined) changes.push([node, stateOf(wanted, node)])
      else changes.push([node, unlessChanged(stateOf(tree, node), last.get(node), next.get(node))])
    }
    this.assignNodes(changes)
  }

  /** The tree as it should be now; undefined unless others have changed it and all operations are still here. */
  private recompute(): Tree | undefined {
    const { core, place, from, end } = this
    const { state, replica } = core
    const rows = state.journal.read(from, state.graph.length)
    const alone = rows.every(({ place: at, position }) => {
      return state.address(at).place !== place || state.graph.dotOf(position).rid === replica
    })
    if (alone || state.floor !== undefined) return undefined
    const tree = new Tree()
    replay(core, place, tree, 0, (own, lv) => !own || lv < from || (this.isDone && lv < end))
    return tree
  }

  /** Moves and sets nodes, higher nodes first, so that no move makes a cycle on the way. */
  private assignNodes(changes: readonly (readonly [string, NodeState])[]): void {
    const { core, place, tree } = this
    const states = new Map(changes)
    const depths = new Map<string, number>([[rootId, 0]])
    const depthOf = (node: string): number => {
      const way: string[] = []
      let at = node
      while (!depths.has(at) && at !== trashId) {
        way.push(at)
        at = (states.get(at) ?? stateOf(tree, at)).place?.parent ?? trashId
        if (way.length > states.size + 1) break
      }
      let depth = depths.get(at) ?? 0
      for (const one of way.reverse()) depths.set(one, ++depth)
      return depth
    }
    for (const [node, { place: to, value }] of [...changes].sort(([a], [b]) => depthOf(a) - depthOf(b))) {
      const now = tree.place(node)
      if (to === undefined) {
        if (now !== undefined && now.parent !== trashId) core.perform(place, treeOps.delete, node, noValue)
        continue
      }
      if (now?.parent !== to.parent || now.position !== to.position)
        core.perform(place, treeOps.move, node, [to.parent, to.position])
      if (!sameValue(tree.get(node), value)) core.perform(place, treeOps.set, node, value)
    }
  }
}

function stateOf(tree: Tree, node: string): NodeState {
  const place = tree.place(node)
  return { place: place?.parent === trashId ? undefined : place, value: tree.get(node) }
}

/** The state to give a node: the next one, except for a place or value that is not as it was in the last state. */
function unlessChanged(now: NodeState, last: NodeState | undefined, next: NodeState | undefined): NodeState {
  const moved = now.place?.parent !== last?.place?.parent || now.place?.position !== last?.place?.position
  return {
    place: moved ? now.place : next?.place,
    value: sameValue(now.value, last?.value) ? (next?.value ?? null) : now.value,
  }
}
