/**
 * Reads and writes the documents that a device stores for offline use. A document's record holds its committed state at
 * one revision. Uncommitted changes are in separate journals.
 *
 *   record   u8 format, uint created, uint revision, blob document, blob older, [uint stamp, blob each]
 *
 * `older` is the document as it was before its history was last rewritten, or empty if it never was. A journal may
 * still build on it. Versions that were replaced shortly before it, or that a journal needs, follow, newest first.
 * For the stamp see `record-stamp.ts`.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  asNitroError,
  emptyBytes,
  isNitroError,
  messageOf,
} from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { Version } from '../../../crdt/index.ts'
import type { InitialContent } from '../initial-content.ts'
import type { DocumentLog } from '../log.ts'
import { areOtherClusters, spansRestore } from '../restore-gap.ts'
import type { DocumentPorts } from '../sender.ts'
import { Journal, encodeItem, readJournal } from './journal.ts'
import type { JournalContent } from './journal.ts'
import { KeptCopies, isWithin, lossByRestore } from './kept-copies.ts'
import type { Loss, StoredCopy } from './kept-copies.ts'
import { neededHistories } from './needed-histories.ts'
import { readStamp, stampOf } from './record-stamp.ts'
import type { DocumentStorage } from './storage.ts'
import { warn } from './warnings.ts'

const recordFormat = 1
/** Other tabs may be about to store a change that builds on a history which was replaced within this time. */
const olderMs = 5_000
const olderMax = 8

/** The decoded record of a document. */
export interface DocumentRecord {
  /** The cluster to which the revisions belong; 0 if it is unknown. */
  readonly cluster: number
  /** The create revision; 0 if the document did not exist in the log. */
  readonly created: number
  readonly revision: number
  /** As `Doc.encode` writes it. */
  readonly document: Uint8Array
  /** Newest first. */
  readonly older: readonly Uint8Array[]
  /** When the history was last rewritten; 0 for never. */
  readonly rewrittenAt: number
}

interface CurrentState extends Omit<DocumentRecord, 'older' | 'rewrittenAt'> {
  /** The version of the working copy, with its pending changes. */
  readonly seen: Version
}

/** A journal whose document handle has closed or crashed. */
export interface OrphanedJournal {
  readonly journal: Journal
  readonly content: JournalContent
}

export class Device {
  readonly storage: DocumentStorage
  readonly logger: Logger
  readonly ports: DocumentPorts
  readonly copies: KeptCopies

  constructor(storage: DocumentStorage, logger: Logger, ports: DocumentPorts, log: DocumentLog) {
    this.ports = ports
    this.storage = storage
    this.logger = logger
    this.copies = new KeptCopies({
      storage,
      removeIfEmpty: (name) => this.removeIfEmpty(name),
      log,
      ports,
      removeRecord: (...which) => this.remove(...which),
    })
  }

  /** The names of the stored documents under a prefix. Other data has names that begin with a zero byte. */
  async names(prefix: string): Promise<string[]> {
    return (await this.storage.names(prefix)).filter((name) => !name.startsWith('\0'))
  }

  async read(name: string): Promise<DocumentRecord | undefined> {
    const record = await this.storage.read(name)
    if (record === undefined) return undefined
    const reader = new ByteReader(record)
    const format = reader.u8()
    if (format !== recordFormat) {
      throw new NitroError(
        'UnsupportedFormat',
        `a document of format ${format} on this device; a newer release wrote it`,
      )
    }
    const kept = { created: reader.uint(), revision: reader.uint(), document: reader.blob() }
    const older = [reader.blob()]
    const stamp = readStamp(reader.remaining > 0 ? reader.uint() : 0, this.ports.clock.wallMs())
    while (reader.remaining > 0) older.push(reader.blob())
    return { ...kept, older, ...stamp }
  }

  /**
   * Replaces the record, unless another process has written a newer one. `rewrittenAt` is the current time if the
   * history was rewritten.
   */
  async write(
    name: string,
    { cluster, created, revision, document, seen }: CurrentState,
    rewrittenAt: number | undefined,
  ): Promise<void> {
    const there = await this.read(name)
    const isOther = areOtherClusters(there?.cluster ?? 0, cluster)
    if (there !== undefined && there.revision > revision && !isOther) return
    const isRestored = there !== undefined && (isOther || spansRestore(there.revision, revision))
    // Another process may have stored changes before a restore that this one has never received.
    if (isRestored && there.created !== 0 && !isWithin(there, seen))
      await this.copies.add({ ...there, name, isMissing: there.created !== created }, lossByRestore())
    const writer = new ByteWriter(document.length + 32)
    writer.u8(recordFormat)
    writer.uint(created)
    writer.uint(revision)
    writer.blob(document)
    const older = there === undefined ? [] : await this.olderAfter(name, there, document, rewrittenAt)
    writer.blob(older[0] ?? emptyBytes)
    writer.uint(stampOf(cluster || (there?.cluster ?? 0), rewrittenAt ?? there?.rewrittenAt ?? 0))
    for (const one of older.slice(1)) writer.blob(one)
    await this.storage.write(name, writer.take())
  }

