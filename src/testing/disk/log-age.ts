/**
 * Tracks which sectors of a simulated node's log are old enough for fault injection: they were synced, and then the
 * witness (the hard-state file) was saved twice. Newer data, which the witness does not cover yet, could be lost
 * without the node being able to notice.
 */
import type { FileHandle } from '../../../base/index.ts'
import { isLogFile } from './damage.ts'

const sectorBytes = 512
const savesNeeded = 2

const isWitness = (path: string): boolean => path.endsWith('/log/witness')

interface Sectors {
  /** How many saves of the witness had begun when each sector was synced. */
  readonly synced: Map<number, number>
  /** The sectors that were written since the last sync. */
  readonly fresh: Set<number>
}

/** Keeps the age of every sector of the log's files. */
export class LogAge {
  private readonly files = new Map<string, Sectors>()
  private savesBegun = 0
  private savesDone = 0

  /** Whether a sector may be damaged. */
  aged(path: string, sector: number): boolean {
    if (!isLogFile(path) || isWitness(path)) return true
    const at = this.files.get(path)?.synced.get(sector)
    return at !== undefined && at + savesNeeded <= this.savesDone
  }

  renamed(from: string, to: string): void {
    const sectors = this.files.get(from)
    this.files.delete(from)
    if (sectors !== undefined) this.files.set(to, sectors)
  }

  /** Wraps a file handle, to note all writes and syncs. */
  watch(path: string, handle: FileHandle, created: boolean): FileHandle {
    if (!isLogFile(path)) return handle
    if (isWitness(path)) return this.watchWitness(handle)
    const known = created ? undefined : this.files.get(path)
    const sectors = known ?? { synced: new Map<number, number>(), fresh: new Set<number>() }
    const { fresh, synced } = sectors
    this.files.set(path, sectors)
    return {
      ...bound(handle),
      write: (offset, data) => {
        const last = Math.floor((offset + data.length - 1) / sectorBytes)
        for (let at = Math.floor(offset / sectorBytes); at <= last; at++) {
          fresh.add(at)
          synced.delete(at)
        }
        return handle.write(offset, data)
      },
      sync: async () => {
        await handle.sync()
        for (const sector of fresh) synced.set(sector, this.savesBegun)
        fresh.clear()
      },
    }
  }

  private watchWitness(handle: FileHandle): FileHandle {
    return {
      ...bound(handle),
      write: (offset, data) => {
        this.savesBegun++
        return handle.write(offset, data)
      },
      sync: async () => {
        const begun = this.savesBegun
        await handle.sync()
        this.savesDone = begun
      },
    }
  }
}

/** All methods of a handle as an object, so that some of them can be replaced. */
function bound(handle: FileHandle): FileHandle {
  return {
    size: () => handle.size(),
    read: (offset, length, room) => handle.read(offset, length, room),
    readSync: (offset, length) => handle.readSync(offset, length),
    write: (offset, data) => handle.write(offset, data),
    writeParts: (offset, parts) => handle.writeParts(offset, parts),
    sync: () => handle.sync(),
    truncate: (size) => handle.truncate(size),
    close: () => handle.close(),
  }
}
