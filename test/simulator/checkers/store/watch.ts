/**
 * The guarantees of a watch, with their names in etcd's robustness tests. They are checked against the whole history:
 *
 *   Filter        the watch gives only events that were requested
 *   Ordered       revisions rise, and the events of one revision are in the order of the log
 *   Unique        no event comes twice
 *   Atomic        all events of a revision are in one batch
 *   Resumable     no event comes from before the requested revision
 *   Reliable      no event is missing up to the revision that the watch has reached
 *   Bookmarkable  all events that a progress mark covers come before the mark
 *   IsCreate      version is 1, and create and mod revision are equal, exactly if the key did not exist before
 *   PrevKV        the previous record is the record that the key had before
 */
import type { Violations } from '../../../../src/testing/checkers/violations.ts'

/** A change in the form in which its writer made it. */
export interface Change {
  readonly type: 'put' | 'delete' | 'emit'
  readonly key: string
  /** The value of a put or an emit. */
  readonly value?: string
}

/** A record in the form that a reader sees. */
export interface SeenRecord {
  readonly value: string
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
}

/** An event in the form that a watch gave it. */
export interface SeenEvent {
  readonly type: 'put' | 'delete' | 'emit'
  readonly key: string
  readonly entry: SeenRecord | undefined
  readonly previous: SeenRecord | undefined
}

/** A batch in the form that a watch gave it. A batch without events is a progress mark. */
export interface SeenBatch {
  readonly revision: number
  readonly events: readonly SeenEvent[]
}

/** One watch, with its request and all batches that it got. */
export interface WatchRecord {
  /** The name of the watch in messages. */
  readonly name: string
  readonly matches: (key: string) => boolean
  /** The watch gets only events of this type; undefined for all events. */
  readonly filter: SeenEvent['type'] | undefined
  readonly prev: boolean
  /** The first revision that the watch sees. */
  readonly from: number
  readonly batches: readonly SeenBatch[]
  /** All events up to this revision must have come. */
  readonly until: number
}

interface TrueEvent extends SeenEvent {
  readonly revision: number
}

/** All changes by revision. */
export class WatchHistory {
  /** The last revision. */
  revision = 0
  private readonly revisions = new Map<number, readonly TrueEvent[]>()
  private readonly records = new Map<string, SeenRecord>()

  /** Adds the changes of the next revision, in the order of the log. Revisions may be skipped. */
  add(revision: number, changes: readonly Change[]): void {
    this.revision = revision
    this.revisions.set(
      revision,
      changes.map((change) => this.change(revision, change)),
    )
  }

  private change(revision: number, { type, key, value = '' }: Change): TrueEvent {
    if (type === 'emit') {
      const entry = { value, createRevision: 0, modRevision: revision, version: 0 }
      return { revision, type, key, entry, previous: undefined }
    }
    const previous = this.records.get(key)
    if (type === 'delete') {
      this.records.delete(key)
      return { revision, type, key, entry: undefined, previous }
    }
    const createRevision = previous?.createRevision ?? revision
    const entry = { value, createRevision, modRevision: revision, version: (previous?.version ?? 0) + 1 }
    this.records.set(key, entry)
    return { revision, type, key, entry, previous }
  }

  /** The events of a revision that a watch requested. */
  of(revision: number, { matches, filter }: WatchRecord): readonly TrueEvent[] {
    const events = this.revisions.get(revision) ?? []
    return events.filter((event) => matches(event.key) && (filter === undefined || event.type === filter))
  }

  /** Whether the key existed before a revision that changed it. */
  hadBefore(revision: number, key: string): boolean {
    return this.revisions.get(revision)?.some((event) => event.key === key && event.previous !== undefined) === true
  }
}

/**
 * Checks one watch. `compactedAt` has the compact revisions: the previous records of events at such a revision may be missing.
 */
export function checkWatch(
  record: WatchRecord,
  history: WatchHistory,
  violations: Violations,
  compactedAt: ReadonlySet<number> = new Set(),
): void {
  checkWatchWith(record, history, violations, (revision) => compactedAt.has(revision))
}

