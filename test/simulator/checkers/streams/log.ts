/**
 * The reference model for the stream checkers: the apps' streams as the first node applies them, with all events that
 * they ever had. Checkers compare the reports of apps with it. It reports no violations itself.
 *
 * Events are read right after their entry, while they are in memory. So the read does not consume a disk fault that was
 * meant for the node.
 */
import { emptyBytes, flagNumbers, latin1, utf8 } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import {
  decodeResult,
  decodeStreamReading,
  encodeStreamRead,
  partitionOf,
  retriedFor,
  waitingIdOf,
} from '../../../../execution/index.ts'
import type { Machine, PlacedRecord, StreamPlace } from '../../../../execution/index.ts'
import type { Picture } from '../checker.ts'
import { labelOf } from './facts.ts'

const namespace = 'default/'

type MachineStream = ReturnType<Machine['streams']['all']>[number]

type MachineGroup = NonNullable<ReturnType<MachineStream['groups']['get']>>

export interface LoggedEvent {
  readonly sequence: number
  readonly label: number
  readonly key: string | undefined
  readonly id: string | undefined
  readonly partition: number
  readonly waitingId: number
  /** The sequence of the event before it with the same key, other than a retry; 0 if there is none. */
  readonly previous: number
  /** For a dead letter, its sequence in the stream that it came from; otherwise 0. */
  readonly buried: number
  /** For a dead letter that was appended again, the group that it is for. */
  readonly retriedFor: string | undefined
  /** The log time of its entry, and the revision after it. */
  readonly logTime: number
  readonly revision: number
}

export interface LoggedGroup {
  /** The sequence with which the group began. */
  readonly from: number
  readonly places: readonly StreamPlace[]
  /** Whether the group has moved past an event. That can be beyond its place, while another key waits. */
  readonly isPast: (event: LoggedEvent) => boolean
}

export interface LoggedStream {
  /** Without its namespace. */
  readonly name: string
  first: number
  next: number
  /** How many events are not due yet. */
  delayed: number
  /** By sequence. Events that retention dropped in the entry that appended them are missing. */
  readonly events: Map<number, LoggedEvent>
  readonly groups: Map<string, LoggedGroup>
  readonly lastOfKey: Map<string, number>
}

/** The inputs of the retention decision after an entry. */
export interface Retention {
  readonly bytes: number
  readonly retainBytes: number
  readonly retainMs: number
  /** Whether nobody has set a limit, so that groups are protected. */
  readonly isDefault: boolean
  readonly logTime: number
}

/** Receives the changes of an entry once the model has recorded all of them. */
export interface StreamListener {
  /** Comes before the entry's changes. */
  entered?(entry: Entry, wallTime: number): void
  /** `idsKnown` is the number of ids that a stream remembers. */
  appended?(stream: LoggedStream, event: LoggedEvent, idsKnown: number): void
  /** Retention has dropped events. `before` was the stream's first sequence until this entry. */
  dropped?(stream: LoggedStream, before: number, retention: Retention): void
  moved?(stream: LoggedStream, group: string, partition: number, before: StreamPlace, after: StreamPlace): void
  /** The stream's next sequence has decreased from `before`. */
  shrunk?(stream: LoggedStream, before: number): void
  /** An entry is applied. */
  settled?(): void
}

type Change = (listener: StreamListener) => void

export class StreamLog implements Picture {
  /** Whether the model is complete. It becomes false permanently when a part of the log is missed. */
  whole = true
  readonly streams: Map<string, LoggedStream> = new Map()
  /** How long after the last entry the next delayed event is due. */
  nextDueInMs = Infinity
  /** Whether the flag is on that protects groups, and lets single dead letters be retried. */
  protectsGroups = false
  private readonly listeners: StreamListener[] = []
  private index = 0

  /** Adds a listener, which gets every later change. Returns it. */
  add<T extends StreamListener>(one: T): T {
    this.listeners.push(one)
    return one
  }

  /** The dead letters that a group has made of an event. */
  deadLetters(stream: string, group: string, sequence: number): readonly LoggedEvent[] {
    const events = this.streams.get(`${stream}.dead.${group}`)?.events.values() ?? []
    return [...events].filter(({ buried }) => buried === sequence)
  }

  loaded(_node: string, machine: Machine): void {
    if (machine.appliedIndex > this.index && streamsOf(machine).length > 0) this.whole = false
  }

