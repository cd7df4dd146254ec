/**
 * The version history of keys and its compaction: decides which old records are retained, and frees the rest.
 *
 * The rule is etcd's. At compact revision c a record is kept if its revision is c or later, or if it is the newest of
 * its key up to c and no tombstone. So every state from c on can be read, and every event from c on can be visited. An
 * emitted record is never the state of its key, so it is kept only if its revision is c or later.
 *
 *            c = 7
 *   key a    3  5  :  8        5 is what `a` was at 7: kept          3: dropped
 *   key b    4  6x :  9        6x says that `b` was not there at 7: a missing record says the same, so both are dropped
 *   key d    2  7x :           7x is an event at 7: kept             2: dropped, the key was gone at 7
 *
 * Only the log advances c, and every answer reflects it at once. The records that are no longer needed are freed in
 * slices, some with each entry, so that a large compaction does not stall the machine. A record is freed only after it
 * was sealed, so every record is written once. `freedRevision` is this node's progress in freeing; it may differ
 * between nodes.
 */
import { EventLog } from './event-log.ts'
import type { KeyIndex } from './key-index.ts'
import type { KeyId } from './key-table.ts'
import { damaged } from './record.ts'
import { recordKinds } from './records.ts'
import type { RecordId, Records } from './records.ts'

/** Called once for each record of the history that is no longer kept. */
export type ReleaseHistory = (record: RecordId) => void

/** The events of a key space, and its superseded records. */
export class History {
  /** The oldest revision that can be read. Only ever raised. */
  compactRevision = 0
  /** The compact revision up to which records have been freed; at most `compactRevision`. */
  freedRevision = 0
  /**
   * The length of the records that a compaction of all history would make obsolete. It follows `compactRevision` and not
   * the freeing of records, so it is equal on all nodes.
   */
  bytes = 0
  /**
   * Whether this key space is unversioned: records do not link to their predecessors, and past revisions cannot be
   * read. A record is then retained only while it is current or its revision is c or later.
   */
  isFlat = false
  readonly events: EventLog
  private readonly records: Records
  private readonly gone: KeyIndex
  private readonly release: ReleaseHistory
  private added = 0
  /** How many events were ever sealed; the later events of the log are not written yet. */
  private sealed = 0
  private readonly sliceEvents: number

  /**
   * `gone` indexes the deleted keys. One slice frees `sliceEvents` events, or four times as many as were added since the
   * last slice if that is more; `chunkEvents` as in {@link EventLog}.
   */
  constructor(records: Records, gone: KeyIndex, release: ReleaseHistory, sliceEvents = 4096, chunkEvents?: number) {
    this.sliceEvents = sliceEvents
    this.records = records
    this.events = new EventLog(records, chunkEvents)
    this.gone = gone
    this.release = release
  }

  /** Adds a new record; records of the same revision come in the order of their positions. */
  add(record: RecordId): void {
    this.events.push(record)
    this.added++
    this.bytes += this.bytesKeptFor(record)
  }

  /** A record of an unversioned key space is no longer current, and is kept as an event. */
  retired(record: RecordId): void {
    if (this.records.mod(record) > this.compactRevision) this.bytes += this.records.length(record)
  }

  /** Visits the records that are not sealed yet, in the order of their changes, and marks them as sealed. */
  seal(visit: (record: RecordId) => void): void {
    const { events } = this
    for (let index = this.sealed - events.dropped; index < events.length; index++) visit(events.at(index))
    this.sealed = events.dropped + events.length
  }

  /** Takes all events, in any order. Those below `unsealedRevision` count as sealed. Throws `StateDamaged`. */
  load(events: RecordId[], unsealedRevision = Infinity): void {
    const { records } = this
    let previous = 0
    for (const event of events.sort((a, b) => records.compare(a, b))) {
      // The state digest counts equal records once.
      const isRepeated = previous !== 0 && records.lane(previous, 0) === records.lane(event, 0)
      if (isRepeated && records.compare(previous, event) === 0) throw damaged('an event is stored twice')
      this.events.push(event)
      previous = event
    }
    this.sealed = this.events.dropped + this.events.placeOf(unsealedRevision)
    this.bytes = this.bytesBetween(this.events.placeOf(this.compactRevision + 1), this.events.length)
  }

  /** Moves some events to another history of the same records, and returns them. They must be all events of their keys. */
  moveTo(other: History, isMoved: (event: RecordId) => boolean): readonly RecordId[] {
    const unsealedRevision = Math.min(this.unsealedRevision, other.unsealedRevision)
    const moved: RecordId[] = []
    const kept: RecordId[] = []
    for (const event of this.events.takeAll()) (isMoved(event) ? moved : kept).push(event)
    this.load(kept, unsealedRevision)
    other.load(other.events.takeAll().concat(moved), unsealedRevision)
    other.freedRevision = Math.min(other.freedRevision, this.freedRevision)
    return moved
  }

  /** The revision of the first event that is not sealed. */
  private get unsealedRevision(): number {
    const { events } = this
    const written = this.sealed - events.dropped
    return written < events.length ? this.records.mod(events.at(written)) : Infinity
  }

