/**
 * The call journal: a file with the digest of each call of a program that a restart may run again.
 *
 * Records are written with a blocking write before answers leave, and are not synced. So they survive the death of the
 * process, but not a power failure. A page is reused once no restart can replay its calls, which bounds the file.
 */
import { checksum32, emptyBytes, isNitroError, messageOf, utf8 } from '../../../base/index.ts'
import type { FileHandle, Files, Logger } from '../../../base/index.ts'
import type { MethodCall, Program } from '../../../execution/index.ts'
import {
  decodeHeader,
  encodeHeader,
  fingerprintsOf,
  headerBytes,
  readRecord,
  recordBytes,
  versionId,
  writeRecord,
} from './journal-format.ts'

/** The name of the journal in a data directory. */
export const journalName = 'calls'

export interface CallJournalOptions {
  readonly files: Files
  readonly logger: Logger
  readonly directory: string
  readonly programs: readonly Program[]
  /** The index of the state on disk, after which the replay begins. */
  readonly appliedIndex: number
  /** Whether no other member can have answered a call. */
  readonly isAlone: boolean
  /** Default 256. */
  readonly pageRecords?: number | undefined
}

interface Page {
  readonly offset: number
  /** The highest index of its records. */
  lastIndex: number
}

export class CallJournal {
  /** Whether calls may have been answered that have no record. While this holds, the header describes the earlier process. */
  mayLackCalls = false
  /** Whether that includes calls that this member ran itself. */
  mayHaveLostRecords = false
  /** Whether this was the only member at its start. */
  readonly isAlone: boolean
  private readonly file: FileHandle
  private readonly logger: Logger
  private readonly fingerprints: ReadonlyMap<number, number>
  /** The ids of the versions whose source text differs from that in the header. */
  private readonly edited = new Set<number>()
  /** The digests that earlier processes recorded, by index and position. */
  private readonly recorded = new Map<number, number[]>()
  /** Ordered by `lastIndex`. Records are added to the last page. */
  private readonly pages: Page[] = []
  /** The new content of the last page. `writtenBytes <= filledBytes <= buffer.length`. */
  private readonly buffer: Uint8Array
  private readonly view: DataView
  private filledBytes: number
  private writtenBytes: number
  private boot: number
  private hasFailed = false
  private saving: Promise<unknown> = Promise.resolve()

  /** Opens or creates the journal. Damage is no error. Throws as the disk does. */
  static async open(options: CallJournalOptions): Promise<CallJournal> {
    const { files, directory } = options
    const path = `${directory}/${journalName}`
    const content = await files.readFile(path)
    const bootId = await files.bootId?.()
    const file = await files.open(path, { create: content === undefined })
    try {
      const journal = new CallJournal(file, bootId, options)
      journal.load(content ?? emptyBytes, options)
      if (!journal.mayLackCalls) await journal.markComplete()
      await files.syncDirectory(directory)
      return journal
    } catch (error) {
      await file.close()
      throw error
    }
  }

  private constructor(file: FileHandle, bootId: string | undefined, options: CallJournalOptions) {
    this.file = file
    this.logger = options.logger
    this.isAlone = options.isAlone
    this.boot = bootId === undefined || file.writeSync === undefined ? 0 : checksum32(utf8(bootId))
    this.fingerprints = fingerprintsOf(options.programs)
    this.buffer = new Uint8Array((options.pageRecords ?? 256) * recordBytes)
    this.view = new DataView(this.buffer.buffer)
    this.filledBytes = this.buffer.length
    this.writtenBytes = this.buffer.length
  }

  private load(content: Uint8Array, { appliedIndex, isAlone }: CallJournalOptions): void {
    const header = decodeHeader(content)
    const isIntact = this.loadPages(content, appliedIndex)
    if (!isIntact || (header === undefined && content.length > 0))
      this.logger.warn({}, 'the call journal is damaged, so the replay is checked only in part')
    if (header === undefined) return
    const isSameBoot = this.boot !== 0 && header.boot === this.boot
    this.mayHaveLostRecords = !isIntact || !(header.isClosed || isSameBoot)
    this.mayLackCalls = this.mayHaveLostRecords || (!header.isClosed && !isAlone)
    for (const [id, earlier] of header.fingerprints) {
      if ((this.fingerprints.get(id) ?? earlier) !== earlier) this.edited.add(id)
    }
  }

