/**
 * Serves the watches of one node. Each watcher is a position in the event log, which the hub advances as it delivers
 * events.
 *
 * Watchers at the same position form a cohort. Most are at the end of the log and advance with it, once per turn. A
 * watcher that resumes or was left behind advances alone until it catches up with others. The hub buffers nothing:
 * events that a watcher can't accept stay in the log. If they are compacted before it reads them, the watch ends with
 * `Compacted`. The work per turn of the event loop is bounded.
 */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../base/index.ts'
import type { Caller } from '../../../execution/index.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import { Cohort, Watcher } from './cohort.ts'
import type { PassEvents, PassSizes } from './cohort.ts'
import { Matcher } from './matcher.ts'
import type { EventBuffer, EventSource, OpenWatch, WatchGate, Watching, WatchOutlet, WatchSpec } from './types.ts'
import { WaitingCohorts } from './waiting-cohorts.ts'

export interface WatchHubOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** The machine; undefined while there is none. */
  readonly source: () => EventSource | undefined
  /** Decides who may watch; undefined while there is no machine. Default: everybody may. */
  readonly gate?: (() => WatchGate | undefined) | undefined
  /** The error for new watches while this member's state may be wrong. */
  readonly refusal?: ((caller: Caller) => NitroError | undefined) | undefined
  /** Runs the waiter once every write that was acknowledged before the call has been applied. */
  readonly barrier: (waiter: BarrierWaiter) => void
  /** The limits of one pass. Default: 1,024 events or 256 KiB. */
  readonly pass?: PassSizes | undefined
  /** Another hub with watches on the same outlets. `progressAll` covers its watches too. */
  readonly other?: (() => WatchHub | undefined) | undefined
  /** Called when reading events finds damaged state. */
  readonly failed: (error: unknown) => void
}

const sliceMs = 5
const watchersPerClockCheck = 256
const barrierTimeoutMs = 5_000
const watchesMax = 100_000
/** Idle watchers get a progress notification after this many revisions, or after `progressMs`. */
const progressRevisions = 10_000
const progressMs = 1_000

export class WatchHub implements PassEvents, Watching {
  /** Open watches. */
  watchers = 0
  /** Watches that were left behind and wait until their reader can take more. */
  left = 0
  /** Events handed over, once for each watcher. */
  events = 0
  /** How often a watch was left behind. */
  timesLeft = 0
  private readonly options: WatchHubOptions
  private readonly matcher = new Matcher()
  private readonly outlets = new Map<WatchOutlet, Map<number, Watcher>>()
  /** The queue of cohorts that have events to read. */
  private readonly ready: Cohort[] = []
  /** The ready cohorts that are between two revisions, by the later revision. */
  private readonly readyAt = new Map<number, Cohort>()
  /** Cohorts that have read everything there is. */
  private readonly waiting = new WaitingCohorts()
  /** Cohorts inside a revision that the state does not have, because an older state replaced it. */
  private readonly ahead: Cohort[] = []
  /** Watches that requested a progress notification for when they have caught up. */
  private readonly progressRequests = new Set<Watcher>()
  private readonly touched = new Set<WatchOutlet>()
  private scheduled = false
  private notifiedRevision = 0
  private gateVersion = 0
  private reviewing: Generator<Watcher, undefined> | undefined
  private progressTimer: Timer | undefined
  private stopped: NitroError | undefined

  constructor(options: WatchHubOptions) {
    this.options = options
  }

  open(
    outlet: WatchOutlet,
    id: number,
    spec: WatchSpec,
    fromRevision: number,
    creditBytes: number,
    caller: Caller = 'owner',
  ): void {
    this.touch(outlet)
    const refusal = this.stopped ?? this.options.refusal?.(caller)
    if (refusal !== undefined) return outlet.ended(id, refusal)
    if (this.watchers >= watchesMax) {
      const details = { name: 'watches', limit: watchesMax }
      return outlet.ended(
        id,
        new NitroError('LimitExceeded', `${watchesMax} watches are open on this node`, { details }),
      )
    }
    const watcher = new Watcher(id, outlet, this.matcher.enter(spec), caller, creditBytes)
    const known = this.outlets.get(outlet) ?? new Map<number, Watcher>()
    this.outlets.set(outlet, known)
    known.set(id, watcher)
    this.watchers++
    if (fromRevision > 0) this.begin(watcher, fromRevision)
    else {
      this.options.barrier({
        deadlineMs: this.options.clock.monotonicMs() + barrierTimeoutMs,
        run: () => {
          const source = this.options.source()
          if (source !== undefined) this.begin(watcher, source.revision + 1)
          else this.end(watcher, new NitroError('Unavailable', 'this node repairs its state'))
        },
        failed: (error) => this.end(watcher, error),
      })
    }
  }

  private begin(watcher: Watcher, fromRevision: number): void {
    if (watcher.isClosed) return
    const refusal = this.refusal(watcher)
    if (refusal !== undefined) return this.end(watcher, refusal)
    this.touch(watcher.outlet)
    watcher.outlet.opened(watcher.id, fromRevision - 1)
    watcher.revision = fromRevision
    this.join(watcher)
  }

