/**
 * Reads the write-ahead log at startup. The result is either everything that was acknowledged or `LogDamaged`, never
 * something in between.
 *
 * Records are read in order, and each holds the checksum of its predecessor. At the first invalid record:
 *
 * - If only zeros follow, the log ends here.
 * - If a whole sector of the record was never written, the host crashed while writing it. The record was then never
 *   acknowledged, and it is discarded with everything after it, unless a durability mark shows that it was synced.
 * - Otherwise the record was damaged later.
 *
 * The durability marks are the witness (hard-state file) and the `durable` field of every readable record, including
 * records after the invalid one.
 */
import { emptyBytes } from '../../../base/index.ts'
import type { Crypto, Files } from '../../../base/index.ts'
import type { HardState } from '../../../consensus/index.ts'
import { dataView, isZero, sectorBytes } from './bytes.ts'
import { damaged } from './damage.ts'
import { bodyIsIntact, decodeHeader, isTorn, recordHeaderBytes, recordSize } from './record.ts'
import type { RecordHeader } from './record.ts'
import type { SegmentHeader } from './segment.ts'
import {
  copyPrefix,
  decodeSegmentHeader,
  firstChain,
  nextSegmentName,
  segmentName,
  segmentSequence,
} from './segment.ts'
import { EntryWindow } from './window.ts'
import type { WitnessState } from './witness.ts'
import { readWitness, witnessName } from './witness.ts'

/** One segment of an open log. */
export interface SegmentInfo {
  readonly sequence: number
  /** Highest index of any record in the segment; the segment may be removed once that index is compacted. */
  maxIndex: number
}

export interface RecoveredLog {
  readonly hardState: HardState
  readonly window: EntryWindow
  /** Header checksum and number of the last record. */
  readonly chain: number
  readonly number: number
  readonly closed: readonly SegmentInfo[]
  readonly active: SegmentInfo & { readonly capacity: number; readonly position: number }
  /** Bytes after `position` that must be zeroed before anything is written, up to this offset. */
  readonly tornEnd: number
  /** The bytes of the active segment from `at` to `position`: they are not known to be on the disk, but may only be in a cache. */
  readonly unsure: { readonly at: number; readonly bytes: Uint8Array }
  readonly witnessSequence: number
  readonly facts: WitnessState
  /** Names of files that are not needed any more. */
  readonly obsolete: readonly string[]
}

/** Of the entries up to `index`, only about the newest `bytes` bytes need to be kept in memory. */
export interface RetentionHint {
  readonly index: number
  readonly bytes: number
}

/** The oldest entries are dropped only when there are this many times the bytes that are needed. */
const slack = 1.25

/** Replays records in order; its fields describe the log up to the last record taken. */
class Replay {
  readonly window: EntryWindow
  readonly facts: WitnessState
  readonly witnessSequence: number
  chain: number
  number = 0
  lastIndex = 0
  lastTerm = 0
  commit: number
  /** Highest record number known to have been synced. */
  durable: number
  /** The term of the last record seen at the witness's compaction point. */
  private compactedTerm: number | undefined
  private readonly terms: { number: number; term: number }[] = []
  private readonly retain: RetentionHint | undefined
  /** Whether the log rewrites entries that `retain` had already dropped here. Then the log must be read again without `retain`. */
  isRewritten = false

  constructor(facts: WitnessState, witnessSequence: number, chain: number, retain: RetentionHint | undefined) {
    this.retain = retain
    this.facts = facts
    this.witnessSequence = witnessSequence
    this.window = new EntryWindow(facts.compactedIndex, facts.compactedTerm)
    this.chain = chain
    this.commit = facts.commit
    this.durable = facts.durableNumber
  }

  /** Begins the next segment, or the first one. */
  enter(header: SegmentHeader, first: boolean, where: string): void {
    if (first) {
      if (header.sequence > 1) {
        this.chain = header.chain
        this.number = header.number
        this.lastIndex = header.lastIndex
        this.lastTerm = header.lastTerm
      }
      if (header.lastIndex > this.facts.compactedIndex) throw damaged('the log does not begin where it should', where)
    }
    if (header.number !== this.number || header.chain !== this.chain || header.lastIndex !== this.lastIndex) {
      throw damaged('records are missing before this segment', where, this.lastIndex)
    }
    this.checkWitness(header.witnessSequence, where)
    this.checkPosition(where)
  }

