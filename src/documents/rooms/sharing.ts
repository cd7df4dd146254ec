/**
 * Decides when a document handle shares its uncommitted changes with peers, and when it commits their changes on their
 * behalf.
 */
import { fraction, hex } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Version } from '../../../crdt/index.ts'
import { spansIn } from '../../../crdt/internal.ts'
import type { ReadOptions } from '../../api/index.ts'
import type { CommitPipeline, PeerSharing } from '../commit-pipeline.ts'
import { countOf, markShared } from '../shared-changes.ts'
import { PeerExchange, lateMs } from './exchange.ts'
import type { ExchangeOwner } from './exchange.ts'
import { CompactionGuard } from './compaction-guard.ts'
import { FutureChanges } from './future-changes.ts'
import { PeerClocks } from './peer-clocks.ts'
import { PeerRefusals } from './peer-refusals.ts'
import type { RelayClient } from './relay-client.ts'

/** A peer gets at least this long to commit its own changes. Otherwise every reader would send them too. */
const forwardMs = 1_000

export class ChangeSharing implements PeerSharing {
  readonly compactionGuard: CompactionGuard
  readonly refusals: PeerRefusals
  readonly hasMesh: boolean
  private readonly pipeline: CommitPipeline
  private readonly exchanges: readonly PeerExchange[]
  private readonly clocks: PeerClocks
  private readonly futureChanges: FutureChanges
  private pollTimer: Timer | undefined
  private forwardTimer: Timer | undefined
  private isPollQueued = false

  constructor(pipeline: CommitPipeline, relays: readonly RelayClient[], hasMesh: boolean) {
    this.hasMesh = hasMesh
    this.pipeline = pipeline
    const id = relays.length === 0 ? '' : hex(pipeline.parts.ports.random.bytes(8))
    const compactionGuard = new CompactionGuard(pipeline)
    this.compactionGuard = compactionGuard
    this.refusals = new PeerRefusals(pipeline, compactionGuard)
    const clocks = new PeerClocks(pipeline, {
      member: () => this.exchanges.find(({ memberEntry }) => memberEntry !== undefined)?.memberEntry,
      send: (seat, report) => this.exchanges.find(({ isMesh }) => isMesh)?.send(seat, { type: 'time', ...report }),
      corrected: () => void futureChanges.restamp().then(() => this.poll()),
      settled: () => this.poll(),
    })
    const futureChanges: FutureChanges = new FutureChanges(pipeline, clocks, compactionGuard)
    this.clocks = clocks
    this.futureChanges = futureChanges
    const owner: ExchangeOwner = {
      compactionGuard,
      clocks,
      futureChanges,
      refusals: this.refusals,
      release: () => this.release(),
      poll: () => this.poll(),
      taken: () => this.taken(),
    }
    this.exchanges = relays.map((relay) => new PeerExchange(pipeline, relay, id, owner))
    for (const exchange of this.exchanges) exchange.start()
    this.poll()
  }

  get isLikely(): boolean {
    return this.hasMesh || this.pipeline.sender.waitedMs >= lateMs
  }

  /** Called for each local change. While the log responds in time, it costs only one timer. */
  changed(): void {
    if (this.isPollQueued) return
    if (!this.exchanges.some((one) => one.isLate)) return this.pollLater()
    this.isPollQueued = true
    this.pipeline.parts.ports.scheduler.endOfTurn(() => this.poll())
  }

  private pollLater(): void {
    if (this.exchanges.length === 0 || this.pipeline.ended !== undefined) return
    this.pollTimer ??= this.pipeline.parts.ports.scheduler.after(lateMs, () => {
      this.pollTimer = undefined
      this.poll()
    })
  }

  private poll(): void {
    const { changes, parts, ended } = this.pipeline
    this.isPollQueued = false
    if (ended !== undefined) return
    if (this.hasMesh) this.clocks.review()
    for (const exchange of this.exchanges) exchange.poll()
    if (changes.hasOwn && parts.ports.network?.isUp() !== false) this.pollLater()
  }

  /**
   * Marks the pending changes as shared. Returns false until the journals have stored that mark, which must survive a
   * crash, and while their timestamps are in doubt.
   */
  private release(): boolean {
    const { changes, copy, parts } = this.pipeline
    const writers = changes.writers().filter(({ replica, shared }) => shared < countOf(copy.doc, replica))
    if (writers.length > 0 && (this.clocks.isUnsure || this.futureChanges.isRestamping)) return false
    const unnoted = writers.flatMap(({ journal }) => (journal?.isNotedShared === false ? journal : []))
    if (unnoted.length > 0) {
      void Promise.all(unnoted.map((journal) => journal.share())).then(() => this.poll())
      return false
    }
    if (parts.journal?.blocksSending === true) {
      void parts.journal.flush().then(() => parts.journal?.isBehind === true || this.poll())
      return false
    }
    for (const writer of writers) markShared(writer, countOf(copy.doc, writer.replica))
    const [first] = changes.all
    // Peers will build on the initial content, so it must be committed even if the document turns out to exist.
    if (first !== undefined) first.isInitial = false
    return true
  }

  private taken(): void {
    const { parts, sender } = this.pipeline
    this.pollLater()
    this.forwardTimer ??= parts.ports.scheduler.after(forwardMs * (1 + fraction(parts.ports.random)), () => {
      this.forwardTimer = undefined
      sender.wake()
    })
  }

  private get hasForeign(): boolean {
    return this.pipeline.changes.writers().some(({ isForeign }) => isForeign)
  }

  private hasNewWriter(updates: readonly Uint8Array[]): boolean {
    return updates.some((update) => spansIn(update).some(({ rid }) => countOf(this.pipeline.copy.doc, rid) === 0))
  }

  /** Whether updates of the log must wait for {@link clear}. */
  holdsBack(updates: readonly Uint8Array[]): boolean {
    return this.hasForeign && this.hasNewWriter(updates)
  }

  /**
   * Resolves to whether the working copy may apply the log's state at a revision. If not, the copy is about to be
   * rebuilt.
   */
  async clear(revision: number, options: ReadOptions): Promise<boolean> {
    if (!this.hasForeign) return true
    await this.compactionGuard.readNow(options)
    return this.compactionGuard.isClear(revision)
  }

  /** Records that these updates were committed by this revision, whichever peer sent them. */
  heard(updates: readonly Uint8Array[], revision: number): void {
    if (this.hasMesh) this.pollLater()
    if (this.hasNewWriter(updates)) this.compactionGuard.newWriter(revision)
    if (!this.pipeline.changes.isShared) return
    const version = new Map<number, number>()
    for (const { rid, seq, length } of updates.flatMap(spansIn))
      version.set(rid, Math.max(seq + length, version.get(rid) ?? 0))
    this.read(version, revision)
  }

  /** Records that this version was committed by this revision. */
  read(version: Version, revision: number): void {
    const { changes } = this.pipeline
    this.pollLater()
    if (!changes.isShared) return
    for (const writer of changes.writers())
      writer.anchored = Math.max(writer.anchored, Math.min(writer.shared, version.get(writer.replica) ?? 0))
    changes.settle(revision)
    this.pipeline.settled()
  }

  close(): void {
    // Closing still sends the changes of the current turn of the event loop.
    for (const exchange of this.exchanges) exchange.close()
    this.clocks.close()
    this.pollTimer?.cancel()
    this.forwardTimer?.cancel()
  }
}
