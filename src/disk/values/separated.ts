/**
 * Key-value separation for the state database: long values are appended to files, and the database stores only pointers
 * to them (WiscKey, Lu et al., FAST 2016, section 3). LevelDB's compactions rewrite its contents repeatedly, whereas
 * blocks of events are written once, read rarely, and deleted in the order of writing.
 *
 *   values-000001   long values, one after the other, until the file is long enough
 *   values-000002   ...
 *
 * The order of steps makes this crash-safe. A value is durable before the database refers to it, and a file is removed
 * or shortened only after the database has durably dropped all pointers into that part. Unreferenced bytes in a file are therefore
 * harmless, and files from before an open get no more values. The store learns which values a file holds as the
 * records are read. An unreferenced file is removed only after all records were read and accepted ({@link
 * SeparatedKv.removeOrphanFiles}), because a database may lose records silently.
 */
import type {
  Crypto,
  FileHandle,
  Files,
  Kv,
  KvChange,
  KvCompaction,
  KvFactory,
  KvRange,
  KvRecord,
  KvSnapshot,
} from '../../../base/index.ts'
import { NitroError, fromLatin1, isBytes, isNitroError, latin1, readFromDisk } from '../../../base/index.ts'
import { RecordChecksums } from './checksums.ts'
import { tailOf, valuesToMove } from './garbage-collection.ts'
import type { ValueFile, ValueLocation } from './garbage-collection.ts'
import { decodeStored, encodeInline, encodePointer } from './pointer.ts'
import type { Pointer } from './pointer.ts'
import { View } from './view.ts'

/** The garbage that is tolerated before values are moved, in multiples of the file size. */
const slackFiles = 4

export interface SeparatedPorts {
  readonly files: Files
  readonly kv: KvFactory
  readonly crypto: Crypto
  /** Values of at least this length go to files. */
  readonly longValueBytes: number
  /** A file that has reached this length gets no more values. */
  readonly valueFileBytes: number
  /** About how many bytes are read for one page of records, and written at a time of one batch. Default: 1 MiB. */
  readonly pieceBytes?: number
  /** Called between the two steps of a write. */
  readonly hook: (point: string) => void
}

/** Opens a store; conditions and errors are those of {@link KvFactory.open}. The files lie in the database's own directory. */
export async function openSeparated(
  ports: SeparatedPorts,
  path: string,
  options: { readonly create: boolean },
): Promise<SeparatedKv> {
  const kv = await ports.kv.open(path, options)
  try {
    const numbers = (await ports.files.list(path)).map((name) => fileNumber(name) ?? 0)
    return new SeparatedKv(ports, path, kv, Math.max(0, ...numbers) + 1)
  } catch (error) {
    await kv.close()
    throw error
  }
}

function fileNumber(name: string): number | undefined {
  return /^values-\d{6,}$/.test(name) ? Number(name.slice(7)) : undefined
}

/** Changes in their stored form, with the location of each value that is in a file. */
interface StoredBatch {
  readonly stored: readonly KvChange[]
  readonly locations: readonly (ValueLocation | undefined)[]
}

/** An open store. Reads throw `StateDamaged` where a value is not what was written. */
export class SeparatedKv implements Kv {
  private readonly ports: SeparatedPorts
  private readonly pieceBytes: number
  private readonly path: string
  private kv: Kv
  private readonly files = new Map<number, ValueFile>()
  /** By key, the locations of all known values that are stored in files. */
  private readonly locations = new Map<string, ValueLocation>()
  private readonly checksums: RecordChecksums
  /** The file to which values are appended. */
  private current: ValueFile | undefined
  /** Values that have been assigned offsets at the end of the current file but are not written yet. */
  private gathered: Uint8Array[] = []
  private gatheredBytes = 0
  private nextNumber: number
  /** The open views. While there are any, no file is removed, because a view may still read from it. */
  private readonly views = new Set<View>()
  /** Whether the last batch was synced. If not, a crash may bring back the pointers that it dropped. */
  private isDurable = true
  /** The batch at which the database failed. It may or may not be on disk, and no other can follow until {@link reopen}. */
  private failed: { readonly batch: StoredBatch; readonly error: unknown } | undefined
  /** Counts the attempts to reopen the database, each of which ends its views. */
  private reopenings = 0
  private writing: Promise<unknown> = Promise.resolve()
  private isClosed = false

