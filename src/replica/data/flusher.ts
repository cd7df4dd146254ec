/**
 * Writes the state machine's changes to the state database in the background. Each flush is one synced batch that
 * covers whole entries and the metadata, and only one runs at a time.
 *
 * `durable` is the position from which a restart would replay; the log is never compacted above it. Snapshots are taken
 * only between two flushes, when the database is exactly at `durable`.
 */
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Clock, Kv, KvChange, KvSnapshot, Metrics, Scheduler, Timer } from '../../../base/index.ts'
import type { Snapshot } from '../../../consensus/index.ts'
import type { Flush, Machine, Rewrite } from '../../../execution/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import { nextTurn, pause } from '../../waiting/index.ts'
import type { Configuration } from '../members/configuration.ts'
import { decodeConfiguration } from '../members/configuration.ts'
import type { ReplicaSizes } from '../ports/ports.ts'

/** A position of the state on disk, with Raft's term and the member table at that position. */
export interface DurablePosition {
  readonly index: number
  readonly term: number
  readonly revision: number
  readonly configuration: Configuration
}

export interface FlusherEvents {
  /** `durable` moved. */
  flushed(): void
  /** The flush that is being written ends the last erasure. */
  erased?(): void
  failed(error: unknown): void
  /** A flush found no room. No other starts until {@link Flusher.repeat} has succeeded. */
  diskFull(error: unknown): void
  /** Whether the machine is between two entries. */
  atBoundary(): boolean
  /** Whether a flush has to wait for the application's work in the thread pool. */
  isPoolFull?(): boolean
  /** What the next flush should rewrite beyond its usual share. */
  rewrite?(): Rewrite | undefined
}

/** Gets every batch that follows a snapshot. Its methods must not throw. */
export interface FlushSubscriber {
  /** The view has just been taken, and the database is still at this position. */
  begin(position: DurablePosition): void
  /** A batch is durable. Its memory is reused after the call. Returns whether further batches are wanted. */
  flushed(changes: readonly KvChange[], position: DurablePosition): boolean
  /** The database was replaced, so no batch follows. */
  end(): void
  /** Whether it holds so many batches that an erasure, which rewrites the whole state, has to wait. */
  readonly isBehind?: boolean
}

interface SealedFlush {
  readonly machine: Machine
  readonly flush: Flush
  readonly position: DurablePosition
}

/** So many times `flushBytes` may gather while the thread pool is full, so that a burst of work does not stop applying. */
const fullPoolFactor = 8
/** A backup gives up after so many looks in a row at an erasure that cannot go on. */
const erasureStall = { pauseMs: 50, looksMax: 200 }

/** Flushes one machine at a time. */
export class Flusher {
  durable: DurablePosition
  private machine: Machine | undefined
  private readonly state: StateDirectory
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly metrics: Metrics
  private readonly sizes: ReplicaSizes
  private readonly events: FlusherEvents
  private timer: Timer | undefined
  private running: Promise<void> | undefined
  /** The flush that found no room. */
  private unwritten: SealedFlush | undefined
  private paused = false
  private readonly subscribers = new Set<FlushSubscriber>()
  private readonly idleCallbacks: ((written: boolean) => void)[] = []
  private decoded: { readonly bytes: Uint8Array; readonly configuration: DurablePosition['configuration'] } | undefined

  constructor(
    machine: Machine | undefined,
    position: DurablePosition,
    state: StateDirectory,
    ports: { readonly clock: Clock; readonly scheduler: Scheduler; readonly metrics: Metrics },
    sizes: ReplicaSizes,
    events: FlusherEvents,
  ) {
    this.machine = machine
    this.state = state
    this.clock = ports.clock
    this.scheduler = ports.scheduler
    this.metrics = ports.metrics
    this.sizes = sizes
    this.events = events
    this.durable = position
  }

  /** The database in use; blocks are read from it. */
  get kv(): Kv {
    return this.state.kv
  }

  /** Call after an entry was applied. Schedules a flush, or starts one if `flushBytes` have accumulated. */
  noteApplied(): void {
    if (this.paused || this.running !== undefined || this.machine === undefined) return
    if (this.machine.overlayBytes >= this.sizes.flushBytes) this.start()
    else this.timer ??= this.scheduler.after(this.sizes.flushIntervalMs, () => this.start())
  }