  applied(_node: string, entry: Entry, machine: Machine): void {
    if (!this.whole || machine.appliedIndex <= this.index || machine.damage !== undefined) return
    this.index = machine.appliedIndex
    this.protectsGroups = (machine as Partial<Machine>).activation?.flagOn(flagNumbers.safeDefaults) === true
    const changes: Change[] = []
    for (const stream of streamsOf(machine)) {
      const logged = this.streamOf(stream.name.slice(namespace.length))
      this.takeEvents(machine, stream, logged, changes)
      takePlaces(stream, logged, changes)
      // Release 0.2.0 delays no events.
      const { delayed } = machine.streams as Partial<Machine['streams']>
      logged.delayed = delayed?.countOf(stream.number) ?? 0
      this.nextDueInMs = (delayed?.nextDueMs ?? Infinity) - machine.wallTime
    }
    for (const listener of this.listeners) {
      listener.entered?.(entry, machine.wallTime)
      for (const change of changes) change(listener)
      listener.settled?.()
    }
  }

  private streamOf(name: string): LoggedStream {
    let logged = this.streams.get(name)
    if (logged === undefined) {
      logged = { name, first: 1, next: 1, delayed: 0, events: new Map(), groups: new Map(), lastOfKey: new Map() }
      this.streams.set(name, logged)
    }
    return logged
  }

  private takeEvents(machine: Machine, stream: MachineStream, logged: LoggedStream, changes: Change[]): void {
    const { first, next } = logged
    const { logTime } = machine
    for (const record of next < stream.next ? read(machine, stream, next) : []) {
      const event = eventOf(record, logged, stream.settings.partitions, machine)
      logged.events.set(event.sequence, event)
      if (event.key !== undefined && event.retriedFor === undefined) logged.lastOfKey.set(event.key, event.sequence)
      changes.push((each) => each.appended?.(logged, event, machine.streams.sizes.ids))
    }
    logged.first = stream.first
    logged.next = stream.next
    if (stream.next < next) changes.push((each) => each.shrunk?.(logged, next))
    if (stream.first <= first) return
    const retention = {
      ...stream.settings,
      bytes: stream.bytes,
      logTime,
      isDefault: this.protectsGroups && stream.explicit === 0,
    }
    changes.push((each) => each.dropped?.(logged, first, retention))
  }
}

function takePlaces(stream: MachineStream, logged: LoggedStream, changes: Change[]): void {
  for (const [name, stored] of stream.groups) {
    const places = placesOf(stored, logged.groups.get(name)?.places ?? [])
    const group = logged.groups.get(name) ?? { from: Math.min(...places.map(({ next }) => next)), places }
    for (const [partition, after] of places.entries()) {
      const before = group.places[partition] ?? after
      if (before.next === after.next && before.attempts === after.attempts) continue
      changes.push((each) => each.moved?.(logged, name, partition, before, after))
    }
    const isPast = ({ partition, waitingId, sequence }: LoggedEvent): boolean =>
      Array.isArray(stored)
        ? sequence < (places[partition]?.next ?? 0)
        : stored.isHandled(partition, waitingId, sequence)
    logged.groups.set(name, { from: group.from, places: [...places], isPast })
  }
}

/**
 * The offsets before which a group has finished every event. A waiting key counts its attempts itself, so the offset keeps
 * the count that it had. In release 0.2.0 a group is the list of its offsets.
 */
function placesOf(group: MachineGroup | StreamPlace[], before: readonly StreamPlace[]): readonly StreamPlace[] {
  if (Array.isArray(group)) return group
  return group.places.map((_, partition) => {
    const [lowest, known] = [group.lowest(partition), before[partition]]
    return group.waiting.has(partition) && known?.next === lowest.next ? known : lowest
  })
}

function read(machine: Machine, { name, number }: MachineStream, from: number): readonly PlacedRecord[] {
  const asked = { stream: utf8(name), number, byTime: false, from, partitions: emptyBytes }
  const result = decodeResult(
    machine.query('nitro streams', 'read', encodeStreamRead({ ...asked, maxBytes: 1 << 20, waitMs: 0 })),
  )
  return result.ok ? decodeStreamReading(result.payload).events : []
}

function eventOf(
  record: PlacedRecord,
  stream: LoggedStream,
  partitions: number,
  { logTime, revision }: Machine,
): LoggedEvent {
  const { sequence } = record
  const key = record.key && latin1(record.key)
  return {
    sequence,
    key,
    logTime,
    revision,
    id: record.id && latin1(record.id),
    label: labelOf(latin1(record.value)),
    partition: partitionOf(record.key, sequence, partitions),
    waitingId: waitingIdOf(record.key, sequence),
    previous: key === undefined ? 0 : (stream.lastOfKey.get(key) ?? 0),
    buried: record.burial?.sequence ?? 0,
    retriedFor: retriedFor(record),
  }
}

/** The state machines of older releases have no streams. */
function streamsOf(machine: Machine): readonly MachineStream[] {
  return (machine as Partial<Machine>).streams?.all().filter(({ name }) => name.startsWith(namespace)) ?? []
}