  /** Whether all compacted records have been freed. */
  get isFreed(): boolean {
    return this.freedRevision === this.compactRevision
  }

  /** The length of the tombstones at the compact revision. They are still events, so only a later compaction frees them. */
  get oldestTombstoneBytes(): number {
    const { compactRevision, events, records } = this
    const end = events.placeOf(compactRevision + 1)
    let bytes = 0
    for (let at = events.placeOf(compactRevision); at < end; at++) {
      if (records.kind(events.at(at)) !== recordKinds.put) bytes += records.length(events.at(at))
    }
    return bytes
  }

  /** The lowest compact revision that keeps at most `bytesMax`, but not beyond `revisionMax`. */
  revisionForSize(bytesMax: number, revisionMax: number): number {
    const { events, records } = this
    let revision = this.compactRevision
    let { bytes } = this
    for (let at = events.placeOf(revision + 1); bytes > bytesMax && revision < revisionMax; at++) {
      bytes -= this.bytesKeptFor(events.at(at))
      revision = records.mod(events.at(at))
    }
    return Math.min(revision, revisionMax)
  }

  /** Raises the compact revision to `revision`, if that is higher, and frees a slice of the records that are no longer needed. */
  compact(revision: number): void {
    if (revision > this.compactRevision) {
      this.bytes = this.bytesAfter(revision)
      this.compactRevision = revision
    }
    const budget = Math.max(this.sliceEvents, 4 * this.added)
    this.added = 0
    this.records.defragment()
    this.free(budget)
  }

  /** Frees the compacted records of about `budget` events, as far as they are sealed. */
  free(budget: number): void {
    if (this.isFreed) return
    const upTo = this.reachable(budget)
    if (upTo === this.freedRevision) return
    const { events } = this
    const below = events.placeOf(upTo)
    const end = events.placeOf(upTo + 1)
    for (let at = 0; at < end; at++) {
      const event = events.at(at)
      this.dropOlder(event)
      if (at < below) this.dropEvent(event)
    }
    events.drop(below)
    this.freedRevision = upTo
  }

  /** What is left of {@link bytes} after a compaction. It visits the events that go or those that stay, whichever are fewer. */
  private bytesAfter(revision: number): number {
    const { events } = this
    const from = events.placeOf(this.compactRevision + 1)
    const to = events.placeOf(revision + 1)
    return events.length - to < to - from
      ? this.bytesBetween(to, events.length)
      : this.bytes - this.bytesBetween(from, to)
  }

  private bytesBetween(from: number, to: number): number {
    let bytes = 0
    for (let at = from; at < to; at++) bytes += this.bytesKeptFor(this.events.at(at))
    return bytes
  }

  /** An event keeps the value that it replaced, and its own record if that is nothing but an event. */
  private bytesKeptFor(event: RecordId): number {
    const { records } = this
    const isRetired = this.isFlat && records.until(event) !== 0 && !records.isDropped(event)
    const own = isRetired || records.kind(event) !== recordKinds.put ? records.length(event) : 0
    const older = records.older(event)
    return older !== 0 && records.kind(older) === recordKinds.put ? own + records.length(older) : own
  }

  /** The highest compact revision that costs no more than `budget` events, but at least one revision above the last. */
  private reachable(budget: number): number {
    const { events, freedRevision } = this
    const most = Math.min(this.compactRevision, this.unsealedRevision)
    if (budget >= events.length) return most
    return Math.min(most, Math.max(this.records.mod(events.at(budget)) - 1, freedRevision + 1))
  }

  /** Forgets the record that an event up to the compact revision replaced: no readable state has it any more. */
  private dropOlder(event: RecordId): void {
    const older = this.records.older(event)
    if (older === 0) return
    this.forget(older)
    this.records.dropOlder(event)
  }

  /** Drops an event below the compact revision. A put may still be the state of its key; a delete or an emit has no use any more. */
  private dropEvent(event: RecordId): void {
    const { records } = this
    const kind = records.kind(event)
    if (kind === recordKinds.put) {
      if (records.isCurrent(event)) records.settle(event)
      else if (this.isFlat) {
        this.forget(event)
        records.dropRetired(event)
      }
      return
    }
    const key = records.key(event)
    if (kind === recordKinds.tombstone && records.keys.record(key) === event) this.gone.remove(key)
    this.forget(event)
    records.drop(event)
  }

  /** Stops keeping a record, if it is still kept. */
  private forget(record: RecordId): void {
    if (!this.records.isDropped(record)) this.release(record)
  }
}

/** Visits the retained records of a key, newest first, by the rule above for this compact revision. */
export function visitVersions(
  records: Records,
  key: KeyId,
  compactRevision: number,
  visit: (record: RecordId) => boolean,
): void {
  let record = records.keys.record(key)
  for (; record !== 0 && records.mod(record) > compactRevision; record = records.older(record)) {
    if (!visit(record)) return
  }
  if (record === 0) return
  if (records.kind(record) === recordKinds.put || records.mod(record) === compactRevision) visit(record)
}