  /** The flush in flight, unless it waits for the thread pool and so says nothing about the disk. */
  get pendingWrite(): object | undefined {
    return this.waitsForPool ? undefined : this.running
  }

  get waitsForPool(): boolean {
    return this.running !== undefined && this.events.isPoolFull?.() === true
  }

  /** Whether the database may be copied: false while it is being repaired or replaced, or waits for room. */
  get isIntact(): boolean {
    return this.machine !== undefined && !this.paused && this.unwritten === undefined
  }

  /**
   * Whether applying should wait for the disk: one flush is in flight and the next is already full. Sealing processes
   * all accumulated changes, plus twice as many bytes of old blocks, in one turn. Without this backpressure a stalled
   * disk would lead to a long block of the event loop.
   */
  get behind(): boolean {
    if (this.running === undefined) return false
    const flushes = (this.machine?.overlayBytes ?? 0) / this.sizes.flushBytes
    return flushes >= 1 && (flushes >= fullPoolFactor || !this.waitsForPool)
  }

  /** Whether no flush is in flight or scheduled. */
  get isIdle(): boolean {
    return this.running === undefined && this.timer === undefined
  }

  /** Returns whether there are blocks to rewrite. If so, starts a flush for them, unless one is in flight. */
  reclaim(rewrite: Rewrite): boolean {
    if (this.machine?.hasGarbage(rewrite) !== true) return false
    this.start(rewrite)
    return true
  }

  /** Whether the blocks may still hold data that is to be erased. */
  get isErasing(): boolean {
    const erasures = this.machine?.erasures
    return erasures !== undefined && erasures.finished < erasures.requested
  }

  get hasSubscriberBehind(): boolean {
    return [...this.subscribers].some(({ isBehind }) => isBehind === true)
  }

  /**
   * Flushes without a break until the erasures that were applied so far are done. Returns false if the database is being
   * repaired or replaced, or if there is no progress, as on a disk without room.
   */
  async finishErasing(): Promise<boolean> {
    const { machine } = this
    if (machine === undefined) return false
    const wanted = machine.erasures.requested
    for (let looks = 0; machine.erasures.finished < wanted;) {
      if (!this.isIntact || this.machine !== machine || looks === erasureStall.looksMax) return false
      const rewrite = this.events.rewrite?.()
      const step = rewrite !== undefined && this.reclaim(rewrite) ? this.running : undefined
      looks = step !== undefined || this.hasSubscriberBehind ? 0 : looks + 1
      await (step ?? pause(this.scheduler, erasureStall.pauseMs))
    }
    return true
  }

  private start(rewrite?: Rewrite): void {
    this.timer?.cancel()
    this.timer = undefined
    const { machine } = this
    if (!this.isIntact || this.running !== undefined || machine === undefined) return
    if (!this.events.atBoundary()) {
      this.timer = this.scheduler.after(1, () => this.start())
      return
    }
    const wasErasing = this.isErasing
    let flush: Flush | undefined
    try {
      flush = machine.seal(rewrite ?? this.events.rewrite?.(), this.state.keepsGarbage)
    } catch (error) {
      this.failed(error)
      return
    }
    if (wasErasing && !this.isErasing) this.events.erased?.()
    if (flush === undefined) return this.runIdleCallbacks(true)
    this.write({ machine, flush, position: this.positionOf(machine) }).catch((error: unknown) => {
      if (this.unwritten === undefined) this.failed(error)
      else this.events.diskFull(error)
    })
  }

  /** Repeats the flush that found no room, unless the state was given up meanwhile. Throws as the write does. */
  async repeat(): Promise<void> {
    if (this.unwritten !== undefined && !this.paused && this.running === undefined) await this.write(this.unwritten)
  }

