/**
 * The command handlers of the built-in streams program. Each command is fully validated before it changes anything, so
 * that a transaction can validate all its operations first. Stream commands do not increment the revision, because
 * events are not keys.
 */
import { ByteReader, ByteWriter, NitroError, latin1 } from '../../base/index.ts'
import { okResult } from '../format/result.ts'
import { decodeMoveArgs } from '../format/stream-codec.ts'
import type { MoveArgs, SequenceRun, StreamMove } from '../format/stream-codec.ts'
import {
  auditStream,
  retriedGroup,
  streamDefaults,
  streamLimits,
  writeStreamRecord,
} from '../format/stream-event-codec.ts'
import { partitionOf, waitingIdOf } from '../format/stream-record-codec.ts'
import {
  backlogBits,
  decodeBuryArgs,
  decodeGroupAt,
  decodeStreamRemove,
  decodeStreamSet,
  readStreamSettings,
  writeStreamSettings,
} from '../format/stream-set-codec.ts'
import type { StreamSettings } from '../format/stream-set-codec.ts'
import type { StreamOperation } from '../format/txn.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { State } from '../keys/state.ts'
import type { Leases } from '../leases/leases.ts'
import type { Growth } from '../space/growth.ts'
import type { Space } from '../space/space.ts'
import { checkEvents, checkGroupName, checkStreamName, deadLettersOf, tooMany } from '../streams/checks.ts'
import type { Group } from '../streams/group.ts'
import { waitingKeyBytes } from '../streams/groups.ts'
import { isExplicit } from '../streams/settings.ts'
import type { Stream } from '../streams/stream.ts'
import type { EntryTimes, NewEvents, Streams } from '../streams/streams.ts'
import { firstUnhandled } from '../streams/unhandled.ts'
import type { Sync } from '../sync/sync.ts'
import { hasConsumers, liftConsumerBarriers } from './consumer-locks.ts'
import { jobsFlag, programsFlag } from '../format/flags.ts'
import type { Activation } from './activation.ts'

/** The parts of the machine that the program works on. */
export interface StreamContext {
  readonly activation: Activation
  readonly state: State
  readonly streams: Streams
  readonly leases: Leases
  readonly meter: Meter
  readonly sync: Sync
  readonly space: Space
}

/** Executes a validated operation and returns the payload of its result. */
export type PreparedOperation = () => Uint8Array

export function appendEvents(context: StreamContext, args: ByteReader): Uint8Array {
  const growth = context.space.growth()
  const append = new StreamCommands(context, growth).append(args)
  growth?.check()
  return okResult(append())
}

export function moveGroup(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).move(args))
}

/** A burial may exceed a quota, or one failing event would hold up its partition in a full cluster. */
export function buryEvent(context: StreamContext, args: ByteReader): Uint8Array {
  const { space } = context
  return okResult(new StreamCommands(context, space.growth(space.hasBacklogAllowance())).bury(args))
}

export function setStream(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).set(args))
}

export function removeStream(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).remove(args))
}

export function rewindGroup({ state, streams }: StreamContext, args: ByteReader): Uint8Array {
  const { at, ...names } = decodeGroupAt(args)
  const stream = existingStream(streams, names.stream)
  const group = existingGroup(stream, names.group)
  if (at > stream.next) throw invalid({ next: at, limit: stream.next })
  const next = Math.max(at || stream.next, stream.first)
  streams.groups.rewind(stream, group, next, state.revision)
  const writer = new ByteWriter(16)
  writer.uint(next)
  return okResult(writer.view())
}

export function retainBacklog({ streams }: StreamContext, args: ByteReader): Uint8Array {
  const { at, ...names } = decodeGroupAt(args)
  const isProtecting = streams.protectsGroups()
  const allBits = backlogBits.retained | (isProtecting ? backlogBits.protected : 0)
  if (at > allBits) throw new NitroError('MalformedFrame', `stream: retainBacklog is ${at}`)
  const stream = existingStream(streams, names.stream)
  const group = existingGroup(stream, names.group)
  claim(streams, stream, group)
  // Protection alone keeps the other setting, unless that may only have stood in for protection before the flag.
  const isKept = at === backlogBits.protected && (group.isProtected || isExplicit(stream, 'retainBytes'))
  const isRetained = isKept ? group.retainsBacklog : (at & backlogBits.retained) !== 0
  return okResult(encodeChanged(streams.groups.retainBacklog(stream, group, isRetained, isProtecting && at !== 0)))
}

