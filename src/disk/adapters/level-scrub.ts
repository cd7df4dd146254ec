/**
 * Reads the files of an open LevelDB database from the disk and verifies them, without LevelDB: it would answer from its
 * caches, and can abort the process on a damaged table. Nothing is pinned, so a compaction may remove any file meanwhile.
 */
import { NitroError, isNitroError, latin1, messageOf, readFromDisk } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { Manifest, verifyLog, verifyTable } from './level-format.ts'

/** Yields the number of bytes verified. Throws `StateDamaged`, with `details.isReadable` unless a table is damaged. */
export async function* scrubLevel(files: Files, path: string): AsyncGenerator<number, void> {
  const database = new LevelFiles(files, path)
  const { tables, logNumber } = yield* database.manifest()
  const missing: number[] = []
  for (const [number, size] of tables) {
    const name = fileName(number, 'ldb')
    const table = await database.read(name, size)
    if (table === undefined) missing.push(number)
    else yield* database.verify(name, verifyTable(table))
  }
  const hasLog = yield* database.log(fileName(logNumber, 'log'))
  if (missing.length === 0 && hasLog) return
  const now = yield* database.manifest()
  const lost = missing.find((number) => now.tables.has(number))
  if (lost !== undefined) throw database.damaged(fileName(lost, 'ldb'), 'it is gone')
  if (!hasLog && now.logNumber === logNumber) throw database.damaged(fileName(logNumber, 'log'), 'it is gone')
}

function fileName(number: number, extension: string): string {
  return `${String(number).padStart(6, '0')}.${extension}`
}

class LevelFiles {
  private readonly files: Files
  private readonly path: string

  constructor(files: Files, path: string) {
    this.files = files
    this.path = path
  }

  async *manifest(): AsyncGenerator<number, Manifest> {
    const current = await this.read('CURRENT')
    const name = /^(MANIFEST-\d+)\n$/.exec(current === undefined ? '' : latin1(current))?.[1]
    const manifest = new Manifest()
    if (name === undefined || !(yield* this.log(name, (edit) => manifest.apply(edit))))
      throw this.damaged('CURRENT', 'it names no manifest that exists')
    return manifest
  }

  /** Returns whether the file exists. */
  async *log(name: string, take?: (record: Uint8Array) => void): AsyncGenerator<number, boolean> {
    const bytes = await this.read(name)
    if (bytes !== undefined) yield* this.verify(name, verifyLog(bytes, take))
    return bytes !== undefined
  }

  /** The first `length` bytes of a file, by default all; undefined if there is no such file. */
  async read(name: string, length?: number): Promise<Uint8Array | undefined> {
    try {
      return await readFromDisk(this.files, `${this.path}/${name}`, 0, length)
    } catch (error) {
      throw isNitroError(error, 'DataCorrupt') ? this.damaged(name, error.message) : error
    }
  }

  *verify(name: string, steps: Generator<number, void>): Generator<number, void> {
    try {
      yield* steps
    } catch (error) {
      throw this.damaged(name, messageOf(error))
    }
  }

  damaged(name: string, what: string): NitroError {
    const { path } = this
    const reason = `file ${name}: ${what}`
    // LevelDB reads all other files only when it opens the database.
    const details = { path, reason, isReadable: !name.endsWith('.ldb') }
    return new NitroError('StateDamaged', `state database ${path}: ${reason}`, { details })
  }
}