  constructor(ports: SeparatedPorts, path: string, kv: Kv, nextNumber: number) {
    this.ports = ports
    this.pieceBytes = ports.pieceBytes ?? 1 << 20
    this.path = path
    this.kv = kv
    this.checksums = new RecordChecksums(ports.crypto)
    this.nextNumber = nextNumber
  }

  batch(
    changes: readonly KvChange[],
    options: { readonly sync: boolean; readonly keepsGarbage?: boolean },
  ): Promise<void> {
    const { sync, keepsGarbage = false } = options
    return this.enqueue(() =>
      this.write(sync && !keepsGarbage ? [...this.moves(changes), ...changes] : changes, { sync }),
    )
  }

  get mustReopen(): boolean {
    return this.failed !== undefined
  }

  /**
   * Closes and opens the database after a failed batch, and completes that batch. Nothing can be read meanwhile, or after
   * a failure, which can be answered by another call.
   */
  reopen(): Promise<void> {
    return this.enqueue(async () => {
      this.checkOpen()
      if (this.failed === undefined) return
      this.reopenings++
      await this.kv.close()
      this.kv = await this.ports.kv.open(this.path, { create: false })
      await this.commit(this.failed.batch, { sync: true })
    })
  }

  get compaction(): KvCompaction | undefined {
    return this.mustReopen ? undefined : this.kv.compaction
  }

  /** Whether a snapshot is open, so that no room can be given back. */
  get hasViews(): boolean {
    return this.views.size > 0
  }

  /** The bytes in value files that records refer to, and the rest. */
  get fileUsage(): { readonly liveBytes: number; readonly deadBytes: number } {
    const usage = { liveBytes: 0, deadBytes: 0 }
    for (const { end, usedBytes } of this.files.values()) {
      usage.liveBytes += usedBytes
      usage.deadBytes += end - usedBytes
    }
    return usage
  }

  /**
   * Shortens the sparsest file, after moving about `stepBytes` and at most `roomBytes` of values out of it. To be called
   * only when all records were read and accepted.
   */
  shrink(stepBytes: number, roomBytes: number): Promise<void> {
    return this.enqueue(async () => {
      this.checkOpen()
      const sparse = [...this.files.values()].filter(({ end, usedBytes }) => usedBytes < end)
      const [file] = sparse.sort((a, b) => a.usedBytes / a.end - b.usedBytes / b.end)
      if (file === undefined || this.hasViews || this.mustReopen) return
      if (file === this.current) this.current = undefined
      const { keys, end } = tailOf(file, this.locations, stepBytes, roomBytes)
      if (keys.length > 0) await this.write(this.rewritten(keys), { sync: true })
      if (end === 0) return this.removeUnused()
      if (!this.mayRemove) return
      await file.handle.truncate(end)
      file.end = end
    })
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    this.checkOpen()
    const stored = this.kv.getSync(key)
    if (stored === undefined) return undefined
    const found = this.decode(stored)
    if (isBytes(found)) return found
    const file = this.files.get(found.file)
    if (file === undefined) throw this.damaged(`file ${found.file} of its values is not there`)
    this.checkBounds(file, found)
    return this.checkValue(found, file.handle.readSync(found.offset, found.length))
  }

  /**
   * `length` bytes of a value from `offset` on, fewer at the value's end; undefined when there is no value. The bytes are not checked
   * against the checksum: the caller must be able to check the part itself.
   */
  getPartSync(key: Uint8Array, offset: number, length: number): Uint8Array | undefined {
    this.checkOpen()
    const place = this.locations.get(latin1(key))
    if (place === undefined) return this.getSync(key)?.subarray(offset, offset + length)
    const rest = Math.max(0, place.length - offset)
    return place.file.handle.readSync(place.offset + offset, Math.min(length, rest))
  }

  pages(range?: KvRange): AsyncIterable<readonly KvRecord[]> {
    return this.resolvePointers(this.kv.pages(range), true)
  }

  snapshot(): KvSnapshot {
    const frozen = this.kv.snapshot()
    const { reopenings } = this
    const view: View = new View(
      (range) => this.viewPages(frozen, range, reopenings),
      async () => {
        this.views.delete(view)
        await frozen.close()
        await this.enqueue(() => this.removeUnused())
      },
    )
    this.views.add(view)
    return { pages: (range) => view.pages(range), close: () => view.close() }
  }

  /** Ends the views of which no page was read since the previous call. Their readers get `Unavailable`. */
  async endUnreadViews(): Promise<void> {
    await Promise.all([...this.views].map((view) => view.endIfUnread()))
  }

