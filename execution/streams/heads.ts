/**
 * Tracks which stream records the next flush must write, and encodes them: each stream's head (metadata), its consumer
 * groups' offsets, and its tail (newest events).
 */
import type { KvChange } from '../../base/index.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { groupKey, headKey } from './keys.ts'
import { encodeGroup, encodeHead } from './stream.ts'
import type { Stream } from './stream.ts'

export class Heads {
  private readonly records = new HashedRecords('a record of a stream')
  /**
   * The streams and groups whose records are out of date. Records are encoded lazily, because they change far more
   * often than they are read.
   */
  private readonly stale = new Map<Stream, Set<string> | undefined>()
  /** Streams whose tails may differ from the disk, including removed streams. */
  private readonly unsealed = new Set<Stream>()

  changed(stream: Stream): void {
    if (!this.stale.has(stream)) this.stale.set(stream, undefined)
    this.unsealed.add(stream)
  }

  moved(stream: Stream, group: string): void {
    this.stale.set(stream, (this.stale.get(stream) ?? new Set<string>()).add(group))
  }

  /** To be called while the group is still there. */
  removeGroup(stream: Stream, group: string): void {
    this.current().delete(groupKey(stream.number, group))
  }

  remove(stream: Stream): void {
    for (const group of stream.groups.keys()) this.removeGroup(stream, group)
    this.current().delete(headKey(stream.number))
    this.unsealed.add(stream)
  }

  /** The records, with all changes. */
  current(): HashedRecords {
    const { records } = this
    for (const [stream, groups = []] of this.stale) {
      records.put(headKey(stream.number), encodeHead(stream))
      for (const name of groups) records.put(groupKey(stream.number, name), encodeGroup(stream.groups.get(name) ?? []))
    }
    this.stale.clear()
    return records
  }

  /** Returns the database writes for all changed heads, groups and tails. */
  seal(pieceBytes: number): KvChange[] {
    const changes = this.current().seal()
    for (const { end, number } of this.unsealed) end.seal(number, pieceBytes, changes)
    this.unsealed.clear()
    return changes
  }
}
