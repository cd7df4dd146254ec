/**
 * Reads one queue from its reserved keys, which are all the state that it has.
 *
 *   \0q h NAME                          the last sequence
 *   \0q j NAME \0 j ID                  the record of a job
 *                 c ID                  its content, which is written once
 *                 STATE [due] sequence  its id, in the order of its state
 *                 1 priority sequence   the same for a ready job with a priority, after those without
 *                 l dueLog sequence     its id, while it is delayed for a duration
 *                 k length KEY sequence its id, in the order of its key
 *                 w WORKER              the record of a worker that has jobs
 *                 e deadline WORKER     its name
 *                 p                     exists while the queue is paused
 */
import { NitroError, assert, latin1, prefixEnd } from '../../base/index.ts'
import { bool, decode, listOf, record, uint } from '../format/layout.ts'
import type { Layout } from '../format/layout.ts'
import { jobContent, jobRecord, queueLimits } from '../format/queue-codec.ts'
import type { JobRecord, StoredState, WholeJob } from '../format/queue-codec.ts'
import { queueTag } from '../format/reserved.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { State } from '../keys/state.ts'

export const headPrefix: string = `${queueTag}h`

export const tags = {
  suspect: '0',
  ready: '1',
  blocked: '2',
  delayed: '3',
  running: '4',
  failed: '5',
  job: 'j',
  content: 'c',
  logDelay: 'l',
  key: 'k',
  worker: 'w',
  deadline: 'e',
  paused: 'p',
} as const

export interface WorkerRecord {
  /** In log time. */
  readonly deadline: number
  readonly firstToken: number
  readonly claims: readonly { readonly token: number; readonly sequence: number; readonly isAbandoned: boolean }[]
}
export const workerRecord: Layout<WorkerRecord> = record({
  deadline: uint,
  firstToken: uint,
  claims: listOf(record({ token: uint, sequence: uint, isAbandoned: bool })),
})

const digits = 11

/** A number as text that sorts like it. */
export function sortable(number: number): string {
  return number.toString(32).padStart(digits, '0')
}

/** No sortable number begins with this letter. It is a digit all the same, because clients of 0.4.0 check the keys of pages. */
export const prioritized: string = `${tags.ready}p`
export const priorityPrefixLength: number = tags.ready.length + digits

/** Jobs that are stored as delayed until time 0 wait for their place in a key, in the order of their arrival. */
export const unplaced: string = tags.delayed + sortable(0)
export const firstDelayed: string = tags.delayed + sortable(1)

export function stateKey({ state, dueMs, sequence, options }: JobRecord): string {
  const priority = state === 'ready' ? (options?.priority ?? 0) : 0
  if (priority > 0) return prioritized + sortable(priority).slice(1) + sortable(sequence)
  return tags[state] + (state === 'delayed' ? sortable(dueMs) : '') + sortable(sequence)
}

export function orderPrefix(key: string): string {
  return `${tags.key}${key.length}:${key}`
}

/** The id under which a committed job stays when a new job takes its own. It is too long for any other job to have it. */
export function retiredId({ id, sequence }: JobRecord): string {
  return `${id}\0${sortable(sequence)}`.padEnd(queueLimits.nameBytes + 1)
}

/** Its methods take and return keys without the queue's prefix. */
export class QueueKeys {
  readonly name: string
  readonly prefix: string
  protected readonly state: State
  private readonly meter: Meter

  /** Throws `InvalidArgument`. */
  constructor({ state, meter }: { readonly state: State; readonly meter: Meter }, name: string) {
    if (!/^[^/\0]+\/[^\0]+$/.test(name)) {
      throw new NitroError('InvalidArgument', 'the name of a queue has a namespace, as in shop/mails')
    }
    this.name = name
    this.prefix = `${queueTag}j${name}\0`
    this.state = state
    this.meter = meter
  }

  has(key: string): boolean {
    return this.state.index.get(this.prefix + key) !== undefined
  }

  hasAny(prefix: string): boolean {
    return this.first(1, prefix).length > 0
  }

  /** The first keys that begin with `start`, or that are in `[start, end)`. */
  first(limit: number, start: string, end?: string): string[] {
    const { index, keys } = this.state
    const found: string[] = []
    if (limit <= 0) return found
    index.ascend(...this.bounds(start, end), (key) => found.push(latin1(keys.view(key), this.prefix.length)) < limit)
    this.meter.charge(prices.operation * (1 + found.length))
    return found
  }

  /** The last key in `[start, end)`. */
  last(start: string, end: string): string | undefined {
    const { index, keys } = this.state
    let found: string | undefined
    index.descend(...this.bounds(start, end), (key) => {
      found = latin1(keys.view(key), this.prefix.length)
      return false
    })
    this.meter.charge(prices.operation)
    return found
  }

  count(start: string, end?: string): number {
    const count = this.state.index.count(...this.bounds(start, end))
    this.meter.charge(prices.operation + (count >> 6))
    return count
  }

  /** The earliest time in an index that is ordered by time, or Infinity. */
  earliest(tag: string): number {
    const [key] = this.first(1, tag)
    return key === undefined ? Infinity : parseInt(key.slice(1, 1 + digits), 32)
  }

  /** The first keys of such an index whose time has come. */
  due(limit: number, tag: string, nowMs: number): string[] {
    return this.first(limit, tag, tag + sortable(nowMs + 1))
  }

  /** The sequence in the head of the queue, or 0 if there is no such queue. */
  storedSequence(): number {
    const head = this.state.index.get(headPrefix + this.name)
    return head === undefined ? 0 : decode(uint, this.state.readValue(head))
  }

  job(id: string): JobRecord | undefined {
    const value = this.find(tags.job + id)
    return value && decode(jobRecord, value)
  }

  /** The job that an existing key of an index names. */
  jobAt(key: string): JobRecord {
    return decode(jobRecord, this.value(tags.job + latin1(this.value(key))))
  }

  jobsIn(state: StoredState, limit: number): JobRecord[] {
    return this.first(limit, tags[state]).map((key) => this.jobAt(key))
  }

  /** Undefined if the job was removed while it ran. */
  running(sequence: number): JobRecord | undefined {
    const id = this.find(tags.running + sortable(sequence))
    return id && this.job(latin1(id))
  }

  /** The job as it is answered. */
  whole(job: JobRecord): WholeJob {
    const { id } = job
    const content = decode(jobContent, this.value(tags.content + id))
    return { job: id.length > queueLimits.nameBytes ? { ...job, id: id.slice(0, id.lastIndexOf('\0')) } : job, content }
  }

  worker(name: string): WorkerRecord | undefined {
    const value = this.find(tags.worker + name)
    return value && decode(workerRecord, value)
  }

  value(key: string): Uint8Array {
    const value = this.find(key)
    assert(value !== undefined, 'the keys of a job are written and deleted together')
    return value
  }

  private find(key: string): Uint8Array | undefined {
    const entry = this.state.index.get(this.prefix + key)
    if (entry === undefined) return undefined
    const value = this.state.readValue(entry)
    this.meter.charge(prices.readRecord + value.length)
    return value
  }

  private bounds(start: string, end: string | undefined): [string, string | undefined] {
    return [this.prefix + start, end === undefined ? prefixEnd(this.prefix + start) : this.prefix + end]
  }
}

/** About how much of an answer a job takes. */
export function bytesOf({ job, content }: WholeJob): number {
  return content.data.length + content.trace.length + job.id.length + job.key.length + job.reason.length
}
