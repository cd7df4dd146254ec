/**
 * The storage format of stream events. A *run* holds events that one command has appended.
 *
 *   run   uint time in ms since 1970, uint count, blob of the events
 *
 * The hash of several runs is the sum of their hashes, each seeded with its first sequence. It can be updated with each
 * append, and is the same whether the runs are in a stream's tail or in a block.
 */
import { ByteReader, addHash, hash128Into } from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'

/** Runs that follow each other. */
export interface Runs {
  /** The sequence of the first event. */
  readonly first: number
  readonly bytes: Uint8Array
}

/** Iterates over runs. Its fields describe the current run. */
export class RunCursor {
  atMs = 0
  first: number
  count = 0
  /** Where the run begins, where its events begin, and where both end. */
  at = 0
  eventsAt = 0
  end = 0
  private readonly reader: ByteReader

  constructor({ first, bytes }: Runs) {
    this.first = first
    this.reader = new ByteReader(bytes)
  }

  /**
   * Advances to the next run. At the end it returns false, and `first` is the sequence after the last event. Throws
   * `MalformedFrame`.
   */
  next(): boolean {
    const { reader } = this
    this.first += this.count
    this.count = 0
    if (reader.remaining === 0) return false
    this.at = reader.at
    this.atMs = reader.uint()
    this.count = reader.uint()
    this.eventsAt = reader.pass(reader.uint())
    this.end = reader.at
    return true
  }
}

const one = new Uint32Array(4)

/** Adds the hash of the run in `bytes[at, end)`, whose first event has this sequence. */
export function addRunHash(sum: Hash128, bytes: Uint8Array, at: number, end: number, first: number): void {
  hash128Into(one, 0, bytes, at, end, first)
  addHash(sum, one)
}

/** Adds the hashes of all runs. Throws `MalformedFrame`. */
export function addRunsHash(sum: Hash128, runs: Runs): void {
  for (const run = new RunCursor(runs); run.next();) addRunHash(sum, runs.bytes, run.at, run.end, run.first)
}
