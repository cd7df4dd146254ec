/**
 * The write-ahead journal in which a document handle stores its uncommitted changes on the device. Changes that arrive
 * during a write are batched into the next one.
 *
 *   item   u8 format, u8 kind, uint created, u32 writer, uint sent, count of writers, u32 each, count of updates, blob each
 *   or     u8 format, u8 2, blob of a document on which the changes build
 *
 * The kind is normally 0. It is 1 for initial content, and 3 once peers may have the changes or the journal contains
 * those of several writers. `sent` is the number of events that may have left the device so far. The listed writers are the ones whose
 * pending changes this journal has taken over.
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'
import type { ChangeList } from './storage.ts'

const itemFormat = 1
const pastKind = 2
const sharedKind = 3

/** The decoded content of a journal. */
export interface JournalContent {
  /** Whether it is initial content, which applies only if the document does not exist. */
  readonly isInitial: boolean
  /**
   * Whether peers may have its changes. Any of its events may then be uncommitted, including those of other writers.
   */
  readonly isShared?: boolean
  /** The document's create revision; 0 if it did not exist in the log, or the revision was unknown. */
  readonly created: number
  readonly writer: number
  readonly sent: number
  readonly instead: readonly number[]
  readonly updates: readonly Uint8Array[]
  /** A snapshot of the document on which the updates build, stored if they stayed pending. */
  readonly past?: Uint8Array | undefined
}

export class Journal {
  readonly list: ChangeList
  /** How many changes were ever added. */
  added = 0
  /** Whether a write has failed, and has not been repeated with success. */
  isBehind = false
  /** Returns the document's create revision; 0 for none. */
  created: () => number = () => 0
  private writer = 0
  /** Defined from a {@link restart} until its write has succeeded. */
  private restarting: { isRequired: boolean } | undefined
  /**
   * The writers whose pending changes this journal has taken over. It supersedes their journals until those are
   * removed.
   */
  private readonly instead = new Set<number>()
  private readonly failed: (error: unknown) => void
  private isClosed = false
  private sent = 0
  private noted = 0
  private updates: Uint8Array[] = []
  /** Committed updates received since the document's record was written. A local change may depend on them. */
  private received: Uint8Array[] = []
  /** Received updates that are being written to the record right now. */
  private recording: Uint8Array[] = []
  private work: Promise<void> = Promise.resolve()
  /**
   * The writes that have not succeeded yet, oldest first. A failed one is repeated before any later one, because changes
   * after a gap could never be loaded.
   */
  private backlog: (() => Promise<void>)[] = []
  /** The write that has not started yet. It will include everything that is added until it does. */
  private queued: Promise<void> | undefined
  /** Undefined until the changes are shared with peers, and again after the journal is reset. */
  private sharing: { isNoted: boolean } | undefined

  /** `failed` is called when a write fails. The changes are still sent to the log. */
  constructor(list: ChangeList, failed: (error: unknown) => void) {
    this.list = list
    this.failed = failed
  }

  /** Names the writer whose changes follow. */
  begin(writer: number): void {
    this.writer = writer
  }

  /**
   * Marks the next change as the rebased content of another writer's journal, which this one supersedes from then on.
   */
  replaces(writer: number): void {
    this.instead.add(writer)
  }

  /** Appends a change, preceded by the received updates that the record lacks. */
  add(update: Uint8Array): void {
    this.added++
    for (const one of [...this.recording, ...this.received, update]) this.updates.push(one)
    this.recording = []
    this.received = []
    void this.flush()
  }

  /** Appends changes that peers also have. */
  addShared(update: Uint8Array): void {
    void this.share()
    this.add(update)
  }

  /** Appends a snapshot on which the changes build, so that they stay usable if the record is replaced. */
  appendSnapshot(document: Uint8Array): void {
    const out = new ByteWriter(document.length + 16)
    out.u8(itemFormat)
    out.u8(pastKind)
    out.blob(document)
    void this.flush()
    void this.run(() => this.write(() => this.list.append(out.view())))
  }

  /** Buffers committed updates until the record contains them or a local change depends on them. */
  bufferCommitted(updates: readonly Uint8Array[]): void {
    for (const update of updates) this.received.push(update)
  }

  /** Call this before writing the document's record. */
  record(): void {
    this.recording = [...this.recording, ...this.received]
    this.received = []
  }

  /** Call this once the record has been written. */
  recorded(): void {
    this.recording = []
  }

  /** Stores how many events may have been sent. Resolves when that number and all earlier changes are durable. */
  sending(sent: number): Promise<void> {
    // A request may be refused after its document has closed. The higher number stays, which is safe.
    if (this.isClosed && sent <= this.sent) return this.work
    this.sent = sent
    return this.flush()
  }

  /** Whether the mark of {@link share} has been written. */
  get isNotedShared(): boolean {
    return this.sharing?.isNoted === true
  }

  /** Marks the journal as shared with peers; resolves when the mark is durable. */
  share(): Promise<void> {
    this.sharing ??= { isNoted: false }
    return this.flush()
  }

  /** Empties the journal, once its changes are committed and in the document's record. */
  clear(): Promise<void> {
    this.updates = []
    this.instead.clear()
    this.sharing = undefined
    // These writes are obsolete, and must not keep a full disk from getting the journal's space back.
    this.backlog = []
    return this.replace([])
  }

