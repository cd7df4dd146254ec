/** One queue during a call: its header, its jobs and the indexes of their states. Only this class keeps these consistent. */
import { Events } from './events.ts'
import { QueueKeys, numberAt, sortable, under } from './keys.ts'
import type { Announcement } from './messages.ts'
import { emptyHeader, isMaxed, jobOf, metaField, rowOf, textFields } from './records.ts'
import type { Header, Job, JobRow, State, TextField } from './records.ts'
import type { Storage } from './storage.ts'

const inlineCharsMax = 400

/** Places above this number are at the back of an index, and places below it at the front. */
const middle = 1e15

const emptyHeaderJson = JSON.stringify(emptyHeader())

/** What the queues of one call share. */
export interface QueueContext {
  readonly storage: Storage
  /** The caller's clock, for the running operation. */
  readonly now: number
  replyCharsLeft: number
  queue(name: string): Queue
}

export interface Placement {
  /** A time or a priority. Jobs of equal rank keep their order of arrival. */
  readonly rank?: number
  readonly atFront?: boolean | undefined
}

export interface IndexEntry {
  readonly id: string
  readonly place: string
}

export class Queue {
  readonly call: QueueContext
  readonly storage: Storage
  readonly name: string
  readonly keys: QueueKeys
  readonly events: Events
  header: Header
  private readonly storedHeader: string | undefined
  /** Undefined stands for a job that does not exist. */
  private readonly jobs = new Map<string, Job | undefined>()
  private readonly changed = new Set<string>()
  /** The first entry of an index, where it is known. */
  private readonly firsts = new Map<State, IndexEntry>()

  constructor(call: QueueContext, name: string) {
    this.call = call
    this.storage = call.storage
    this.name = name
    this.keys = new QueueKeys(name)
    this.events = new Events(this.storage, this.keys)
    this.storedHeader = this.storage.get(this.keys.header)
    this.header = JSON.parse(this.storedHeader ?? emptyHeaderJson) as Header
  }

  /** Whether anything has been stored. Workers leave no trace in a queue that does not exist. */
  get exists(): boolean {
    return this.storedHeader !== undefined || this.header.sequence > 0
  }

  get isPaused(): boolean {
    return metaField(this.header, 'paused') !== undefined
  }

  get readyCount(): number {
    return this.count('wait') + this.count('prioritized')
  }

  get isReady(): boolean {
    return this.readyCount > 0 && !this.isPaused && !isMaxed(this.header)
  }

  /** When the first delayed job is due; 0 if there is none. */
  get due(): number {
    const first = this.first('delayed')
    return first === undefined ? 0 : Math.max(numberAt(first.place, 0), 1)
  }

  count(state: State): number {
    return this.header.counts[state] ?? 0
  }

  job(id: string): Job | undefined {
    if (!this.jobs.has(id)) {
      const row = this.storage.getJson<JobRow>(this.keys.job(id))
      this.jobs.set(id, row === undefined ? undefined : jobOf(id, row))
    }
    return this.jobs.get(id)
  }

  /** The job of an entry that has just been read from an index. */
  jobAt({ id }: IndexEntry): Job {
    return this.job(id) as Job
  }

  /** Marks a job as changed. */
  touch(job: Job): void {
    this.jobs.set(job.id, job)
    this.changed.add(job.id)
  }

  text(job: Job, field: TextField): string | undefined {
    const stored = job[field]
    return typeof stored === 'number' ? this.storage.get(this.keys.text(job.id, field)) : stored
  }

  setText(job: Job, field: TextField, text: string | undefined): void {
    const isLong = text !== undefined && text.length > inlineCharsMax
    if (isLong) this.storage.put(this.keys.text(job.id, field), text)
    else if (typeof job[field] === 'number') this.storage.delete(this.keys.text(job.id, field))
    job[field] = isLong ? text.length : text
    this.touch(job)
  }

