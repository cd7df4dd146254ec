/**
 * The second history of a key space, for keys that change often and whose past is of little use, such as those of queues
 * (ADR 0112). It follows the rule of `history.ts` with a compact revision of its own, which is never below that of the
 * main history. All records of a key are in the same history.
 */
import type { Bounds } from '../format/bounds.ts'
import type { History } from './history.ts'
import { recordKinds } from './records.ts'
import type { RecordId, Records } from './records.ts'
import { covers, shortPrefixOf } from './short-keys.ts'
import type { ShortPrefix } from './short-keys.ts'

export class ShortHistory {
  /** Replicated. A prefix is never removed, because its dropped changes must still be refused. */
  prefixes: ShortPrefix[] = []
  readonly history: History
  private readonly main: History
  private readonly records: Records

  constructor(history: History, main: History, records: Records) {
    this.history = history
    this.main = main
    this.records = records
  }

  /** Whether a record with the key in `bytes[start, end)` belongs here. */
  takes(bytes: Uint8Array, start: number, end: number, isEmitted = false): boolean {
    return this.prefixes.length > 0 && shortPrefixOf(this.prefixes, bytes, start, end, isEmitted) !== undefined
  }

  has(record: RecordId): boolean {
    return this.prefixes.length > 0 && this.prefixOf(record) !== undefined
  }

  /** Gives the keys under a prefix a short history, unless they have one. Their earlier events move here. */
  addPrefix(prefix: string): void {
    if (this.prefixes.some((one) => prefix.startsWith(one.prefix))) return
    const { history, main } = this
    this.prefixes.push({ prefix, compactRevision: 0 })
    const moved = main.moveTo(history, (record) => this.has(record))
    // Events below the main compact revision are freed on some nodes only.
    for (const record of moved) {
      const revision = this.records.mod(record)
      if (revision >= main.compactRevision && revision <= history.compactRevision) this.dropping(record)
    }
  }

  /** Raises the compact revision to `revision`, and at least to that of the main history. */
  compact(revision: number): void {
    const { history } = this
    const { events } = history
    const from = events.placeOf(history.compactRevision)
    const to = Math.max(revision, this.main.compactRevision)
    if (to > history.compactRevision) {
      const end = events.placeOf(to + 1)
      for (let at = from; at < end; at++) this.dropping(events.at(at), to)
    }
    history.compact(to)
  }

  /** The oldest revision from which a range can be read or watched. */
  compactRevisionOf(bounds: Bounds, seesEmitted = false): number {
    let revision = this.main.compactRevision
    for (const one of this.prefixes) {
      if (one.compactRevision > revision && covers(bounds, seesEmitted, one)) revision = one.compactRevision
    }
    return revision
  }

  /** Counts the revisions after `revision` that have events here, and in none of the other histories. */
  countOwnRevisions(revision: number, others: readonly (History | undefined)[]): number {
    const { events } = this.history
    let count = 0
    for (let at = events.placeOf(revision + 1); at < events.length;) {
      const own = this.records.mod(events.at(at))
      if (!others.some((other) => other?.events.hasRevision(own) === true)) count++
      at = events.placeOf(own + 1)
    }
    return count
  }

  /** An event at the compact revision stays, and only loses the record that it replaced. */
  private dropping(event: RecordId, compactRevision = this.history.compactRevision): void {
    const owner = this.prefixOf(event) as ShortPrefix
    owner.compactRevision = Math.max(owner.compactRevision, Math.min(this.records.mod(event) + 1, compactRevision))
  }

  private prefixOf(record: RecordId): ShortPrefix | undefined {
    const { records } = this
    const { keys } = records
    const key = records.key(record)
    const start = keys.start(key)
    const isEmitted = records.kind(record) === recordKinds.emit
    return shortPrefixOf(this.prefixes, keys.bytes(key), start, start + keys.length(key), isEmitted)
  }
}
