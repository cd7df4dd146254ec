/**
 * The handle through which applications read and edit a document's tree. It translates child indexes into fractional
 * positions.
 */
import type { Value } from '../../base/index.ts'
import { NitroError } from '../../base/index.ts'
import { noValue } from '../kernel/op.ts'
import { nodeId, rootId } from '../types/tree-move.ts'
import { shareAt } from '../types/tree-position-bias.ts'
import { ownPositionBetween, positionBetween } from '../types/tree-position.ts'
import type { Tree, TreeNode } from '../types/tree.ts'
import { treeOps } from '../types/tree.ts'
import { Handle } from './handle.ts'

/** A tree of movable nodes. Nodes are named by strings; the root always exists and is named ''. */
export class DocTree extends Handle {
  /** Whether the node is in the tree. */
  has(node: string): boolean {
    return this.cell.has(node)
  }

  /** The value of a node, or null. */
  get(node: string): Value {
    return this.core.copies.of(this.cell.get(node))
  }

  /** The parent of a node, where '' is the root; undefined if the node is not in the tree. */
  parent(node: string): string | undefined {
    return this.has(node) ? this.cell.place(node)?.parent : undefined
  }

  /** The children of a node, in order. */
  children(node: string = rootId): string[] {
    return this.cell.children(node)
  }

  /** Everything below a node, by default the whole tree. */
  nodes(node: string = rootId): TreeNode[] {
    return this.cell.nodes(node, this.core.copies.of)
  }

  /**
   * Makes a node under another one, by default as its last child, and returns its name. Throws `NotFound` when there is no
   * such parent, `NotCanonical` for a value that merged state can't hold.
   */
  create(parent: string = rootId, index?: number, value: Value = null): string {
    this.mustHave(parent)
    const position = this.positionAt(parent, index, undefined)
    const { rid, seq } = this.core.perform(this.place, treeOps.create, '', [parent, position])
    const node = nodeId(rid, seq)
    if (value !== null) this.set(node, value)
    return node
  }

  /**
   * Moves a node and its subtree to a parent, by default as the last child; `index` does not count the node itself.
   * Throws `NotFound`, and `InvalidArgument` if the parent is the node or one of its descendants.
   */
  move(node: string, parent: string, index?: number): void {
    this.mustHave(parent)
    this.mustHave(node)
    for (let at: string | undefined = parent; at !== undefined && at !== rootId; at = this.cell.place(at)?.parent) {
      if (at === node) throw new NitroError('InvalidArgument', `${parent} is ${node} or below it`)
    }
    const position = this.positionAt(parent, index, node)
    this.core.perform(this.place, treeOps.move, node, [parent, position])
  }

  /** Deletes a node and its subtree. Throws `NotFound`. */
  delete(node: string): void {
    this.mustHave(node)
    this.core.perform(this.place, treeOps.delete, node, noValue)
  }

  /** Sets the value of a node. Throws `NotFound`, `NotCanonical`. */
  set(node: string, value: Value): void {
    this.mustHave(node)
    this.core.copies.refuseLostEdit(value, () => [this.get(node)])
    this.core.perform(this.place, treeOps.set, node, value)
  }

  private get cell(): Tree {
    return this.place.content as Tree
  }

  private mustHave(node: string): void {
    if (node !== rootId && !this.has(node)) throw new NitroError('NotFound', `no node ${node} in the tree`)
  }

  /** A position for an index among a node's children. Where concurrent nodes share a position, the ones to the right are moved first. */
  private positionAt(parent: string, index: number | undefined, without: string | undefined): string {
    const { core, cell } = this
    const between = core.mayBeRebased ? ownPositionBetween.bind(undefined, core.replica) : positionBetween
    const siblings = cell.log.siblings(parent)
    if (siblings === undefined) return between(undefined, undefined)
    const old = without === undefined ? undefined : cell.place(without)
    const own = without === undefined || old?.parent !== parent ? Infinity : siblings.indexOf(without, old.position)
    const size = siblings.size - (own === Infinity ? 0 : 1)
    const positionOf = (index: number): string | undefined => siblings.at(index < own ? index : index + 1)?.position
    const at = Math.max(0, Math.min(index ?? size, size))
    const left = positionOf(at - 1)
    let right = positionOf(at)
    if (left !== undefined && left === right) {
      const alike: string[] = []
      let end = at
      for (; positionOf(end) === left; end++) alike.push(siblings.at(end < own ? end : end + 1)?.node as string)
      const bound = positionOf(end)
      let before: string = left
      for (const node of alike) {
        before = between(before, bound)
        core.perform(this.place, treeOps.move, node, [parent, before])
      }
      right = positionOf(at)
    }
    return between(left, right, shareAt(cell.log, parent, at, core.replica))
  }
}
