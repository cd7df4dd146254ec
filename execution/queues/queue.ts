/** Moves the jobs of one queue from state to state, for the length of one command. */
import { assert, emptyBytes, fromLatin1 } from '../../base/index.ts'
import { jobOptionsFlag, jobDetailsFlag, overdueJobsFlag } from '../format/flags.ts'
import { encode, uint } from '../format/layout.ts'
import { streamPermissionKey } from '../format/permission-key.ts'
import {
  jobContent,
  jobRecord,
  noOptions,
  notice,
  queueLimits,
  withJobOptions,
  withJobDetails,
  withoutJobOptions,
} from '../format/queue-codec.ts'
import type { ArgumentLayouts, JobRecord, JobToAdd, Notice, StoredOptions } from '../format/queue-codec.ts'
import { queueTag } from '../format/reserved.ts'
import type { Meter } from '../fuel/meter.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Space } from '../space/space.ts'
import {
  QueueKeys,
  headPrefix,
  firstDelayed,
  orderPrefix,
  retiredId,
  sortable,
  stateKey,
  tags,
  unplaced,
} from './keys.ts'

export interface QueueContext {
  readonly activation: { flagOn(flag: number): boolean }
  readonly state: State
  readonly meter: Meter
  readonly space: Space
  readonly leases: Leases
  readonly sync: { readonly wallTime: number }
}

export function argumentLayouts({ activation }: QueueContext): ArgumentLayouts {
  if (!activation.flagOn(jobOptionsFlag)) return withoutJobOptions
  return activation.flagOn(jobDetailsFlag) ? withJobDetails : withJobOptions
}

/** Gives the change of a key its place in the history. */
export type Numbering = (key: string) => readonly [revision: number, position: number]

/** Without the short history, large revisions would keep millions of finished jobs. */
const changesPerRevision = 16

/** A revision changes a key at most once, so this begins another when a command comes back to a key. */
export function ownRevisions(state: State): Numbering {
  const changed = new Set<string>()
  return (key) => {
    if (changed.has(key) || changed.size === changesPerRevision) changed.clear()
    if (changed.size === 0) state.revision++
    return [state.revision, changed.add(key).size - 1]
  }
}

/** After so many crashes in a row, a job runs alone. One crash is usually no fault of any job. */
const suspectCrashes = 2
/** The most delays that one command ends. */
const releasesMax = 500
const untried = { attempts: 0, failures: 0, crashes: 0, isCommitted: false, reason: '', stack: undefined } as const

export class Queue extends QueueKeys {
  readonly wallTime: number
  readonly logTime: number
  /** By how much these times may lag. */
  readonly graceMs: number
  readonly hasJobOptionsFlag: boolean
  readonly hasOverdueJobsFlag: boolean
  /** The last sequence before this command, or 0 if there was no such queue. */
  readonly sequenceBefore: number
  private readonly numbering: Numbering
  private readonly hadReady: boolean
  private readonly hadSuspects: boolean
  private sequence: number
  private isChanged = false
  /** Whether due jobs remain after this command's release. Undefined before it. */
  private isBehind: boolean | undefined

  constructor(context: QueueContext, name: string, numbering: Numbering) {
    super(context, name)
    this.wallTime = context.sync.wallTime
    this.logTime = context.leases.logTime
    this.graceMs = context.leases.graceMs
    this.hasJobOptionsFlag = context.activation.flagOn(jobOptionsFlag)
    this.hasOverdueJobsFlag = context.activation.flagOn(overdueJobsFlag)
    this.numbering = numbering
    this.sequence = this.storedSequence()
    this.sequenceBefore = this.sequence
    this.hadReady = this.offers(tags.ready)
    this.hadSuspects = this.offers(tags.suspect)
  }

  get isPaused(): boolean {
    return this.has(tags.paused)
  }

  setPaused(isPaused: boolean): void {
    if (isPaused === this.isPaused) return
    if (!isPaused) return this.delete(tags.paused)
    this.put(tags.paused, emptyBytes)
    this.create()
  }

  /** Writes the head, by which even a queue that has never had a job is listed. */
  create(): void {
    this.sequence++
    this.isChanged = true
  }