  /** The earlier histories that stay when `document` replaces the record `there`. */
  private async olderAfter(
    name: string,
    there: DocumentRecord,
    document: Uint8Array,
    rewrittenAt: number | undefined,
  ): Promise<readonly Uint8Array[]> {
    if (rewrittenAt === undefined) return there.older
    const recent = [there.document, ...there.older]
    const expired = recent.splice(rewrittenAt - there.rewrittenAt < olderMs ? olderMax : 1)
    if (expired.every(({ length }) => length === 0)) return recent
    const lists = (await this.storage.peek?.(name)) ?? []
    return [...recent, ...neededHistories(lists, [document, ...recent], expired)]
  }

  /** Removes a record if it has this create revision, and is not of another cluster. */
  async remove(name: string, created: number, cluster = 0): Promise<void> {
    const there = await this.read(name)
    if (there?.created === created && !areOtherClusters(there.cluster, cluster)) await this.storage.remove(name)
  }

  /** Turns the record of a lost document into a kept copy, since another process may have stored more than this one had. */
  async setAside(name: string, created: number): Promise<void> {
    const there = await this.read(name)
    if (there?.created !== created) return
    await this.copies.add({ ...there, name, isMissing: true }, lossByRestore())
    await this.storage.remove(name)
  }

  private async removeIfEmpty(name: string): Promise<void> {
    const there = await this.read(name)
    if (there?.created === 0 && isWithin(there, new Map())) await this.storage.remove(name)
  }

  /** Loads a document for a new handle: starts a journal, reads the record and takes over orphaned journals. */
  async open(name: string): Promise<StoredDocument> {
    const { storage, ports } = this
    let hasWarned = false
    const failed = (error: unknown): void => {
      if (!hasWarned && !isNitroError(error, 'Closed')) warn({ name, ports }, 'storage', asNitroError(error))
      hasWarned = true
      this.logger.error(
        { reason: messageOf(error) },
        'this device could not store a change of a document; it is sent anyway',
      )
    }
    const journal = new Journal(await storage.begin(name), failed)
    const stored = new StoredDocument(this, name, await this.read(name), journal, failed)
    await stored.takeOver()
    return stored
  }
}

function historiesOf(record: DocumentRecord | undefined): Uint8Array[] {
  return record === undefined ? [] : [...record.older, record.document]
}

function damagedError(): NitroError {
  const message =
    'stored changes are damaged, or a crash has cut off the last write: the ones from there on cannot be read, and their file stays in the storage'
  return new NitroError('DataCorrupt', message)
}

/** The record and the journals of one document, as used by one handle. */
export class StoredDocument {
  record: DocumentRecord | undefined
  /** The histories that the record had when journals were last taken over. */
  histories: readonly Uint8Array[] = []
  readonly journal: Journal
  /** Orphaned journals that this handle has taken over. Each stays until all of its changes are committed. */
  orphans: OrphanedJournal[] = []
  private readonly device: Device
  private readonly name: string
  private readonly failed: (error: unknown) => void
  /** The latest write of the record. It must not wait for a journal, since journals wait for it. */
  private writing: Promise<void> = Promise.resolve()
  private work: Promise<void> = Promise.resolve()
  /** Copies that are not stored yet. Until they are, the record and the journals stay as they are. */
  private readonly unkept: (readonly [StoredCopy, Loss])[] = []

  constructor(
    device: Device,
    name: string,
    kept: DocumentRecord | undefined,
    journal: Journal,
    failed: (error: unknown) => void,
  ) {
    this.device = device
    this.name = name
    this.record = kept
    this.journal = journal
    this.failed = failed
  }

