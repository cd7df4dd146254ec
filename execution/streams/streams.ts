/**
 * The replicated state of all event streams: appends and deduplicates events, releases delayed ones, and
 * applies retention. Commands must already be validated (`programs/streams.ts`).
 */
import { ByteReader } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import type { SequenceRun } from '../format/stream-codec.ts'
import { auditStream, streamDefaults, streamLimits } from '../format/stream-event-codec.ts'
import { EventOffsets, dueBits } from '../format/stream-record-codec.ts'
import type { StreamSettings } from '../format/stream-set-codec.ts'
import type { BlockReader } from '../keys/block-store.ts'
import { StreamBlocks } from './blocks.ts'
import { deadLettersOf } from './checks.ts'
import { DelayedEvents, delayedEventBytes, noSequence } from './delayed.ts'
import { Groups, waitingKeyBytes } from './groups.ts'
import { Heads, recordBytes } from './heads.ts'
import { RecentIds, idAt } from './ids.ts'
import type { StreamsMetadata } from './metadata.ts'
import { expiredBlocks, expiryOf, holderOfExcess, isTailOld } from './retention.ts'
import type { Holder } from './retention.ts'
import { adoptedLimits, changedSettings, explicitLimits, limitsIn } from './settings.ts'
import { Stream } from './stream.ts'

/** Sizes that affect answers and stored records, so they must be the same on every node. Only tests override them. */
export interface StreamSizes {
  /** A stream's tail becomes a block at this length. */
  readonly blockBytes: number
  /** Tails are stored in pieces of this length. */
  readonly pieceBytes: number
  /** The total length of all tails. Beyond it, the least recently appended tails become blocks. */
  readonly openBytes: number
  /** How many event ids a stream remembers for deduplication. */
  readonly ids: number
  readonly streams: number
  readonly groups: number
  readonly waitingKeys: number
  readonly delayedEvents: number
  /** How much one entry releases of the events that are due, as the quota counts them. */
  readonly releasedBytes: number
  /** The size limit of a new stream for which nobody sets one, under `protectedGroupsFlag`. */
  readonly retainBytes: number
}

const defaultSizes: StreamSizes = {
  blockBytes: 64 * 1024,
  pieceBytes: 2048,
  openBytes: 16 * 1024 * 1024,
  ids: streamLimits.ids,
  streams: streamLimits.streams,
  groups: streamLimits.groups,
  waitingKeys: streamLimits.waitingKeys,
  delayedEvents: streamLimits.delayedEvents,
  releasedBytes: 256 * 1024,
  retainBytes: streamDefaults.retainBytes,
}

/**
 * Delays ignore a step back of the wall time up to this, as at a change of leader, so that equal delays keep their order.
 * A longer step is taken for the correction of a wrong clock.
 */
const clockStepMsMax = 60_000
/** The longest head of a run of events: its time, count and length. */
const runHeadBytesMax = 16
const heapSizes = { block: 120, id: 100, place: 48, streamOrGroup: 1000 } as const

/** The times of an entry. Events carry the wall time. Retention uses log time, which a wrong clock does not affect. */
export interface EntryTimes {
  readonly logTime: number
  readonly wallTime: number
  /** How old these times may be when a command is sent. */
  readonly graceMs: number
}

/** Events of a command, which have been checked. */
export interface NewEvents {
  readonly bytes: Uint8Array
  readonly count: number
}

export class Streams {
  readonly sizes: StreamSizes
  readonly blocks: StreamBlocks
  readonly heads: Heads = new Heads()
  readonly groups: Groups = new Groups(this.heads)
  readonly delayed: DelayedEvents
  /** Called with the name of each stream that gets events or is removed. It must not call the machine. */
  changed: ((name: string) => void) | undefined
  /** Whether `streamSettingsFlag` is on. */
  hasSettingsFlag = (): boolean => false
  /** Whether `protectedGroupsFlag` is on. */
  protectsGroups = (): boolean => false
  /** The user who has sent the running command; undefined while authentication is disabled. */
  user: string | undefined
  private readonly byName = new Map<string, Stream>()
  private readonly byNumber = new Map<number, Stream>()
  private sorted: readonly Stream[] | undefined
  /** The streams with a non-empty tail, least recently appended first. */
  private readonly open = new Set<Stream>()
  private openBytes = 0
  private dirtyEventBytes = 0
  private made = 0
  private appends = 0
  private readonly event = new EventOffsets()