/** A group belongs to the first user who creates, moves or configures it while the flag is on. */
function claim(streams: Streams, stream: Stream, group: Group): void {
  if (streams.protectsGroups()) streams.groups.claim(stream, group, streams.user)
}

/** `number` is that which the stream must have, or 0. Throws `NotFound`. */
export function existingStream(streams: Streams, name: Uint8Array, number = 0): Stream {
  const stream = streams.find(checkStreamName(name))
  if (stream !== undefined && (number === 0 || number === stream.number)) return stream
  throw new NitroError('NotFound', '', { details: { stream: name.slice() } })
}

/** Throws `NotFound`. */
export function existingGroup({ groups }: Stream, name: Uint8Array): Group {
  const group = groups.get(latin1(name))
  if (group !== undefined) return group
  throw new NitroError('NotFound', '', { details: { group: name.slice() } })
}

/** The stream operations of one log command. */
export class StreamCommands {
  private readonly context: StreamContext
  private readonly streams: Streams
  /** The streams that the validated operations will create. */
  private readonly streamsToCreate = new Set<string>()
  /** How many delayed events and waiting keys they will add at most. */
  private delayedToAdd = 0
  private keysToAdd = 0
  private readonly growth: Growth | undefined

  /** Prepared operations add to `growth`, which the caller checks before it runs them. */
  constructor(context: StreamContext, growth: Growth | undefined = context.space.growth()) {
    this.growth = growth
    this.context = context
    this.streams = context.streams
  }

  /**
   * Validates an operation of a transaction. Each move must advance the group, or the answer is `NotHeld`. The
   * transaction's writes for an event therefore happen once, even if it is resent after its answer was lost.
   * `token` is that of the grant which guards the whole transaction, if any.
   */
  operation({ method, args }: StreamOperation, token: number | undefined): PreparedOperation {
    if (method === 'append') return this.append(new ByteReader(args))
    const move = decodeMoveArgs(new ByteReader(args), this.hasJobs)
    if ('begin' in move) throw new NitroError('InvalidArgument', 'a group cannot be created in a transaction')
    const { stream, group } = this.groupOf(move, move.moves, token)
    const behind = move.moves.find((one) => !group.isAdvancedBy(one) || this.repeats(stream, group, one))
    if (behind === undefined) return () => this.advance(stream, group, move.moves)
    throw new NitroError('NotHeld', 'the group has already reached this offset', {
      details: { partition: behind.partition },
    })
  }

  append(reader: ByteReader): PreparedOperation {
    const name = checkStreamName(reader.blob())
    const first = reader.uint()
    const hasSettings = first === 0 && reader.remaining > 0 && this.streams.hasSettingsFlag()
    const settings = hasSettings ? readStreamSettings(reader) : undefined
    if (settings !== undefined) checkPartitions(settings)
    const count = hasSettings ? reader.uint() : first
    const events = { count, bytes: reader.raw(reader.remaining) }
    this.context.meter.charge(prices.operation * Math.min(count, events.bytes.length))
    const delayed = checkEvents(events, false, this.context.activation.flagOn(programsFlag), this.hasJobs)
    if (delayed > 0) this.checkDelayed(delayed)
    this.checkStreamLimit(name)
    if (name === auditStream && delayed === 0 && this.context.state.boundsUnsigned()) this.checkAuditRoom()
    else this.growth?.add(this.streams.storedBytesMax(events))
    return () => encodeAppendResult(this.appendTo(name, events, settings))
  }

  move(reader: ByteReader): Uint8Array {
    const args = decodeMoveArgs(reader, this.hasJobs)
    if ('begin' in args) return encodeChanged(this.begin(args))
    const { stream, group } = this.groupOf(args, args.moves)
    this.growth?.check()
    return this.advance(stream, group, args.moves)
  }

