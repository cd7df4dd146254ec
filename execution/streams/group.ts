/**
 * The progress of one consumer group, and its stored format.
 *
 *   group         partitions x (uint next, uint attempts), [uint revision of the last rewind,
 *                 [u8 bits: 1 it retains its backlog, 2 (flag 27) it is protected, [(flag 27) latin1 owner]]]
 *   waiting key   uint partition, waiting key
 *
 * An event is handled if it lies before the offset of its key. That is the offset of its partition, unless the key waits:
 *
 *   sequence   1  2  3  4  5  6  7        partition: next 7
 *   key        a  b  a  c  b  a  c        waiting:   b, next 2
 *   handled    x     x  x     x
 *
 * A dead letter that is settled out of order is noted like a waiting event without a key, with an offset ahead of its partition's.
 */
import { ByteWriter } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { StreamMove, StreamPlace, WaitingKey } from '../format/stream-codec.ts'
import { waitingIdOf } from '../format/stream-record-codec.ts'
import { backlogBits } from '../format/stream-set-codec.ts'

export class Group {
  /** As latin1. */
  readonly name: string
  /** The offset in each partition. */
  readonly places: StreamPlace[]
  /** By partition and id. No inner map is empty, and no key is at the offset of its partition. */
  readonly waiting: Map<number, Map<number, WaitingKey>> = new Map()
  /** Grants with tokens up to this revision were taken before the last rewind or recreation, and can't move the group. */
  rewoundAt = 0
  /** Whether the stream's size limit spares every event that this group has not handled. */
  retainsBacklog = false
  /** Whether the limits that nobody has set spare those events. */
  isProtected = false
  /** The user who first used the group under `protectedGroupsFlag`, as latin1. Empty for the owner of a member's process. */
  owner: string | undefined

  constructor(name: string, places: StreamPlace[]) {
    this.name = name
    this.places = places
  }

  /** The offset before which every event of the partition is handled. */
  lowest(partition: number): StreamPlace {
    const place = this.places[partition] as StreamPlace
    let { next } = place
    for (const key of this.waiting.get(partition)?.values() ?? []) next = Math.min(next, key.next)
    return next === place.next ? place : { next, attempts: 0 }
  }

  isHandled(partition: number, id: number, sequence: number): boolean {
    return sequence < (this.waiting.get(partition)?.get(id) ?? (this.places[partition] as StreamPlace)).next
  }

  isHandledAhead(partition: number, sequence: number): boolean {
    const key = this.waiting.get(partition)?.get(waitingIdOf(undefined, sequence))
    return key !== undefined && key.next > (this.places[partition] as StreamPlace).next
  }

  /** Whether a key waits in a partition whose events before `next` are not all handled. */
  waitsBefore(next: number): boolean {
    for (const partition of this.waiting.keys()) if (this.lowest(partition).next < next) return true
    return false
  }

  /** Whether a move would advance the group. A move that arrives twice, or after a later one, does not. */
  isAdvancedBy(move: StreamMove): boolean {
    const { partition, key } = move
    const place = this.places[partition] as StreamPlace
    if (key === undefined) {
      return isAhead(move, place) || (move.keepsWaiting !== true && move.next > this.lowest(partition).next)
    }
    const known = this.waiting.get(partition)?.get(key.id)
    if (known === undefined) return key.next >= place.next && key.next < move.next
    return key.next === known.next ? key.version > known.version : key.next > known.next
  }

  /** Whether a move would add a waiting key. */
  isGrownBy(move: StreamMove): boolean {
    const { partition, key } = move
    return key !== undefined && this.waiting.get(partition)?.has(key.id) !== true && this.isAdvancedBy(move)
  }
}

export function isAhead(one: StreamPlace, other: StreamPlace): boolean {
  return one.next === other.next ? one.attempts > other.attempts : one.next > other.next
}

export function encodeGroup({ places, rewoundAt, retainsBacklog, isProtected, owner }: Group): ByteWriter {
  const writer = new ByteWriter(24 + 8 * places.length)
  for (const { next, attempts } of places) {
    writer.uint(next)
    writer.uint(attempts)
  }
  const bits = (retainsBacklog ? backlogBits.retained : 0) | (isProtected ? backlogBits.protected : 0)
  const hasBits = bits !== 0 || owner !== undefined
  if (rewoundAt > 0 || hasBits) writer.uint(rewoundAt)
  if (hasBits) writer.u8(bits)
  if (owner !== undefined) writer.latin1(owner)
  return writer
}

/** A group without waiting keys. Throws `MalformedFrame`. */
export function decodeGroup(name: string, partitions: number, reader: ByteReader): Group {
  const places = Array.from({ length: partitions }, () => ({ next: reader.uint(), attempts: reader.uint() }))
  const group = new Group(name, places)
  if (reader.remaining > 0) group.rewoundAt = reader.uint()
  const bits = reader.remaining > 0 ? reader.u8() : 0
  group.retainsBacklog = (bits & backlogBits.retained) !== 0
  group.isProtected = (bits & backlogBits.protected) !== 0
  if (reader.remaining > 0) group.owner = reader.latin1()
  reader.finish()
  return group
}