  /** Takes over the journals of handles that have ended. */
  async takeOver(): Promise<void> {
    const left: OrphanedJournal[] = []
    for (const list of await this.device.storage.takeOver(this.name)) {
      if (list.isDamaged === true) warn({ name: this.name, ports: this.device.ports }, 'storage', damagedError())
      const content = readJournal(await list.items())
      if (content === undefined) await list.close()
      else {
        const journal = new Journal(list, this.failed)
        journal.begin(content.writer)
        left.push({ journal, content })
      }
    }
    // They may build on a history that another handle has stored since this one was opened.
    if (left.length > 0) this.histories = historiesOf(await this.device.read(this.name).catch(() => this.record))
    // Writers whose changes have been rebased into another journal.
    const replaced = new Set(left.flatMap(({ content }) => content.instead))
    for (const one of left) {
      if (replaced.has(one.content.writer)) await one.journal.clear()
      else if (one.content.isInitial) this.orphans.unshift(one)
      else this.orphans.push(one)
    }
  }

  /** Stores the initial content in a separate journal, since its writer id belongs to no handle. */
  async fill({ writer, update }: InitialContent): Promise<void> {
    const list = await this.device.storage.begin(this.name)
    const content = { isInitial: true, created: 0, writer, sent: 0, instead: [], updates: [update] }
    await list.append(encodeItem(content))
    const journal = new Journal(list, this.failed)
    journal.begin(writer)
    this.orphans.unshift({ journal, content })
  }

  /**
   * Writes the record. Then clears the journals of `writers`, whose changes are all in the record, and this handle's
   * journal if `isClean`.
   */
  save(
    kept: CurrentState,
    rewrittenAt: number | undefined,
    writers: ReadonlySet<number>,
    isClean: () => boolean,
  ): Promise<void> {
    const write = (): Promise<void> => this.afterCopies(() => this.device.write(this.name, kept, rewrittenAt))
    const written = write()
    // Changes that build on the new history could not be loaded without this record.
    if (rewrittenAt !== undefined) this.journal.after(() => written.catch(write))
    return this.run(async () => {
      await written
      // Rebased changes must be in their new journal before the old one is cleared.
      await this.journal.flush()
      if (this.journal.isBehind && !isClean()) return
      const done = this.orphans.filter(({ content }) => writers.has(content.writer))
      await Promise.all(done.map(({ journal }) => journal.clear()))
      // This handle's journal may be all that says that they are superseded.
      if (done.some(({ journal }) => journal.isBehind)) return
      this.orphans = this.orphans.filter((one) => !done.includes(one))
      if (isClean()) await this.journal.clear()
      this.journal.recorded()
    })
  }

  /** Whether another handle has stored a later state than `revision`. Its record may lack this handle's history. */
  async isOvertaken(revision: number): Promise<boolean> {
    const there = await this.device.read(this.name).catch(() => undefined)
    return there !== undefined && there.revision > revision
  }

  /** Keeps and reports a copy with changes that the cluster has lost. */
  keep(copy: Omit<StoredCopy, 'name'>, loss: Loss): void {
    this.unkept.push([{ ...copy, name: this.name }, loss])
    void this.run(() => this.afterCopies())
  }

  private afterCopies(write?: () => Promise<void>): Promise<void> {
    const attempt = this.writing.then(async () => {
      for (let first = this.unkept[0]; first !== undefined; first = this.unkept[0]) {
        await this.device.copies.add(...first)
        this.unkept.shift()
      }
      await write?.()
    })
    this.writing = attempt.catch(() => undefined)
    return attempt
  }

  /** The newest kept copy of a document of this key that the cluster lacks. */
  async missingCopy(): Promise<StoredCopy | undefined> {
    return (await this.device.copies.of(this.name)).find(({ isMissing }) => isMissing)
  }

  /** Removes a record that only says that there is no document. */
  async removeEmptyRecord(): Promise<void> {
    await this.device.remove(this.name, 0)
    this.record = undefined
  }

  /** Removes a journal whose changes can never be sent. */
  drop(one: OrphanedJournal): void {
    this.orphans = this.orphans.filter((other) => other !== one)
    void this.run(() => this.afterCopies(() => one.journal.clear()))
  }

  /** Removes the record and the journals of a deleted document, or of the one with the create revision `lost`. */
  forget(lost: number | undefined): Promise<void> {
    return this.run(async () => {
      const { device, name } = this
      await this.afterCopies(() => (lost === undefined ? device.storage.remove(name) : device.setAside(name, lost)))
      await Promise.all([this.journal, ...this.orphans.map(({ journal }) => journal)].map((journal) => journal.clear()))
    })
  }

  private run(work: () => Promise<void>): Promise<void> {
    this.work = this.work.then(work).catch(this.failed)
    return this.work
  }

  async close(): Promise<void> {
    await this.work
    await Promise.all([this.journal, ...this.orphans.map(({ journal }) => journal)].map((journal) => journal.close()))
  }
}
