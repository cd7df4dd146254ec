/**
 * The command handlers of the built-in streams program. Each command is fully validated before it changes anything, so
 * that a transaction can validate all its operations first. Stream commands do not increment the revision, because
 * events are not keys.
 */
import { ByteReader, ByteWriter, NitroError, latin1 } from '../../base/index.ts'
import { okResult } from '../format/result.ts'
import { decodeMoveArgs } from '../format/stream-codec.ts'
import type { MoveArgs, SequenceRun, StreamMove } from '../format/stream-codec.ts'
import { streamDefaults, streamLimits, writeStreamRecord } from '../format/stream-event-codec.ts'
import { partitionOf } from '../format/stream-record-codec.ts'
import { decodeBuryArgs, decodeStreamRemove, decodeStreamSet, writeStreamSettings } from '../format/stream-set-codec.ts'
import type { StreamOperation } from '../format/txn.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { Leases } from '../leases/leases.ts'
import type { Growth } from '../space/growth.ts'
import type { Space } from '../space/space.ts'
import { checkEvents, checkGroupName, checkStreamName, deadLettersOf, tooMany } from '../streams/checks.ts'
import type { Stream } from '../streams/stream.ts'
import { isAhead } from '../streams/streams.ts'
import type { EntryTimes, NewEvents, Streams } from '../streams/streams.ts'
import type { Sync } from '../sync/sync.ts'
import { programsFlag } from '../format/flags.ts'
import type { Activation } from './activation.ts'

/** The parts of the machine that the program works on. */
export interface StreamContext {
  readonly activation: Activation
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

export function buryEvent(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).bury(args))
}

export function setStream(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).set(args))
}

export function removeStream(context: StreamContext, args: ByteReader): Uint8Array {
  return okResult(new StreamCommands(context).remove(args))
}

/** The stream operations of one log command. */
export class StreamCommands {
  private readonly context: StreamContext
  private readonly streams: Streams
  /** The streams that the validated operations will create. */
  private readonly streamsToCreate = new Set<string>()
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
   */
  operation({ method, args }: StreamOperation): PreparedOperation {
    if (method === 'append') return this.append(new ByteReader(args))
    const move = decodeMoveArgs(new ByteReader(args))
    if ('begin' in move) throw new NitroError('InvalidArgument', 'a group cannot be created in a transaction')
    const { stream, group } = this.groupOf(move, move.moves)
    const behind = move.moves.find((one) => !isAhead(stream.groups.get(group) ?? [], one))
    if (behind === undefined) return () => encodeChanged(this.streams.move(stream, group, move.moves))
    throw new NitroError('NotHeld', 'the group has already reached this offset', {
      details: { partition: behind.partition },
    })
  }

  append(reader: ByteReader): PreparedOperation {
    const name = checkStreamName(reader.blob())
    const count = reader.uint()
    const events = { count, bytes: reader.raw(reader.remaining) }
    this.context.meter.charge(prices.operation * Math.min(count, events.bytes.length))
    checkEvents(events, false, this.context.activation.flagOn(programsFlag))
    this.checkStreamLimit(name)
    this.growth?.add(this.streams.storedBytesMax(events))
    return () => encodeAppendResult(this.appendTo(name, events))
  }

  move(reader: ByteReader): Uint8Array {
    const args = decodeMoveArgs(reader)
    if ('begin' in args) return encodeChanged(this.begin(args))
    const { stream, group } = this.groupOf(args, args.moves)
    return encodeChanged(this.streams.move(stream, group, args.moves))
  }

  bury(reader: ByteReader): Uint8Array {
    const { event, ...args } = decodeBuryArgs(reader)
    const { sequence } = event.burial
    const partition = partitionOf(event.key, sequence, this.streamOf(args).settings.partitions)
    const move = { partition, next: sequence + 1, attempts: 0 }
    const { stream, group } = this.groupOf(args, [move])
    if (!isAhead(stream.groups.get(group) ?? [], move)) return encodeChanged(false)
    const writer = new ByteWriter(event.value.length + 256)
    writeStreamRecord(writer, event)
    const events = { count: 1, bytes: writer.view() }
    checkEvents(events, true)
    const dead = deadLettersOf(stream.name, group)
    this.checkStreamLimit(dead)
    this.growth?.add(this.streams.storedBytesMax(events)).check()
    this.appendTo(dead, events)
    return encodeChanged(this.streams.move(stream, group, [move]))
  }

