/**
 * Implements the `Files` port, through which all storage code reaches the disk, with node:fs. Callback functions are
 * used on hot paths: they cost less CPU than fs.promises.
 */
import * as fs from 'node:fs'
import { dirname, resolve as absolute } from 'node:path'
import type { ErrorCode, FileHandle, Files, OpenFileOptions } from '../../../base/index.ts'
import { NitroError, isError, messageOf } from '../../../base/index.ts'
import { trackFile } from './track-file.ts'
import { readUncached } from './uncached-read.ts'

const codeOf: Readonly<Record<string, ErrorCode>> = {
  ENOENT: 'NotFound',
  ENOSPC: 'DiskFull',
  EFBIG: 'DiskFull',
  EDQUOT: 'DiskFull',
  EACCES: 'DirectoryUnusable',
  EPERM: 'DirectoryUnusable',
  EROFS: 'DirectoryUnusable',
  ENOTDIR: 'DirectoryUnusable',
  EISDIR: 'DirectoryUnusable',
}

/** A system error as a NitroError: `NotFound`, `DiskFull`, `DirectoryUnusable`, and `DiskFailed` for all others. */
export function diskError(thrown: unknown, operation: string, path: string): NitroError {
  if (thrown instanceof NitroError) return thrown
  const errno = isError(thrown) && 'code' in thrown ? String(thrown.code) : 'unknown'
  return new NitroError(codeOf[errno] ?? 'DiskFailed', `${operation} ${path}: ${messageOf(thrown)}`, {
    details: { operation, path, errno },
    cause: thrown,
  })
}

type Settle<T> = (error: NodeJS.ErrnoException | null, value: T) => void

function call<T>(operation: string, path: string, start: (settle: Settle<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, value) => {
      if (error === null) resolve(value)
      else reject(diskError(error, operation, path))
    })
  })
}

/**
 * An open file. The system gives the number of a closed descriptor to the next file that is opened, so the descriptor must never be used
 * after it is closed: `close` refuses all later operations, and waits for those that have begun.
 */
class NodeFileHandle implements FileHandle {
  private readonly descriptor: number
  private readonly path: string
  /** Whether the system syncs each write itself: that takes one trip to the thread pool instead of two. */
  private readonly writesAreDurable: boolean
  private readonly running = new Set<Promise<unknown>>()
  private isClosed = false
  /** Durable writes do not cover a truncation, so `sync` has work to do while these two differ. */
  private truncations = 0
  private syncedTruncations = 0

  constructor(descriptor: number, path: string, writesAreDurable: boolean) {
    this.descriptor = descriptor
    this.path = path
    this.writesAreDurable = writesAreDurable
  }

  size(): Promise<number> {
    return this.whileOpen('stat', async () => {
      const stats = await call<fs.Stats>('stat', this.path, (settle) => fs.fstat(this.descriptor, settle))
      return stats.size
    })
  }

  read(offset: number, length: number, buffer?: Uint8Array): Promise<Uint8Array> {
    return this.whileOpen('read', async () => {
      const bytes =
        buffer !== undefined && buffer.length >= length ? buffer.subarray(0, length) : new Uint8Array(length)
      let done = 0
      while (done < length) {
        const count = await call<number>('read', this.path, (settle) =>
          fs.read(this.descriptor, bytes, done, length - done, offset + done, settle),
        )
        if (count === 0) break
        done += count
      }
      return bytes.subarray(0, done)
    })
  }

  readSync(offset: number, length: number): Uint8Array {
    this.mustBeOpen('read')
    const bytes = new Uint8Array(length)
    let done = 0
    try {
      while (done < length) {
        const count = fs.readSync(this.descriptor, bytes, done, length - done, offset + done)
        if (count === 0) break
        done += count
      }
    } catch (error) {
      throw diskError(error, 'read', this.path)
    }
    return bytes.subarray(0, done)
  }

  /** The log's write. It makes only one promise, because every entry takes this path. */
  write(offset: number, data: Uint8Array): Promise<void> {
    const written = new Promise<void>((resolve, reject) => {
      this.mustBeOpen('write')
      const writeFrom = (done: number): void =>
        fs.write(this.descriptor, data, done, data.length - done, offset + done, (error, count) => {
          if (error === null && done + count < data.length) return writeFrom(done + count)
          this.running.delete(written)
          if (error === null) resolve()
          else reject(diskError(error, 'write', this.path))
        })
      writeFrom(0)
    })
    if (!this.isClosed) this.running.add(written)
    return written
  }

  writeSync(offset: number, data: Uint8Array): void {
    this.mustBeOpen('write')
    try {
      let done = 0
      while (done < data.length) done += fs.writeSync(this.descriptor, data, done, data.length - done, offset + done)
    } catch (error) {
      throw diskError(error, 'write', this.path)
    }
  }

  writeParts(offset: number, parts: readonly Uint8Array[]): Promise<void> {
    return this.whileOpen('write', async () => {
      let done = 0
      let rest = parts
      while (rest.length > 0) {
        const count = await call<number>('write', this.path, (settle) =>
          fs.writev(this.descriptor, rest, offset + done, settle),
        )
        done += count
        rest = skipBytes(rest, count)
      }
    })
  }

  sync(): Promise<void> {
    const { truncations } = this
    if (this.writesAreDurable && this.syncedTruncations === truncations && !this.isClosed) return Promise.resolve()
    return this.whileOpen('sync', async () => {
      await call('sync', this.path, (settle: Settle<void>) => fs.fdatasync(this.descriptor, settle))
      this.syncedTruncations = truncations
    })
  }

