/**
 * Opens and replaces a node's state database. The `state/` directory holds numbered databases and a small checksummed
 * file that names the current one, so that installing a snapshot is one atomic switch.
 *
 *   current      u32 magic, u32 format, u64 number, u32 checksum of all before it
 *   opening      a marker: exists while the current database is opened and verified, and counts the starts that died meanwhile
 *   db-000001/   the databases, with their long values (../values); all but the current one are leftovers and are removed at open
 *   lock/        an empty database that is open as long as the state is: LevelDB's file lock, one process at a time
 *
 * LevelDB can crash the process when it reads a damaged table. The marker turns that into an error, but only after
 * several consecutive starts have crashed: most crashes have other causes, and a power loss must not make all nodes
 * discard their state at once. For the same reason a database is removed only after another has replaced it, however
 * damaged it seems.
 */
import type {
  Crypto,
  Files,
  Kv,
  KvChange,
  KvFactory,
  KvRange,
  KvRecord,
  KvSnapshot,
  Logger,
} from '../../../base/index.ts'
import {
  ByteReader,
  ByteWriter,
  NitroError,
  assert,
  isNitroError,
  messageOf,
  readFromDisk,
  replaceFile,
  silentLogger,
} from '../../../base/index.ts'
import { lockDirectory } from '../lock.ts'
import { openSeparated } from '../values/separated.ts'
import type { SeparatedKv } from '../values/separated.ts'

const pointerName = 'current'
const markerName = 'opening'
const magic = 0x3144534e
/** The format of the state. In format 2, long values are stored in separate files. */
const format = 2

/** The database is considered damaged after this many consecutive starts have crashed while opening it. */
const crashedStartsMax = 3

function databaseName(number: number): string {
  return `db-${String(number).padStart(6, '0')}`
}

function databaseNumber(name: string): number | undefined {
  return /^db-\d{6,}$/.test(name) ? Number(name.slice(3)) : undefined
}

function damaged(directory: string, reason: string, more?: { readonly crashedStarts: number }): NitroError {
  return new NitroError('StateDamaged', `the state in ${directory} can't be used: ${reason}`, {
    details: { directory, reason, ...more },
  })
}

function encodePointer(crypto: Crypto, number: number): Uint8Array {
  const writer = new ByteWriter(24)
  writer.u32(magic)
  writer.u32(format)
  writer.u64(number)
  writer.u32(crypto.crc32(writer.view()))
  return writer.take()
}

function decodePointer(crypto: Crypto, bytes: Uint8Array): number | undefined {
  return formatOf(crypto, bytes) === format ? new ByteReader(bytes, 8).u64() : undefined
}

/** The format that an intact pointer names. */
function formatOf(crypto: Crypto, bytes: Uint8Array): number | undefined {
  if (bytes.length !== 20) return undefined
  const reader = new ByteReader(bytes)
  if (reader.u32() !== magic || new ByteReader(bytes, 16).u32() !== crypto.crc32(bytes.subarray(0, 16)))
    return undefined
  return reader.u32()
}

export interface StateOptions {
  readonly files: Files
  readonly kv: KvFactory
  readonly crypto: Crypto
  readonly logger?: Logger | undefined
  /**
   * Stored values of at least this length go to separate files. A file gets no more values when it has
   * `valueFileBytes`.
   */
  readonly longValueBytes: number
  readonly valueFileBytes: number
  /** The data directory; the state lives in `state/` in it. */
  readonly directory: string
  /** Whether the node's identity says that there must be a state. */
  readonly expected: boolean
  /** Open the state even if earlier starts died while they opened it. For a node that has no peer to get a state from. Default false. */
  readonly ignoreMarker?: boolean | undefined
  /** Called at every durability boundary. */
  readonly hooks?: ((point: string) => void) | undefined
}

/**
 * Opens the current database. Throws `StateDamaged` (details.reason) when the pointer to it is damaged, or missing though a state is
 * expected; when the last three starts died while they opened the database; or when the database itself is damaged. `UnsupportedFormat`
 * for a state of another release. `DirectoryLocked` when another process has the state open; `DiskFull`, `DirectoryUnusable`.
 */
export function openState(options: StateOptions): Promise<StateDirectory> {
  return withLock(options, openLocked)
}

