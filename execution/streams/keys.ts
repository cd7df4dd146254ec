/**
 * The database keys under which streams are stored, as latin1. The records of one stream are adjacent, and its head
 * comes first.
 *
 *   `e`, u64 number of the stream, then: 1 its head | 2, name: a group | 3, u16: a piece of its tail
 *                                        | 4, name of a group, 0, partition and id in digits: a waiting key
 */
import { latin1 } from '../../base/index.ts'
import { blockKey } from '../keys/flush.ts'

const tag = 0x65
const kindAt = 9

export const streamRecordKinds = { head: 1, group: 2, piece: 3, waiting: 4 } as const

/** Blocks of streams have the ids from this one on. */
export const firstStreamBlock = 2 ** 40

export function headKey(stream: number): string {
  return prefix(stream, streamRecordKinds.head)
}

export function groupKey(stream: number, group: string): string {
  return prefix(stream, streamRecordKinds.group) + group
}

export function pieceKey(stream: number, piece: number): string {
  return prefix(stream, streamRecordKinds.piece) + String.fromCharCode(piece >> 8, piece & 0xff)
}

export function waitingKey(stream: number, group: string, partition: number, id: number): string {
  return `${prefix(stream, streamRecordKinds.waiting)}${group}\0${partition} ${id}`
}

export function isStreamKey(key: Uint8Array): boolean {
  return key[0] === tag && key.length > kindAt
}

/** The parts of a key for which {@link isStreamKey} holds. */
export function readStreamKey(key: Uint8Array): { stream: number; kind: number; rest: string } {
  const stream = Number(new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1))
  return { stream, kind: key[kindAt] as number, rest: latin1(key, kindAt + 1) }
}

function prefix(stream: number, kind: number): string {
  return String.fromCharCode(tag) + latin1(blockKey(stream), 1) + String.fromCharCode(kind)
}
