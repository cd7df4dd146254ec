/**
 * The queue of a document's pending (uncommitted) changes, which it batches into merge requests.
 *
 * The changes come from this handle, from earlier handles on the device, and from peers that shared theirs. Each writer
 * numbers its events, so a change is a range of sequence numbers, and everything after a writer's last anchored
 * (committed) event is pending. The queue is in causal order.
 */
import type { Doc } from '../../crdt/index.ts'
import { fitsOneUpdate, spansOfWriter, updateOfLast, updateOfSpans } from '../../crdt/internal.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { DocumentSizes } from '../../execution/format/document-sizes-codec.ts'
import { updateOverheadBytes } from './checks.ts'
import type { Journal } from './offline/journal.ts'
import { untilCritical } from './offline/upload-cut.ts'
import type { ChangeReceipt } from './receipt.ts'

/** The progress of a writer that may have pending events. */
export interface Writer {
  readonly replica: number
  /** The log has the events below this number. */
  anchored: number
  /** The events below this number have been sent at least once, to the log or to peers. */
  sent: number
  /** Peers may have the events below this number, and may commit them. */
  shared: number
  /** Whether the writer belongs to another device. Only that device hears of a refusal. */
  isForeign: boolean
  /** The journal that stores its events on this device. */
  journal: Journal | undefined
  /** For a substitute that this handle has made: the revision of the state that it builds on. */
  rebasedAt?: number
}

export function newWriter(replica: number, journal?: Journal): Writer {
  return { replica, anchored: 0, sent: 0, shared: 0, isForeign: false, journal }
}

/** With this many bytes pending, a document refuses further changes. */
export const pendingBytesMax: number = 64 * 1024 * 1024

/** One change, or several that count as one. */
export interface PendingChange {
  readonly writer: Writer
  /** The sequence number of its first event. */
  readonly from: number
  /** One past its last event. */
  readonly upTo: number
  readonly bytes: number
  /** The encoded change; undefined if it has to be encoded from the document when it is sent. */
  readonly update: Uint8Array | undefined
  readonly receipts: readonly ChangeReceipt[]
  /** Whether it is initial content, which applies only if the document does not exist. */
  isInitial: boolean
  /** Set for one call of `change`, which is sent in one update if the log allows that. If it is divided, its parts share this object. */
  readonly whole?: { readonly valueBytes: number }
}

/** A writer's pending events below `upTo`, as one change that nobody waits for. */
export function rangeOf(writer: Writer, upTo: number, bytes: number): PendingChange {
  return { writer, from: writer.anchored, upTo, bytes, update: undefined, receipts: [], isInitial: false }
}

/** Where one writer's events end in a request. */
export interface WriterEnd {
  readonly writer: Writer
  readonly upTo: number
  /** The writer's `sent` and `shared` before the request. */
  readonly sentBefore: number
  readonly sharedBefore: number
}

/** The changes that are sent as one command. */
export interface MergeRequest {
  readonly changes: readonly PendingChange[]
  /** One for each of their writers. */
  readonly ends: readonly WriterEnd[]
  readonly update: Uint8Array
  readonly fresh: number
  /** Whether it is one change that only a cluster with large documents may take; see {@link PendingChanges.partsFor}. */
  readonly isLong: boolean
}

/** The size of the changes in one request. It leaves room for the update's overhead below the limit. */
const requestBytes = documentLimits.updateBytes * 0.75
/** The most changes in one request. The log limits the writers and spans of an update, and each change adds a few. */
const requestChanges = documentLimits.updateSpans / 4

export class PendingChanges {
  private changes: PendingChange[] = []
  private open: Writer[] = []
  bytes = 0
  /** How many changes are still to be sent singly. After a batch is refused, this finds the change at fault. */
  private sendSingly = 0

  get size(): number {
    return this.changes.length
  }

  get all(): readonly PendingChange[] {
    return this.changes
  }

  /** Whether a pending change may already be committed. */
  get isDoubtful(): boolean {
    return this.open.some(({ sent, anchored }) => sent > anchored)
  }

