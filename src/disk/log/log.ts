/**
 * The write-ahead log of a node, which durably stores its entries, term and vote. If acknowledged data is lost, the
 * next open throws `LogDamaged`, provided that a durability mark on disk covers it (see the damage table in the
 * README).
 *
 * Each `write` is one gathered pwrite into a pre-zeroed segment, and one sync. If the term or vote changed, the witness
 * (hard-state file) is synced in parallel. Synced bytes are never overwritten while they are part of the log: when a
 * suffix is replaced, the new entries are appended after it, with lower indexes.
 */
import type { Clock, Crypto, FileHandle, Files, Metrics, Scheduler, Timer } from '../../../base/index.ts'
import { NitroError, assert, isNitroError, messageOf, readFromDisk, withRoom } from '../../../base/index.ts'
import type { Entry, HardState, StorageFault } from '../../../consensus/index.ts'
import { RecordArena, batchSize } from './arena.ts'
import { sectorBytes } from './bytes.ts'
import { NextSegment } from './next-segment.ts'
import type { RecordContext } from './record.ts'
import type { RecoveredLog, SegmentInfo } from './recovery.ts'
import { scrubSegments } from './scrub.ts'
import type { SegmentHeader } from './segment.ts'
import { encodeSegmentHeader, nextSegmentName, segmentName } from './segment.ts'
import type { EntryWindow } from './window.ts'
import { readWitness, witnessName } from './witness.ts'
import type { Witness } from './witness.ts'

export interface LogPorts {
  readonly files: Files
  readonly directory: string
  readonly crypto: Crypto
  readonly scheduler: Scheduler
  readonly clock: Clock
  readonly metrics: Metrics
  readonly hook: (point: string) => void
  readonly incarnation: Uint8Array
  readonly segmentBytes: number
  readonly witnessIntervalMs: number
}

/** One durable write. */
export interface LogBatch {
  /** In index order; the first entry replaces everything in the log from its index on. */
  readonly entries: readonly Entry[]
  readonly hardState?: HardState | undefined
  /** The state up to here is on disk, so the log starts after this position from then on. */
  readonly snapshot?: { readonly index: number; readonly term: number } | undefined
}

interface ActiveSegment extends SegmentInfo {
  readonly file: FileHandle
  readonly capacity: number
  position: number
}

/** An open log. Made by `openLog`. */
export class DurableLog {
  private readonly ports: LogPorts
  private readonly window: EntryWindow
  private readonly witness: Witness
  private state: HardState
  private active: ActiveSegment
  private readonly closedSegments: SegmentInfo[]
  private readonly next: NextSegment
  private readonly arena = new RecordArena()
  /** `number` and `chain`: number and header checksum of the last record written. `durable`: number of the last record synced. */
  private number: number
  private chain: number
  private durable: number
  private writing: LogBatch | undefined
  private closed = false
  private failed: unknown
  private timer: Timer | undefined
  private dropping: Promise<void> = Promise.resolve()

  constructor(ports: LogPorts, recovered: RecoveredLog, file: FileHandle, witness: Witness) {
    this.ports = ports
    this.next = new NextSegment(ports, (error) => this.poison(error))
    this.window = recovered.window
    this.witness = witness
    this.state = recovered.hardState
    this.active = { ...recovered.active, file }
    this.closedSegments = [...recovered.closed]
    this.number = recovered.number
    this.chain = recovered.chain
    this.durable = recovered.number
  }

  /** Term and vote as last written; commit index as last given. */
  get hardState(): HardState {
    return this.state
  }

  /** The reason why the log refuses to work, if it does. Once set, it stays: the process has to stop. */
  get failure(): unknown {
    return this.failed
  }

  /** The batch that is being written. */
  get pendingWrite(): object | undefined {
    return this.writing
  }

  /** The write to the witness that is in flight. */
  get pendingWitnessWrite(): object | undefined {
    return this.witness.pendingWrite
  }

  /** Sum of `entrySize` over the retained entries. */
  get retainedBytes(): number {
    return this.window.bytes
  }

  get retainedEntries(): number {
    return this.window.count
  }

  /** Bytes of the data of a retained entry. */
  dataBytes(index: number): number {
    return this.window.dataBytes(index)
  }

  /** Index of the first retained entry; `lastIndex() + 1` if there is none. */
  firstIndex(): number {
    return this.window.baseIndex + 1
  }

