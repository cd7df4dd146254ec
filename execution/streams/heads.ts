/**
 * Tracks which stream records the next flush must write, and encodes them: each stream's head (metadata), its consumer
 * groups' offsets and waiting keys, and its tail (newest events).
 */
import { ByteWriter } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { writeWaitingKey } from '../format/stream-codec.ts'
import type { WaitingKey } from '../format/stream-codec.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { encodeGroup } from './group.ts'
import type { Group } from './group.ts'
import { groupKey, headKey, waitingKey } from './keys.ts'
import { encodeHead } from './stream.ts'
import type { Stream } from './stream.ts'

/** The estimated size of a changed record in the next flush. */
export const recordBytes = 64

export class Heads {
  /** Roughly what the next seal would write for these records, without the tails. */
  dirtyBytes = 0
  private readonly records = new HashedRecords('a record of a stream')
  /**
   * The streams and groups whose records are out of date. Records are encoded lazily, because they change far more
   * often than they are read.
   */
  private readonly stale = new Map<Stream, Set<Group> | undefined>()
  /** Streams whose tails may differ from the disk, including removed streams. */
  private readonly unsealed = new Set<Stream>()

  changed(stream: Stream): void {
    this.dirtyBytes += recordBytes
    if (!this.stale.has(stream)) this.stale.set(stream, undefined)
    this.unsealed.add(stream)
  }

  moved(stream: Stream, group: Group): void {
    this.dirtyBytes += recordBytes
    this.stale.set(stream, (this.stale.get(stream) ?? new Set<Group>()).add(group))
  }

  putWaiting({ number }: Stream, { name }: Group, partition: number, key: WaitingKey): void {
    const writer = new ByteWriter(recordBytes)
    writer.uint(partition)
    writeWaitingKey(writer, key)
    this.dirtyBytes += recordBytes
    this.records.put(waitingKey(number, name, partition, key.id), writer)
  }

  removeWaiting({ number }: Stream, { name }: Group, partition: number, id: number): void {
    this.dirtyBytes += recordBytes
    this.records.delete(waitingKey(number, name, partition, id))
  }

  removeGroup({ number }: Stream, { name }: Group): void {
    this.dirtyBytes += recordBytes
    this.current().delete(groupKey(number, name))
  }

  /** To be called after its groups were removed. */
  remove(stream: Stream): void {
    this.dirtyBytes += recordBytes
    this.current().delete(headKey(stream.number))
    this.unsealed.add(stream)
  }

  /** The records, with all changes. */
  current(): HashedRecords {
    const { records } = this
    for (const [stream, groups = []] of this.stale) {
      records.put(headKey(stream.number), encodeHead(stream))
      for (const group of groups) records.put(groupKey(stream.number, group.name), encodeGroup(group))
    }
    this.stale.clear()
    return records
  }

  /** Returns the database writes for all changed heads, groups and tails. */
  seal(pieceBytes: number): KvChange[] {
    const changes = this.current().seal()
    for (const { end, number } of this.unsealed) end.seal(number, pieceBytes, changes)
    this.unsealed.clear()
    this.dirtyBytes = 0
    return changes
  }
}