  private write(sealed: SealedFlush): Promise<void> {
    const { flush, machine, position } = sealed
    const startedMs = this.clock.monotonicMs()
    const written = this.state.write(flush.changes).then(
      () => {
        this.running = undefined
        this.unwritten = undefined
        this.metrics.observe('nitrostate_disk_flush_duration_seconds', (this.clock.monotonicMs() - startedMs) / 1000)
        for (const one of this.subscribers) if (!one.flushed(flush.changes, position)) this.subscribers.delete(one)
        machine.flushed(flush)
        this.durable = position
        this.runIdleCallbacks(true)
        this.events.flushed()
        if (machine.appliedIndex > position.index) this.noteApplied()
      },
      (error: unknown) => {
        this.running = undefined
        if (isNitroError(error, 'DiskFull')) this.unwritten = sealed
        else this.paused = true
        this.runIdleCallbacks(false)
        throw error
      },
    )
    this.running = written.catch(() => undefined)
    return written
  }

  /** Stops flushing. The state has to be replaced. */
  private failed(error: unknown): void {
    this.paused = true
    this.runIdleCallbacks(false)
    this.events.failed(error)
  }

  private runIdleCallbacks(written: boolean): void {
    for (const run of this.idleCallbacks.splice(0)) run(written)
  }

  /** The snapshot that the core may offer to a follower that needs one. */
  newestSnapshot(): Snapshot | 'snapshotTemporarilyUnavailable' {
    const { index, term, configuration } = this.durable
    if (index === 0 || !this.isIntact) return 'snapshotTemporarilyUnavailable'
    return { meta: { index, term, confState: configuration.confState }, data: emptyBytes }
  }

  /**
   * Returns a view of the database exactly at `durable`, once no flush is in flight. Throws `Unavailable` if the flush
   * in flight fails.
   */
  snapshot(subscriber?: FlushSubscriber): Promise<{ readonly position: DurablePosition; readonly view: KvSnapshot }> {
    return new Promise((resolve, reject) => {
      const take = (written: boolean): void => {
        if (!written) return reject(new NitroError('Unavailable', 'this node could not write its state'))
        resolve({ position: this.durable, view: this.state.snapshot() })
        if (subscriber !== undefined) this.subscribers.add(subscriber)
        subscriber?.begin(this.durable)
      }
      if (this.running === undefined) take(this.unwritten === undefined)
      else this.idleCallbacks.push(take)
    })
  }

  /**
   * Flushes everything applied so far, including a partly applied entry. Returns false if the database is being
   * repaired or replaced, or could not be written, or if an interrupted call blocks the entry.
   */
  async flushAll(): Promise<boolean> {
    const wanted = (this.machine?.appliedIndex ?? 0) + (this.events.atBoundary() ? 0 : 1)
    while (this.isIntact && this.durable.index < wanted) {
      if (this.running !== undefined) await this.running
      else if (this.events.atBoundary()) this.start()
      else if (this.machine?.interruptedCall !== undefined) return false
      else await nextTurn(this.scheduler)
    }
    return this.isIntact
  }

  private async idle(): Promise<void> {
    while (this.running !== undefined) await this.running
  }

  /** Stops starting flushes, and waits for the one in flight. */
  async pause(): Promise<void> {
    this.paused = true
    this.timer?.cancel()
    this.timer = undefined
    await this.idle()
  }

  /** Lets go of the machine, so that its memory is freed. Call it after {@link pause}. */
  release(): void {
    this.machine = undefined
    this.unwritten = undefined
  }

  /** Resumes with another machine, whose state is already durable in the database. */
  replace(machine: Machine): void {
    for (const subscriber of this.subscribers) subscriber.end()
    this.subscribers.clear()
    this.machine = machine
    this.durable = this.positionOf(machine)
    this.unwritten = undefined
    this.paused = false
  }

  private positionOf(machine: Machine): DurablePosition {
    return {
      index: machine.appliedIndex,
      term: machine.appliedTerm,
      revision: machine.revision,
      configuration: this.configurationOf(machine.configuration),
    }
  }

  /** Keeps the last configuration decoded: configurations change rarely, so the next call nearly always asks for the same one. */
  private configurationOf(bytes: Uint8Array): DurablePosition['configuration'] {
    if (this.decoded?.bytes !== bytes) this.decoded = { bytes, configuration: decodeConfiguration(bytes) }
    return this.decoded.configuration
  }
}