  lastIndex(): number {
    return this.window.lastIndex
  }

  /** The term at an index in [firstIndex - 1, lastIndex]. */
  term(index: number): number | StorageFault {
    return this.window.term(index)
  }

  /** Entries in [lo, hi), as many as fit in `maxBytes` as counted by `entrySize`, but at least one. */
  entries(lo: number, hi: number, maxBytes: number): Entry[] | StorageFault {
    return this.window.slice(lo, hi, maxBytes)
  }

  /**
   * Writes durably; the entries can be read once the call resolves. Only one write at a time. Throws `DiskFull` and `DiskFailed`; after
   * such an error every later call throws the same error.
   */
  async write(batch: LogBatch): Promise<void> {
    this.mustBeUsable()
    assert(this.writing === undefined, 'one durable write at a time')
    const snapshot = this.checkBatch(batch)
    this.writing = batch
    try {
      await this.perform(batch, snapshot)
    } catch (error) {
      this.poison(error)
      throw error
    } finally {
      this.writing = undefined
    }
  }

  /**
   * Takes a hard state in which only the commit index is new. That needs no write of its own: it reaches the disk with the
   * next record or the witness. Returns false if the caller has to use {@link write}.
   */
  advanceCommit(next: HardState): boolean {
    if (this.closed || this.failed !== undefined || this.writing !== undefined) return false
    if (next.term !== this.state.term || next.vote !== this.state.vote) return false
    this.state = next
    this.saveLater()
    return true
  }

  /** Releases the memory reserved for new entries. Call it when the log is idle. */
  rest(): void {
    this.window.releaseSpareMemory()
  }

  /** Forgets entries up to `index`, which must be in the log. A file is removed once it holds nothing that is needed. */
  async compact(index: number): Promise<void> {
    this.mustBeUsable()
    if (index <= this.window.baseIndex) return
    this.window.compact(index)
    await this.dropSegments()
  }

  /** Reads all synced records from the disk and verifies them, yielding the bytes done. Throws `LogDamaged`. */
  scrub(): AsyncIterable<number> {
    const { closedSegments, active, witness } = this
    // A newer segment may not have its name yet.
    const { lastSegment } = witness.facts
    const sequences = [...closedSegments, active].map(({ sequence }) => sequence).filter((one) => one <= lastSegment)
    const isNeeded = (sequence: number): boolean => sequence >= (closedSegments[0] ?? this.active).sequence
    return scrubSegments({ ...this.ports, sequences, lastNumber: this.durable, isNeeded })
  }

  /**
   * Reads the witness from the disk, and writes both slots again if it is damaged. Returns whether it did. Throws
   * `LogDamaged` if that has not helped.
   */
  async mendWitness(): Promise<boolean> {
    if ((await this.witnessDamage()) === undefined) return false
    for (let slot = 0; slot < 2; slot++) {
      this.mustBeUsable()
      await this.witness.save().catch((error: unknown) => this.poison(error))
    }
    const damage = await this.witnessDamage()
    if (damage !== undefined) throw damage
    return true
  }

  /** Finds nothing if a write was in flight, since the read may have seen half of it. */
  private async witnessDamage(): Promise<NitroError | undefined> {
    const { files, directory, crypto, incarnation } = this.ports
    const { busy, sequence } = this.witness
    try {
      readWitness(await readFromDisk(files, `${directory}/${witnessName}`), crypto, incarnation)
      return undefined
    } catch (error) {
      if (!isNitroError(error, 'LogDamaged') && !isNitroError(error, 'DataCorrupt')) throw error
      return busy || this.witness.busy || sequence !== this.witness.sequence ? undefined : error
    }
  }

  /** Writes the witness a last time and closes the files. After a failure, only closes the files. */
  async close(): Promise<void> {
    if (this.closed) return
    assert(this.writing === undefined, 'close during a write')
    this.closed = true
    this.timer?.cancel()
    try {
      await this.dropping.catch(() => undefined)
      if (this.failed === undefined) await this.saveWitness()
    } finally {
      const prepared = await this.next.take()
      await prepared?.file.close().catch(() => undefined)
      await this.active.file.close()
      await this.witness.close()
    }
  }

