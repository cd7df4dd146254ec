import type { Line } from '../../../net/gossip/codec.ts'

/**
 * Where a device keeps documents, as a port: a folder in Node, an IndexedDB database in browsers, memory in tests.
 *
 * Several processes or tabs may use one storage at the same time, and none waits for another. Each document has one *record*, which is
 * replaced whole; whose is written last stays. Each opening of a document has a *list* of its changes, to which only its holder writes. The
 * holder is the process that began the list. When it has ended, or has closed the list, another one may take the list over.
 *
 * Names of documents are bytes as latin1. Their length is at most 4,096, and any byte can occur.
 * Errors are NitroErrors: `DiskFull`, `DirectoryUnusable`, `DiskFailed`.
 */
export interface DocumentStorage {
  /** The way to the others that use this storage at the same time, where there is one. */
  readonly line?: Line | undefined
  /** The record of a document as it was written last, whole; undefined if there is none. */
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
   * Takes over the lists of a document that nobody holds. The caller holds them from then on; of several callers each list goes to one. A
   * list may be found some seconds after its holder has ended, but never while its holder lives.
   */
  takeOver(name: string): Promise<readonly ChangeList[]>
  /** The names of documents that have lists that nobody holds and that are not empty. */
  left(): Promise<readonly string[]>
  /** Lets go of all lists. Every other call fails with `Closed` from then on. */
  close(): Promise<void>
}

/** The changes of one opening. Its methods are called one after the other, each when the one before has resolved. */
export interface ChangeList {
  /** What is in the list, oldest first. */
  items(): Promise<readonly Uint8Array[]>
  /** Adds to the end. When it resolves, a crash can't lose the item. A crash before may leave it out, but never a part of it. */
  append(item: Uint8Array): Promise<void>
  /** Replaces everything in the list in one step; with nothing, the list is removed. It can be appended to again. */
  replace(items: readonly Uint8Array[]): Promise<void>
  /** Lets go of the list. What is in it stays, for whoever takes it over. */
  close(): Promise<void>
}
