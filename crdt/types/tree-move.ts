/**
 * The move operation of the tree CRDT, which also represents creation and deletion: its fields, its total order and its
 * encoding.
 */
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import { readText, writeText } from '../codec/text.ts'
import { maxReplicaId, maxSeq } from '../kernel/dot.ts'
import type { Dot } from '../kernel/dot.ts'
import { readTime, writeTime } from '../kernel/entries.ts'
import { checkPosition } from './tree-position.ts'

export const rootId = ''

/** Where deleted nodes are. */
export const trashId = '-'

/** The parent of a node, and its position there. In the trash there are no positions: ''. */
export interface TreePlace {
  readonly parent: string
  readonly position: string
}

/** One move, a creation or deletion included. */
export interface Move {
  readonly rid: number
  readonly seq: number
  readonly high: number
  readonly low: number
  readonly node: string
  readonly place: TreePlace
}

/** The name of the node that a dot created. */
export function nodeId(rid: number, seq: number): string {
  return `${rid}:${seq}`
}

/** The dot that created a node. */
export function dotOf(node: string): Dot {
  const [rid, seq] = node.split(':').map(Number) as [number, number]
  return { rid, seq }
}

/** Whether a text is a name that {@link nodeId} gives. */
export function isNodeId(text: string): boolean {
  const match = /^(0|[1-9]\d{0,9}):(0|[1-9]\d{0,9})$/.exec(text)
  return match !== null && Number(match[1]) <= maxReplicaId && Number(match[2]) < maxSeq
}

/** What decides the order of a move. */
export type MoveStamp = Omit<Move, 'node' | 'place'>

/** The order of moves: by time, then by dot. */
export function compareMoves(a: MoveStamp, b: MoveStamp): number {
  return a.high - b.high || a.low - b.low || a.rid - b.rid || a.seq - b.seq
}

export function writeMove(writer: ByteWriter, move: Move): void {
  writeTime(writer, move.high, move.low)
  writer.uint(move.rid)
  writer.uint(move.seq)
  writeText(writer, move.node)
  writePlace(writer, move.place)
}

/** Reads what {@link writeMove} wrote. Throws `NotCanonical`. */
export function readMove(reader: ByteReader): Move {
  const [high, low] = readTime(reader)
  const rid = reader.uint()
  const seq = reader.uint()
  const node = readText(reader)
  if (rid > maxReplicaId || seq >= maxSeq || !isNodeId(node)) throw notCanonical('a move in a tree')
  return { rid, seq, high, low, node, place: readPlace(reader) }
}

export function writePlace(writer: ByteWriter, { parent, position }: TreePlace): void {
  writeText(writer, parent)
  writeText(writer, position)
}

/** Reads what {@link writePlace} wrote. Throws `NotCanonical`. */
export function readPlace(reader: ByteReader): TreePlace {
  const parent = readText(reader)
  const position = readText(reader)
  if (parent === trashId) {
    if (position !== '') throw notCanonical('a position in the trash')
    return { parent, position }
  }
  if (parent !== rootId && !isNodeId(parent)) throw notCanonical('a parent in a tree')
  checkPosition(position)
  return { parent, position }
}