  /** Applies one valid record. Its data may be overwritten later, unless {@link EntryWindow.own} is called before. */
  take(header: RecordHeader, data: Uint8Array, where: string): void {
    const { index, term, kind } = header
    const { window, retain } = this
    this.isRewritten ||= index <= window.baseIndex && window.baseIndex > this.facts.compactedIndex
    if (header.number !== this.number + 1 || header.previous !== this.chain) {
      throw damaged('a record does not follow its predecessor', where, this.lastIndex)
    }
    this.checkWitness(header.witnessSequence, where)
    if (kind === 'reset') {
      if (index >= this.window.baseIndex) this.window.reset(index, term)
      else this.window.cut(0)
    } else {
      if (index < 1 || index > this.lastIndex + 1) throw damaged('an entry leaves a hole', where, this.lastIndex)
      if (index > this.window.baseIndex) {
        if (index > this.window.lastIndex + 1) throw damaged('an entry leaves a hole', where, this.lastIndex)
        window.put({ index, term, type: kind, data })
        if (retain !== undefined && window.bytes > slack * retain.bytes) window.trim(retain.index, retain.bytes)
      } else {
        this.window.cut(0)
      }
    }
    if (index === this.facts.compactedIndex) this.compactedTerm = term
    this.chain = header.checksum
    this.number = header.number
    this.lastIndex = index
    this.lastTerm = term
    this.commit = Math.max(this.commit, header.commit)
    this.durable = Math.max(this.durable, header.durable)
    if (this.terms.at(-1)?.term !== term) this.terms.push({ number: header.number, term })
    this.checkPosition(where)
  }

  /** Checks the end of the log against every mark. */
  finish(where: string): void {
    if (this.number < this.durable) {
      throw damaged(`records ${this.number + 1} to ${this.durable} were synced and are missing`, where, this.lastIndex)
    }
    const { compactedIndex, compactedTerm, term } = this.facts
    if (this.lastIndex < compactedIndex || this.lastIndex !== this.window.lastIndex) {
      throw damaged('the log ends before its compaction point', where, this.lastIndex)
    }
    if (this.compactedTerm !== undefined && this.compactedTerm !== compactedTerm) {
      throw damaged('the compaction point has another term than its entry', where, this.lastIndex)
    }
    const synced = this.terms.findLast((seen) => seen.number <= this.durable)
    if (synced !== undefined && synced.term > term) {
      throw damaged('the witness is older than synced records', witnessName, this.lastIndex)
    }
  }

  /**
   * Term and vote are those of the witness. If the last record has a later term, it was never acknowledged (`finish` has checked that),
   * so this node has not answered a vote request of that term either: it starts that term without a vote.
   */
  hardState(): HardState {
    const { term, vote } = this.facts
    const commit = Math.min(Math.max(this.commit, this.window.baseIndex), this.window.lastIndex)
    return this.lastTerm > term ? { term: this.lastTerm, vote: 0, commit } : { term, vote, commit }
  }

  private checkWitness(sequence: number, where: string): void {
    if (sequence > this.witnessSequence) throw damaged('the witness has lost its newest write', where, this.lastIndex)
  }

  private checkPosition(where: string): void {
    const { durableNumber, durableIndex, durableTerm } = this.facts
    if (this.number !== durableNumber) return
    if (this.lastIndex !== durableIndex || this.lastTerm !== durableTerm) {
      throw damaged('log and witness disagree', where, this.lastIndex)
    }
  }
}