  /** The id must be free, or that of a committed job. A delayed job takes its place among those of its key only when it is due. */
  add({ id, key, delayMs, atMs, content }: JobToAdd, options: StoredOptions | undefined): void {
    const committed = this.job(id)
    if (committed !== undefined) this.retire(committed)
    this.put(tags.content + id, encode(jobContent, content))
    const job: JobRecord = {
      id,
      key,
      state: 'delayed',
      sequence: 0,
      sinceMs: this.wallTime,
      dueMs: 0,
      dueLogMs: 0,
      ...untried,
      options,
    }
    if (delayMs === 0 && atMs <= this.wallTime) return this.write(this.arrived(job))
    const due = delayMs === 0 ? { dueMs: atMs, dueLogMs: 0 } : this.dueAfter(delayMs)
    this.write({ ...job, ...due, sinceMs: due.dueMs, sequence: ++this.sequence })
  }

  /** Ends the delays that are over, up to a bound. Returns whether some are known to remain. */
  releaseDue(): boolean {
    if (!this.hasJobOptionsFlag) {
      for (const key of this.due(releasesMax / 2, tags.delayed, this.wallTime)) this.release(key)
      for (const key of this.due(releasesMax / 2, tags.logDelay, this.logTime)) this.release(key)
      return false
    }
    let key = this.nextDue()
    for (let count = 0; key !== undefined && count < releasesMax; count++, key = this.nextDue()) this.release(key)
    this.isBehind = key !== undefined
    return this.isBehind
  }

  start(job: JobRecord): void {
    this.move(job, { ...job, state: 'running' })
  }

  markCommitted(job: JobRecord): void {
    this.put(tags.job + job.id, encode(jobRecord, { ...job, isCommitted: true }))
  }

  /** Lets a running job run again. It stays the first of its key. */
  putBack(job: JobRecord, delayMs: number): void {
    this.move(job, delayMs === 0 ? runnable(job) : { ...job, state: 'delayed', ...this.dueAfter(delayMs) })
  }

  fail(job: JobRecord, stack: string | undefined): void {
    const options = stack === undefined ? job.options : (job.options ?? noOptions)
    this.move(job, { ...job, options, stack, state: 'failed', sequence: ++this.sequence, sinceMs: this.wallTime })
    this.freeKey(job)
  }

  retry(job: JobRecord): void {
    this.move(job, this.arrived({ ...job, ...untried, sinceMs: this.wallTime }))
  }

  remove(job: JobRecord): void {
    for (const key of keysOf(job)) this.delete(key)
    this.freeKey(job)
  }

  /** Ends the command, and tells idle workers what has changed for them. */
  finish(): Notice {
    const { state } = this
    const now = this.notice()
    if (!this.isChanged) return now
    if (state.hasShortHistoryFlag()) state.short.addPrefix(queueTag)
    const head = headPrefix + this.name
    if (this.sequence > this.sequenceBefore)
      state.put(fromLatin1(head), encode(uint, this.sequence), ...this.numbering(head))
    // While there is a backlog, workers ask whenever they have room.
    if (now.waitMs > 0 || !this.hadReady || now.hasSuspects !== this.hadSuspects) {
      const key = streamPermissionKey(this.name)
      state.emit(fromLatin1(key), encode(notice, now), ...this.numbering(key))
    }
    return now
  }

  /** Ends the command by deleting what is left of a queue without jobs. */
  forget(): void {
    for (const key of this.first(Infinity, '')) this.delete(key)
    const head = this.state.index.get(headPrefix + this.name)
    if (head !== undefined) this.state.remove(head, ...this.numbering(headPrefix + this.name))
  }

  put(key: string, value: Uint8Array): void {
    const whole = this.prefix + key
    this.state.put(fromLatin1(whole), value, ...this.numbering(whole))
    this.isChanged = true
  }

  delete(key: string): void {
    const whole = this.prefix + key
    const entry = this.state.index.get(whole)
    assert(entry !== undefined, 'a queue deletes only keys that it has')
    this.state.remove(entry, ...this.numbering(whole))
    this.isChanged = true
  }

  /** Whether workers can take a job of this state. */
  private offers(tag: string): boolean {
    return !this.isPaused && this.hasAny(tag)
  }

