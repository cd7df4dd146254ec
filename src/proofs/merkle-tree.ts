/**
 * The Merkle tree of RFC 6962, section 2.1, with proofs for ranges of leaves.
 *
 * It is built level by level: neighbours are hashed in pairs, and an odd last node moves up unchanged. The proof of a
 * range lists, from the leaves up, the left and then the right neighbour that the range lacks to form pairs. For one
 * leaf that is the audit path of the RFC.
 */
import { assert } from '../../base/index.ts'

export type Hash = (data: Uint8Array) => Uint8Array

export const hashBytes = 32
/** The first byte of what is hashed for a leaf. Inner nodes have another, so that none can pass for a leaf. */
export const leafPrefix = 0
const nodePrefix = 1

/** The leaves from `first` on, in a tree of `size` leaves. */
export interface LeafRange {
  readonly first: number
  readonly count: number
  readonly size: number
}

/** The known nodes of a level, from the position `from` on. */
interface Level {
  readonly from: number
  readonly nodes: readonly Uint8Array[]
}

/** The position of a node in its level. Level 0 has the leaves. */
interface Place {
  readonly level: number
  readonly at: number
}

/** Whether a range has at least one leaf, and lies within its tree. */
export function isInTree({ count, first, size }: LeafRange): boolean {
  return count >= 1 && first + count <= size
}

/** How many hashes the proof of a range has. */
export function proofLength(range: LeafRange): number {
  return neighboursOf(range).length
}

function neighboursOf(range: LeafRange): readonly Place[] {
  assert(isInTree(range), 'the leaves are in the tree')
  const places: Place[] = []
  let from = range.first
  let to = from + range.count
  for (let level = 0, width = range.size; width > 1; level++, width = Math.ceil(width / 2)) {
    if (from % 2 === 1) places.push({ level, at: from - 1 })
    if (to % 2 === 1 && to < width) places.push({ level, at: to })
    from = Math.floor(from / 2)
    to = Math.ceil(to / 2)
  }
  return places
}

/** A tree, or the part of one that lies above a range of its leaves. */
export class MerkleTree {
  readonly root: Uint8Array
  readonly size: number
  private readonly levels: Level[] = []

  /** `leaves` are hashes. By default they are all that the tree has; else `proof` must have {@link proofLength} hashes. */
  constructor(
    sha256: Hash,
    leaves: readonly Uint8Array[],
    first = 0,
    size: number = leaves.length,
    proof: readonly Uint8Array[] = [],
  ) {
    const neighbours = neighboursOf({ first, count: leaves.length, size })
    assert(neighbours.length === proof.length, 'the proof fits the range')
    let nodes = [...leaves]
    let from = first
    let used = 0
    for (let width = size; width > 1; width = Math.ceil(width / 2)) {
      for (; neighbours[used]?.level === this.levels.length; used++) {
        const { at } = neighbours[used] as Place
        if (at < from) nodes.unshift(proof[used] as Uint8Array)
        else nodes.push(proof[used] as Uint8Array)
        from = Math.min(from, at)
      }
      this.levels.push({ from, nodes })
      nodes = parentsOf(sha256, nodes)
      from /= 2
    }
    this.root = nodes[0] as Uint8Array
    this.size = size
  }

  /** The proof for some of the leaves that this tree was made from. */
  proofOf(first: number, count: number): readonly Uint8Array[] {
    return neighboursOf({ first, count, size: this.size }).map(({ at, level }) => {
      const { from, nodes } = this.levels[level] as Level
      const node = nodes[at - from]
      assert(node !== undefined, 'the leaves are known')
      return node
    })
  }
}

function parentsOf(sha256: Hash, nodes: readonly Uint8Array[]): Uint8Array[] {
  const parents: Uint8Array[] = []
  const pair = new Uint8Array(1 + 2 * hashBytes)
  pair[0] = nodePrefix
  for (let at = 0; at + 1 < nodes.length; at += 2) {
    pair.set(nodes[at] as Uint8Array, 1)
    pair.set(nodes[at + 1] as Uint8Array, 1 + hashBytes)
    parents.push(sha256(pair))
  }
  if (nodes.length % 2 === 1) parents.push(nodes.at(-1) as Uint8Array)
  return parents
}
