/**
 * Wraps the disk ports of a data directory, so that its writes are announced to `DiskSpace` and can use the reserve.
 *
 * An operation that fails with `DiskFull` is repeated here only if it syncs nothing. After a failed sync the system may have
 * dropped the data, and LevelDB's log is undefined after any failed write. Such operations get their room beforehand,
 * and if they fail all the same, their callers begin again with a new file or a reopened database.
 */
import { isNitroError } from '../../../base/index.ts'
import type { FileHandle, Files, Kv, KvFactory } from '../../../base/index.ts'
import type { DiskSpace } from './disk-space.ts'

/** Storage appends only to files that it has just created, so the handles of other files are not wrapped. */
export function meteredFiles(files: Files, space: DiskSpace): Files {
  const isInside = (path: string): boolean => path.startsWith(`${space.directory}/`)
  const at = <T>(path: string, run: () => Promise<T>): Promise<T> =>
    isInside(path) ? withReserve(space, 0, run) : run()
  return {
    async open(path, options) {
      if (options?.create !== true || !isInside(path)) return files.open(path, options)
      const file = await withReserve(space, 0, () => files.open(path, options))
      return meteredHandle(file, space, options.durableWrites === true)
    },
    readFile: (path) => files.readFile(path),
    ...(files.readUncached === undefined ? {} : { readUncached: files.readUncached.bind(files) }),
    ...(files.track === undefined ? {} : { track: files.track.bind(files) }),
    list: (directory) => files.list(directory),
    makeDirectory: (directory) => at(directory, () => files.makeDirectory(directory)),
    rename: (from, to) => at(to, () => files.rename(from, to)),
    remove: (path) => at(path, () => files.remove(path)),
    syncDirectory: (directory) => files.syncDirectory(directory),
    retryWithRoom: (failure, again) => space.retryWithRoom(failure, again),
    isPoolFull: () => files.isPoolFull?.() === true,
    isLeavingPool: () => files.isLeavingPool?.() === true,
    bootId: async () => files.bootId?.(),
    async space(directory) {
      if (!isInside(directory)) return files.space?.(directory)
      await space.refresh()
      return space.totalBytes === Infinity
        ? undefined
        : { freeBytes: space.availableBytes, totalBytes: space.totalBytes }
    },
  }
}

function meteredHandle(file: FileHandle, space: DiskSpace, syncsWrites: boolean): FileHandle {
  let size = 0
  const grow = async (end: number, write: () => Promise<void>): Promise<void> => {
    const bytes = end - size
    size = end
    await space.announce(bytes)
    await (syncsWrites ? write() : withReserve(space, bytes, write))
  }
  const writeTo = (end: number, write: () => Promise<void>): Promise<void> => (end > size ? grow(end, write) : write())
  return {
    size: () => file.size(),
    read: (offset, length, room) => file.read(offset, length, room),
    readSync: (offset, length) => file.readSync(offset, length),
    write: (offset, data) => writeTo(offset + data.length, () => file.write(offset, data)),
    // These writes are small and cannot wait for room, so they are not announced.
    ...(file.writeSync === undefined ? {} : { writeSync: file.writeSync.bind(file) }),
    writeParts(offset, parts) {
      const end = parts.reduce((sum, { length }) => sum + length, offset)
      return writeTo(end, () => file.writeParts(offset, parts))
    },
    sync: () => file.sync(),
    truncate: (length) => file.truncate(length),
    close: () => file.close(),
  }
}

/** Runs an operation that is safe to repeat: as it is, then with room for `bytes`, then with the whole reserve. */
async function withReserve<T>(space: DiskSpace, bytes: number, run: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await run()
    } catch (error) {
      if (!isNitroError(error, 'DiskFull') || attempt === 3) throw error
      await (attempt === 1 ? space.makeRoom(bytes) : space.releaseAll())
    }
  }
}

/** The databases get a write buffer that fits into the reserve several times. */
export function meteredKv(factory: KvFactory, space: DiskSpace): KvFactory {
  return {
    async open(path, options) {
      const bufferBytes = Math.floor(space.limits.reserveBytes / 8)
      await space.makeRoom(bufferBytes)
      return meteredStore(await factory.open(path, { ...options, bufferBytes }), space)
    },
  }
}

function meteredStore(kv: Kv, space: DiskSpace): Kv {
  return {
    async batch(changes, options) {
      await space.makeRoom(changes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0))
      await kv.batch(changes, options)
      space.databaseBytes = kv.compaction?.workingBytes ?? 0
    },
    getSync: (key) => kv.getSync(key),
    pages: (range) => kv.pages(range),
    snapshot: () => kv.snapshot(),
    close: () => kv.close(),
    compaction: kv.compaction,
    scrubFiles: kv.scrubFiles,
  }
}