/**
 * Opens an empty database beside the current one, for a node that can't use the current one. The next open removes the new database and
 * opens the current one again, unless a replacement was committed meanwhile. Throws as {@link openState} does.
 */
export function openTemporaryState(options: StateOptions): Promise<StateDirectory> {
  return withLock(options, async (own, lock) => {
    const { files, directory } = own
    const numbers = (await files.list(directory)).map((name) => databaseNumber(name) ?? 0)
    const number = Math.max(0, ...numbers) + 1
    const database = await openDatabase(own, `${directory}/${databaseName(number)}`, { create: true })
    const state = new StateDirectory(own, lock, number, database, 'new')
    state.isTemporary = true
    return state
  })
}

async function withLock(
  options: StateOptions,
  open: (options: StateOptions, lock: Kv) => Promise<StateDirectory>,
): Promise<StateDirectory> {
  const { files, kv } = options
  const directory = `${options.directory}/state`
  await files.makeDirectory(directory)
  const lock = await lockDirectory(files, kv, directory)
  try {
    return await open({ ...options, directory }, lock)
  } catch (error) {
    await lock.close()
    throw error
  }
}

async function openLocked(options: StateOptions, lock: Kv): Promise<StateDirectory> {
  const { files, crypto, directory, expected, logger = silentLogger, hooks: hook = noop } = options
  const names = await files.list(directory)
  const marker = await files.readFile(`${directory}/${markerName}`)
  // An unreadable marker counts as one crashed start.
  const crashedStarts = marker === undefined ? 0 : (decodePointer(crypto, marker) ?? 1)
  if (crashedStarts >= crashedStartsMax && options.ignoreMarker !== true) {
    // If no peer has another state, the next start tries this database again.
    await removeMarker(files, directory)
    throw damaged(directory, `${crashedStarts} starts in a row died while opening it`, { crashedStarts })
  }
  const pointer = await files.readFile(`${directory}/${pointerName}`)
  if (pointer === undefined && expected) throw damaged(directory, 'the pointer to the database is missing')
  const madeFor = pointer === undefined ? format : (formatOf(crypto, pointer) ?? format)
  if (madeFor !== format) {
    const message = `the state in ${directory} has format ${madeFor}, and this release reads format ${format} only`
    throw new NitroError('UnsupportedFormat', message, { details: { directory, format: madeFor } })
  }
  const number = pointer === undefined ? 1 : decodePointer(crypto, pointer)
  if (number === undefined) throw damaged(directory, 'the pointer to the database is damaged')
  for (const name of names) {
    const found = databaseNumber(name)
    if (found === undefined || (found === number && pointer !== undefined)) continue
    logger.info({ database: name }, 'removing a database that never came into use')
    await files.remove(`${directory}/${name}`)
  }
  const path = `${directory}/${databaseName(number)}`
  if (pointer === undefined) {
    const database = await openDatabase(options, path, { create: true })
    hook('state:before-pointer')
    await pointTo(options, database, number)
    hook('state:after-pointer')
    return new StateDirectory(options, lock, number, database, 'new')
  }
  await replaceFile(files, directory, markerName, encodePointer(crypto, crashedStarts + 1))
  hook('state:after-marker')
  try {
    const database = await openDatabase(options, path, { create: false })
    return new StateDirectory(options, lock, number, database, 'existing')
  } catch (error) {
    // other errors are not the database's fault
    if (!isNitroError(error, 'StateDamaged')) await removeMarker(files, directory)
    throw error
  }
}

/** Makes a new database the current one. If that fails, it closes the database, which the pointer may name all the same. */
async function pointTo(
  { files, crypto, directory }: StateOptions,
  database: SeparatedKv,
  number: number,
): Promise<void> {
  try {
    await replaceFile(files, directory, pointerName, encodePointer(crypto, number))
  } catch (error) {
    await database.close().catch(noop)
    throw error
  }
}

function openDatabase(
  { files, kv, crypto, longValueBytes, valueFileBytes, hooks: hook = noop }: StateOptions,
  path: string,
  options: { readonly create: boolean },
): Promise<SeparatedKv> {
  return openSeparated({ files, kv, crypto, longValueBytes, valueFileBytes, hook }, path, options)
}

const noop = (): void => undefined

const closed = (): NitroError => new NitroError('Closed', 'the state was closed')