  truncate(size: number): Promise<void> {
    return this.whileOpen('truncate', async () => {
      await call('truncate', this.path, (settle: Settle<void>) => fs.ftruncate(this.descriptor, size, settle))
      this.truncations++
    })
  }

  async close(): Promise<void> {
    this.mustBeOpen('close')
    this.isClosed = true
    await Promise.allSettled(this.running)
    await call('close', this.path, (settle: Settle<void>) =>
      fs.close(this.descriptor, (error) => settle(error ?? null)),
    )
  }

  private async whileOpen<T>(operation: string, run: () => Promise<T>): Promise<T> {
    this.mustBeOpen(operation)
    const result = run()
    this.running.add(result)
    try {
      return await result
    } finally {
      this.running.delete(result)
    }
  }

  private mustBeOpen(operation: string): void {
    if (!this.isClosed) return
    throw diskError(Object.assign(new Error('the file is closed'), { code: 'EBADF' }), operation, this.path)
  }
}

/** The rest of the parts after the first `written` bytes. */
function skipBytes(parts: readonly Uint8Array[], written: number): readonly Uint8Array[] {
  let rest = written
  let at = 0
  for (; at < parts.length && rest >= (parts[at] as Uint8Array).length; at++) rest -= (parts[at] as Uint8Array).length
  const left = parts.slice(at)
  if (rest > 0) left[0] = (left[0] as Uint8Array).subarray(rest)
  return left
}

async function attempt<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (error) {
    throw diskError(error, operation, path)
  }
}

/**
 * The flag that makes the system sync each write; only on Linux. macOS has the flag, too, but leaves the bytes in the drive's cache, as
 * its fsync(2) does. There, libuv's `fdatasync` and `fsync` empty that cache as well (`F_FULLFSYNC`).
 */
function syncWriteFlag(): number {
  return process.platform === 'linux' ? fs.constants.O_DSYNC : 0
}

/** The machine's file system. Relative paths are relative to the working directory. */
export const nodeFiles: Files = {
  async open(path: string, options: OpenFileOptions = {}): Promise<FileHandle> {
    const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants
    const durably = options.durableWrites === true ? syncWriteFlag() : 0
    const access = options.readOnly === true ? O_RDONLY : O_RDWR
    const flags = access | durably | (options.create === true ? O_CREAT | O_EXCL : 0)
    const descriptor = await call<number>('open', path, (settle) => fs.open(path, flags, 0o600, settle))
    return new NodeFileHandle(descriptor, path, durably !== 0)
  },

  async readFile(path: string): Promise<Uint8Array | undefined> {
    try {
      return await fs.promises.readFile(path)
    } catch (thrown) {
      const error = diskError(thrown, 'read', path)
      if (error.code === 'NotFound') return undefined
      throw error
    }
  },

  readUncached: (path, offset, length) => attempt('read', path, () => readUncached(path, offset, length)),

  async list(directory: string): Promise<string[]> {
    try {
      const names = await fs.promises.readdir(directory)
      return names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    } catch (thrown) {
      const error = diskError(thrown, 'list', directory)
      if (error.code === 'NotFound') return []
      throw error
    }
  },

  makeDirectory: (directory) => attempt('make directory', directory, () => makeDirectories(absolute(directory))),

  rename: (from, to) => attempt('rename', from, () => fs.promises.rename(from, to)),

  remove: (path) => attempt('remove', path, () => fs.promises.rm(path, { recursive: true, force: true })),

  syncDirectory,

  track: trackFile,

  bootId: () => fs.promises.readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => undefined),

  async space(directory) {
    const { bavail, blocks, bsize, ffree } = await attempt('measure', directory, () => fs.promises.statfs(directory))
    // A file system without a fixed size, such as ramfs, reports no blocks at all.
    return blocks === 0 ? undefined : { freeBytes: bavail * bsize, totalBytes: blocks * bsize, freeFiles: ffree }
  },
}

/**
 * Makes a directory durably, after its missing parents. Node's own `recursive` never ends on some releases if the system finds a
 * parent directory and still answers that there is none, as it does in /proc.
 */
async function makeDirectories(path: string): Promise<void> {
  if (await isDirectory(path)) return
  await makeDirectories(dirname(path))
  try {
    await fs.promises.mkdir(path, { mode: 0o700 })
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // Another caller has made the directory in the meantime.
    if (code === 'EEXIST' && (await isDirectory(path))) return
    if (code === 'ENOENT' || code === 'EEXIST') throw unusable(path, `no directory can be made at ${path}`, error)
    throw error
  }
  await syncDirectory(dirname(path))
}

/** Whether there is a directory at `path`; false if there is nothing. Throws `DirectoryUnusable` if there is something else. */
async function isDirectory(path: string): Promise<boolean> {
  const found = await fs.promises.stat(path).catch(() => undefined)
  if (found?.isDirectory() === false) throw unusable(path, `${path} is not a directory`)
  return found !== undefined
}

function unusable(path: string, message: string, cause?: unknown): NitroError {
  return new NitroError('DirectoryUnusable', message, { details: { path }, cause })
}

async function syncDirectory(directory: string): Promise<void> {
  // Windows has no way to sync a directory; its renames are journaled
  if (process.platform === 'win32') return
  await attempt('sync directory', directory, async () => {
    const handle = await fs.promises.open(directory, 'r')
    try {
      // Yarn's Plug'n'Play replaces file handles with ones that cannot sync.
      await call('sync directory', directory, (settle: Settle<void>) => fs.fsync(handle.fd, settle))
    } finally {
      await handle.close()
    }
  })
}