  /** Returns whether all records are intact. */
  private loadPages(content: Uint8Array, appliedIndex: number): boolean {
    const view = new DataView(content.buffer, content.byteOffset, content.length)
    let isIntact = true
    for (let offset = headerBytes; offset < content.length; offset += this.buffer.length) {
      const page = { offset, lastIndex: 0 }
      this.pages.push(page)
      for (let at = offset; at < Math.min(offset + this.buffer.length, content.length); at += recordBytes) {
        const record = readRecord(view, at)
        if (record === 'damaged') isIntact = false
        if (typeof record === 'string') continue
        page.lastIndex = Math.max(page.lastIndex, record.index)
        if (record.index <= appliedIndex) continue
        const digests = this.recorded.get(record.index) ?? []
        digests[record.position] = record.digest
        this.recorded.set(record.index, digests)
      }
    }
    this.pages.sort((a, b) => a.lastIndex - b.lastIndex)
    return isIntact
  }

  /** The digest that an earlier process recorded for a call. */
  digestOf({ index, position }: MethodCall): number | undefined {
    return this.recorded.get(index)?.[position]
  }

  /** Frees the earlier digests of an entry that has been applied. */
  release(index: number): void {
    this.recorded.delete(index)
  }

  /** Whether the header on disk has other source text for some program. */
  get hasEdits(): boolean {
    return this.edited.size > 0
  }

  isEdited({ program, version }: MethodCall): boolean {
    return this.edited.has(versionId(program, version))
  }

  get hasUnwritten(): boolean {
    return this.writtenBytes < this.filledBytes
  }

  /** Buffers a record until {@link write}. Records up to `obsoleteIndex` may be overwritten. */
  add({ index, position }: MethodCall, digest: number, obsoleteIndex: number): void {
    if (this.filledBytes === this.buffer.length) this.beginPage(obsoleteIndex)
    const page = this.pages.at(-1) as Page
    page.lastIndex = index
    writeRecord(this.view, this.filledBytes, index, position, digest)
    this.filledBytes += recordBytes
  }

  private beginPage(obsoleteIndex: number): void {
    this.write()
    const { pages } = this
    const reused = (pages[0]?.lastIndex ?? Infinity) <= obsoleteIndex ? pages.shift() : undefined
    pages.push(reused ?? { offset: headerBytes + pages.length * this.buffer.length, lastIndex: 0 })
    this.filledBytes = 0
    this.writtenBytes = 0
  }

  /** Hands the buffered records to the operating system. Never throws. */
  write(): void {
    if (!this.hasUnwritten) return
    const { offset } = this.pages.at(-1) as Page
    this.writeAt(offset + this.writtenBytes, this.buffer.subarray(this.writtenBytes, this.filledBytes))
    this.writtenBytes = this.filledBytes
  }

  private writeAt(offset: number, bytes: Uint8Array): void {
    try {
      if (this.file.writeSync !== undefined) this.file.writeSync(offset, bytes)
      else this.file.write(offset, bytes.slice()).catch((error: unknown) => this.writeFailed(error))
    } catch (error) {
      this.writeFailed(error)
    }
  }

  /** Calls must go on when the disk is full, since they may free room. The header then says that records are missing. */
  private writeFailed(error: unknown): void {
    if (this.hasFailed) return
    this.hasFailed = true
    this.boot = 0
    this.logger.warn({ reason: messageOf(error) }, 'the call journal could not be written')
    if (!this.mayLackCalls) this.writeAt(0, this.header(false))
  }

  /** Erases all records at once. {@link markComplete} makes that durable. */
  clear(): void {
    this.recorded.clear()
    this.buffer.fill(0)
    for (const page of this.pages) {
      if (page.lastIndex > 0) this.writeAt(page.offset, this.buffer)
      page.lastIndex = 0
    }
    this.filledBytes = this.buffer.length
    this.writtenBytes = this.buffer.length
  }

  /** Records durably that no call of an earlier process is missing, and that later calls run with this process's code. */
  async markComplete(): Promise<void> {
    this.mayLackCalls = false
    await this.save(false)
    this.edited.clear()
  }

  async close(): Promise<void> {
    try {
      if (!this.mayLackCalls) await this.save(true)
    } finally {
      await this.file.close()
    }
  }

  /** Syncs the records before the header that vouches for them. After a failed sync, all later calls fail too. */
  private async save(isClosed: boolean): Promise<void> {
    this.write()
    this.saving = this.saving.then(async () => {
      await this.file.sync()
      await this.file.write(0, this.header(isClosed))
      await this.file.sync()
    })
    await this.saving.catch((error: unknown) => {
      if (!isNitroError(error, 'DiskFull')) throw error
      this.writeFailed(error)
    })
  }

  private header(isClosed: boolean): Uint8Array {
    return encodeHeader({ isClosed, boot: this.boot, fingerprints: this.fingerprints })
  }
}