  /** Whether peers may have a pending change. */
  get isShared(): boolean {
    return this.open.some(({ shared, anchored }) => shared > anchored)
  }

  get hasOwn(): boolean {
    return this.open.some(({ isForeign }) => !isForeign)
  }

  /** The writers with pending changes. */
  writers(): readonly Writer[] {
    return this.open
  }

  add(change: PendingChange): void {
    if (this.open.lastIndexOf(change.writer) < 0) this.open.push(change.writer)
    this.changes.push(change)
    this.bytes += change.bytes
  }

  clear(): void {
    this.changes = []
    this.open = []
    this.bytes = 0
    this.sendSingly = 0
  }

  /** The version of `doc` that is known to be committed. */
  anchoredVersion(doc: Doc): Map<number, number> {
    const version = new Map(doc.version())
    for (const writer of this.open) version.set(writer.replica, writer.anchored)
    // An event on which committed events depend is committed too, even if its response has not arrived.
    const { graph } = doc.core.state
    return new Map(graph.versionVector(graph.frontierOf(version)))
  }

  /** Builds the next request; undefined if nothing is pending. */
  next(doc: Doc): MergeRequest | undefined {
    const [first] = this.changes
    if (first === undefined) return undefined
    const changes = first.isInitial || this.sendSingly > 0 ? [first] : this.fitting(doc)
    const update = this.updateOf(doc, changes)
    const events = changes.reduce((sum, { from, upTo }) => sum + upTo - from, 0)
    const isLong = update.length > documentLimits.updateBytes || !fitsOneUpdate(update, events)
    if (isLong && changes.length > 1) {
      this.sendSingly = changes.length
      return this.next(doc)
    }
    if (isLong && first.whole === undefined && this.divideFirst(2)) return this.next(doc)
    const ends = endsOf(changes)
    let fresh = 0
    for (const { writer, upTo } of ends) fresh += Math.max(0, upTo - Math.max(writer.sent, writer.anchored))
    return { changes, ends, fresh, update, isLong }
  }

  /** In how many updates the log takes the change of a long request. One with a value that is too long stays whole, so that it is refused whole. */
  partsFor({ changes, update }: MergeRequest, { updateBytes }: DocumentSizes): number {
    const [{ from, upTo, whole }] = changes as readonly [PendingChange]
    if (whole === undefined || whole.valueBytes > updateBytes - updateOverheadBytes) return 1
    if (update.length > updateBytes) return Math.ceil(update.length / (0.75 * updateBytes))
    return fitsOneUpdate(update, upTo - from) ? 1 : 2
  }

  /** Replaces the first change with at most so many parts. Returns false if it cannot be divided. */
  divideFirst(count: number): boolean {
    const [first] = this.changes as [PendingChange]
    if (first.isInitial || first.upTo - first.from < 2) return false
    const parts = partsOf(first, count)
    this.changes.splice(0, 1, ...parts)
    if (this.sendSingly > 0) this.sendSingly += parts.length - 1
    return true
  }

  /** Joins the first change with its remaining parts, so that they are refused as one, and returns it. */
  joinFirst(): PendingChange {
    const [first] = this.changes as [PendingChange]
    const parts = first.whole === undefined ? [first] : this.changes.filter(({ whole }) => whole === first.whole)
    const { upTo, receipts } = parts.at(-1) as PendingChange
    if (parts.length === 1) return first
    const bytes = parts.reduce((sum, part) => sum + part.bytes, 0)
    const joined = { ...first, upTo, receipts, bytes, update: undefined }
    this.changes.splice(0, parts.length, joined)
    return joined
  }

