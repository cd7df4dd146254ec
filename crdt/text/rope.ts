/**
 * The current content of a text or list: a B+ tree of chunks with the sizes of the subtrees in the inner nodes, so that inserting,
 * deleting and reading at a position take logarithmic time. A text keeps code units in it, a list the places of its elements in
 * the store of everything ever inserted.
 */
import { assert } from '../../base/index.ts'

/** The units that a chunk holds. */
export type Units = Uint16Array | Int32Array

/** Up to here a loop is faster than a call that takes a part of an array. */
const shortLength = 24

interface Leaf<U> {
  readonly units: U
  length: number
}

interface Inner<U> {
  readonly children: Node<U>[]
  readonly sizes: number[]
}

type Node<U> = Leaf<U> | Inner<U>

function isLeaf<U>(node: Node<U>): node is Leaf<U> {
  return 'units' in node
}

/** `make` makes an empty chunk of a size; a chunk holds `chunkSize` units, a node `fanOut` children, 2 at least. */
export class Rope<U extends Units> {
  /** Never used: keeps the shape of these objects alive, see `ByteReader.kept`. */
  static readonly kept: Rope<Uint16Array> = new Rope((size) => new Uint16Array(size), 2, 2)
  private readonly make: (size: number) => U
  private readonly chunkSize: number
  private readonly fanOut: number
  private root: Node<U>
  /** The way to the chunk that was found last: `depth` nodes, and the slot taken in each. The arrays may be longer. */
  private readonly path: Inner<U>[] = []
  private readonly slots: number[] = []
  private depth = 0
  /** The chunk found last, and where it begins; -1 when this may have changed. Most edits are near the last edit. */
  private leaf: Leaf<U>
  private start = -1
  length = 0

  constructor(make: (size: number) => U, chunkSize = 1024, fanOut = 32) {
    this.make = make
    this.chunkSize = chunkSize
    this.fanOut = fanOut
    this.leaf = { units: make(chunkSize), length: 0 }
    this.root = this.leaf
  }

  /** Inserts `source[from, to)` before `position`. */
  insert(
    position: number,
    source: ArrayLike<number> & { subarray(from: number, to: number): ArrayLike<number> },
    from: number,
    to: number,
  ): void {
    const { chunkSize } = this
    let at = position
    let next = from
    while (next < to) {
      // A long insertion fills one chunk after the other.
      const count = Math.min(to - next, chunkSize >> 1)
      let offset = this.descend(at, true)
      // The position may be between two full chunks. Then one is split, and after that the other one, too.
      while (this.leaf.length + count > chunkSize) {
        this.splitLeaf(this.leaf)
        offset = this.descend(at, true)
      }
      const { leaf } = this
      const { units } = leaf
      if (offset < leaf.length) units.copyWithin(offset + count, offset, leaf.length)
      if (count < shortLength) for (let i = 0; i < count; i++) units[offset + i] = source[next + i] as number
      else units.set(source.subarray(next, next + count), offset)
      leaf.length += count
      this.grow(count)
      at += count
      next += count
    }
  }

  remove(position: number, count: number): void {
    assert(position >= 0 && position + count <= this.length, 'only what is there is removed')
    let left = count
    while (left > 0) {
      const offset = this.descend(position, false)
      const { leaf } = this
      const here = Math.min(left, leaf.length - offset)
      if (offset + here < leaf.length) leaf.units.copyWithin(offset, offset + here, leaf.length)
      leaf.length -= here
      this.grow(-here)
      if (leaf.length === 0 || leaf.length < this.chunkSize >> 2) this.mend()
      left -= here
    }
  }

  at(position: number): number {
    const offset = this.descend(position, false)
    return this.leaf.units[offset] as number
  }

  /** Calls `visit` with the pieces of `[start, end)` in order. */
  read(start: number, end: number, visit: (units: U, from: number, to: number) => void): void {
    if (start < end) this.readNode(this.root, start, end, visit)
  }

  private readNode(
    node: Node<U>,
    start: number,
    end: number,
    visit: (units: U, from: number, to: number) => void,
  ): void {
    if (isLeaf(node)) {
      visit(node.units, start, end)
      return
    }
    let before = 0
    for (let i = 0; i < node.children.length && before < end; i++) {
      const size = node.sizes[i] as number
      if (before + size > start) {
        this.readNode(node.children[i] as Node<U>, Math.max(0, start - before), Math.min(size, end - before), visit)
      }
      before += size
    }
  }