  /** Moves a job into a state, or to another place in its state. That ends its lock. */
  move(job: Job, state: State, { rank, atFront }: Placement = {}): void {
    this.leaveIndex(job)
    const sequence = ++this.header.sequence
    job.state = state
    job.place = (rank === undefined ? '' : sortable(rank)) + placeOf(atFront === true ? -sequence : sequence)
    job.token = undefined
    job.lockedUntil = undefined
    this.storage.put(this.keys.index(state) + job.place, JSON.stringify(job.id))
    const first = this.firsts.get(state)
    if (this.count(state) === 0 || (first !== undefined && job.place < first.place))
      this.firsts.set(state, { id: job.id, place: job.place })
    this.header.counts[state] = this.count(state) + 1
    this.touch(job)
  }

  /** Deletes a job with its texts. Its rows and its link are the caller's to delete. */
  delete(job: Job): void {
    this.leaveIndex(job)
    for (const field of textFields) {
      if (typeof job[field] === 'number') this.storage.delete(this.keys.text(job.id, field))
    }
    this.jobs.set(job.id, undefined)
    this.changed.add(job.id)
  }

  first(state: State): IndexEntry | undefined {
    const first = this.firsts.get(state) ?? this.entries(state, 1)[0]
    if (first !== undefined) this.firsts.set(state, first)
    return first
  }

  /** The first entries of an index whose places lie after `after` and before `before`. */
  entries(state: State, limit: number, after?: string, before?: string): IndexEntry[] {
    if (this.count(state) === 0) return []
    const prefix = this.keys.index(state)
    const start = after === undefined ? prefix : `${prefix}${after}\0`
    const end = before === undefined ? under(prefix).end : prefix + before
    return this.storage
      .scan({ start, end }, limit)
      .map(({ key, value }) => ({ id: JSON.parse(value) as string, place: key.slice(prefix.length) }))
  }

  /** Adds an event about a job. */
  tell(event: string, job: Pick<Job, 'id'>, ...fields: (string | number)[]): void {
    this.events.add(event, ['jobId', job.id, ...fields])
  }

  /** Makes a queue without jobs, rows and stored events disappear. */
  reset(): void {
    this.header = { ...emptyHeader(), availability: this.header.availability }
    this.events.discard()
  }

  save(): void {
    for (const id of this.changed) {
      const job = this.jobs.get(id)
      if (job === undefined) this.storage.delete(this.keys.job(id))
      else this.storage.put(this.keys.job(id), JSON.stringify(rowOf(job)))
    }
    this.events.save(this.header)
    if (this.header.sequence === 0 || this.changed.size > 0 || this.isReady !== this.header.availability.isReady)
      this.announce()
    const header = JSON.stringify(this.header)
    if (header === emptyHeaderJson) this.storage.delete(this.keys.header)
    else if (header !== this.storedHeader) this.storage.put(this.keys.header, header)
  }

  /** Tells idle workers of a change, and calls no more processes than there are jobs. */
  private announce(): void {
    const { header, isReady, due } = this
    const before = header.availability
    header.availability = { isReady, due }
    // Nobody waits for a delayed job while others are ready.
    if (isReady === before.isReady && (isReady || due === before.due)) return
    const called = isReady && header.idle.length > 0 ? header.idle.splice(0, this.readyCount) : undefined
    const announcement: Announcement = { isReady, due, called }
    this.storage.emit(this.keys.availability, JSON.stringify(announcement))
  }

  private leaveIndex(job: Job): void {
    if (job.place === '') return
    this.storage.delete(this.keys.index(job.state) + job.place)
    this.header.counts[job.state] = this.count(job.state) - 1
    if (this.firsts.get(job.state)?.place === job.place) this.firsts.delete(job.state)
  }
}

/** The place that a sequence number gives in an index without ranks. */
export function placeOf(sequence: number): string {
  return sortable(middle + sequence)
}
