/** The stored records of streams beside their blocks, and which of them the next flush has to write. */
import type { KvChange } from '../../base/index.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import { groupKey, headKey } from './keys.ts'
import { encodeGroup, encodeHead } from './stream.ts'
import type { Stream } from './stream.ts'

export class Heads {
  private readonly records = new HashedRecords('a record of a stream')
  /** What has changed since the records were made: streams, with their groups. Many changes come between two looks at the records. */
  private readonly stale = new Map<Stream, Set<string> | undefined>()
  /** Streams whose open ends may differ from what is on disk; also removed ones. */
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

  /** What to store so that the disk has all heads, groups and open ends. */
  seal(pieceBytes: number): KvChange[] {
    const changes = this.current().seal()
    for (const { end, number } of this.unsealed) end.seal(number, pieceBytes, changes)
    this.unsealed.clear()
    return changes
  }
}