/** Removes all state of a data directory, so that the next open makes a new one. */
export async function discardState(files: Files, dataDirectory: string): Promise<void> {
  const directory = `${dataDirectory}/state`
  await files.makeDirectory(directory)
  await files.remove(`${directory}/${pointerName}`)
  await files.syncDirectory(directory)
  for (const name of await files.list(directory)) await files.remove(`${directory}/${name}`)
  await files.syncDirectory(directory)
}

async function removeMarker(files: Files, directory: string): Promise<void> {
  await files.remove(`${directory}/${markerName}`)
  await files.syncDirectory(directory)
}

/** The open state of one node. */
export class StateDirectory {
  /** Whether this open made the database. */
  readonly status: 'new' | 'existing'
  /** Whether the open database only stands in for one that {@link openTemporaryState} has set aside. */
  isTemporary = false
  /** Set while writes must not move old records to make room, because one of them is damaged. */
  keepsGarbage = false
  private readonly options: StateOptions
  private readonly hook: (point: string) => void
  private readonly lock: Kv
  private number: number
  private current: SeparatedKv
  private marked: boolean
  /** The replacement that was begun and has not ended. */
  private replacement: Promise<Replacement> | undefined
  private closing = false
  /** The pointer is being checked, and must not be changed. */
  private mending: Promise<unknown> | undefined

  constructor(options: StateOptions, lock: Kv, number: number, current: SeparatedKv, status: 'new' | 'existing') {
    this.options = options
    this.hook = options.hooks ?? noop
    this.lock = lock
    this.number = number
    this.current = current
    this.status = status
    this.marked = status === 'existing'
  }

  /** The current database. A replacement changes it, so do not keep it. */
  get kv(): SeparatedKv {
    return this.current
  }

  /** Records in key order, all by default. The bytes of a page are valid until the next page is asked for. */
  pages(range?: KvRange): AsyncIterable<readonly KvRecord[]> {
    return this.current.pages(range)
  }

  /**
   * To be called when the machine has accepted every record: removes the marker, and the value files that no record
   * refers to.
   */
  async verified(): Promise<void> {
    if (!this.marked) return
    await this.unmark()
    await this.current.removeOrphanFiles()
  }

  private async unmark(): Promise<void> {
    if (!this.marked) return
    await removeMarker(this.options.files, this.options.directory)
    this.marked = false
  }

  /** Applies all changes in one durable batch. */
  async write(changes: readonly KvChange[]): Promise<void> {
    this.hook('state:before-write')
    await this.current.batch(changes, { sync: true, keepsGarbage: this.keepsGarbage })
    this.hook('state:after-write')
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    return this.current.getSync(key)
  }

  /** A view that later writes do not change. It must be closed; a replacement ends it. */
  snapshot(): KvSnapshot {
    return this.current.snapshot()
  }

  /** Reads the pointer to the database from the disk, and writes it again if it is damaged. Returns whether it did. */
  mendPointer(): Promise<boolean> {
    if (this.replacement !== undefined || this.isTemporary) return Promise.resolve(false)
    const mended = this.rewriteWrongPointer()
    this.mending = mended.catch(noop).then(() => (this.mending = undefined))
    return mended
  }

  private async rewriteWrongPointer(): Promise<boolean> {
    const { files, crypto, directory } = this.options
    const pointer = await readFromDisk(files, `${directory}/${pointerName}`).catch((error: unknown) => {
      if (!isNitroError(error, 'DataCorrupt')) throw error
    })
    if (pointer !== undefined && decodePointer(crypto, pointer) === this.number) return false
    await replaceFile(files, directory, pointerName, encodePointer(crypto, this.number))
    return true
  }

  /** Starts a new database beside the current one; one at a time. Throws `Closed` after {@link close}. */
  beginReplacement(): Promise<Replacement> {
    return this.begin(() => this.makeReplacement())
  }