/** Like {@link checkWatch}, and asks `mayLackPrevious` about each previous record that is missing. */
export function checkWatchWith(
  record: WatchRecord,
  history: WatchHistory,
  violations: Violations,
  mayLackPrevious: (revision: number) => boolean,
): void {
  const wrong = (rule: string, what: string): void =>
    violations.add('watch guarantees', `${rule}: watch ${record.name} ${what}`)
  /** The revision up to which all expected events are checked. */
  let through = record.from - 1
  let marked = 0
  const passOver = (upTo: number): void => {
    for (let revision = through + 1; revision <= upTo; revision++) {
      const missing = history.of(revision, record)
      if (missing.length > 0) wrong('Reliable', `misses revision ${revision}: ${describe(missing)}`)
    }
    through = Math.max(through, upTo)
  }
  for (const { revision, events } of record.batches) {
    if (events.length === 0) {
      if (revision < marked) wrong('Bookmarkable', `is told of progress to ${revision} after ${marked}`)
      marked = Math.max(marked, revision)
      passOver(revision)
      continue
    }
    if (revision < record.from) wrong('Resumable', `began at ${record.from} and got revision ${revision}`)
    else if (revision <= marked) wrong('Bookmarkable', `got revision ${revision} after progress to ${marked}`)
    else if (revision <= through) wrong('Unique', `got revision ${revision} after ${through}: again, or out of order`)
    passOver(revision - 1)
    through = Math.max(through, revision)
    checkBatch(revision, events, record, history, mayLackPrevious, wrong)
  }
  passOver(record.until)
}

function checkBatch(
  revision: number,
  events: readonly SeenEvent[],
  record: WatchRecord,
  history: WatchHistory,
  mayLackPrevious: (revision: number) => boolean,
  wrong: (rule: string, what: string) => void,
): void {
  const due = history.of(revision, record)
  for (const event of events) {
    const { type, key } = event
    if (!record.matches(key) || (record.filter !== undefined && type !== record.filter)) {
      wrong('Filter', `got ${type} ${key}, which it did not ask for`)
    }
    checkCreate(revision, event, history, wrong)
  }
  const names = events.map(nameOf)
  // A program may emit the same event twice.
  const surplus = (of: readonly SeenEvent[], over: readonly SeenEvent[]): boolean =>
    of.some((event) => countOf(of, event) > countOf(over, event))
  if (surplus(events, due)) wrong('Unique', `got an event of ${revision} twice: ${describe(events)}`)
  if (surplus(due, events)) {
    wrong('Atomic', `got a part of revision ${revision}: ${describe(events)} of ${describe(due)}`)
    return
  }
  if (names.join('\n') !== due.map(nameOf).join('\n')) {
    wrong('Ordered', `got revision ${revision} as ${describe(events)}, not ${describe(due)}`)
    return
  }
  due.forEach((expected, i) => {
    const { entry, previous } = events[i] as SeenEvent
    if (!same(entry, expected.entry)) wrong('Reliable', `got another record of ${expected.key} at ${revision}`)
    if (same(previous, record.prev ? expected.previous : undefined)) return
    if (previous !== undefined || !mayLackPrevious(revision)) {
      wrong(
        'PrevKV',
        `got ${show(previous)} as previous of ${expected.key} at ${revision}, not ${show(expected.previous)}`,
      )
    }
  })
}

function checkCreate(
  revision: number,
  { type, key, entry }: SeenEvent,
  history: WatchHistory,
  wrong: (rule: string, what: string) => void,
): void {
  if (type !== 'put' || entry === undefined) return
  const isCreate = entry.version === 1
  if (isCreate === history.hadBefore(revision, key) || isCreate !== (entry.createRevision === revision)) {
    wrong('IsCreate', `got ${key} at ${revision} with version ${entry.version}, created at ${entry.createRevision}`)
  }
}

const nameOf = ({ type, key }: SeenEvent): string => `${type} ${key}`

const countOf = (events: readonly SeenEvent[], wanted: SeenEvent): number =>
  events.filter((event) => nameOf(event) === nameOf(wanted)).length

const describe = (events: readonly SeenEvent[]): string => events.map(nameOf).join(', ')

function same(a: SeenRecord | undefined, b: SeenRecord | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  const { value, createRevision, modRevision, version } = b
  return (
    a.value === value && a.createRevision === createRevision && a.modRevision === modRevision && a.version === version
  )
}

const show = (record: SeenRecord | undefined): string =>
  record === undefined ? 'nothing' : `${record.value}@${record.modRevision}`