/** Reads the whole log. Throws `LogDamaged`; changes nothing on disk. */
export async function recover(
  files: Files,
  directory: string,
  crypto: Crypto,
  incarnation: Uint8Array,
  retain?: RetentionHint,
): Promise<RecoveredLog> {
  const witness = readWitness(await files.readFile(`${directory}/${witnessName}`), crypto, incarnation)
  const { facts } = witness
  const names = await files.list(directory)
  const found = names.map(segmentSequence).filter((sequence) => sequence !== undefined)
  const obsolete = found.filter((sequence) => sequence < facts.firstSegment).map(segmentName)
  obsolete.push(...names.filter((name) => name === nextSegmentName || name.startsWith(copyPrefix)))
  const sequences = found.filter((sequence) => sequence >= facts.firstSegment)
  for (let sequence = facts.firstSegment; sequence <= facts.lastSegment; sequence++) {
    if (!sequences.includes(sequence)) throw damaged('a segment is missing', segmentName(sequence))
  }
  const newest = sequences.at(-1) as number
  if (newest > facts.lastSegment + 1) throw damaged('the witness is older than the log', segmentName(newest))

  const replay = new Replay(facts, witness.sequence, firstChain(crypto, incarnation), retain)
  const segments: SegmentInfo[] = []
  let position = 0
  let capacity = 0
  let tornEnd = 0
  let content: Uint8Array = emptyBytes
  let starts: RecordStart[] = []
  for (const sequence of sequences) {
    const name = segmentName(sequence)
    const bytes = await readWhole(files, `${directory}/${name}`, content)
    const header = decodeSegmentHeader(crypto, incarnation, bytes)
    if (typeof header === 'string') throw damaged(header, name)
    if (header.sequence !== sequence) throw damaged(`the segment is number ${header.sequence}`, name)
    if (header.capacity !== bytes.length) {
      throw damaged(`the segment has ${bytes.length} bytes instead of ${header.capacity}`, name)
    }
    replay.enter(header, segments.length === 0, name)
    const segment = { sequence, maxIndex: 0 }
    segments.push(segment)
    starts = []
    position = replayRecords(replay, segment, crypto, bytes, name, starts)
    if (replay.isRewritten) return recover(files, directory, crypto, incarnation)
    replay.window.own()
    capacity = bytes.length
    content = bytes
    if (sequence === newest) tornEnd = endOfTorn(replay, crypto, bytes, position, name)
  }
  replay.finish(segmentName(newest))
  const active = { ...(segments.pop() as SegmentInfo), capacity, position }
  const { window, chain, number } = replay
  const hardState = replay.hardState()
  const unsureAt = unsureFrom(starts, replay.durable, position)
  const unsure = { at: unsureAt, bytes: content.slice(unsureAt, position) }
  return {
    unsure,
    hardState,
    window,
    chain,
    number,
    closed: segments,
    active,
    tornEnd,
    facts,
    obsolete,
    witnessSequence: witness.sequence,
  }
}

/** Reads a whole file, reusing `buffer` if it is large enough. */
async function readWhole(files: Files, path: string, buffer: Uint8Array): Promise<Uint8Array> {
  const file = await files.open(path)
  try {
    return await file.read(0, await file.size(), buffer)
  } finally {
    await file.close()
  }
}

interface RecordStart {
  readonly number: number
  readonly at: number
}

/**
 * The offset in the newest segment from which no mark proves that the records were synced. It is 0, to include the
 * header, if that applies to the first record. Older segments are always synced, because the log moves to a new segment
 * only after a successful sync.
 */
function unsureFrom(starts: readonly RecordStart[], durable: number, position: number): number {
  const first = starts[0]
  if (first === undefined || first.number > durable) return 0
  const unsure = starts.find(({ number }) => number > durable)
  return unsure === undefined ? position : unsure.at - (unsure.at % sectorBytes)
}

/** Takes records up to the first invalid one, and notes their offsets in `starts`; returns the offset of the invalid one. */
function replayRecords(
  replay: Replay,
  segment: SegmentInfo,
  crypto: Crypto,
  bytes: Uint8Array,
  name: string,
  starts: RecordStart[],
): number {
  const view = dataView(bytes)
  let at = 512
  for (;;) {
    const header = decodeHeader(crypto, bytes, view, at)
    if (header === undefined || !bodyIsIntact(crypto, bytes, view, at, header)) return at
    starts.push({ number: header.number, at })
    const start = at + recordHeaderBytes
    replay.take(header, bytes.subarray(start, start + header.length), `${name} at ${at}`)
    segment.maxIndex = Math.max(segment.maxIndex, header.index)
    at += recordSize(header.length)
  }
}

/** Checks the bytes after the last valid record; returns the offset up to which they must be zeroed (`at` if all are zero). */
function endOfTorn(replay: Replay, crypto: Crypto, bytes: Uint8Array, at: number, name: string): number {
  if (isZero(bytes, at, bytes.length)) return at
  const view = dataView(bytes)
  const where = `${name} at ${at}`
  if (!isTorn(bytes, at, decodeHeader(crypto, bytes, view, at))) {
    throw damaged('a record is not what was written', where, replay.lastIndex)
  }
  for (let past = at; past + 8 <= bytes.length; past += 8) {
    const header = decodeHeader(crypto, bytes, view, past)
    if (header === undefined) continue
    if (header.durable > replay.number) {
      throw damaged(`record ${replay.number + 1} was synced and can't be read`, where, replay.lastIndex)
    }
    if (header.witnessSequence > replay.witnessSequence) {
      throw damaged('the witness has lost its newest write', where, replay.lastIndex)
    }
  }
  let end = bytes.length
  while (bytes[end - 1] === 0) end--
  return end
}
