/**
 * Writes finalized BFT blocks to the replicated log, and reads them back for peers that lag. A block is one entry,
 * followed by one entry for each of its batches.
 *
 * No response waits for these writes: a quorum made the block and its batches durable in their vote logs (`notes.ts`)
 * before voting to finalize it. So entries are written periodically.
 *
 *   block   a block with its certificate (`block-proof.ts`), then the first 16 bytes of each batch
 */
import { ByteReader, ByteWriter, NitroError, concatBytes } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, FinalBlock } from '../../../consensus/simplex/index.ts'
import { stampEntry } from '../../../execution/index.ts'
import type { DurableLog } from '../../disk/index.ts'
import { headBytes, viewsAllowed } from './batches.ts'
import type { Batch } from './batches.ts'
import { readBlockProof, writeBlockProof } from '../../proofs/member-history.ts'
import type { BlockProof } from '../../proofs/index.ts'
import type { RecoveryPoint } from './notes.ts'

/** The minimum interval between writes. */
const writeIntervalMs = 50
/** The target size of one response to a peer that lags. */
const answerBytes = 4 << 20
/** The receiver ends the link if a chain has more than 4,096 blocks. */
const answerBlocks = 2_048

/** A final block as stored in the log. */
export interface StoredBlock extends BlockProof {
  /** The first bytes of each batch. */
  readonly heads: readonly Uint8Array[]
}

/** Consecutive blocks with their batches, ending with one that has a finalization. */
export interface History {
  readonly blocks: readonly Block[]
  readonly certificate: Certificate
  /** Further blocks that are not in the log. If there are any, the certificate refers to the last one. */
  readonly tail: readonly Block[]
  readonly batches: readonly Uint8Array[]
}

/** The entries of a final block. */
export function entriesOf(final: FinalBlock, batches: readonly Batch[]): readonly Entry[] {
  const { index, logTime, view: term, wallTime } = final.block
  const writer = new ByteWriter(1024)
  writeBlockProof(writer, final)
  for (const { bytes } of batches) writer.raw(bytes.subarray(0, headBytes))
  const entries: Entry[] = [{ index, term, type: 'block', data: writer.take() }]
  for (const [at, { entry }] of batches.entries()) {
    entries.push({ index: index + 1 + at, term, type: 'normal', data: stampEntry(entry, logTime, wallTime) })
  }
  return entries
}

/** Reads the entry of a block. Throws `MalformedFrame`. */
export function decodeStored(bytes: Uint8Array): StoredBlock {
  const reader = new ByteReader(bytes)
  const proven = readBlockProof(reader)
  const heads = proven.block.batches.map(() => reader.raw(headBytes).slice())
  reader.finish()
  return { ...proven, heads }
}

export interface FinalLogEvents {
  /** Everything up to here is on disk. */
  written(recoveryPoint: RecoveryPoint): void
  failed(error: unknown): void
}

export class FinalLog {
  private readonly log: DurableLog
  private readonly scheduler: Scheduler
  private readonly events: FinalLogEvents
  private waiting: Entry[] = []
  /** The last index that is written or queued for writing. */
  private lastIndex: number
  /** The blocks of the last views, oldest first. */
  private readonly recent: { readonly index: number; readonly view: number }[] = []
  private recoveryPoint: RecoveryPoint | undefined
  private writing: Promise<void> | undefined
  private isScheduled = false
  private isStopped = false

  constructor(log: DurableLog, scheduler: Scheduler, events: FinalLogEvents) {
    this.log = log
    this.lastIndex = log.lastIndex()
    for (let at = this.firstBlock; at <= this.lastIndex; at++) this.note(this.entryAt(at))
    this.scheduler = scheduler
    this.events = events
  }

  /** Adds entries that follow the last ones; those that the log has already are passed over. */
  add(entries: readonly Entry[], recoveryPoint: RecoveryPoint | undefined): void {
    const fresh = entries.filter(({ index }) => index > this.lastIndex)
    this.waiting.push(...fresh)
    for (const entry of fresh) this.note(entry)
    this.lastIndex = Math.max(this.lastIndex, entries.at(-1)?.index ?? 0)
    this.recoveryPoint = recoveryPoint ?? this.recoveryPoint
    this.scheduleWrite()
  }

  private note(entry: Entry | undefined): void {
    if (entry?.type !== 'block') return
    const { recent } = this
    recent.push({ index: entry.index, view: entry.term })
    while ((recent[1]?.view ?? Infinity) < entry.term - viewsAllowed) recent.shift()
  }

  /**
   * Entries after this index must not be compacted: after a state transfer, a peer needs to know which batches were
   * ordered recently.
   */
  get neededFrom(): number {
    return (this.recent[0]?.index ?? Infinity) - 1
  }

  private scheduleWrite(): void {
    if (this.isScheduled || this.writing !== undefined || this.isStopped) return
    this.isScheduled = true
    this.scheduler.after(writeIntervalMs, () => {
      this.isScheduled = false
      this.write()
    })
  }

  private write(): void {
    const { recoveryPoint, waiting } = this
    if (this.isStopped || this.writing !== undefined || (waiting.length === 0 && recoveryPoint === undefined)) return
    this.waiting = []
    this.recoveryPoint = undefined
    this.begin(this.persist(waiting), recoveryPoint)
  }