  /**
   * Opens the database that was set aside, as a replacement whose files stay if it is dropped. Read all its records
   * before committing it. Throws `StateDamaged`, `Closed`.
   */
  reopenSetAside(): Promise<Replacement> {
    return this.begin(async () => {
      const { files, crypto, directory } = this.options
      const pointer = await files.readFile(`${directory}/${pointerName}`)
      const number = pointer && decodePointer(crypto, pointer)
      if (number === undefined || number >= this.number) throw damaged(directory, 'the database or its pointer is lost')
      // If this attempt dies too, the next start asks the peers first.
      this.marked = true
      await replaceFile(files, directory, markerName, encodePointer(crypto, crashedStartsMax))
      try {
        const database = await openDatabase(this.options, `${directory}/${databaseName(number)}`, { create: false })
        return new Replacement(database, this.hook, (chosen) => this.endReopening(database, number, chosen))
      } catch (error) {
        await this.unmark()
        throw error
      }
    })
  }

  private async endReopening(database: SeparatedKv, number: number, chosen: boolean): Promise<void> {
    try {
      if (chosen) {
        await database.removeOrphanFiles()
        return await this.endReplacement(database, number, true)
      }
      await database.close()
      await this.unmark()
    } finally {
      this.replacement = undefined
    }
  }

  private async begin(open: () => Promise<Replacement>): Promise<Replacement> {
    assert(this.replacement === undefined, 'one replacement at a time')
    if (this.closing) throw closed()
    this.replacement = open()
    try {
      return await this.replacement
    } catch (error) {
      this.replacement = undefined
      throw error
    }
  }

  private async makeReplacement(): Promise<Replacement> {
    const { files, directory } = this.options
    const number = this.number + 1
    const path = `${directory}/${databaseName(number)}`
    await files.remove(path)
    const database = await openDatabase(this.options, path, { create: true })
    return new Replacement(database, this.hook, (chosen) => this.endReplacement(database, number, chosen))
  }

  /**
   * Closes the database. A replacement that is being committed is waited for; any other replacement is dropped. The marker is removed even
   * if the state was not verified, since this is no crash.
   */
  async close(): Promise<void> {
    this.closing = true
    try {
      await (await this.replacement)?.settle()
    } catch (error) {
      const { logger = silentLogger } = this.options
      logger.warn({ reason: messageOf(error) }, 'a replacement of the state database failed')
    }
    try {
      await this.current.close()
      await this.unmark()
    } finally {
      await this.lock.close()
    }
  }

  private async endReplacement(database: SeparatedKv, number: number, chosen: boolean): Promise<void> {
    const { files, directory } = this.options
    try {
      if (!chosen) {
        // Closing can fail on a full disk, which is when the room is needed most.
        try {
          await database.close()
        } finally {
          await files.remove(`${directory}/${databaseName(number)}`)
        }
        return
      }
      if (this.mending !== undefined) await this.mending
      this.hook('state:before-pointer')
      await pointTo(this.options, database, number)
      this.hook('state:after-pointer')
      const old = this.current
      this.current = database
      this.number = number
      this.isTemporary = false
      await this.unmark()
      await old.close()
      for (const name of await files.list(directory)) {
        const found = databaseNumber(name)
        if (found !== undefined && found !== number) await files.remove(`${directory}/${name}`)
      }
    } finally {
      this.replacement = undefined
    }
  }
}

/** A database that is being filled to become the current one. */
export class Replacement {
  readonly kv: SeparatedKv
  private readonly hook: (point: string) => void
  private readonly end: (chosen: boolean) => Promise<void>
  private ending: Promise<void> | undefined

  constructor(kv: SeparatedKv, hook: (point: string) => void, end: (chosen: boolean) => Promise<void>) {
    this.kv = kv
    this.hook = hook
    this.end = end
  }

  /** Adds records. Each call is durable when it resolves: LevelDB's sync covers only its newest log file. */
  write(changes: readonly KvChange[]): Promise<void> {
    this.hook('state:before-replacement-write')
    return this.kv.batch(changes, { sync: true })
  }

  /** Makes this the current database by one durable write, and removes the old one. Throws `Closed` when the replacement was dropped. */
  async commit(): Promise<void> {
    if (this.ending !== undefined) throw closed()
    this.ending = this.end(true)
    await this.ending
  }

  /** Drops the replacement. Does nothing after {@link commit}. */
  async abort(): Promise<void> {
    if (this.ending === undefined) await this.settle()
  }

  /** Drops the replacement, or, if it is being committed or dropped already, waits for the end of that. */
  async settle(): Promise<void> {
    this.ending ??= this.end(false)
    await this.ending
  }
}