  bury(reader: ByteReader): Uint8Array {
    const { event, ...args } = decodeBuryArgs(reader, this.hasJobs)
    const { sequence } = event.burial
    const partition = partitionOf(event.key, sequence, this.streamOf(args).settings.partitions)
    const move = args.move ?? { partition, next: sequence + 1, attempts: 0 }
    const { stream, group } = this.groupOf(args, [move])
    const isHandled = group.isHandled(partition, waitingIdOf(event.key, sequence), sequence)
    if (isHandled || !group.isAdvancedBy(move)) return encodeChanged(false)
    const writer = new ByteWriter(event.value.length + 256)
    writeStreamRecord(writer, event)
    const events = { count: 1, bytes: writer.view() }
    checkEvents(events, true)
    const dead = deadLettersOf(stream.name, group.name)
    this.checkStreamLimit(dead)
    this.growth?.add(this.streams.storedBytesMax(events)).check()
    this.appendTo(dead, events)
    return this.advance(stream, group, [move])
  }

  set(reader: ByteReader): Uint8Array {
    const { stream: bytes, ...changes } = decodeStreamSet(reader)
    const { partitions } = changes
    const name = checkStreamName(bytes)
    const stream = this.streams.find(name)
    const before = stream?.settings ?? streamDefaults
    checkPartitions(changes)
    if (stream !== undefined && partitions !== 0 && partitions !== before.partitions) {
      throw invalid({ partitions, has: before.partitions })
    }
    this.checkStreamLimit(name)
    this.growth?.check()
    if (stream !== undefined) this.streams.set(stream, changes, this.times)
    const { settings } = stream ?? this.streams.make(name, changes)
    if (stream !== undefined && this.hasJobs) this.streams.enableIdleExpiry(stream)
    const writer = new ByteWriter(32)
    writeStreamSettings(writer, settings)
    return writer.view()
  }

  remove(reader: ByteReader): Uint8Array {
    const args = decodeStreamRemove(reader)
    const stream = this.streams.find(checkStreamName(args.stream))
    const group = latin1(args.group)
    if (stream === undefined || (group !== '' && !stream.groups.has(group))) return encodeChanged(false)
    const { state, meter } = this.context
    // The order of the map depends on when the member has loaded its state.
    const removed = group === '' ? [...stream.groups.keys()].sort() : [group]
    if (state.hasExpiryFlag()) for (const name of removed) liftConsumerBarriers(state, meter, stream, name)
    if (group === '') this.streams.remove(stream)
    else this.streams.groups.remove(stream, existingGroup(stream, args.group))
    return encodeChanged(true)
  }

  private get times(): EntryTimes {
    const { leases, sync } = this.context
    return { logTime: leases.logTime, wallTime: sync.wallTime, graceMs: leases.graceMs }
  }

  private get hasJobs(): boolean {
    return this.context.activation.flagOn(jobsFlag)
  }

  private advance(stream: Stream, group: Group, moves: readonly StreamMove[]): Uint8Array {
    claim(this.streams, stream, group)
    return encodeChanged(this.streams.groups.move(stream, group, moves))
  }

  /** Whether a plain move ends with an event that was handled out of order. */
  private repeats(stream: Stream, group: Group, { partition, next, keepsWaiting }: StreamMove): boolean {
    if (keepsWaiting === true || !group.waiting.has(partition)) return false
    if (group.isHandledAhead(partition, next - 1)) return true
    this.context.meter.reserve(prices.readRecord + streamLimits.eventBytes)
    return firstUnhandled(this.streams.blocks, stream, group, { partition, from: next - 1, maxBytes: 1 }) >= next
  }

  /** The audit stream counts against no quota here. Retention keeps it below this limit, unless a group holds events back. */
  private checkAuditRoom(): void {
    const { bytes = 0, settings = streamDefaults } = this.streams.find(auditStream) ?? {}
    const limit = 2 * (settings.retainBytes + streamLimits.eventBytes)
    if (bytes > limit) throw tooMany('auditBytes', limit)
    // A shortage of disk or memory still refuses it.
    this.growth?.add(0)
  }

  private checkDelayed(count: number): void {
    const { delayed, sizes } = this.streams
    this.delayedToAdd += count
    if (this.delayedToAdd > streamLimits.delayedAtOnce) throw tooMany('delayedAtOnce', streamLimits.delayedAtOnce)
    if (delayed.count + this.delayedToAdd > sizes.delayedEvents) throw tooMany('delayedEvents', sizes.delayedEvents)
    // This also pays for the release, which no command causes.
    this.context.meter.charge(count * (2 * prices.writtenRecord + prices.readRecord))
  }