  constructor(readBlock: BlockReader, cacheBytes: number, sizes: Partial<StreamSizes> | undefined) {
    this.sizes = { ...defaultSizes, ...sizes }
    this.blocks = new StreamBlocks(readBlock, cacheBytes)
    this.delayed = new DelayedEvents(this.blocks)
  }

  /** Roughly what the next seal would write, in bytes. */
  get dirtyBytes(): number {
    return this.dirtyEventBytes + this.heads.dirtyBytes
  }

  get count(): number {
    return this.byName.size
  }

  /** The size of all events and waiting keys, as the quota counts it. */
  get bytes(): number {
    const { blocks, delayed, groups } = this
    return this.openBytes + blocks.bytes + delayed.count * delayedEventBytes + groups.waitingKeys * waitingKeyBytes
  }

  /** The size of the events that are in no block yet, and so in memory. */
  get tailBytes(): number {
    return this.openBytes
  }

  /** About how much of the heap the streams take. */
  get heapBytes(): number {
    const { blocks, delayed, groups } = this
    let bytes =
      blocks.count * heapSizes.block + delayed.count * delayedEventBytes + groups.waitingKeys * waitingKeyBytes
    for (const stream of this.byName.values()) {
      const groupBytes = heapSizes.streamOrGroup + stream.settings.partitions * heapSizes.place
      bytes += heapSizes.streamOrGroup + stream.groups.size * groupBytes + (stream.ids?.size ?? 0) * heapSizes.id
    }
    return bytes
  }

  /** Whether there ever was a stream. */
  get wereUsed(): boolean {
    return this.made > 0
  }

  get standing(): StreamsMetadata | undefined {
    if (!this.wereUsed) return undefined
    const { made, appends, blocks } = this
    const { count: recordCount, sum: recordSum } = this.heads.current()
    const { nextId: nextBlock, count: blockCount, sum: blockSum } = blocks
    return { made, appends, nextBlock, recordCount, recordSum, blockCount, blockSum }
  }

  /** The log time after which a stream has events that are too old. */
  nextExpiry(logTime: number): number {
    const isProtecting = this.byName.size > 0 && this.protectsGroups()
    let next = Infinity
    for (const stream of this.byName.values()) next = Math.min(next, expiryOf(stream, logTime, isProtecting))
    return next
  }

  /** By name, the streams that a group keeps beyond `retainBytes`. Dead letters also count for the stream that they come from. */
  overfull(): ReadonlyMap<string, Holder> {
    const found = new Map<string, Holder>()
    const isProtecting = this.protectsGroups()
    for (const stream of this.byName.values()) {
      const holder = holderOfExcess(stream, isProtecting)
      if (holder === undefined) continue
      const name = holder.holds === 'dead letters' ? stream.origin : stream.name
      if (name !== undefined && name !== auditStream) found.set(name, holder)
    }
    return found
  }

  find(name: string): Stream | undefined {
    return this.byName.get(name)
  }

