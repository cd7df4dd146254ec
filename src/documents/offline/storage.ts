import type { RelayConnection } from '../../../net/gossip/codec.ts'

/**
 * The interface to a device's local storage for documents: a directory in Node, an IndexedDB database in browsers,
 * memory in tests.
 *
 * Several processes or tabs may use one storage concurrently without blocking each other. Each document has one
 * *record*, which is replaced as a whole; the last write wins. Each document handle has a *list* of its changes, to
 * which only its holder writes. The holder is the process that began the list. Once it has exited or closed the list,
 * another process may take the list over.
 *
 * Document names are bytes as latin1. They are at most 4,096 bytes long and may contain any byte. Errors are
 * NitroErrors: `DiskFull`, `DirectoryUnusable`, `DiskFailed`.
 */
export interface DocumentStorage {
  /** A connection to the other processes or tabs that use this storage, where one is available. */
  readonly line?: RelayConnection | undefined
  /**
   * Only for storage that can be evicted: resolves to whether it is protected from that, after a request if `mayAsk`.
   * Never rejects.
   */
  isPersistent?(mayAsk: boolean): Promise<boolean>
  /** Returns the last complete record of a document; undefined if there is none. */
  read(name: string): Promise<Uint8Array | undefined>
  /** Replaces the record. After a crash there is the old one or the new one. */
  write(name: string, record: Uint8Array): Promise<void>
  /** Removes the record, but no lists; nothing happens if there is none. */
  remove(name: string): Promise<void>
  /** The names that begin with `prefix` and have a record, in the order of their bytes. */
  names(prefix: string): Promise<readonly string[]>
  /** Begins an empty list, held by the caller. Nothing has to be stored before the first change. */
  begin(name: string): Promise<ChangeList>
  /**
   * Takes over a document's lists that have no holder. With concurrent callers, each list goes to exactly one. A list
   * may become available some seconds after its holder has exited, but never while the holder is alive.
   */
  takeOver(name: string): Promise<readonly ChangeList[]>
  /**
   * Returns the items of each list of a document, whoever holds it. Without this method, the record keeps earlier
   * histories for only seconds, even if a list needs one.
   */
  peek?(name: string): Promise<readonly (readonly Uint8Array[])[]>
  /** Returns the names of documents that have a non-empty list without a holder. */
  left(): Promise<readonly string[]>
  /** Releases all lists. Every other call fails with `Closed` from then on. */
  close(): Promise<void>
}

/** The stored changes of one document handle. Calls never overlap: each is made after the previous one has resolved. */
export interface ChangeList {
  /** Whether stored items of a list that was taken over are unreadable. {@link items} returns the ones before them. */
  readonly isDamaged?: boolean
  /** Returns all items, oldest first. */
  items(): Promise<readonly Uint8Array[]>
  /** Appends an item atomically. It is durable when the promise resolves. */
  append(item: Uint8Array): Promise<void>
  /** Replaces all items atomically. An empty array removes the list, which can still be appended to. */
  replace(items: readonly Uint8Array[]): Promise<void>
  /** Releases the list. Its items stay for the next holder. */
  close(): Promise<void>
}