  private notice(): Notice {
    const hasSuspects = this.offers(tags.suspect)
    if (this.offers(tags.ready)) return { waitMs: 0, hasSuspects }
    const logMs = Math.min(this.earliest(tags.logDelay), this.earliest(tags.deadline)) - this.logTime
    const waitMs = Math.min(logMs, this.earliest(tags.delayed) - this.wallTime, queueLimits.timeMs)
    return { waitMs: Math.max(0, waitMs), hasSuspects }
  }

  /** Wall time passes while the cluster is stopped, and log time passes when a clock is set back. */
  private dueAfter(delayMs: number): Pick<JobRecord, 'dueMs' | 'dueLogMs'> {
    const after = (nowMs: number): number => Math.min(nowMs + delayMs + this.graceMs, queueLimits.timeMs)
    return { dueMs: after(this.wallTime), dueLogMs: after(this.logTime) }
  }

  /** The index key of the job that has been due for longest, and is still stored as delayed. */
  private nextDue(): string | undefined {
    const [arrival] = this.first(1, unplaced)
    const untilMs = arrival === undefined ? this.wallTime : Math.min(this.wallTime, this.jobAt(arrival).sinceMs)
    const [earlier] = this.first(1, firstDelayed, tags.delayed + sortable(untilMs + 1))
    return earlier ?? arrival ?? this.due(1, tags.logDelay, this.logTime)[0]
  }

  private release(key: string): void {
    const job = this.jobAt(key)
    const hasPlace = job.key !== '' && this.has(orderKey(job))
    this.move(job, hasPlace ? runnable(job) : this.enqueued(job))
  }

  /** Puts a job that is due at once behind all due jobs of its key. If one command cannot release them all, it is released after them. */
  private arrived(job: JobRecord): JobRecord {
    if (job.key === '' || !this.hasJobOptionsFlag) return this.enqueued(job)
    if (this.isBehind === undefined) this.releaseDue()
    if (this.isBehind !== true) return this.enqueued(job)
    return { ...job, state: 'delayed', dueMs: 0, dueLogMs: 0, sequence: ++this.sequence }
  }

  /** Frees the id of a committed job, which keeps its worker and its key until its handler has returned. The new job overwrites its records. */
  private retire(job: JobRecord): void {
    const id = retiredId(job)
    this.put(tags.content + id, this.value(tags.content + job.id).slice())
    this.write({ ...job, id })
    if (job.key !== '') this.put(orderKey(job), fromLatin1(id))
  }

  /** Gives a job the last place in the queue, and among those of its key. */
  private enqueued(before: JobRecord): JobRecord {
    const job = runnable({ ...before, sequence: ++this.sequence })
    if (job.key === '') return job
    const isBlocked = this.hasAny(orderPrefix(job.key))
    this.put(orderKey(job), fromLatin1(job.id))
    return isBlocked ? { ...job, state: 'blocked' } : job
  }

  private freeKey(job: JobRecord): void {
    if (job.key === '' || !this.has(orderKey(job))) return
    this.delete(orderKey(job))
    const [key] = this.first(1, orderPrefix(job.key))
    const next = key === undefined ? undefined : this.jobAt(key)
    if (next?.state === 'blocked') this.move(next, runnable(next))
  }

  private move(before: JobRecord, after: JobRecord): void {
    for (const key of indexKeys(before)) this.delete(key)
    this.write(after)
  }

  private write(job: JobRecord): void {
    this.put(tags.job + job.id, encode(jobRecord, job))
    for (const key of indexKeys(job)) this.put(key, fromLatin1(job.id))
  }
}

/** The keys of a job, except its place among the jobs with the same `key`. */
export function keysOf(job: JobRecord): readonly string[] {
  return [tags.job + job.id, tags.content + job.id, ...indexKeys(job)]
}

function indexKeys(job: JobRecord): readonly string[] {
  if (job.state !== 'delayed' || job.dueLogMs === 0) return [stateKey(job)]
  return [stateKey(job), tags.logDelay + sortable(job.dueLogMs) + sortable(job.sequence)]
}

function orderKey({ key, sequence }: JobRecord): string {
  return orderPrefix(key) + sortable(sequence)
}

export function runnable(job: JobRecord): JobRecord {
  return { ...job, state: job.crashes >= suspectCrashes ? 'suspect' : 'ready' }
}