  /** A view that reopening has cut short must neither look complete nor be taken for damage. */
  private async *viewPages(
    view: KvSnapshot,
    range: KvRange | undefined,
    reopenings: number,
  ): AsyncGenerator<readonly KvRecord[]> {
    try {
      yield* this.resolvePointers(view.pages(range), false)
    } catch (error) {
      if (reopenings === this.reopenings) throw error
    }
    if (reopenings !== this.reopenings)
      throw new NitroError('Unavailable', 'the disk became full while the state was read')
  }

  /**
   * Verifies the files of the database, and then that it returns exactly the records that were loaded or written. Yields
   * the bytes done, and holds nothing meanwhile. One scrub at a time, after all records were read and accepted. Throws
   * `StateDamaged`, and `Closed` or `Unavailable` if the database was closed or reopened.
   */
  async *scrubRecords(): AsyncGenerator<number, void> {
    const { reopenings } = this
    try {
      // The files come first, because reading a damaged one through the database can end the process.
      yield* this.kv.scrubFiles?.() ?? []
      this.checksums.beginScan()
      for (let bytes = await this.scrubPage(); bytes > 0; bytes = await this.scrubPage()) yield bytes
    } catch (error) {
      this.checkOpen()
      if (reopenings === this.reopenings && !this.mustReopen) throw error
      throw new NitroError('Unavailable', 'the disk became full while the state was read')
    }
  }

  /** Runs between two writes, when the database and the checksums agree. Returns 0 after the last record. */
  private scrubPage(): Promise<number> {
    return this.enqueue(async () => {
      this.checkOpen()
      if (this.failed !== undefined) throw this.failed.error
      let page: readonly KvRecord[] = []
      for await (page of this.kv.pages({ gte: fromLatin1(this.checksums.cursor) })) break
      const wrong = this.checksums.scan(page)
      if (wrong !== undefined) throw this.damaged(wrong)
      return page.reduce((sum, [key, value]) => sum + key.length + value.length, 0)
    })
  }

  /** As {@link scrubRecords}, for the long values that exist now. Each is read from the disk, unless it is gone by its turn. */
  async *scrubValues(): AsyncGenerator<number, void> {
    for (const key of [...this.locations.keys()]) {
      const location = this.locations.get(key)
      if (location === undefined) continue
      try {
        await this.scrubValue(location)
      } catch (error) {
        this.checkOpen()
        // A file is shortened or removed only after its values have moved.
        if (this.locations.get(key) === location) throw error
      }
      yield location.length
    }
  }

  private async scrubValue(location: ValueLocation): Promise<void> {
    const { offset, length } = location
    const file = location.file.number
    const value = await readFromDisk(this.ports.files, this.pathOf(file), offset, length).catch((error: unknown) => {
      throw isNitroError(error, 'DataCorrupt') ? this.damaged(`file ${file} of its values: ${error.message}`) : error
    })
    if (value === undefined) throw this.damaged(`file ${file} of its values is not there`)
    this.checkValue({ ...location, file }, value)
  }

  /** Removes the files that no record refers to. To be called only when all records were read and accepted. */
  removeOrphanFiles(): Promise<void> {
    return this.enqueue(async () => {
      for (const name of await this.ports.files.list(this.path)) {
        const number = fileNumber(name)
        if (number !== undefined && !this.files.has(number)) await this.ports.files.remove(`${this.path}/${name}`)
      }
    })
  }

  async close(): Promise<void> {
    await this.enqueue(async () => {
      if (this.isClosed) return
      this.isClosed = true
      for (const { handle } of this.files.values()) await handle.close()
    })
    await this.kv.close()
  }

  /** Runs writes one after the other, because each write begins at the end that the last one has left. */
  private enqueue<T>(run: () => Promise<T>): Promise<T> {
    const done = this.writing.then(run)
    this.writing = done.catch(() => undefined)
    return done
  }

  private async write(changes: readonly KvChange[], options: { readonly sync: boolean }): Promise<void> {
    this.checkOpen()
    if (this.failed !== undefined) throw this.failed.error
    const batch = await this.writeValues(changes).catch(async (error: unknown) => {
      // The end of the file is undefined now, so the next values go to a new one.
      this.current = undefined
      if (isNitroError(error, 'DiskFull')) await this.removeUnused()
      throw error
    })
    await this.commit(batch, options)
  }