  /** All streams, by name. */
  all(): readonly Stream[] {
    return (this.sorted ??= [...this.byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1)))
  }

  /** Makes a stream with these changes to the default settings. */
  make(name: string, changes: StreamSettings | undefined): Stream {
    const stream = new Stream(++this.made, name, streamDefaults)
    if (this.protectsGroups()) {
      stream.explicit = 0
      stream.settings = { ...streamDefaults, retainBytes: this.sizes.retainBytes }
    }
    if (changes !== undefined) this.change(stream, changes, limitsIn(changes))
    this.inherit(stream)
    this.byName.set(name, stream)
    this.byNumber.set(stream.number, stream)
    this.sorted = undefined
    this.heads.changed(stream)
    return stream
  }

  set(stream: Stream, changes: StreamSettings, { logTime }: EntryTimes): void {
    this.change(stream, changes, limitsIn(changes))
    this.retain(stream, logTime)
    for (const group of [...stream.groups.keys()].sort()) {
      const dead = this.find(deadLettersOf(stream.name, group))
      if (dead !== undefined) this.inherit(dead)
    }
  }

  /** Gives a producer's limits to a stream that another app has created without them. This drops no event. */
  adopt(stream: Stream, offered: StreamSettings): void {
    const changes = adoptedLimits(stream, offered, stream.next === 1)
    if (changes !== undefined) this.change(stream, changes, limitsIn(changes))
  }

  remove(stream: Stream): void {
    for (const group of stream.groups.values()) this.groups.remove(stream, group)
    this.heads.remove(stream)
    this.delayed.removeAll(stream.number)
    for (const block of stream.blocks) this.blocks.drop(block)
    this.clearTail(stream)
    this.byName.delete(stream.name)
    this.byNumber.delete(stream.number)
    this.sorted = undefined
    this.changed?.(stream.name)
  }

  /**
   * Appends events and returns their sequences. An event with a duplicate id is skipped, unless it is a dead letter.
   * A delayed event gets its sequence when it is released.
   */
  append(stream: Stream, { bytes, count }: NewEvents, times: EntryTimes): readonly SequenceRun[] {
    const { event, sizes } = this
    const sequences: { first: number; count: number }[] = []
    this.retain(stream, times.logTime)
    const reader = new ByteReader(bytes)
    // `waiting` events, starting at offset `from`, will form the next run.
    let from = 0
    let waiting = 0
    for (let left = count; left > 0; left--) {
      event.read(reader)
      const next = stream.next + waiting
      const sequence = this.admit(stream, bytes, next, times)
      const isAdded = sequence === next
      const last = sequences.at(-1)
      if (last !== undefined && last.first + last.count === sequence) last.count++
      else sequences.push({ first: sequence, count: 1 })
      if (isAdded) waiting++
      const end = isAdded ? event.end : event.at
      if (isAdded && left > 1 && stream.end.length + end - from < sizes.blockBytes) continue
      if (waiting > 0) this.addRun(stream, bytes.subarray(from, end), waiting, times)
      from = event.end
      waiting = 0
    }
    this.retain(stream, times.logTime)
    this.limitTails()
    return sequences
  }

  /** Moves delayed events that are due into their streams, by due time and then by append. Throws `StateDamaged`. */
  release(times: EntryTimes): void {
    for (let left = this.sizes.releasedBytes; left > 0 && this.delayed.nextDueMs <= times.wallTime;) {
      const { stream: number, bytes, id } = this.delayed.take()
      const stream = this.byNumber.get(number) as Stream
      if (id !== undefined) this.idsOf(stream).add(id, stream.next)
      stream.lastReleased = stream.next
      this.addRun(stream, bytes, 1, times)
      left -= bytes.length + delayedEventBytes
    }
    this.limitTails()
  }

  /** The most that appending these events adds to {@link bytes}. A run ends with a block, and before a duplicate. */
  storedBytesMax({ bytes, count }: NewEvents): number {
    const { event } = this
    const reader = new ByteReader(bytes)
    let delayed = 0
    let runs = 1 + Math.ceil(bytes.length / this.sizes.blockBytes)
    for (let left = count; left > 0; left--) {
      event.read(reader)
      // Skipping a longer duplicate saves more than the next head takes.
      if (event.idAt >= 0 && event.end - event.at < runHeadBytesMax) runs++
      if (event.dueMs >= 0) delayed++
    }
    return bytes.length + Math.min(runs + 2 * delayed, count) * runHeadBytesMax + delayed * delayedEventBytes
  }

  enableIdleExpiry(stream: Stream): void {
    if (stream.expiresWhileIdle) return
    stream.expiresWhileIdle = true
    this.heads.changed(stream)
  }

  /** Applies the retention of the streams that expire while idle, and of all if growth is limited. */
  expire(logTime: number, isGrowthLimited: boolean): void {
    for (const stream of this.all()) if (isGrowthLimited || stream.expiresWhileIdle) this.retain(stream, logTime)
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): readonly KvChange[] {
    const changes = this.heads.seal(this.sizes.pieceBytes)
    this.blocks.seal(changes)
    this.dirtyEventBytes = 0
    return changes
  }

  /** Installs streams that were loaded and verified. */
  loaded(streams: readonly Stream[], { made, appends, nextBlock }: StreamsMetadata): void {
    this.made = made
    this.appends = appends
    this.blocks.nextId = nextBlock
    for (const stream of [...streams].sort((a, b) => a.touched - b.touched)) {
      this.byName.set(stream.name, stream)
      this.byNumber.set(stream.number, stream)
      if (stream.end.length > 0) this.open.add(stream)
      this.openBytes += stream.end.length
    }
  }

  /**
   * Returns the sequence of the current event: that of an earlier event with its id, none if it is delayed, and
   * otherwise `next`, under which the caller must add it.
   */
  private admit(stream: Stream, bytes: Uint8Array, next: number, times: EntryTimes): number {
    const { event } = this
    const id = event.idAt < 0 ? undefined : idAt(bytes, event.idAt, event.idEnd)
    if (id !== undefined) {
      const known = this.idsOf(stream).sequenceOf(id)
      // Ids of dropped events must be ignored, because a restarted node would not know them.
      if (known >= stream.first && !event.isBuried) return known
      if (this.delayed.hasId(stream.number, id) && !event.isBuried) return noSequence
    }
    if (event.dueMs >= 0) {
      this.delay(stream, bytes, times)
      return noSequence
    }
    if (id !== undefined) this.idsOf(stream).add(id, next)
    return next
  }

  private idsOf(stream: Stream): RecentIds {
    return (stream.ids ??= new RecentIds(this.sizes.ids))
  }

  private delay(stream: Stream, bytes: Uint8Array, { wallTime, graceMs }: EntryTimes): void {
    const { at, traceEnd, dueMs, hasTime } = this.event
    const nowMs = stream.delayedAtMs - wallTime > clockStepMsMax ? wallTime : Math.max(stream.delayedAtMs, wallTime)
    const atMs = hasTime ? Math.max(dueMs, nowMs) : nowMs + graceMs + dueMs
    const plain = bytes.slice(at, traceEnd)
    plain[0] = (plain[0] as number) & ~dueBits
    this.delayed.add(stream.number, plain, Math.min(atMs, streamLimits.dueMs))
    this.dirtyEventBytes += plain.length
    stream.delayedAtMs = nowMs
    this.heads.changed(stream)
  }

  private addRun(stream: Stream, events: Uint8Array, count: number, { logTime, wallTime }: EntryTimes): void {
    const { end } = stream
    const { blockBytes } = this.sizes
    stream.lastAtMs = Math.max(stream.lastAtMs, wallTime)
    stream.lastLogMs = logTime
    stream.touched = ++this.appends
    if (end.length === 0) end.sinceMs = logTime
    const length = end.add(stream.next, stream.lastAtMs, count, events, blockBytes)
    stream.next += count
    stream.bytes += length
    this.openBytes += length
    this.dirtyEventBytes += length
    this.open.delete(stream)
    this.open.add(stream)
    this.heads.changed(stream)
    if (end.length >= blockBytes) this.close(stream)
    this.changed?.(stream.name)
  }

  private close(stream: Stream): void {
    stream.blocks.push(this.blocks.add(stream.number, stream.end, stream.lastAtMs, stream.lastLogMs))
    this.clearTail(stream)
    this.heads.changed(stream)
  }

  private clearTail(stream: Stream): void {
    this.openBytes -= stream.end.length
    this.open.delete(stream)
    stream.end.clear(stream.next)
  }

  private limitTails(): void {
    for (const oldest of this.open) {
      if (this.openBytes <= this.sizes.openBytes) break
      this.close(oldest)
    }
  }

  private change(stream: Stream, changes: StreamSettings, explicit: number): void {
    if (this.hasSettingsFlag()) stream.explicit = explicitLimits(stream) | explicit
    stream.settings = changedSettings(stream.settings, changes)
    this.heads.changed(stream)
  }

  /**
   * Raises the size limit of dead letters to that of their stream. It is stored, so that it outlasts the stream's
   * removal. The time limit is not inherited, since programs may rely on dead letters being gone after it.
   */
  private inherit(dead: Stream): void {
    const origin = dead.origin !== undefined && this.hasSettingsFlag() ? this.find(dead.origin) : undefined
    const changes = origin && adoptedLimits(dead, { ...origin.settings, retainMs: 0 }, false)
    if (changes !== undefined) this.change(dead, changes, 0)
  }

  private retain(stream: Stream, logTime: number): void {
    this.inherit(stream)
    if (isTailOld(stream, logTime)) this.close(stream)
    const count = stream.blocks.length === 0 ? 0 : expiredBlocks(stream, logTime, this.protectsGroups())
    if (count === 0) return
    for (const block of stream.blocks.splice(0, count)) {
      this.blocks.drop(block)
      stream.bytes -= block.length
    }
    this.dirtyEventBytes += recordBytes
  }
}