  private checkWaitingKeys(group: Group, move: StreamMove): void {
    const { waitingKeys } = this.streams.sizes
    const count = (group.waiting.get(move.partition)?.size ?? 0) + this.keysToAdd
    const written = move.keepsWaiting === true ? 1 : count
    if (written > 0) this.context.meter.reserve(prices.writtenRecord * written)
    if (!group.isGrownBy(move)) return
    if (count >= waitingKeys) throw tooMany('waitingKeys', waitingKeys)
    this.keysToAdd++
    this.growth?.add(waitingKeyBytes)
  }

  private appendTo(name: string, events: NewEvents, settings?: StreamSettings): readonly SequenceRun[] {
    const { streams } = this
    const stream = streams.find(name) ?? streams.make(name, settings)
    if (settings !== undefined) streams.adopt(stream, settings)
    if (this.hasJobs) streams.enableIdleExpiry(stream)
    return streams.append(stream, events, this.times)
  }

  private checkStreamLimit(name: string): void {
    const { streamsToCreate, streams } = this
    if (streams.find(name) !== undefined || streamsToCreate.has(name)) return
    this.growth?.items(1)
    if (streams.count + streamsToCreate.add(name).size > streams.sizes.streams)
      throw tooMany('streams', streams.sizes.streams)
  }

  private begin(args: MoveArgs & { readonly begin: number }): boolean {
    const { streams, sync, meter, state } = this.context
    const stream = this.streamOf(args)
    const group = checkGroupName(stream.name, args.group)
    if (stream.groups.has(group)) return false
    if (stream.groups.size >= streams.sizes.groups) throw tooMany('groups', streams.sizes.groups)
    // Groups count against no quota, but they take memory.
    this.growth?.add(0).check()
    // Consumers that own partitions already have the offsets of a removed group. They must rejoin, as after a rewind.
    const isFenced = streams.hasSettingsFlag() && hasConsumers(sync, meter, stream, group)
    const begun = streams.groups.begin(stream, group, args.begin || stream.next, isFenced ? state.revision : 0)
    const recordsRetries = stream.origin !== undefined && group === retriedGroup
    streams.groups.retainBacklog(stream, begun, false, streams.protectsGroups() && !recordsRetries)
    claim(streams, stream, begun)
    return true
  }

  /** Checks that the command's grant is still held, and returns its stream. */
  private streamOf({ stream: name, held, number = 0 }: Pick<MoveArgs, 'stream' | 'held' | 'number'>): Stream {
    if (held !== undefined && this.context.sync.holder(held) === undefined) {
      throw new NitroError('NotHeld', '', { details: { token: held.token } })
    }
    return existingStream(this.streams, name, number)
  }

  private groupOf(
    args: Pick<MoveArgs, 'stream' | 'group' | 'held' | 'number'>,
    moves: readonly StreamMove[],
    outerToken?: number,
  ): { readonly stream: Stream; readonly group: Group } {
    const stream = this.streamOf(args)
    const group = existingGroup(stream, args.group)
    const { places, rewoundAt } = group
    const token = args.held?.token ?? outerToken ?? Infinity
    if (token <= rewoundAt) throw new NitroError('NotHeld', 'the group was rewound', { details: { token } })
    for (const move of moves) {
      const { partition, next } = move
      const place = places[partition]
      if (place === undefined) throw invalid({ partition, has: places.length })
      // A group may begin with a sequence that has not come yet.
      if (next > Math.max(stream.next, place.next)) throw invalid({ next, limit: stream.next })
      this.checkWaitingKeys(group, move)
    }
    return { stream, group }
  }
}

function checkPartitions({ partitions }: StreamSettings): void {
  if (partitions > streamLimits.partitions) throw invalid({ partitions, limit: streamLimits.partitions })
}

function encodeAppendResult(sequences: readonly SequenceRun[]): Uint8Array {
  const writer = new ByteWriter(32)
  writer.uint(sequences.length)
  for (const { first, count } of sequences) {
    writer.uint(first)
    writer.uint(count)
  }
  return writer.view()
}

export function encodeChanged(isChanged: boolean): Uint8Array {
  return Uint8Array.of(isChanged ? 1 : 0)
}

function invalid(details: Readonly<Record<string, number>>): NitroError {
  return new NitroError('InvalidArgument', '', { details })
}