  private async writeValues(changes: readonly KvChange[]): Promise<StoredBatch> {
    const stored: KvChange[] = []
    const locations: (ValueLocation | undefined)[] = []
    for (const { key, value } of changes) {
      const file =
        value !== undefined && value.length >= this.ports.longValueBytes ? await this.fileForMore() : undefined
      if (value === undefined || file === undefined) {
        locations.push(undefined)
        stored.push({ key, value: value === undefined ? undefined : encodeInline(value) })
      } else {
        const pointer = await this.append(file, value)
        locations.push({ ...pointer, file })
        stored.push({ key, value: encodePointer(pointer) })
      }
    }
    await this.writeGathered()
    // A batch without a sync may reach the disk too, so its values are synced all the same.
    if (this.current?.isSynced === false) {
      await this.sync(this.current)
      this.ports.hook('state:after-values')
    }
    return { stored, locations }
  }

  private async commit(batch: StoredBatch, options: { readonly sync: boolean }): Promise<void> {
    try {
      await this.kv.batch(batch.stored, options)
    } catch (error) {
      this.failed = { batch, error }
      throw error
    }
    this.failed = undefined
    this.isDurable = options.sync
    for (const [at, { key, value }] of batch.stored.entries()) {
      const name = latin1(key)
      this.place(name, batch.locations[at])
      this.checksums.written(name, value)
    }
    await this.removeUnused()
  }

  /**
   * Returns the live values to rewrite with this batch, about as many bytes as the batch has, so that their files can
   * be deleted.
   */
  private moves(changes: readonly KvChange[]): KvChange[] {
    const full = [...this.files.values()].filter((file) => file !== this.current)
    const bytes = changes.reduce((sum, { value }) => sum + (value?.length ?? 0), this.pieceBytes)
    return this.rewritten(valuesToMove(full, this.locations, slackFiles * this.ports.valueFileBytes, bytes))
  }

  /** The changes that write the values of these keys again. */
  private rewritten(keys: readonly string[]): KvChange[] {
    return keys.map(fromLatin1).map((key) => {
      const value = this.getSync(key)
      if (value === undefined) throw this.damaged('the record of a long value is gone')
      return { key, value }
    })
  }

  /** The file for the next value. A full file is made durable before the next file is begun. */
  private async fileForMore(): Promise<ValueFile> {
    const { current } = this
    if (current !== undefined && current.end < this.ports.valueFileBytes) return current
    await this.writeGathered()
    if (current?.isSynced === false) await this.sync(current)
    const number = this.nextNumber++
    const handle = await this.ports.files.open(this.pathOf(number), { create: true })
    await this.ports.files.syncDirectory(this.path)
    const file = { number, handle, end: 0, usedBytes: 0, isSynced: true }
    this.files.set(number, file)
    this.current = file
    return file
  }

  private async append(file: ValueFile, value: Uint8Array): Promise<Pointer> {
    const offset = file.end
    file.isSynced = false
    file.end += value.length
    this.gathered.push(value)
    this.gatheredBytes += value.length
    if (this.gatheredBytes >= this.pieceBytes) await this.writeGathered()
    return { file: file.number, offset, length: value.length, checksum: this.ports.crypto.crc32(value) }
  }

  private async writeGathered(): Promise<void> {
    const { current, gathered, gatheredBytes } = this
    if (current === undefined || gathered.length === 0) return
    this.gathered = []
    this.gatheredBytes = 0
    await current.handle.writeParts(current.end - gatheredBytes, gathered)
  }

  private async sync(file: ValueFile): Promise<void> {
    await file.handle.sync()
    file.isSynced = true
  }

  /** Records the new location of a key's value; undefined if the value is not in a file. */
  private place(key: string, place: ValueLocation | undefined): void {
    const before = this.locations.get(key)
    if (before !== undefined) before.file.usedBytes -= before.length
    if (place === undefined) this.locations.delete(key)
    else {
      this.locations.set(key, place)
      place.file.usedBytes += place.length
    }
  }

  private get mayRemove(): boolean {
    return !this.hasViews && this.isDurable && !this.mustReopen && !this.isClosed
  }

  private async removeUnused(): Promise<void> {
    if (!this.mayRemove) return
    for (const file of this.files.values()) {
      if (file.usedBytes > 0 || file === this.current) continue
      this.files.delete(file.number)
      await file.handle.close()
      await this.ports.files.remove(this.pathOf(file.number))
    }
  }