  /** Tracks `work` as the write in flight. No other write starts until it ends. */
  private begin(work: Promise<void>, recoveryPoint?: RecoveryPoint): void {
    const ended = (): void => {
      if (this.writing === writing) this.writing = undefined
    }
    const writing = work.then(
      () => {
        ended()
        if (this.isStopped) return
        if (recoveryPoint !== undefined) this.events.written(recoveryPoint)
        if (this.waiting.length > 0) this.scheduleWrite()
      },
      (error: unknown) => {
        ended()
        this.events.failed(error)
      },
    )
    this.writing = writing
  }

  /** Returns the stored entries from an index on. Throws `LogDamaged` if the log starts after it. */
  entriesFrom(index: number): readonly Entry[] {
    const { log } = this
    const found = index > log.lastIndex() ? [] : log.entries(index, log.lastIndex() + 1, Number.MAX_SAFE_INTEGER)
    if (typeof found === 'string') throw new NitroError('LogDamaged', `the log begins after entry ${index}`)
    return found
  }

  /** Resolves when everything up to now is on disk. */
  async flush(): Promise<void> {
    while (
      !this.isStopped &&
      (this.writing !== undefined || this.waiting.length > 0 || this.recoveryPoint !== undefined)
    ) {
      await this.writing
      this.write()
    }
  }

  private async persist(entries: readonly Entry[]): Promise<void> {
    const last = entries.at(-1)
    if (last !== undefined)
      await this.log.write({ entries, hardState: { term: last.term, vote: 0, commit: last.index } })
  }

  /** Restarts the log after the index of a state that has replaced this member's. */
  restart(index: number, term: number): void {
    this.waiting = []
    this.recent.length = 0
    this.recoveryPoint = undefined
    this.lastIndex = index
    const before = this.writing ?? Promise.resolve()
    this.begin(before.then(() => this.log.write({ entries: [], snapshot: { index, term } })))
  }

  /** Writes the queued entries, and then stops writing. */
  async stop(): Promise<void> {
    while (this.writing !== undefined) await this.writing
    this.isStopped = true
    const { waiting } = this
    this.waiting = []
    if (this.log.failure === undefined) await this.persist(waiting)
  }

  /**
   * Returns the blocks from an index on, preceded by those of `viewsBefore` earlier views as far as the log has them.
   * Returns undefined if the index is compacted or none of the blocks has a finalization.
   */
  historyFrom(index: number, viewsBefore = 0): History | undefined {
    const { log } = this
    const found = this.blockAt(Math.min(index, log.lastIndex()))
    if (found === undefined) return undefined
    let at = found
    const firstView = (this.entryAt(at)?.term ?? 0) - viewsBefore
    for (let before = this.blockAt(at - 1); before !== undefined; before = this.blockAt(before - 1)) {
      if ((this.entryAt(before)?.term ?? 0) < firstView) break
      at = before
    }
    const blocks: StoredBlock[] = []
    const batches: Uint8Array[][] = []
    for (let bytes = 0, whole = 0; at <= log.lastIndex();) {
      const stored = decodeStored((this.entryAt(at) as Entry).data)
      if (at + stored.heads.length > log.lastIndex()) break
      const own = stored.heads.map((head, i) =>
        concatBytes([head, stampEntry((this.entryAt(at + 1 + i) as Entry).data, 0, 0)]),
      )
      blocks.push(stored)
      batches.push(own)
      for (const one of own) bytes += one.length
      if (stored.certificate !== undefined) whole = blocks.length
      const isFull = bytes > answerBytes || blocks.length >= answerBlocks
      // Stop at the end of an epoch: the receiver must finish it before it can verify the next one.
      if ((isFull && whole > 0) || stored.block.change !== undefined) break
      at = nextIndexOf(stored.block)
    }
    const end = blocks.findLastIndex(({ certificate }) => certificate !== undefined)
    const { certificate, tail = [] } = blocks[end] ?? {}
    if (certificate === undefined) return undefined
    return {
      tail,
      blocks: blocks.slice(0, end + 1).map(({ block }) => block),
      certificate,
      batches: batches.slice(0, end + 1).flat(),
    }
  }

  /**
   * Returns the blocks before an index whose batches may not have expired yet, oldest first, as far as the log has
   * them.
   */
  blocksBefore(index: number): readonly Block[] {
    const blocks: Block[] = []
    if (index > this.log.lastIndex() + 1) return blocks
    for (let at = this.blockAt(index - 1); at !== undefined; at = this.blockAt(at - 1)) {
      const { block } = decodeStored((this.entryAt(at) as Entry).data)
      if (block.view <= (blocks[0] ?? block).view - viewsAllowed) break
      blocks.push(block)
    }
    return blocks.reverse()
  }

  /** The index of the first block entry in the log, or the next index if there is none. */
  get firstBlock(): number {
    let at = this.log.firstIndex()
    while (at <= this.log.lastIndex() && this.entryAt(at)?.type !== 'block') at++
    return at
  }

  /** The last block that begins at an index or before it. */
  private blockAt(index: number): number | undefined {
    for (let at = index; at >= this.log.firstIndex(); at--) if (this.entryAt(at)?.type === 'block') return at
    return undefined
  }

  private entryAt(index: number): Entry | undefined {
    const found = this.log.entries(index, index + 1, Number.MAX_SAFE_INTEGER)
    return typeof found === 'string' ? undefined : found[0]
  }
}
