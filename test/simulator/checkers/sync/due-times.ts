/**
 * Accounts for every due time of one scheduled job: it ran once, or a reason from the manual applies. The job's records
 * only tell which instance passed over a time. Whether it was right to do so follows from what really happened.
 * All times are true wall times.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import { decodeJobRecord } from '../../../../src/sync/index.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'
import type { Coverage } from '../../coverage-table/coverage.ts'
import type { Exempt, Exemption } from '../../coverage-table/exemptions.ts'
import type { Picture } from '../checker.ts'
import type { Violations } from '../../../../src/testing/checkers/violations.ts'
import type { Acquisition, SyncListener } from './log.ts'

/** `toMs` is Infinity until it has ended. */
export interface Span {
  readonly fromMs: number
  toMs: number
}

/** One call of `sync.once`, until its process has ended. No two versions of the job have the same interval. */
export interface JobInstance extends Span {
  readonly everyMs: number
  closedMs?: number
}

interface Run extends Span {
  readonly by: JobInstance
  readonly scheduledMs: number
}

/** An instance's time in the queue of the job's lock, and as its holder. */
interface Place extends Span {
  readonly by: JobInstance
  grantedMs: number
}

interface Write {
  readonly atMs: number
  readonly place: Place
  readonly passedMs: number
  readonly beginsMs: number | undefined
}

interface HandOver {
  readonly tookMs: number
  /** Why it may take long. */
  readonly exemption: Exemption | undefined
}

/** The product rounds times to milliseconds. */
const roundingMs = 2
const handOverMs = 100
const takeoverSlackMs = 5_000

const overlaps = (span: Span, fromMs: number, toMs = fromMs): boolean => span.fromMs <= toMs && span.toMs >= fromMs

export class DueTimes implements Picture, SyncListener {
  /** By label. */
  readonly instances: Map<string, JobInstance> = new Map()
  readonly runs: Run[] = []
  readonly faults: Span[] = []
  private readonly places = new Map<Acquisition, Place>()
  private readonly writes: Write[] = []
  /** These runners were recording a run when they were closed, so they were not idle. */
  private readonly tookBack = new Set<Place | undefined>()
  private readonly nowMs: () => number
  private readonly ttlMs: number
  private revision = 0

  constructor(nowMs: () => number, ttlMs: number) {
    this.ttlMs = ttlMs
    this.nowMs = nowMs
  }

  queued(one: Acquisition): void {
    const by = this.instances.get(one.label)
    if (by !== undefined) this.places.set(one, { by, fromMs: this.nowMs(), grantedMs: Infinity, toMs: Infinity })
  }

  granted(one: Acquisition): void {
    const place = this.places.get(one)
    if (place !== undefined) place.grantedMs = this.nowMs()
  }

  over(one: Acquisition): void {
    const place = this.places.get(one)
    if (place !== undefined) place.toMs = this.nowMs()
  }

  applied(_node: string, _entry: Entry, machine: Machine): void {
    if (machine.revision <= this.revision) return
    machine.visitEvents(this.revision + 1, (view) => {
      if (!view.key.startsWith('\0c')) return true
      const { doneMs, missedMs, lastRun } = decodeJobRecord(view.value())
      const [, place] = [...this.places].findLast(([{ token }]) => token !== 0 && token < view.revision) ?? []
      const beginsMs = lastRun?.outcome === 'running' ? lastRun.scheduledMs : undefined
      // A runner that is stopped takes back the record of a run that it has not begun.
      const last = this.writes.at(-1)
      if (last?.place === place && doneMs < (last?.beginsMs ?? 0)) {
        this.writes.pop()
        this.tookBack.add(place)
      }
      if (place !== undefined)
        this.writes.push({ atMs: this.nowMs(), place, passedMs: Math.max(doneMs, missedMs), beginsMs })
      return true
    })
    this.revision = machine.revision
  }

  /** Judges all runs and closes, and the times that fell due up to `untilMs`. */
  check(untilMs: number, missed: 'skip' | 'run', violations: Violations, coverage: Coverage): void {
    const exempt = exemptIn(coverage)
    for (const run of this.runs) {
      const wrong = this.faultOf(run, missed, exempt)
      if (wrong !== undefined) violations.add('due times run once', `the time ${run.scheduledMs} ran ${wrong}`)
      const isTakenOver = this.placesOf(run.by).some(
        ({ grantedMs }) => grantedMs > run.scheduledMs && grantedMs < run.fromMs,
      )
      coverage.hit(isTakenOver ? 'job: ran after a takeover' : 'job: ran')
    }
    const judged = new Set(this.runs.map(({ scheduledMs }) => scheduledMs))
    for (const [label, instance] of this.instances) {
      const { fromMs, toMs, everyMs, closedMs = toMs } = instance
      const lastMs = Math.min(closedMs, untilMs)
      for (let dueMs = Math.ceil((fromMs + roundingMs) / everyMs) * everyMs; dueMs <= lastMs; dueMs += everyMs) {
        if (judged.has(dueMs) || this.isExcused(dueMs, everyMs, coverage)) continue
        judged.add(dueMs)
        violations.add('due times run once', `the time ${dueMs} never ran, although ${label} was up`)
      }
      const handOver = this.handOverOf(instance)
      if (handOver === undefined) continue
      const { tookMs, exemption } = handOver
      if (exemption === undefined) coverage.hit('job: handed over at a close')
      if (tookMs <= handOverMs) continue
      if (exemption !== undefined) exempt(exemption)
      else
        violations.add('jobs are handed over', `${label} kept an idle job for ${Math.round(tookMs)} ms after its close`)
    }
  }

