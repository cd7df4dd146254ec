/**
 * Reads the intact entries of a damaged log, for the recovery from a surviving member. A member must never vote with
 * such a log, because acknowledged entries may be missing.
 *
 * Each record holds the checksum of its predecessor, so the readable records form runs without holes. A run that has the
 * last entry of the state, by index and term, continues that state (Raft's log matching property). The witness is not read.
 */
import { equalBytes } from '../../../base/index.ts'
import type { Crypto, Files } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { dataView, sectorBytes } from './bytes.ts'
import { bodyIsIntact, decodeHeader, recordHeaderBytes, recordSize } from './record.ts'
import type { RecordHeader } from './record.ts'
import { decodeSegmentHeader, segmentIncarnation, segmentSequence } from './segment.ts'

type Position = Pick<Entry, 'index' | 'term'>

interface LogLocation {
  readonly files: Files
  readonly crypto: Crypto
  /** The data directory; the log lives in `log/` in it. */
  readonly directory: string
}

export interface SalvagedLog {
  /** The intact entries that follow the state, without a hole. */
  readonly entries: readonly Entry[]
  /** The highest index that their records name as committed. */
  readonly commit: number
  /** The index of the last record with a readable header; 0 if there is none. */
  readonly lastIndex: number
}

/** The incarnation that the newest intact segment names. */
export async function incarnationOfLog({ crypto, directory, files }: LogLocation): Promise<Uint8Array | undefined> {
  for (const path of (await segmentPaths(files, directory)).toReversed()) {
    const incarnation = segmentIncarnation(crypto, (await files.readFile(path)) ?? new Uint8Array())
    if (incarnation !== undefined) return incarnation
  }
  return undefined
}

/** Reads the entries after `state`, and changes nothing. Segments of another incarnation are left out. */
export async function salvageLog(
  { crypto, directory, files }: LogLocation,
  incarnation: Uint8Array,
  state: Position,
): Promise<SalvagedLog> {
  const salvage = new Salvage(state)
  for (const path of await segmentPaths(files, directory)) {
    const bytes = (await files.readFile(path)) ?? new Uint8Array()
    if (!equalBytes(segmentIncarnation(crypto, bytes) ?? incarnation, incarnation)) continue
    const segment = decodeSegmentHeader(crypto, incarnation, bytes)
    if (typeof segment !== 'string') salvage.enter(segment.chain, { index: segment.lastIndex, term: segment.lastTerm })
    const view = dataView(bytes)
    for (let at = sectorBytes; at < bytes.length;) {
      const header = decodeHeader(crypto, bytes, view, at)
      if (header !== undefined) {
        const data = bytes.subarray(at + recordHeaderBytes, at + recordHeaderBytes + header.length)
        salvage.take(header, bodyIsIntact(crypto, bytes, view, at, header) ? data : undefined)
      }
      // Records begin at multiples of eight bytes.
      at += header === undefined ? 8 : recordSize(header.length)
    }
  }
  return salvage
}

async function segmentPaths(files: Files, directory: string): Promise<readonly string[]> {
  const names = await files.list(`${directory}/log`)
  return names.filter((name) => segmentSequence(name) !== undefined).map((name) => `${directory}/log/${name}`)
}

/** Takes records in the order in which they were written. */
class Salvage implements SalvagedLog {
  entries: Entry[] = []
  commit = 0
  lastIndex = 0
  private readonly state: Position
  /** The header checksum of the last record. */
  private chain: number | undefined
  /** Whether the current run has the last entry of the state. */
  private continuesState = false

  constructor(state: Position) {
    this.state = state
  }

  /** A segment's header names the last record before it, which may be lost. */
  enter(chain: number, last: Position): void {
    if (chain !== this.chain) this.restartAt(last)
    this.chain = chain
  }

  /** `data` is undefined if it is damaged. */
  take(header: RecordHeader, data: Uint8Array | undefined): void {
    const { index, kind, term } = header
    if (header.previous !== this.chain) this.continuesState = false
    this.chain = header.checksum
    this.lastIndex = index
    if (kind === 'reset' || index <= this.state.index) return this.restartAt(header)
    const position = index - this.state.index - 1
    if (!this.continuesState || position > this.entries.length) return
    // A later leader may have replaced the entries from here on.
    this.entries.length = position
    if (data === undefined) return
    this.entries.push({ index, term, type: kind, data })
    this.commit = Math.max(this.commit, header.commit)
  }

  private restartAt({ index, term }: Position): void {
    this.continuesState = index === this.state.index && term === this.state.term
    if (index <= this.state.index) this.entries = []
  }
}