  set(reader: ByteReader): Uint8Array {
    const { stream: bytes, partitions, retainBytes, retainMs } = decodeStreamSet(reader)
    const name = checkStreamName(bytes)
    const stream = this.streams.find(name)
    const before = stream?.settings ?? streamDefaults
    if (partitions > streamLimits.partitions) throw invalid({ partitions, limit: streamLimits.partitions })
    if (stream !== undefined && partitions !== 0 && partitions !== before.partitions) {
      throw invalid({ partitions, has: before.partitions })
    }
    const settings = {
      partitions: partitions || before.partitions,
      retainBytes: retainBytes || before.retainBytes,
      retainMs: retainMs || before.retainMs,
    }
    this.checkStreamLimit(name)
    this.growth?.check()
    if (stream === undefined) this.streams.make(name, settings)
    else this.streams.set(stream, settings, this.times)
    const writer = new ByteWriter(32)
    writeStreamSettings(writer, settings)
    return writer.view()
  }

  remove(reader: ByteReader): Uint8Array {
    const args = decodeStreamRemove(reader)
    const stream = this.streams.find(checkStreamName(args.stream))
    const group = latin1(args.group)
    if (stream === undefined || (group !== '' && !stream.groups.has(group))) return encodeChanged(false)
    if (group === '') this.streams.remove(stream)
    else this.streams.removeGroup(stream, group)
    return encodeChanged(true)
  }

  private get times(): EntryTimes {
    return { logTime: this.context.leases.logTime, wallTime: this.context.sync.wallTime }
  }

  private appendTo(name: string, events: NewEvents): readonly SequenceRun[] {
    const { streams } = this
    return streams.append(streams.find(name) ?? streams.make(name, streamDefaults), events, this.times)
  }

  private checkStreamLimit(name: string): void {
    const { streamsToCreate, streams } = this
    if (streams.find(name) !== undefined || streamsToCreate.has(name)) return
    this.growth?.items(1)
    if (streams.count + streamsToCreate.add(name).size > streams.sizes.streams)
      throw tooMany('streams', streams.sizes.streams)
  }

  private begin(args: MoveArgs & { readonly begin: number }): boolean {
    const { streams } = this
    const stream = this.streamOf(args)
    const group = checkGroupName(stream.name, args.group)
    if (stream.groups.has(group)) return false
    if (stream.groups.size >= streams.sizes.groups) throw tooMany('groups', streams.sizes.groups)
    // Groups count against no quota, but they take memory.
    this.growth?.add(0).check()
    streams.begin(stream, group, args.begin || stream.next)
    return true
  }

  /** Checks that the command's grant is still held, and returns its stream. */
  private streamOf({ stream: name, held, number = 0 }: Pick<MoveArgs, 'stream' | 'held' | 'number'>): Stream {
    if (held !== undefined && this.context.sync.holder(held) === undefined) {
      throw new NitroError('NotHeld', '', { details: { token: held.token } })
    }
    const stream = this.streams.find(checkStreamName(name))
    if (stream !== undefined && (number === 0 || number === stream.number)) return stream
    throw new NitroError('NotFound', '', { details: { stream: name.slice() } })
  }

  private groupOf(
    args: Pick<MoveArgs, 'stream' | 'group' | 'held' | 'number'>,
    moves: readonly StreamMove[],
  ): { readonly stream: Stream; readonly group: string } {
    const stream = this.streamOf(args)
    const group = latin1(args.group)
    const places = stream.groups.get(group)
    if (places === undefined) throw new NitroError('NotFound', '', { details: { group: args.group.slice() } })
    for (const { partition, next } of moves) {
      const place = places[partition]
      if (place === undefined) throw invalid({ partition, has: places.length })
      // A group may begin with a sequence that has not come yet.
      if (next > Math.max(stream.next, place.next)) throw invalid({ next, limit: stream.next })
    }
    return { stream, group }
  }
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

function encodeChanged(isChanged: boolean): Uint8Array {
  return Uint8Array.of(isChanged ? 1 : 0)
}

function invalid(details: Readonly<Record<string, number>>): NitroError {
  return new NitroError('InvalidArgument', '', { details })
}