  /** Returns the batch's snapshot if it changes the log. Asserts everything that consensus guarantees about a batch. */
  private checkBatch({ entries, hardState, snapshot }: LogBatch): LogBatch['snapshot'] {
    const effective = snapshot !== undefined && snapshot.index > this.window.baseIndex ? snapshot : undefined
    const resets = effective !== undefined && this.window.term(effective.index) !== effective.term
    const base = effective?.index ?? this.window.baseIndex
    const last = resets ? base : this.window.lastIndex
    let expected = entries[0]?.index ?? 0
    if (entries.length > 0) assert(expected > base && expected <= last + 1, () => `entry ${expected} leaves a hole`)
    const term = Math.max(hardState?.term ?? this.state.term, snapshot?.term ?? 0)
    for (const entry of entries) {
      assert(entry.index === expected++, () => `entry ${entry.index} out of order`)
      assert(entry.term <= term, () => `entry ${entry.index} of term ${entry.term} in term ${term}`)
    }
    return effective
  }

  private async perform({ entries, hardState }: LogBatch, snapshot: LogBatch['snapshot']): Promise<void> {
    const next = hardStateAfter(hardState ?? this.state, snapshot)
    const isTermOrVoteChanged = next.term !== this.state.term || next.vote !== this.state.vote
    const resets = snapshot !== undefined && this.window.term(snapshot.index) !== snapshot.term
    const startedMs = this.ports.clock.monotonicMs()
    const writesRecords = entries.length > 0 || resets
    // each record must name the last witness known to be synced, so the records are encoded before the next save ends
    const records = writesRecords ? this.append(entries, resets ? snapshot : undefined, next.commit) : undefined
    if (isTermOrVoteChanged) {
      this.notePosition()
      this.witness.update({ term: next.term, vote: next.vote })
      await Promise.all([records, this.witness.save()])
    } else {
      await records
    }
    if (writesRecords || isTermOrVoteChanged) {
      const seconds = (this.ports.clock.monotonicMs() - startedMs) / 1000
      this.ports.metrics.observe('nitrostate_disk_wal_fsync_duration_seconds', seconds)
    }
    this.state = next
    this.durable = this.number
    if (snapshot !== undefined) {
      if (resets) this.window.reset(snapshot.index, snapshot.term)
      else this.window.compact(snapshot.index)
    }
    for (const entry of entries) this.window.put(entry)
    if (snapshot !== undefined) await this.dropSegments()
    else this.saveLater()
  }

  /** Writes one record per entry at the end of the log and syncs. */
  private async append(entries: readonly Entry[], reset: LogBatch['snapshot'], commit: number): Promise<void> {
    const { hook, metrics } = this.ports
    const size = batchSize(entries, reset)
    if (this.active.position + size > this.active.capacity) {
      await this.appendToNext(entries, reset, commit, size)
      return
    }
    const { file, position } = this.active
    const from = position % sectorBytes
    this.encode(entries, reset, commit, from, size)
    hook('wal:before-write')
    await file.write(position, this.arena.bytes.subarray(from, from + size))
    hook('wal:after-write')
    await file.sync()
    this.active.position = position + size
    hook('wal:after-sync')
    metrics.add('nitrostate_disk_wal_bytes_total', size)
    if (this.active.position * 2 > this.active.capacity) this.next.prepare()
  }

  /** Writes the batch to a new segment. The file gets its name only when header and records are synced. */
  private async appendToNext(
    entries: readonly Entry[],
    reset: LogBatch['snapshot'],
    commit: number,
    size: number,
  ): Promise<void> {
    const { hook, files, directory, crypto, incarnation, metrics } = this.ports
    const sequence = this.active.sequence + 1
    const header: Omit<SegmentHeader, 'capacity'> = {
      sequence,
      witnessSequence: this.witness.sequence,
      lastIndex: this.window.lastIndex,
      lastTerm: this.window.lastTerm,
      number: this.number,
      compactedIndex: this.window.baseIndex,
      compactedTerm: this.window.baseTerm,
      chain: this.chain,
    }
    const prepared = await this.next.take()
    this.mustBeUsable()
    const { file, capacity } = await this.next.fit(prepared, sectorBytes + size)
    const place = { sequence, maxIndex: 0, file, capacity, position: sectorBytes + size }
    const full = this.active
    this.closedSegments.push({ sequence: full.sequence, maxIndex: full.maxIndex })
    this.active = place
    this.encode(entries, reset, commit, sectorBytes, size)
    encodeSegmentHeader(crypto, incarnation, { ...header, capacity }, this.arena.bytes)
    hook('wal:before-write')
    await file.write(0, this.arena.bytes.subarray(0, sectorBytes + size))
    hook('wal:after-write')
    await file.sync()
    hook('segment:before-rename')
    await withRoom(files, () =>
      files.rename(`${directory}/${nextSegmentName}`, `${directory}/${segmentName(sequence)}`),
    )
    hook('segment:after-rename')
    await files.syncDirectory(directory)
    hook('wal:after-sync')
    // from here on, a missing file or missing records in it are damage
    const { index, term } = entries.at(-1) ?? (reset as NonNullable<typeof reset>)
    this.witness.update({ lastSegment: sequence, durableNumber: this.number, durableIndex: index, durableTerm: term })
    await this.witness.save()
    await full.file.close()
    metrics.add('nitrostate_disk_wal_bytes_total', size)
  }