  /**
   * Makes one change of a writer's pending events in a range, and returns it. A call of `change` that reaches into the range
   * belongs to it whole. Only for a queue that is about to be rebuilt.
   */
  isolate(writer: Writer, from: number, upTo: number): PendingChange | undefined {
    const overlaps = (change: PendingChange): boolean =>
      change.writer === writer && change.from < upTo && change.upTo > from
    const divided = this.changes.flatMap((change) =>
      overlaps(change) && change.whole === undefined ? cutAt(change, [from, upTo]) : change,
    )
    const inside = divided.filter(overlaps)
    const [first, last] = [inside[0], inside.at(-1)]
    if (first === undefined || last === undefined) return undefined
    const joined = { ...first, upTo: last.upTo, update: undefined, receipts: inside.flatMap((one) => one.receipts) }
    this.changes = divided.flatMap((change) => (change === first ? joined : overlaps(change) ? [] : change))
    return joined
  }

  private fitting(doc: Doc): readonly PendingChange[] {
    let bytes = 0
    const end = this.changes.findIndex((change, i) => {
      bytes += change.bytes
      return (bytes > requestBytes && i > 0) || i === requestChanges
    })
    return end < 0 ? this.changes.slice() : untilCritical(doc, this.anchoredVersion(doc), this.changes.slice(0, end))
  }

  private updateOf(doc: Doc, changes: readonly PendingChange[]): Uint8Array {
    const [{ writer, update }] = changes as readonly [PendingChange]
    if (changes.length === 1 && update !== undefined) return update
    const isOfOne = changes.length === this.changes.length && changes.every((change) => change.writer === writer)
    const last = isOfOne ? updateOfLast(doc.core.state, writer.replica, writer.anchored) : undefined
    if (last !== undefined) return last
    const known = this.anchoredVersion(doc)
    // Events beyond the request may be known to be committed. Its last one is then sent again, for the log's answer.
    const spans = endsOf(changes).flatMap(({ writer: { replica }, upTo }) =>
      spansOfWriter(doc, replica, Math.min(known.get(replica) ?? 0, upTo - 1), upTo),
    )
    return updateOfSpans(
      doc,
      spans.sort((a, b) => a.lv - b.lv),
    )
  }

  /** Records that a request was committed. */
  anchored({ ends }: MergeRequest, revision: number): void {
    for (const { writer, upTo } of ends) writer.anchored = Math.max(writer.anchored, upTo)
    if (this.sendSingly > 0) this.sendSingly--
    this.settle(revision)
  }

  /** Removes the committed changes and resolves their receipts. */
  settle(revision: number): void {
    const { changes, sendSingly } = this
    this.clear()
    for (const change of changes) {
      if (change.upTo > change.writer.anchored) this.add(change)
      else for (const receipt of change.receipts) receipt.settle(revision)
    }
    this.sendSingly = Math.min(sendSingly, this.size)
  }

  /** Arranges for the changes of a refused batch to be sent singly. */
  separate({ changes }: MergeRequest): void {
    this.sendSingly = changes.length
  }
}

/** Divides a change into at most `count` parts with about equally many events. */
function partsOf(change: PendingChange, count: number): PendingChange[] {
  const { from, upTo } = change
  const length = Math.min(count, upTo - from)
  return cutAt(
    change,
    Array.from({ length }, (_none, i) => from + Math.floor(((upTo - from) * i) / length)),
  )
}

/** Divides a change before each of these ascending sequence numbers that lies within it. The last part has the receipts. */
function cutAt(change: PendingChange, borders: readonly number[]): PendingChange[] {
  const { from, upTo, bytes, receipts } = change
  const ends = [...borders.filter((border) => border > from && border < upTo), upTo]
  if (ends.length === 1) return [change]
  return ends.map((end, i) => ({
    ...change,
    from: ends[i - 1] ?? from,
    upTo: end,
    bytes: Math.ceil(bytes / ends.length),
    update: undefined,
    receipts: end === upTo ? receipts : [],
  }))
}

function endsOf(changes: readonly PendingChange[]): readonly WriterEnd[] {
  const ends = new Map<Writer, WriterEnd>()
  for (const { writer, upTo } of changes)
    ends.set(writer, { writer, upTo, sentBefore: writer.sent, sharedBefore: writer.shared })
  return [...ends.values()]
}
