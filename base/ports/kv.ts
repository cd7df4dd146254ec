/**
 * The port for the ordered key-value database in which a node persists its state.
 *
 * The guarantees are weak because LevelDB's are. A synced batch is durable and atomic unless the disk is damaged.
 * Damage may appear as a missing record, a wrong value, an error or a crash of the process, so callers verify every
 * record. Keys are in byte order.
 */

/** One change of a batch; `value` undefined deletes. */
export interface KvChange {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
}

/** A range of keys: `gte <= key < lt`. */
export interface KvRange {
  readonly gte?: Uint8Array
  readonly lt?: Uint8Array
}

export type KvRecord = readonly [key: Uint8Array, value: Uint8Array]

/** Records that can be read in pages. */
export interface KvView {
  /** Records in key order, in pages of bounded size. The bytes of a page are valid until the next page is asked for. */
  pages(range?: KvRange): AsyncIterable<readonly KvRecord[]>
}

/** A consistent view that later writes do not change; must be closed. */
export interface KvSnapshot extends KvView {
  close(): Promise<void>
}

/** The compaction of a store in which deleted records keep their room until its files are rewritten. */
export interface KvCompaction {
  /** About how much free room a compaction needs while it runs, also one that the store starts by itself. */
  readonly workingBytes: number
  /** Whether enough was deleted that {@link run} is worth its cost. */
  readonly isDue: boolean
  /** Gives the room of deleted records back. Reads and writes go on meanwhile. */
  run(): Promise<void>
}

export interface Kv extends KvView {
  /**
   * Applies all changes atomically; with `sync`, durably before the call resolves. The store does not use the bytes after that, so
   * their memory may be used again.
   */
  batch(changes: readonly KvChange[], options: { readonly sync: boolean }): Promise<void>
  getSync(key: Uint8Array): Uint8Array | undefined
  snapshot(): KvSnapshot
  close(): Promise<void>
  readonly compaction?: KvCompaction | undefined
  /** Reads the store's own files from the disk and verifies them, yielding the bytes done. Throws `StateDamaged`. */
  readonly scrubFiles?: (() => AsyncIterable<number>) | undefined
}

export interface KvFactory {
  /**
   * Opens the store at `path`. With `create`, the store must not exist yet; without `create`, it must exist.
   * Throws `DirectoryLocked` if another process has it open, `StateDamaged` if it is damaged or missing,
   * and `DiskFull`, `DirectoryUnusable` or `DiskFailed` for errors of the system. `bufferBytes` suggests a size for the store's write buffer.
   */
  open(path: string, options: { readonly create: boolean; readonly bufferBytes?: number }): Promise<Kv>
}
