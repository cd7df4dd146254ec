/**
 * The keys of a queue. They begin with `nitro/bullmq/"<prefix>:<name>"/`:
 *
 * | Key                              | Value                                                      |
 * | -------------------------------- | ---------------------------------------------------------- |
 * | `h`                              | the header: counters, settings and the limiter's window    |
 * | `j/<id>`, `j/<id><field>`        | a job, and each of its texts that is too long for it       |
 * | `W/ P/ D/ A/ C/ F/ K/<place>`    | the id of a job; one ordered index for each state          |
 * | `r/<serial>/l<number>`           | a row of a job's log                                       |
 * | `r/<serial>/<kind><queue><id>`   | a parent's link to a child, with the child's result        |
 * | `u/<id>`, `u/<id>next`           | a deduplication id, and the job that follows its holder    |
 * | `s/<id>`, `S/<time><id>`         | a scheduler, and the index of schedulers by their next run |
 * | `m/<state>`                      | the data points of metrics                                 |
 * | `e/<revision><position><count>`  | a block of events                                          |
 * | `x/<number>`                     | a removal that one call could not finish                   |
 * | `c/<id>`                         | a connected worker or listener; the key expires            |
 *
 * Names and ids stand in keys as JSON strings. So none is the beginning of another, and lone surrogates stay distinct.
 */
import { bullmqKeyPrefix } from '../../../execution/codec.ts'
import type { FinishedState, JobReference, LinkKind, State, TextField } from './records.ts'

/** The keys from `start` up to, but not including, `end`. */
export interface KeySpan {
  readonly start: string
  readonly end: string
}

/** The position of an event in a queue's stream. */
export interface EventPosition {
  readonly revision: number
  readonly position: number
}

const indexLetters: Readonly<Record<State, string>> = {
  wait: 'W',
  prioritized: 'P',
  delayed: 'D',
  active: 'A',
  completed: 'C',
  failed: 'F',
  'waiting-children': 'K',
}

const linkLetters: Readonly<Record<LinkKind, string>> = { unprocessed: 'u', processed: 'p', ignored: 'i', failed: 'f' }

const digits = 10
const sortableMax = 3_656_158_440_062_975 // The highest number with ten digits in base 36.

/** Writes a number so that texts sort as numbers do. It is rounded down, and clamped to what the digits hold. */
export function sortable(value: number): string {
  return Math.min(Math.max(Math.floor(value), 0), sortableMax)
    .toString(36)
    .padStart(digits, '0')
}

/** Reads the `index`th number of a text that consists of {@link sortable} numbers. */
export function numberAt(text: string, index: number): number {
  return Number.parseInt(text.slice(index * digits, (index + 1) * digits), 36)
}

/** Priorities may be negative, and ranks may not. */
export function rankOfPriority(priority: number): number {
  return priority + 2 ** 21
}

/** The span of all keys that begin with `prefix`, whose last character must be ASCII. */
export function under(prefix: string): KeySpan {
  return { start: prefix, end: prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1) }
}

const quote = (name: string): string => JSON.stringify(name)

export class QueueKeys {
  readonly root: string
  readonly header: string
  /** No value is stored here. The program emits the queue's availability under this key. */
  readonly availability: string
  readonly events: string
  readonly cleanups: string
  readonly clients: string
  readonly claims: string
  readonly schedule: string

  /** `queue` is the qualified name, such as `bull:emails`. */
  constructor(queue: string) {
    this.root = `${bullmqKeyPrefix}${quote(queue)}/`
    this.header = `${this.root}h`
    this.availability = `${this.root}w`
    this.events = `${this.root}e/`
    this.cleanups = `${this.root}x/`
    this.clients = `${this.root}c/`
    this.claims = `${this.root}u/`
    this.schedule = `${this.root}S/`
  }

  job(id: string): string {
    return `${this.root}j/${quote(id)}`
  }

  text(id: string, field: TextField): string {
    return this.job(id) + field
  }

  index(state: State): string {
    return `${this.root}${indexLetters[state]}/`
  }

  /** The prefix of a job's log rows and links. A later job with the same id has another serial number. */
  rows(serial: number): string {
    return `${this.root}r/${serial.toString(36)}/`
  }

  log(serial: number, row: number): string {
    return `${this.rows(serial)}l${sortable(row)}`
  }

  links(serial: number, kind: LinkKind): string {
    return this.rows(serial) + linkLetters[kind]
  }

  link(serial: number, kind: LinkKind, child: JobReference): string {
    return `${this.links(serial, kind)}${quote(child.queue)},${quote(child.id)}`
  }

  /** The child that the key of a link names. */
  linkedChild(serial: number, key: string): JobReference {
    const [queue, id] = JSON.parse(`[${key.slice(this.rows(serial).length + 1)}]`) as [string, string]
    return { queue, id }
  }

  claim(id: string): string {
    return this.claims + quote(id)
  }

  follower(id: string): string {
    return `${this.claim(id)}next`
  }

  scheduler(id: string): string {
    return `${this.root}s/${quote(id)}`
  }

  scheduleEntry(id: string, next: number): string {
    return this.schedule + sortable(next) + quote(id)
  }

  metrics(state: FinishedState): string {
    return `${this.root}m/${state}`
  }

  client(id: string): string {
    return this.clients + quote(id)
  }

  eventBlock({ revision, position }: EventPosition, count: number): string {
    return this.events + sortable(revision) + sortable(position) + count
  }

  /** The position of the first event in the block with this key, and the number of its events. */
  describeEventBlock(key: string): EventPosition & { readonly count: number } {
    const rest = key.slice(this.events.length)
    return { revision: numberAt(rest, 0), position: numberAt(rest, 1), count: Number(rest.slice(2 * digits)) }
  }
}
