/**
 * The changes of one opening on a device. What comes while something is being written is written together afterwards.
 *
 *   item   u8 format, u8 kind, uint created, u32 writer, uint sent, count of writers, u32 each, count of updates, blob each
 *   or     u8 format, u8 2, blob of a document on which the changes build
 *
 * The kind is 1 for what fills a document that is missing, and 3 once other processes may have the changes, or the list has theirs. `sent`
 * is how many events may have left the device by then. The other writers are those whose open changes this list has taken over.
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'
import type { ChangeList } from './storage.ts'

const itemFormat = 1
const pastKind = 2
const sharedKind = 3

/** What is in a list. */
export interface Journaled {
  /** Whether it only fills a document that is missing. */
  readonly isInitial: boolean
  /** Whether other processes may have its changes. The log may then lack any of its events, whoever has written them. */
  readonly isShared?: boolean
  /** The identity of the document; 0 as long as the log had none, or nobody knew. */
  readonly created: number
  readonly writer: number
  readonly sent: number
  readonly instead: readonly number[]
  readonly updates: readonly Uint8Array[]
  /** A document on which the updates build, if they had to wait. */
  readonly past?: Uint8Array | undefined
}

export class Journal {
  readonly list: ChangeList
  /** How many changes were ever added. */
  added = 0
  /** Tells the identity of the document; 0 for none. */
  created: () => number = () => 0
  private writer = 0
  /** The writers whose open changes are in this list, too, until their own lists are removed. */
  private readonly instead = new Set<number>()
  private readonly failed: (error: unknown) => void
  private sent = 0
  private noted = 0
  private updates: Uint8Array[] = []
  /** What the log told since the document's record was written: a change may build on it. */
  private heard: Uint8Array[] = []
  /** The part of it that is being written to the record. */
  private recording: Uint8Array[] = []
  private work: Promise<void> = Promise.resolve()
  /** The writing that has not begun, and will take all that is added until then. */
  private queued: Promise<void> | undefined
  /** Undefined until the list is shared, and again when it begins anew. */
  private sharing: { isNoted: boolean } | undefined

  /** `failed` is told when the device can't write. Changes go to the log all the same. */
  constructor(list: ChangeList, failed: (error: unknown) => void) {
    this.list = list
    this.failed = failed
  }

  /** Names the writer whose changes follow. */
  begin(writer: number): void {
    this.writer = writer
  }

  /** The next change is what another list has, made again: from then on this one counts. */
  replaces(writer: number): void {
    this.instead.add(writer)
  }

  /** Keeps a change. */
  add(update: Uint8Array): void {
    this.added++
    this.updates.push(...this.recording, ...this.heard, update)
    this.recording = []
    this.heard = []
    void this.flush()
  }

  /** Keeps changes that other processes have, too. */
  addShared(update: Uint8Array): void {
    void this.share()
    this.add(update)
  }

  /** Keeps a document on which the changes build, whatever becomes of the record. */
  keepPast(document: Uint8Array): void {
    const out = new ByteWriter(document.length + 16)
    out.u8(itemFormat)
    out.u8(pastKind)
    out.blob(document)
    void this.flush()
    void this.run(() => this.list.append(out.view()))
  }

  /** Keeps in mind what came from the log, until the record has it or a change builds on it. */
  hear(updates: readonly Uint8Array[]): void {
    this.heard.push(...updates)
  }

  /** The record of the document is about to get everything. */
  record(): void {
    this.recording = [...this.recording, ...this.heard]
    this.heard = []
  }

  /** The record has it. */
  recorded(): void {
    this.recording = []
  }

  /** Notes how many events may have left; resolves when that is on the device, with all changes before. */
  sending(sent: number): Promise<void> {
    this.sent = sent
    return this.flush()
  }

  /** Whether the device knows that the list is shared. */
  get isNotedShared(): boolean {
    return this.sharing?.isNoted === true
  }

  /** Notes that the list is shared; resolves when that is on the device. */
  share(): Promise<void> {
    this.sharing ??= { isNoted: false }
    return this.flush()
  }

  /** Everything in the list is in the log, and in the record of the document. */
  clear(): Promise<void> {
    this.updates = []
    this.instead.clear()
    this.sharing = undefined
    return this.replace([])
  }

  /** Another writer has made everything again that was open, also that of the writers `instead`. */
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
    return this.replace(items)
  }

  /** What is added from now on must not go with an earlier writing, which this one would wipe out. */
  private replace(items: readonly Uint8Array[]): Promise<void> {
    this.queued = undefined
    return this.run(() => this.list.replace(items))
  }

  /** Writes nothing until this has resolved: what follows builds on it. */
  after(written: Promise<void>): void {
    void this.run(() => written)
  }

  /** Resolves when everything is on the device. */
  flush(): Promise<void> {
    if (this.queued !== undefined) return this.work
    const queued = this.run(async () => {
      if (this.queued !== queued) return
      this.queued = undefined
      const { updates, sent, sharing } = this
      if (updates.length === 0 && sent === this.noted && sharing?.isNoted !== false) return
      this.updates = []
      this.noted = sent
      try {
        await this.list.append(this.item(updates))
      } finally {
        // A device that can't write shares all the same, as it sends all the same.
        if (sharing !== undefined) sharing.isNoted = true
      }
    })
    this.queued = queued
    return queued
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
    await this.run(() => this.list.close())
  }
}

export function encodeItem({ isInitial, isShared, created, writer, sent, instead, updates }: Journaled): Uint8Array {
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

/** Reads what a list holds; undefined for an empty one. Throws `UnsupportedFormat`, `MalformedFrame`. */
export function readJournal(items: readonly Uint8Array[]): Journaled | undefined {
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
    // Items that only note a sending don't say it.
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