  /** Records with their values, read in pieces. */
  private async *resolvePointers(
    pages: AsyncIterable<readonly KvRecord[]>,
    isNow: boolean,
  ): AsyncGenerator<readonly KvRecord[]> {
    const { pieceBytes } = this
    let buffer = new Uint8Array(0)
    for await (const page of pages) {
      if (isNow) for (const [key, stored] of page) this.checksums.loaded(latin1(key), stored)
      for (let from = 0, to = 0; from < page.length; from = to) {
        const found: (Uint8Array | Pointer)[] = []
        let bytes = 0
        for (; to < page.length && bytes < pieceBytes; to++) {
          const one = this.decode((page[to] as KvRecord)[1])
          found.push(one)
          bytes += one.length
        }
        if (buffer.length < bytes) buffer = new Uint8Array(2 * bytes)
        yield await this.readPiece(page.slice(from, to), found, buffer, isNow)
      }
    }
  }

  /** Reads adjacent values of a file with one call. `isNow`: the records are the current ones, not those of a snapshot. */
  private async readPiece(
    records: readonly KvRecord[],
    found: readonly (Uint8Array | Pointer)[],
    buffer: Uint8Array,
    isNow: boolean,
  ): Promise<KvRecord[]> {
    const out: KvRecord[] = []
    let used = 0
    while (out.length < found.length) {
      const first = found[out.length] as Uint8Array | Pointer
      if (isBytes(first)) {
        out.push([(records[out.length] as KvRecord)[0], first])
        continue
      }
      this.checkOpen()
      const file = this.files.get(first.file) ?? (await this.openFile(first.file))
      const run = runOf(found, out.length)
      for (const [at, pointer] of run.entries()) {
        this.checkBounds(file, pointer)
        const name = latin1((records[out.length + at] as KvRecord)[0])
        if (isNow && !this.locations.has(name)) this.place(name, { ...pointer, file })
      }
      const last = run.at(-1) as Pointer
      const length = last.offset + last.length - first.offset
      const bytes = await file.handle.read(first.offset, length, buffer.subarray(used))
      used += length
      for (const pointer of run) {
        const start = pointer.offset - first.offset
        const value = this.checkValue(pointer, bytes.subarray(start, start + pointer.length))
        out.push([(records[out.length] as KvRecord)[0], value])
      }
    }
    return out
  }

  /** Opens a file that a record names and that was written before this open. */
  private async openFile(number: number): Promise<ValueFile> {
    let handle: FileHandle
    try {
      handle = await this.ports.files.open(this.pathOf(number))
    } catch (error) {
      if (isNitroError(error, 'NotFound')) throw this.damaged(`file ${number} of its values is not there`, error)
      throw error
    }
    const end = await handle.size()
    const other = this.files.get(number)
    if (other !== undefined || this.isClosed) await handle.close()
    this.checkOpen()
    const file = other ?? { number, handle, end, usedBytes: 0, isSynced: true }
    this.files.set(number, file)
    return file
  }

  private decode(stored: Uint8Array): Uint8Array | Pointer {
    const found = decodeStored(stored)
    if (found === undefined) throw this.damaged('a record is neither a value nor a place')
    return found
  }

  private checkBounds(file: ValueFile, { offset, length }: Pointer): void {
    if (offset + length > file.end) throw this.damaged(`a value lies beyond the end of file ${file.number}`)
  }

  private checkValue({ file, offset, length, checksum }: Pointer, value: Uint8Array): Uint8Array {
    if (value.length === length && this.ports.crypto.crc32(value) === checksum) return value
    throw this.damaged(`the value at ${offset} in file ${file} is not what was written`)
  }

  private checkOpen(): void {
    if (this.isClosed) throw new NitroError('Closed', 'the store is closed')
  }

  private damaged(reason: string, cause?: unknown): NitroError {
    const { path } = this
    return new NitroError('StateDamaged', `state database ${path}: ${reason}`, { details: { path, reason }, cause })
  }

  private pathOf(number: number): string {
    return `${this.path}/values-${String(number).padStart(6, '0')}`
  }
}

/** Returns the pointers from `at` on that are contiguous in one file. */
function runOf(found: readonly (Uint8Array | Pointer)[], at: number): Pointer[] {
  const run: Pointer[] = []
  const { file, offset: from } = found[at] as Pointer
  let offset = from
  for (let next = at; next < found.length; next++) {
    const one = found[next] as Uint8Array | Pointer
    if (isBytes(one) || one.file !== file || one.offset !== offset) break
    run.push(one)
    offset += one.length
  }
  return run
}