  /**
   * Fills `path` and `slots` with the way to the chunk of a position, and returns the place within the chunk. With `gap` the position is a
   * gap between units, and the end of a chunk is preferred to the beginning of the next.
   */
  private descend(position: number, gap: boolean): number {
    const here = position - this.start
    if (this.start >= 0 && here >= 0 && here < this.leaf.length + (gap ? 1 : 0)) return here
    const { path, slots } = this
    let node = this.root
    let rest = position
    let depth = 0
    while (!isLeaf(node)) {
      const { sizes } = node
      const last = sizes.length - 1
      let slot = 0
      if (gap) while (slot < last && rest > (sizes[slot] as number)) rest -= sizes[slot++] as number
      else while (slot < last && rest >= (sizes[slot] as number)) rest -= sizes[slot++] as number
      path[depth] = node
      slots[depth++] = slot
      node = node.children[slot] as Node<U>
    }
    this.depth = depth
    this.leaf = node
    this.start = position - rest
    return rest
  }

  /** Adds to all sizes on the path. */
  private grow(by: number): void {
    this.length += by
    const { path, slots, depth } = this
    for (let i = 0; i < depth; i++) {
      const { sizes } = path[i] as Inner<U>
      const slot = slots[i] as number
      sizes[slot] = (sizes[slot] as number) + by
    }
  }

  private splitLeaf(leaf: Leaf<U>): void {
    this.start = -1
    const half = leaf.length >> 1
    const units = this.make(this.chunkSize)
    units.set(leaf.units.subarray(half, leaf.length))
    const right: Leaf<U> = { units, length: leaf.length - half }
    leaf.length = half
    this.addSibling(right, half, right.length)
  }

  /** Inserts a node behind the node at the end of the path; that node keeps `kept` of its units. */
  private addSibling(right: Node<U>, kept: number, moved: number): void {
    let added = right
    let keeps = kept
    let moves = moved
    for (let depth = this.depth - 1; depth >= 0; depth--) {
      const node = this.path[depth] as Inner<U>
      const slot = this.slots[depth] as number
      node.sizes[slot] = keeps
      node.sizes.splice(slot + 1, 0, moves)
      node.children.splice(slot + 1, 0, added)
      if (node.children.length <= this.fanOut) return
      const half = node.children.length >> 1
      const sizes = node.sizes.splice(half)
      added = { children: node.children.splice(half), sizes }
      keeps = sum(node.sizes)
      moves = sum(sizes)
    }
    this.root = { children: [this.root, added], sizes: [keeps, moves] }
  }

  /** Joins the small chunk at the end of the path with a neighbour, and drops nodes that have become empty. */
  private mend(): void {
    this.start = -1
    for (let depth = this.depth - 1; depth >= 0; depth--) {
      const node = this.path[depth] as Inner<U>
      const slot = this.slots[depth] as number
      const left = slot > 0 ? slot - 1 : slot
      if (node.children.length > 1 && this.join(node.children[left] as Node<U>, node.children[left + 1] as Node<U>)) {
        node.sizes[left] = (node.sizes[left] as number) + (node.sizes[left + 1] as number)
        node.sizes.splice(left + 1, 1)
        node.children.splice(left + 1, 1)
      }
      if (node.children.length >= Math.max(2, this.fanOut >> 2)) break
    }
    while (!isLeaf(this.root) && this.root.children.length === 1) this.root = this.root.children[0] as Node<U>
  }

  /** Moves the content of the right node to the left node if it fits well, and always if one of the two is an empty chunk. */
  private join(left: Node<U>, right: Node<U>): boolean {
    if (isLeaf(left) && isLeaf(right)) {
      const filled = left.length > 0 && right.length > 0
      if (filled && left.length + right.length > (this.chunkSize * 3) >> 2) return false
      left.units.set(right.units.subarray(0, right.length), left.length)
      left.length += right.length
      return true
    }
    if (isLeaf(left) || isLeaf(right)) return false
    if (left.children.length + right.children.length > (this.fanOut * 3) >> 2) return false
    left.children.push(...right.children)
    left.sizes.push(...right.sizes)
    return true
  }
}

function sum(numbers: readonly number[]): number {
  let total = 0
  for (const one of numbers) total += one
  return total
}