  private encode(
    entries: readonly Entry[],
    reset: LogBatch['snapshot'],
    commit: number,
    from: number,
    size: number,
  ): void {
    const context: RecordContext = {
      number: this.number,
      durable: this.durable,
      witnessSequence: this.witness.sequence,
      commit,
      previous: this.chain,
    }
    this.arena.encode(this.ports.crypto, entries, reset, context, from, size)
    this.number = context.number
    this.chain = context.previous
    this.active.maxIndex = Math.max(this.active.maxIndex, reset?.index ?? 0, entries.at(-1)?.index ?? 0)
  }

  /** Removes the oldest segments that hold nothing above the compaction point, after the witness durably says so. */
  private dropSegments(): Promise<void> {
    const kept = this.closedSegments.findIndex((segment) => segment.maxIndex > this.window.baseIndex)
    const count = kept < 0 ? this.closedSegments.length : kept
    if (count === 0) {
      this.saveLater()
      return this.dropping
    }
    const dropped = this.closedSegments.splice(0, count)
    this.dropping = this.dropping.then(() => this.removeSegments(dropped))
    // callers that wait see the error; a caller need not wait
    this.dropping.catch((error: unknown) => this.poison(error))
    return this.dropping
  }

  private async removeSegments(dropped: readonly SegmentInfo[]): Promise<void> {
    const { hook, files, directory } = this.ports
    const last = dropped.at(-1) as SegmentInfo
    this.noteCompaction()
    this.witness.update({ firstSegment: last.sequence + 1 })
    await this.witness.save()
    hook('segment:before-remove')
    await this.next.discard(dropped.map(({ sequence }) => sequence))
    hook('segment:after-remove')
    await files.syncDirectory(directory)
  }

  private noteCompaction(): void {
    this.witness.update({ compactedIndex: this.window.baseIndex, compactedTerm: this.window.baseTerm })
  }

  /** Writes the log's position to the witness within the witness interval. */
  private saveLater(): void {
    if (this.timer !== undefined || this.closed) return
    this.timer = this.ports.scheduler.after(this.ports.witnessIntervalMs, () => {
      this.timer = undefined
      if (this.failed !== undefined) return
      this.saveWitness().catch((error: unknown) => this.poison(error))
    })
  }

  private saveWitness(): Promise<void> {
    this.notePosition()
    this.noteCompaction()
    return this.witness.save()
  }

  private notePosition(): void {
    this.witness.update({
      commit: this.state.commit,
      durableNumber: this.durable,
      durableIndex: this.window.lastIndex,
      durableTerm: this.window.lastTerm,
    })
  }

  private mustBeUsable(): void {
    if (this.closed) throw new NitroError('Closed', 'the log is closed')
    if (this.failed === undefined) return
    if (this.failed instanceof NitroError) throw this.failed
    throw new NitroError('DiskFailed', `the log failed before: ${messageOf(this.failed)}`, { cause: this.failed })
  }

  private poison(error: unknown): void {
    this.failed ??= error
    this.timer?.cancel()
    this.timer = undefined
  }
}

/** Term, vote and commit index after a batch. A snapshot may have a later term than any in which this node has voted. */
function hardStateAfter(state: HardState, snapshot: LogBatch['snapshot']): HardState {
  if (snapshot === undefined) return state
  const commit = Math.max(state.commit, snapshot.index)
  if (snapshot.term > state.term) return { term: snapshot.term, vote: 0, commit }
  return { ...state, commit }
}
