/** Implements the `Files` port, through which all storage code reaches the disk, with node:fs. */
import * as fs from 'node:fs'
import { dirname, resolve as absolute } from 'node:path'
import type { FileHandle, Files, OpenFileOptions } from '../../../base/index.ts'
import { NitroError } from '../../../base/index.ts'
import { absolutePath, hasParentSegment } from './absolute-path.ts'
import type { BlockingThread } from './blocking-thread.ts'
import { retryWhileBusy } from './busy-files.ts'
import { withDescriptors } from './descriptor-shortage.ts'
import { diskError } from './disk-error.ts'
import { spaceOf } from './file-system-space.ts'
import { NodeFileHandle, call, logFiles, workloadAt } from './node-file-handle.ts'
import { runRepeatable, threadPool } from './thread-pool.ts'
import { trackFile } from './track-file.ts'
import { readUncached } from './uncached-read.ts'

/** Renames that a thread has made, but that are still queued in the pool. Their old name must stay unused until they have failed. */
const queuedRenames = new Map<string, Promise<unknown>>()

async function attempt<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await withDescriptors(run)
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
    const flags = access | durably
    const firstFlags = flags | (options.create === true ? O_CREAT | O_EXCL : 0)
    await queuedRenames.get(path)
    let isThere = false
    const descriptor = await attempt('open', path, () =>
      threadPool.run<number>({
        workload: workloadAt(path, 'commits'),
        inPool: () => call((settle) => fs.open(path, isThere ? flags : firstFlags, 0o600, settle)),
        async inThread(thread) {
          // The thread waits for the disk. Opening the file again then needs only the system's cache.
          if (!isThere) await thread.call('openAndClose', path, firstFlags)
          isThere = true
          return fs.openSync(path, flags)
        },
      }),
    )
    return new NodeFileHandle(descriptor, path, flags, options.isLog === true)
  },

  async readFile(path: string): Promise<Uint8Array | undefined> {
    try {
      return await withDescriptors(() =>
        runRepeatable<Uint8Array>(
          workloadAt(path, 'files'),
          () => fs.promises.readFile(path),
          (thread) => thread.call('readFileSync', path),
        ),
      )
    } catch (thrown) {
      const error = diskError(thrown, 'read', path)
      if (error.code === 'NotFound') return undefined
      throw error
    }
  },

  readUncached: (path, offset, length) => attempt('read', path, () => readUncached(path, offset, length)),

  async list(directory: string): Promise<string[]> {
    try {
      const names = await withDescriptors(() =>
        runRepeatable<string[]>(
          workloadAt(directory, 'files'),
          () => fs.promises.readdir(directory),
          (thread) => thread.call('readdirSync', directory),
        ),
      )
      return names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    } catch (thrown) {
      const error = diskError(thrown, 'list', directory)
      if (error.code !== 'NotFound') throw error
      // Making `missing/../x` leads to the files of `x`, so it must not pass for empty before.
      return hasParentSegment(directory) ? nodeFiles.list(absolutePath(directory)) : []
    }
  },

  makeDirectory: (directory) =>
    attempt('make directory', directory, () =>
      makeDirectories(hasParentSegment(directory) ? directory : absolute(directory)),
    ),

  rename: (from, to) => attempt('rename', from, () => retryWhileBusy(() => rename(from, to))),

  remove: (path) =>
    attempt('remove', path, () =>
      retryWhileBusy(() =>
        threadPool.run({
          workload: workloadAt(path, 'files'),
          inPool: () => fs.promises.rm(path, { recursive: true, force: true }),
          inThread: (thread) => thread.call('rmSync', path, { recursive: true, force: true }),
        }),
      ),
    ),

  syncDirectory,

  track: trackFile,

  bootId: () =>
    withDescriptors(() => fs.promises.readFile('/proc/sys/kernel/random/boot_id', 'utf8')).catch(() => undefined),

  async space(directory) {
    const stats = await attempt('measure', directory, () =>
      runRepeatable<fs.StatsFs>(
        workloadAt(directory, 'commits'),
        () => fs.promises.statfs(directory),
        (thread) => thread.call('statfsSync', directory),
      ),
    )
    return spaceOf(directory, stats)
  },

  isPoolFull: () => threadPool.isFull,
  isLeavingPool: () => threadPool.isLeaving,
}

async function rename(from: string, to: string): Promise<void> {
  await queuedRenames.get(to)
  const logFile = [...logFiles].find(({ path }) => path === from)
  const inThread = (thread: BlockingThread): Promise<void> => thread.call('renameSync', from, to)
  // Of the two attempts, exactly one finds the file.
  const takeOver = (thread: BlockingThread, queued: Promise<void>): Promise<void> => {
    const ended = Promise.allSettled([queued]).then(() => queuedRenames.delete(from))
    queuedRenames.set(from, ended)
    logFile?.keepOpenUntil(ended)
    return inThread(thread).catch(() => queued)
  }
  const inPool = (): Promise<void> => fs.promises.rename(from, to)
  await threadPool.run({ workload: workloadAt(from, 'commits'), inPool, inThread, takeOver: logFile && takeOver })
  if (logFile !== undefined) logFile.path = to
}

/**
 * Makes a directory durably, after its missing parents. Node's own `recursive` never ends on some releases if the system finds a
 * parent directory and still answers that there is none, as it does in /proc.
 */
async function makeDirectories(path: string): Promise<void> {
  if (await isDirectory(path)) return
  // On Windows even a root can be missing.
  if (dirname(path) === path) throw unusable(path, `there is no drive ${path}`)
  await makeDirectories(dirname(path))
  try {
    await fs.promises.mkdir(path, { mode: 0o700 })
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // Another caller has made the directory in the meantime, or the path ends in `..`.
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
  const inPool = async (): Promise<void> => {
    const handle = await fs.promises.open(directory, 'r')
    try {
      // Yarn's Plug'n'Play replaces file handles with ones that cannot sync.
      await call((settle) => fs.fsync(handle.fd, settle))
    } finally {
      await handle.close()
    }
  }
  await attempt('sync directory', directory, () =>
    runRepeatable(workloadAt(directory, 'commits'), inPool, (thread) => thread.call('syncDirectory', directory)),
  )
}