  private faultOf(run: Run, missed: 'skip' | 'run', exempt: Exempt): string | undefined {
    const { scheduledMs, fromMs, by } = run
    if (this.runs.find((one) => one.scheduledMs === scheduledMs) !== run) return 'twice'
    if (scheduledMs % by.everyMs !== 0 || fromMs < scheduledMs - roundingMs) return 'before it was due'
    const started = [...this.instances.values()].filter(
      (one) => one.everyMs === by.everyMs && one.fromMs < scheduledMs + roundingMs,
    )
    if (started.length === 0) return 'although its schedule came later'
    const lasted = ({ toMs }: Span): boolean => toMs > scheduledMs - roundingMs
    if (missed === 'run' || started.some(lasted)) return undefined
    // An instance that starts soon after the time cannot tell whether a waiter in the queue was still alive then.
    const isInDoubt = [...this.instances.values()].some(
      (one) => one.fromMs > scheduledMs && one.fromMs < scheduledMs + 2 * this.ttlMs + takeoverSlackMs + roundingMs,
    )
    if (!isInDoubt || !started.some((one) => this.placesOf(one).some(lasted))) return 'although no instance was up'
    return void exempt('due times run once: a dead waiter was still in the queue')
  }

  private isExcused(dueMs: number, everyMs: number, coverage: Coverage): boolean {
    const write = this.writes.find(({ passedMs }) => passedMs >= dueMs)
    if (write === undefined) return false
    const { by } = write.place
    const exempt = exemptIn(coverage)
    if (by.everyMs !== everyMs) {
      coverage.hit('job: runner had another schedule')
      return exempt('due times run once: the runner had another schedule')
    }
    const isLong = ({ fromMs, toMs }: Run): boolean => toMs !== Infinity && toMs - fromMs > everyMs - roundingMs
    if (
      this.runs.some((run) => run.by === by && isLong(run) && run.scheduledMs < dueMs && dueMs < run.toMs + roundingMs)
    ) {
      coverage.hit('job: due during a long run')
      return exempt('due times run once: due during a long run')
    }
    // A run that lost its runner counts as having lasted until shortly before that runner's lease began to run out.
    const before = this.writes[this.writes.indexOf(write) - 1]
    const wasInterrupted = before?.beginsMs !== undefined && before.place !== write.place
    if (wasInterrupted && dueMs < write.atMs - this.ttlMs - takeoverSlackMs + roundingMs)
      return exempt('due times run once: due during a run that lost its runner')
    // Its runner died or lost the job between recording the run and beginning it.
    if (write.beginsMs === dueMs)
      return this.hadFault(write.atMs) && exempt('due times run once: a fault came between the record and the run')
    return (
      !this.couldKnow(write, dueMs) && exempt('due times run once: the runner could not know that an instance was up')
    )
  }

  /** Whether the writer was up at the due time, or met a waiter that was, at its arrival or at its takeover. */
  private couldKnow({ place, atMs }: Write, dueMs: number): boolean {
    const { by } = place
    const arrivedMs = (one: JobInstance): number => this.placesOf(one)[0]?.fromMs ?? Infinity
    const wasUp = (one: JobInstance): boolean => one.everyMs === by.everyMs && one.fromMs < dueMs - roundingMs
    const met = (fromMs: number, toMs: number): boolean =>
      [...this.places.values()].some(
        (one) => wasUp(one.by) && one.fromMs < fromMs && Math.min(one.grantedMs, one.toMs) > toMs,
      )
    return wasUp(by) || met(by.fromMs, arrivedMs(by)) || met(place.grantedMs, atMs)
  }

  /** How long an instance kept the job after its close; undefined unless it was the idle runner. */
  private handOverOf(instance: JobInstance): HandOver | undefined {
    const { closedMs } = instance
    if (closedMs === undefined) return undefined
    if (this.runs.some((run) => run.by === instance && overlaps(run, closedMs, closedMs + handOverMs))) return undefined
    const held = this.placesOf(instance).find(({ grantedMs, toMs }) => grantedMs < closedMs && toMs > closedMs)
    if (held === undefined) return undefined
    const tookMs = held.toMs - closedMs
    if (this.hadFault(closedMs)) return { tookMs, exemption: 'jobs are handed over: a fault came at the close' }
    return {
      tookMs,
      exemption: this.tookBack.has(held) ? 'jobs are handed over: the runner was recording a run' : undefined,
    }
  }

  private hadFault(atMs: number): boolean {
    return this.faults.some((fault) => overlaps(fault, atMs, atMs + handOverMs))
  }

  private placesOf(instance: JobInstance): Place[] {
    return [...this.places.values()].filter(({ by }) => by === instance)
  }
}
