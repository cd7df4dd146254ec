/**
 * What the log does not have yet. Changes are events of a few writers: of this opening, of earlier ones that a device has kept, and of
 * others that have shared theirs. Each writer's events are numbered, so a change is the events up to a number, and what is open is what
 * follows the writer's last anchored event. A change stands after those that it builds on.
 */
import type { Doc } from '../../crdt/index.ts'
import { updateOfLast } from '../../crdt/internal.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { Journal } from './device/journal.ts'
import type { ChangeReceipt } from './receipt.ts'

/** Somebody whose events may be open. */
export interface Writer {
  readonly replica: number
  /** The log has the events below this number. */
  anchored: number
  /** The events below this number have left at least once, for the log or for others. */
  sent: number
  /** Other processes may have the events below this number, and may bring them into the log. */
  shared: number
  /** Whether it is of another device, which alone may make its changes again. */
  isForeign: boolean
  /** Where a device keeps its events. */
  journal: Journal | undefined
}

export function newWriter(replica: number, journal?: Journal): Writer {
  return { replica, anchored: 0, sent: 0, shared: 0, isForeign: false, journal }
}

/** Beyond, a document takes no more changes. */
export const openBytesMax: number = 64 * 1024 * 1024

/** One change, or several that count as one. */
export interface OpenChange {
  readonly writer: Writer
  /** Its events are those of the writer from this one on, */
  readonly from: number
  /** and before this one. */
  readonly upTo: number
  readonly bytes: number
  /** The change as `commit` gave it; undefined if it is more than one bundle. */
  readonly update: Uint8Array | undefined
  readonly receipts: readonly ChangeReceipt[]
  /** It only fills a document that is missing. */
  isInitial: boolean
}

/** Up to where the changes of a parcel go, for one writer. */
export interface End {
  readonly writer: Writer
  readonly upTo: number
  /** What the writer had sent and shared before. */
  readonly sentBefore: number
  readonly sharedBefore: number
}

/** What leaves as one command. */
export interface Parcel {
  readonly changes: readonly OpenChange[]
  /** One for each of their writers. */
  readonly ends: readonly End[]
  readonly update: Uint8Array
  readonly fresh: number
}

/** A parcel is made of changes of this size, so that with what an update needs beside them it stays below the limit. */
const parcelBytes = documentLimits.updateBytes * 0.75
/** And of so many at most, since the log takes only so many writers and spans in one update; a change names a few of them. */
const parcelChanges = documentLimits.updateSpans / 4

export class OpenChanges {
  private changes: OpenChange[] = []
  private open: Writer[] = []
  bytes = 0
  /** After a refusal of several changes at once they leave one by one, until the one that was meant is found. */
  private alone = 0

  get size(): number {
    return this.changes.length
  }

  get all(): readonly OpenChange[] {
    return this.changes
  }

  /** Whether something that is open may have come into the log. */
  get isDoubtful(): boolean {
    return this.open.some(({ sent, anchored }) => sent > anchored)
  }

  /** Whether other processes have something that is open. */
  get isShared(): boolean {
    return this.open.some(({ shared, anchored }) => shared > anchored)
  }

  get hasOwn(): boolean {
    return this.open.some(({ isForeign }) => !isForeign)
  }

  /** Whose changes are open. */
  writers(): readonly Writer[] {
    return this.open
  }

  add(change: OpenChange): void {
    if (this.open.lastIndexOf(change.writer) < 0) this.open.push(change.writer)
    this.changes.push(change)
    this.bytes += change.bytes
  }

  clear(): void {
    this.changes = []
    this.open = []
    this.bytes = 0
    this.alone = 0
  }

  /** Which events of a document the log has. */
  anchoredVersion(doc: Doc): Map<number, number> {
    return this.versionAfter(doc, [])
  }

  /** Which events there are without those of open changes, but with those of the given ones, which must be the first. */
  versionAfter(doc: Doc, first: readonly OpenChange[]): Map<number, number> {
    const version = new Map(doc.version())
    for (const writer of this.open) version.set(writer.replica, writer.anchored)
    for (const { writer, upTo } of first) version.set(writer.replica, upTo)
    // What others have built on came into the log, even if no answer has told so yet.
    const { graph } = doc.core.state
    return new Map(graph.versionVector(graph.frontierOf(version)))
  }

  /** What leaves next; undefined if nothing is open. */
  next(doc: Doc): Parcel | undefined {
    const [first] = this.changes
    if (first === undefined) return undefined
    const changes = first.isInitial || this.alone > 0 ? [first] : this.fitting()
    const update = this.updateOf(doc, changes)
    if (update.length > documentLimits.updateBytes && this.divide(changes)) return this.next(doc)
    const ends = endsOf(changes)
    let fresh = 0
    for (const { writer, upTo } of ends) fresh += Math.max(0, upTo - Math.max(writer.sent, writer.anchored))
    return { changes, ends, fresh, update }
  }

  /** Makes less of what is too long for one update; false if it can't be less. */
  private divide(changes: readonly OpenChange[]): boolean {
    const [first] = changes as readonly [OpenChange]
    const { from, upTo, isInitial } = first
    if (changes.length > 1) this.alone = changes.length
    else if (isInitial || upTo - from < 2) return false
    else {
      const middle = from + ((upTo - from) >> 1)
      const half = { ...first, bytes: first.bytes / 2, update: undefined }
      this.changes.splice(0, 1, { ...half, upTo: middle, receipts: [] }, { ...half, from: middle })
      if (this.alone > 0) this.alone++
    }
    return true
  }

  private fitting(): OpenChange[] {
    let bytes = 0
    const end = this.changes.findIndex((change, i) => {
      bytes += change.bytes
      return (bytes > parcelBytes && i > 0) || i === parcelChanges
    })
    return end < 0 ? this.changes.slice() : this.changes.slice(0, end)
  }

  private updateOf(doc: Doc, changes: readonly OpenChange[]): Uint8Array {
    const [{ writer, update }] = changes as readonly [OpenChange]
    if (changes.length === 1 && update !== undefined) return update
    const isAll = changes.length === this.changes.length
    const isOfOne = isAll && changes.every((change) => change.writer === writer)
    const last = isOfOne ? updateOfLast(doc.core.state, writer.replica, writer.anchored) : undefined
    return last ?? (isAll ? doc : doc.at(this.versionAfter(doc, changes))).since(this.anchoredVersion(doc))
  }

  /** The log has a parcel. */
  anchored({ ends }: Parcel, revision: number): void {
    for (const { writer, upTo } of ends) writer.anchored = Math.max(writer.anchored, upTo)
    if (this.alone > 0) this.alone--
    this.settle(revision)
  }

  /** Takes out the changes that their writers have anchored. */
  settle(revision: number): void {
    const { changes, alone } = this
    this.clear()
    for (const change of changes) {
      if (change.upTo > change.writer.anchored) this.add(change)
      else for (const receipt of change.receipts) receipt.settle(revision)
    }
    this.alone = Math.min(alone, this.size)
  }

  /** Several changes were refused together. */
  separate({ changes }: Parcel): void {
    this.alone = changes.length
  }
}

function endsOf(changes: readonly OpenChange[]): readonly End[] {
  const ends = new Map<Writer, End>()
  for (const { writer, upTo } of changes)
    ends.set(writer, { writer, upTo, sentBefore: writer.sent, sharedBefore: writer.shared })
  return [...ends.values()]
}
