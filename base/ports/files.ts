/**
 * The port for file access, with only the operations that a write-ahead log needs.
 *
 * Contract (every adapter passes `test/compliance/files.ts`): written data is visible to later reads at once, but is
 * durable only after `sync` of the file; a created, renamed or removed name is durable only after `syncDirectory` of
 * its directory. Errors are NitroErrors: `NotFound`, `DiskFull`, `DirectoryUnusable`, `DiskFailed`.
 */
import { NitroError, isNitroError } from '../errors.ts'

export interface FileHandle {
  /** Bytes in the file. */
  size(): Promise<number>
  /** Up to `length` bytes from `offset`; fewer only at the end of the file. If `room` is long enough, the bytes may be read into it. */
  read(offset: number, length: number, room?: Uint8Array): Promise<Uint8Array>
  /** As `read`, but blocks the caller. For the few reads that can't be asynchronous. */
  readSync(offset: number, length: number): Uint8Array
  /** Writes all of `data` at `offset`, growing the file if needed. The bytes must not change until the call resolves. */
  write(offset: number, data: Uint8Array): Promise<void>
  /** As `write`, but blocks the caller. For small writes that must survive the death of the process. It does not sync. */
  writeSync?(offset: number, data: Uint8Array): void
  /** As `write`, for several pieces that follow each other in the file: one request for all of them. */
  writeParts(offset: number, parts: readonly Uint8Array[]): Promise<void>
  /** Makes all earlier writes durable (fdatasync). After a failure the handle must not be used again. */
  sync(): Promise<void>
  /** Sets the size of the file: cuts it, or extends it with zeros. */
  truncate(size: number): Promise<void>
  /** Afterwards every method fails with `DiskFailed`, this one too. */
  close(): Promise<void>
}

export interface OpenFileOptions {
  /** Create the file; fails if it exists. Without it a missing file is `NotFound`. */
  readonly create?: boolean
  /** The caller only reads, so the file may be write-protected. */
  readonly readOnly?: boolean
  /**
   * Makes every write durable when it resolves, if the system can do that in one step. `sync` must still be called, but then has
   * nothing left to do. For files in which each write is synced anyway.
   */
  readonly durableWrites?: boolean
  /**
   * Commits wait for this file. The caller is its only writer, and runs one operation on it at a time, so the adapter may replace
   * the file by a copy.
   */
  readonly isLog?: boolean
}

/** The room on a disk. */
export interface FileSystemSpace {
  /** Bytes that an unprivileged process can still write. */
  readonly freeBytes: number
  readonly totalBytes: number
  /** Free inodes. */
  readonly freeFiles?: number
  /** The size of a block is unknown, so the bytes may be far fewer. */
  readonly mayBeOverstated?: boolean
}

/** A file system. Paths use `/`. */
export interface Files {
  open(path: string, options?: OpenFileOptions): Promise<FileHandle>
  /** The whole file, or undefined when there is none. */
  readFile(path: string): Promise<Uint8Array | undefined>
  /** As `FileHandle.read`, but from the disk itself where the system allows that, and without filling its cache. */
  readUncached?(path: string, offset: number, length: number): Promise<Uint8Array>
  /** Names in a directory in byte order; empty when it does not exist. */
  list(directory: string): Promise<string[]>
  /** Creates a directory and its parents; nothing happens if it exists. */
  makeDirectory(directory: string): Promise<void>
  /** Replaces `to` atomically. If `from` is a directory, `to` must not exist. */
  rename(from: string, to: string): Promise<void>
  /** Removes a file, or a directory with everything in it; nothing happens if it does not exist. */
  remove(path: string): Promise<void>
  syncDirectory(directory: string): Promise<void>
  /** Measures the disk that holds a directory (statfs). Without this method or its result, the disk counts as unlimited. */
  space?(directory: string): Promise<FileSystemSpace | undefined>
  /**
   * Returns a test of whether `path` still leads to the file that it names now, which the caller keeps open. The test never
   * rejects, and is true if the system cannot tell.
   */
  track?(path: string): () => Promise<boolean>
  /** A text that changes whenever writes that were not synced may have been lost; undefined if the system has none. */
  bootId?(): Promise<string | undefined>
  /** Whether other work fills the process's thread pool, so that the state database is slow whatever the disk does. */
  isPoolFull?(): boolean
  /** Whether writes are just moving out of the full pool, so that their delay says nothing about the disk. */
  isLeavingPool?(): boolean
  /** Repeats an operation that failed with `DiskFull` when there is room, or throws. A member adds this to its own files. */
  retryWithRoom?<T>(failure: unknown, again: () => Promise<T>): Promise<T>
}

/** Runs an operation that can safely begin anew. If it finds the disk of a running member full, it waits for room. */
export function withRoom<T>(files: Files, run: () => Promise<T>): Promise<T> {
  return run().catch((error: unknown) => {
    if (files.retryWithRoom === undefined) throw error
    return files.retryWithRoom(error, run)
  })
}

/**
 * Reads a part of a file, by default all of it, past the system's cache if the port can. Returns undefined if there is no
 * such file. Throws `DataCorrupt` if the disk cannot read the bytes.
 */
export async function readFromDisk(
  files: Files,
  path: string,
  offset = 0,
  length?: number,
): Promise<Uint8Array | undefined> {
  let file: FileHandle | undefined
  try {
    // `open` needs the permission to write, too.
    if (length !== undefined && files.readUncached !== undefined) return await files.readUncached(path, offset, length)
    file = await files.open(path)
    const wanted = length ?? (await file.size()) - offset
    return await (files.readUncached?.(path, offset, wanted) ?? file.read(offset, wanted))
  } catch (error) {
    if (isNitroError(error, 'NotFound')) return undefined
    if (!isNitroError(error) || error.details['errno'] !== 'EIO') throw error
    throw new NitroError('DataCorrupt', `the disk cannot read it (${error.message})`, { cause: error })
  } finally {
    await file?.close()
  }
}

/** Writes a small file so that after a crash it has either the old or the new content, complete. */
export function replaceFile(files: Files, directory: string, name: string, data: Uint8Array): Promise<void> {
  return withRoom(files, () => writeAndRename(files, directory, name, data))
}

async function writeAndRename(files: Files, directory: string, name: string, data: Uint8Array): Promise<void> {
  const temporary = `${directory}/${name}.tmp`
  await files.remove(temporary)
  const file = await files.open(temporary, { create: true })
  try {
    await file.write(0, data)
    await file.sync()
  } finally {
    await file.close()
  }
  await files.rename(temporary, `${directory}/${name}`)
  await files.syncDirectory(directory)
}