  /**
   * Replaces the content after a rebase. `updates` are all pending changes, including those taken over from the writers
   * `instead`.
   */
  restart(
    writer: number,
    updates: readonly Uint8Array[],
    instead: readonly number[],
    isShared: boolean,
  ): Promise<void> {
    this.sharing = isShared ? { isNoted: false } : undefined
    this.updates = []
    this.sent = 0
    this.noted = 0
    this.writer = writer
    for (const other of instead) this.instead.add(other)
    const items = updates.length + this.instead.size === 0 ? [] : [this.item(updates)]
    this.restarting = { isRequired: this.blocksSending }
    return this.replace(items)
  }

  /** Call this when a change repeats one from before the last {@link restart}, and the document does not record that. */
  requireRestart(): void {
    if (this.restarting !== undefined) this.restarting.isRequired = true
  }

  /** Whether the device may still have the original of such a change. The next start would then repeat it again. */
  get blocksSending(): boolean {
    return this.restarting?.isRequired === true
  }

  /** Drops everything but the pending `updates`. A record with all that they build on must have been passed to {@link after}. */
  shorten(updates: readonly Uint8Array[]): void {
    this.updates = []
    this.recording = []
    void this.replace(updates.length + this.instead.size === 0 ? [] : [this.item(updates)])
    void this.flush()
  }

  /** Later additions must not join a write that is already queued, because this replacement would erase them. */
  private replace(items: readonly Uint8Array[]): Promise<void> {
    this.queued = undefined
    const { restarting } = this
    const replace = async (): Promise<void> => {
      await this.list.replace(items)
      if (this.restarting === restarting) this.restarting = undefined
    }
    return this.run(() => this.write(replace))
  }

  /** Delays further writes until `write` has succeeded, because they depend on it. */
  after(write: () => Promise<void>): void {
    void this.run(() => this.write(write))
  }

  /** Resolves when everything is on the device, or a write has failed. */
  flush(): Promise<void> {
    if (this.queued !== undefined) return this.work
    const queued = this.run(async () => {
      if (this.queued !== queued) return
      this.queued = undefined
      const { updates, sent, sharing } = this
      if (updates.length === 0 && sent === this.noted && sharing?.isNoted !== false) return this.write()
      this.updates = []
      this.noted = sent
      const item = this.item(updates)
      try {
        await this.write(() => this.list.append(item))
      } finally {
        // A failed write does not block sharing, just as it does not block sending.
        if (sharing !== undefined) sharing.isNoted = true
      }
    })
    this.queued = queued
    return queued
  }

  /** Works off the backlog, and then `next`. Throws at the first failure. */
  private async write(next?: () => Promise<void>): Promise<void> {
    const { backlog } = this
    if (next !== undefined) backlog.push(next)
    for (let first = backlog[0]; first !== undefined; first = backlog[0]) {
      await first().catch((error: unknown) => {
        this.isBehind = true
        throw error
      })
      backlog.shift()
    }
    this.isBehind = false
  }

  private item(updates: readonly Uint8Array[]): Uint8Array {
    const { writer, sent, instead } = this
    const isShared = this.sharing !== undefined
    return encodeItem({
      isInitial: false,
      isShared,
      created: this.created(),
      writer,
      sent,
      instead: [...instead],
      updates,
    })
  }

  private run(work: () => Promise<void>): Promise<void> {
    this.work = this.work.then(work).catch(this.failed)
    return this.work
  }

  async close(): Promise<void> {
    await this.flush()
    this.isClosed = true
    await this.run(() => this.list.close())
  }
}

export function encodeItem({
  isInitial,
  isShared,
  created,
  writer,
  sent,
  instead,
  updates,
}: JournalContent): Uint8Array {
  const out = new ByteWriter(64)
  out.u8(itemFormat)
  out.u8(isShared === true ? sharedKind : Number(isInitial))
  out.uint(created)
  out.u32(writer)
  out.uint(sent)
  out.uint(instead.length)
  for (const other of instead) out.u32(other)
  out.uint(updates.length)
  for (const update of updates) out.blob(update)
  return out.take()
}

/** Decodes a journal; undefined if it is empty. Throws `UnsupportedFormat`, `MalformedFrame`. */
export function readJournal(items: readonly Uint8Array[]): JournalContent | undefined {
  let isInitial = false
  let isShared = false
  let created = 0
  let writer = 0
  let sent = 0
  let past: Uint8Array | undefined
  const instead: number[] = []
  const updates: Uint8Array[] = []
  for (const item of items) {
    const reader = new ByteReader(item)
    const format = reader.u8()
    if (format !== itemFormat) throw new NitroError('UnsupportedFormat', `changes of format ${format} on this device`)
    const kind = reader.u8()
    if (kind === pastKind) {
      past = reader.blob()
      continue
    }
    // Items that only update `sent` do not repeat the kind.
    isInitial = kind === 1 || isInitial
    isShared = kind === sharedKind || isShared
    created = reader.uint() || created
    writer = reader.u32()
    sent = reader.uint()
    for (let left = reader.uint(); left > 0; left--) instead.push(reader.u32())
    for (let left = reader.uint(); left > 0; left--) updates.push(reader.blob())
    reader.finish()
  }
  return items.length === 0 ? undefined : { isInitial, isShared, created, writer, sent, instead, updates, past }
}