  /** The reason why a watcher may not see the keys that it asks for; undefined when it may. */
  private refusal({ caller, group }: Watcher): NitroError | undefined {
    return this.options.gate?.()?.watch(caller, group.spec.start, group.spec.end)
  }

  /**
   * Ends the watches whose callers may not read their keys any more. Returns false while there are more watches to check: until all are
   * checked, the hub hands out no events, so that no caller sees anything written after it lost its permission.
   */
  private reviewed(): boolean {
    const { clock, gate } = this.options
    const version = gate?.()?.version ?? this.gateVersion
    if (version !== this.gateVersion) this.reviewing = this.all()
    this.gateVersion = version
    const untilMs = clock.monotonicMs() + sliceMs
    for (let sinceClockCheck = 1; this.reviewing !== undefined; sinceClockCheck++) {
      const next = this.reviewing.next()
      if (next.done === true) this.reviewing = undefined
      else {
        const refusal = this.refusal(next.value)
        if (refusal !== undefined) this.end(next.value, refusal)
      }
      if (sinceClockCheck % watchersPerClockCheck === 0 && clock.monotonicMs() >= untilMs) break
    }
    return this.reviewing === undefined
  }

  /** Every watcher, including those that open while this runs. */
  private *all(): Generator<Watcher, undefined> {
    for (const known of this.outlets.values()) yield* known.values()
  }

  *list(): Generator<OpenWatch, undefined> {
    const next = (this.options.source()?.revision ?? 0) + 1
    for (const { outlet, caller, group, cohort, revision } of this.all()) {
      // A watch has no position until it has started.
      const behind = revision === 0 ? 0 : Math.max(0, next - (cohort?.revision ?? revision))
      yield { outlet, caller, spec: group.spec, behind, isSlow: cohort === undefined && revision > 0 }
    }
  }

  /** Adds a watcher to the cohort at its position, or to a new one. */
  private join(watcher: Watcher): void {
    const { revision, position } = watcher
    const there = position === 0 ? (this.waiting.at(revision) ?? this.readyAt.get(revision)) : undefined
    const cohort = there ?? new Cohort(revision, position, this.options.pass)
    cohort.add(watcher)
    if (there === undefined) this.settle(cohort)
    this.wake()
  }

  /** Puts a cohort among the waiting ones if it has read everything, otherwise among those that have events to read. */
  private settle(cohort: Cohort): void {
    if (cohort.size === 0) return
    const { revision, position } = cohort
    const isAhead = revision > (this.options.source()?.revision ?? 0)
    if (position > 0) (isAhead ? this.ahead : this.ready).push(cohort)
    else if (isAhead) this.waiting.add(cohort)
    else {
      const there = this.readyAt.get(revision)
      if (there !== undefined) return there.absorb(cohort)
      this.readyAt.set(revision, cohort)
      this.ready.push(cohort)
    }
  }

  has(outlet: WatchOutlet, id: number): boolean {
    return this.outlets.get(outlet)?.has(id) === true
  }

  private find(outlet: WatchOutlet, id: number): Watcher | undefined {
    return this.outlets.get(outlet)?.get(id)
  }

  close(outlet: WatchOutlet, id: number): void {
    const watcher = this.find(outlet, id)
    if (watcher !== undefined) this.forget(watcher)
  }

  credit(outlet: WatchOutlet, id: number, bytes: number): void {
    const watcher = this.find(outlet, id)
    if (watcher === undefined) return
    watcher.creditBytes += bytes
    this.resume(watcher)
  }

  roomAgain(outlet: WatchOutlet): void {
    for (const watcher of this.outlets.get(outlet)?.values() ?? []) this.resume(watcher)
  }

  private resume(watcher: Watcher): void {
    if (watcher.cohort !== undefined || watcher.revision === 0 || !watcher.canTake) return
    this.left--
    this.join(watcher)
  }

  askProgress(outlet: WatchOutlet, id: number): void {
    const watcher = this.find(outlet, id)
    if (watcher === undefined) return
    this.progressRequests.add(watcher)
    this.wake()
  }

  drop(outlet: WatchOutlet): void {
    for (const watcher of this.outlets.get(outlet)?.values() ?? []) this.forget(watcher)
    this.touched.delete(outlet)
  }

  private forget(watcher: Watcher): void {
    if (watcher.isClosed) return
    watcher.isClosed = true
    if (watcher.cohort === undefined && watcher.revision > 0) this.left--
    watcher.cohort?.remove(watcher)
    this.matcher.leave(watcher.group)
    this.progressRequests.delete(watcher)
    const known = this.outlets.get(watcher.outlet)
    known?.delete(watcher.id)
    if (known?.size === 0) this.outlets.delete(watcher.outlet)
    this.watchers--
  }

