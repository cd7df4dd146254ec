/**
 * Implements the `Kv` port, the database of a node's state, with classic-level (LevelDB).
 *
 * LevelDB, as it is used here, verifies nothing on reads and may drop damaged records silently; callers check every
 * record (see the port). `createIfMissing` is set only for a first start: with it, a lost CURRENT file would silently
 * become an empty database.
 */
import { realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { ClassicLevel } from 'classic-level'
import type { Kv, KvChange, KvFactory, KvRange, KvRecord, KvSnapshot } from '../../../base/index.ts'
import { NitroError, isError, messageOf } from '../../../base/index.ts'
import { waitForDescriptors } from './descriptor-shortage.ts'
import { LevelCompaction } from './level-compaction.ts'
import type { Compactable } from './level-compaction.ts'
import { scrubLevel } from './level-scrub.ts'
import { diskError } from './disk-error.ts'
import { nodeFiles } from './node-files.ts'

type Level = ClassicLevel<Uint8Array, Uint8Array>
type LevelSnapshot = ReturnType<Level['snapshot']>

/** For a new log, a new table, a table that is read, and the directory. */
const descriptorsToWrite = 4
const descriptorsToOpen = 16

/** After one file that it could not open, LevelDB refuses all writes. Most writes open none, so they are tried in the end. */
function beforeWrite(): Promise<void> {
  return waitForDescriptors(descriptorsToWrite).catch(() => undefined)
}

async function* pagesOf(
  level: Level,
  pageRecords: number,
  range: KvRange = {},
  snapshot?: LevelSnapshot,
): AsyncIterable<KvRecord[]> {
  const iterator = level.iterator({
    ...(range.gte === undefined ? {} : { gte: range.gte }),
    ...(range.lt === undefined ? {} : { lt: range.lt }),
    ...(snapshot === undefined ? {} : { snapshot }),
    highWaterMarkBytes: 1 << 20,
  })
  try {
    for (;;) {
      const page = await iterator.nextv(pageRecords)
      if (page.length === 0) return
      yield page
    }
  } catch (error) {
    throw levelError(error, level.location)
  } finally {
    await iterator.close()
  }
}

/** No key of a state begins with the byte 255. */
const allKeys = [Uint8Array.of(0), Uint8Array.of(255)] as const

function compactable(level: Level): Compactable {
  const fail = (error: unknown): never => {
    throw levelError(error, level.location)
  }
  return {
    valueBytes: (key) => level.getSync(key)?.length ?? 0,
    // Closing waits for a batch or a compaction, but not for the measurement that follows it.
    tableBytes: async () => (level.status === 'open' ? level.approximateSize(...allKeys).catch(fail) : 0),
    async compact() {
      await beforeWrite()
      if (level.status === 'open') await level.compactRange(...allKeys).catch(fail)
    },
  }
}

class LevelKv implements Kv {
  readonly compaction: LevelCompaction
  private readonly level: Level

  private readonly pageRecords: number

  constructor(level: Level, pageRecords: number, bufferBytes: number) {
    this.compaction = new LevelCompaction(compactable(level), bufferBytes)
    this.level = level
    this.pageRecords = pageRecords
  }

  async batch(changes: readonly KvChange[], options: { readonly sync: boolean }): Promise<void> {
    await beforeWrite()
    try {
      this.compaction.beforeBatch(changes)
      // A batch given as a list costs six times as much: each operation is copied, and gets its options one by one.
      const batch = this.level.batch()
      for (const { key, value } of changes) {
        if (value === undefined) batch.del(key)
        else batch.put(key, value)
      }
      await batch.write(options)
      // LevelDB syncs by fsync(2). On macOS that only moves the bytes to the drive's cache; this sync empties the cache.
      if (options.sync && process.platform === 'darwin') await nodeFiles.syncDirectory(this.level.location)
      await this.compaction.afterBatch()
    } catch (error) {
      throw levelError(error, this.level.location, 'write')
    }
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    try {
      return this.level.getSync(key)
    } catch (error) {
      throw levelError(error, this.level.location)
    }
  }

  pages(range?: KvRange): AsyncIterable<readonly KvRecord[]> {
    return pagesOf(this.level, this.pageRecords, range)
  }

  readonly scrubFiles = (): AsyncIterable<number> => scrubLevel(nodeFiles, this.level.location)

  snapshot(): KvSnapshot {
    const snapshot = this.level.snapshot()
    return {
      pages: (range) => pagesOf(this.level, this.pageRecords, range, snapshot),
      close: () => snapshot.close(),
    }
  }

  async close(): Promise<void> {
    await this.level.close()
    inUse.delete(this.level.location)
  }
}

/**
 * The databases that this process has open. LevelDB must not be asked to open one again: while refusing, it opens and
 * closes the lock file, which releases the first opener's file lock. All copies of the package share the set.
 */
const inUse = ((globalThis as Record<symbol, Set<string>>)[Symbol.for('nitrostate.openDatabases')] ??= new Set())

/** Whether this process has the database at a path open. */
export async function isOpenHere(path: string): Promise<boolean> {
  return inUse.has(await canonicalPath(path))
}

/** Loaded lazily, so that an in-memory node avoids thirty files and a native library. */
async function loadLevel(): Promise<typeof ClassicLevel> {
  try {
    return (await import('classic-level')).ClassicLevel
  } catch (cause) {
    const message =
      'a data directory needs the native package classic-level, which could not be loaded. If the application is ' +
      `bundled, mark classic-level as external, and install it beside the bundle. The cause: ${messageOf(cause)}`
    throw new NitroError('DirectoryUnusable', message, { cause })
  }
}

/** Makes a factory that opens LevelDB directories and reads them in pages of at most `pageRecords` records. */
export function levelFactoryOf(pageRecords: number): KvFactory {
  return {
    async open(path, { create, bufferBytes = 4 << 20 }) {
      // If LevelDB cannot open its own log, it silently goes on without the records in it.
      await waitForDescriptors(descriptorsToOpen).catch((error: unknown) => {
        throw diskError(error, 'open', path)
      })
      const Database = await loadLevel()
      const location = await canonicalPath(path)
      if (inUse.has(location)) {
        const details = { path, errno: 'LEVEL_LOCKED', isThisProcess: true }
        throw new NitroError('DirectoryLocked', `state database ${path}: this process has it open`, { details })
      }
      inUse.add(location)
      const level: Level = new Database(location, { keyEncoding: 'view', valueEncoding: 'view' })
      try {
        await level.open({ createIfMissing: create, errorIfExists: create, writeBufferSize: bufferBytes })
      } catch (error) {
        await level.close().catch(() => undefined)
        inUse.delete(location)
        throw levelError(error, path)
      }
      return new LevelKv(level, pageRecords, bufferBytes)
    },
  }
}

export const levelFactory: KvFactory = levelFactoryOf(1000)

/**
 * Within one process, LevelDB refuses a second opener only if the text of the path is the same; its file lock works only between
 * processes. So every spelling of a directory must become the same text, or two nodes in one process would write one log.
 */
async function canonicalPath(path: string): Promise<string> {
  try {
    return join(await realpath(dirname(path)), basename(path))
  } catch {
    return path
  }
}

/**
 * Converts a LevelDB error to a NitroError. The innermost cause has the details, and system errors appear only in its
 * message text. Only what shows that stored bytes are wrong or lost is damage.
 */
export function levelError(thrown: unknown, path: string, operation: 'read' | 'write' = 'read'): NitroError {
  if (thrown instanceof NitroError) return thrown
  let cause = thrown
  while (isError(cause) && isError(cause.cause)) cause = cause.cause
  const message = messageOf(cause)
  const code = isError(cause) && 'code' in cause ? String(cause.code) : ''
  const details = { path, errno: code }
  const fail = (known: NitroError['code']): NitroError =>
    new NitroError(known, `state database ${path}: ${message}`, { details, cause: thrown })
  if (code === 'LEVEL_LOCKED') return fail('DirectoryLocked')
  if (/No space left|File too large|quota exceeded/i.test(message)) return fail('DiskFull')
  if (/Permission denied|Operation not permitted|Read-only file system|Not a directory/i.test(message))
    return fail('DirectoryUnusable')
  if (code.startsWith('E')) return diskError(cause, 'open', path)
  if (/^(?:Corruption|Invalid argument|NotFound): /.test(message)) return fail('StateDamaged')
  // A table that is too short gives "Invalid argument".
  if (/: (?:No such file or directory|Is a directory|Invalid argument)$/.test(message)) return fail('StateDamaged')
  if (/: The system cannot find the (?:file|path)/.test(message)) return fail('StateDamaged')
  const isUnreadable = operation === 'read' && /: (?:Input\/output|I\/O) error$/.test(message)
  return fail(isUnreadable ? 'StateDamaged' : 'DiskFailed')
}