  private end(watcher: Watcher, error: NitroError): void {
    if (watcher.isClosed) return
    this.forget(watcher)
    this.touch(watcher.outlet)
    watcher.outlet.ended(watcher.id, error)
  }

  /** There may be new events, or another machine. Costs nothing without watchers. */
  wake(): void {
    if (this.scheduled || this.stopped !== undefined || (this.watchers === 0 && this.touched.size === 0)) return
    this.scheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.scheduled = false
      if (this.stopped === undefined) this.turn()
    })
  }

  private touch(outlet: WatchOutlet): void {
    this.touched.add(outlet)
    this.wake()
  }

  private turn(): void {
    const source = this.options.source()
    if (source !== undefined && source.damage === undefined) {
      if (this.reviewed()) {
        this.advance(source)
        this.notifyProgress(source)
      } else this.wake()
    }
    // An outlet that hears of events may open or close watches at once, which changes `touched`.
    const touched = [...this.touched]
    this.touched.clear()
    for (const outlet of touched) outlet.flush()
    if (this.ready.length > 0 && source !== undefined && source.damage === undefined) this.wake()
  }

  /** Moves cohorts on, first those at the end of the log: most watchers are there, and a cohort that is far behind has waited already. */
  private advance(source: EventSource): void {
    const { clock, failed } = this.options
    const untilMs = clock.monotonicMs() + sliceMs
    const fresh = this.waiting.take(source.revision)
    for (const cohort of this.ahead.splice(0)) this.settle(cohort)
    for (
      let cohort = fresh.shift() ?? this.ready.shift();
      cohort !== undefined;
      cohort = fresh.shift() ?? this.ready.shift()
    ) {
      if (this.readyAt.get(cohort.revision) === cohort) this.readyAt.delete(cohort.revision)
      try {
        if (cohort.size > 0 && cohort.revision <= source.revision) cohort.pass(source, this.matcher, this)
      } catch (error) {
        if (!isNitroError(error, 'Compacted')) {
          for (const one of [cohort, ...fresh]) this.settle(one)
          failed(error)
          return
        }
        for (const watcher of cohort.watchers()) this.end(watcher, error)
      }
      this.settle(cohort)
      if (clock.monotonicMs() < untilMs) continue
      for (const one of fresh) this.settle(one)
      return
    }
  }

  /** For {@link Cohort} only. */
  given(watcher: Watcher, buffer: EventBuffer): void {
    this.events += buffer.count
    watcher.outlet.events(buffer, watcher.id)
    this.touched.add(watcher.outlet)
  }

  /** For {@link Cohort} only. */
  leftBehind(watcher: Watcher): void {
    this.left++
    this.timesLeft++
    this.touched.add(watcher.outlet)
  }

  /** For {@link Cohort} only. */
  refused(watcher: Watcher, error: NitroError): void {
    this.end(watcher, error)
  }

  private notifyProgress(source: EventSource): void {
    for (const watcher of this.progressRequests) {
      if (!hasAll(watcher, source) || (watcher.cohort as Cohort).revision > source.revision + 1) continue
      this.progressRequests.delete(watcher)
      watcher.outlet.progress(watcher.id, source.revision)
      this.touched.add(watcher.outlet)
    }
    const since = source.revision - this.notifiedRevision
    if (since >= progressRevisions) this.notifyAll(source)
    else if (since > 0) {
      this.progressTimer ??= this.options.scheduler.after(progressMs, () => {
        this.progressTimer = undefined
        const now = this.options.source()
        if (now === undefined || now.damage !== undefined || this.stopped !== undefined) return
        this.notifyAll(now)
        this.wake()
      })
    }
  }

  private notifyAll(source: EventSource): void {
    this.notifiedRevision = source.revision
    for (const [outlet, known] of this.outlets) {
      const behind = this.behind(outlet, source)
      if (behind.length === known.size) continue
      const others = this.options.other?.()?.behind(outlet, source) ?? []
      outlet.progressAll(source.revision, others.length === 0 ? behind : [...behind, ...others])
      this.touched.add(outlet)
    }
  }

  /** The watches of an outlet that were not handed every event there is. */
  private behind(outlet: WatchOutlet, source: EventSource): number[] {
    const behind: number[] = []
    for (const watcher of this.outlets.get(outlet)?.values() ?? []) {
      if (!hasAll(watcher, source)) behind.push(watcher.id)
    }
    return behind
  }

  /** Ends every watch with a reason; no watch can be opened any more. */
  stop(reason: NitroError): void {
    if (this.stopped !== undefined) return
    this.stopped = reason
    this.progressTimer?.cancel()
    this.endAll(reason)
  }

  endAll(reason: NitroError): void {
    for (const [outlet, known] of this.outlets) {
      for (const watcher of known.values()) this.end(watcher, reason)
      outlet.flush()
    }
  }
}

/** Whether the watcher was handed every event there is. */
function hasAll({ cohort }: Watcher, source: EventSource): boolean {
  return cohort !== undefined && cohort.position === 0 && cohort.revision > source.revision
}
