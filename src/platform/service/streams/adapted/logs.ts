/** Creates, describes, appends to and reads the streams of an adapter. Each method makes one attempt. */
import { NitroError, hash128, hex, utf8 } from '../../../../../base/index.ts'
import type { Clock, Random } from '../../../../../base/index.ts'
import { partitionOf } from '../../../../../execution/format/stream-query-codec.ts'
import type { StreamPage, StreamReadOptions, StreamSettings } from '../../../../api/index.ts'
import type { StoredPage, StoredStream, StreamAdapter } from '../adapter.ts'
import { headersOf, streamEventOf } from './headers.ts'
import type { EventFields } from './headers.ts'

/** The same as in the cluster. */
export const defaultSettings: StreamSettings = { partitions: 8, retainBytes: 64 << 20, retainMs: 7 * 86_400_000 }
/** How old a description may be from which a reader learns of retention and removal. */
export const recentMs = 200

export interface LoggedEvent extends EventFields {
  readonly value: Uint8Array
  readonly isMoved?: boolean
}

export class Logs {
  readonly adapter: StreamAdapter
  private readonly clock: Clock
  private readonly descriptions = new Map<
    string,
    { readonly atMs: number; readonly found: Promise<StoredStream | undefined> }
  >()
  private readonly creations = new Map<string, Promise<void>>()
  private readonly producer: string
  private ids = 0
  /** Spreads the events without a key over the partitions. */
  private rotation: number

  constructor(adapter: StreamAdapter, { clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.adapter = adapter
    this.clock = clock
    this.producer = hex(random.bytes(8))
    this.rotation = random.u32()
  }

  /** Shares the answer of a request that is at most `ageMs` old. */
  describe(name: string, ageMs = -1): Promise<StoredStream | undefined> {
    const atMs = this.clock.monotonicMs()
    const known = this.descriptions.get(name)
    if (known !== undefined && atMs - known.atMs <= ageMs) return known.found
    const found = (async () => this.adapter.describe(name))()
    const forget = (): void => {
      if (this.descriptions.get(name)?.found === found) this.descriptions.delete(name)
    }
    this.descriptions.set(name, { atMs, found })
    found.then((stream) => stream ?? forget(), forget)
    return found
  }

  /** Throws `NotFound` if the stream does not exist, or has another number than the one given. */
  async existing(name: string, number: number | undefined, ageMs?: number): Promise<StoredStream> {
    const stream = await this.describe(name, ageMs)
    if (stream !== undefined && (number ?? numberOf(stream)) === numberOf(stream)) return stream
    throw new NitroError('NotFound', `the stream ${name} ${number === undefined ? 'does not exist' : 'was removed'}`)
  }

  /** Returns the stream, which is created with these settings if it does not exist. */
  async ensure(name: string, settings: Partial<StreamSettings>, ageMs?: number): Promise<StoredStream> {
    const found = await this.describe(name, ageMs)
    if (found !== undefined) return found
    let creation = this.creations.get(name)
    if (creation === undefined) {
      creation = this.adapter
        .create(name, { ...defaultSettings, ...settings })
        .finally(() => this.creations.delete(name))
      this.creations.set(name, creation)
    }
    await creation
    const made = await this.describe(name, recentMs)
    if (made === undefined) throw new NitroError('Unavailable', `the new stream ${name} is not ready yet`)
    return made
  }

  /** An id with which an append can be repeated. */
  newId(): string {
    return `${this.producer}-${this.ids++}`
  }

  async append(name: string, settings: Partial<StreamSettings>, id: string, event: LoggedEvent): Promise<number> {
    const stream = await this.ensure(name, settings, 5 * recentMs)
    const { value, key, isMoved } = event
    checkSize(stream, value)
    const partition = partitionOf(key === undefined ? key : utf8(key), this.rotation++, stream.partitions)
    return this.adapter.append(stream, { partition, id, value, headers: headersOf(event), ...(isMoved && { isMoved }) })
  }

  /** Reads as the cluster does. A stream that does not exist is empty, unless `number` is given. */
  async read(name: string, options: StreamReadOptions, signal: AbortSignal): Promise<StreamPage> {
    const { partitions, maxBytes = 1 << 20, waitMs = 0 } = options
    const number = options.number === 0 ? undefined : options.number
    if (number === undefined && (await this.describe(name)) === undefined)
      return { number: 0, partitions: 0, first: 1, next: 1, upTo: 1, hasGap: false, events: [] }
    const before = await this.existing(name, number, recentMs)
    const from =
      typeof options.from === 'number'
        ? Math.max(1, options.from)
        : await this.firstAt(before, options.from.getTime(), signal)
    const range = { from, maxBytes, waitMs, signal }
    const pages = await Promise.all(
      (partitions ?? [undefined]).map((partition) => this.adapter.read(before, { ...range, partition })),
    )
    // Retention or a removal may have happened during the read. A reader that lags in a well-filled stream asks anew.
    const mayBeOvertaken = from < before.next && before.bytes > before.retainBytes / 2
    const stream = await this.existing(name, numberOf(before), mayBeOvertaken ? undefined : recentMs)
    const sinceMs = typeof options.from === 'number' ? -Infinity : options.from.getTime()
    const filled = pages.filter(({ events }) => events.length > 0)
    const upTo = Math.min(...(filled.length > 0 ? filled : pages).map((page) => unbrokenUpTo(page, stream)))
    const events = filled
      .flatMap((page) => page.events)
      .filter(({ sequence, atMs }) => sequence < upTo && atMs >= sinceMs)
    events.sort((a, b) => a.sequence - b.sequence)
    const first = Math.min(stream.first, events[0]?.sequence ?? upTo)
    return {
      number: numberOf(stream),
      partitions: stream.partitions,
      first,
      next: events.length === 0 ? upTo : Math.max(upTo, stream.next),
      upTo,
      hasGap: from < first,
      events: events.map(streamEventOf),
    }
  }

  /** Reads the first event at or after a sequence. */
  readOne(stream: StoredStream, from: number, partition: number | undefined, signal: AbortSignal): Promise<StoredPage> {
    return this.adapter.read(stream, { from, partition, maxBytes: 1, waitMs: 0, signal })
  }

  /** Finds the sequence from which on events are not older than `timeMs`, by bisection. */
  async firstAt(stream: StoredStream, timeMs: number, signal: AbortSignal): Promise<number> {
    for (let { first: low, next: high } = stream; ;) {
      const from = low + Math.floor((high - low) / 2)
      const { events } = await this.readOne(stream, from, undefined, signal)
      if (events[0] === undefined || events[0].atMs >= timeMs) {
        if (from === low) return low
        high = from
      } else {
        low = events[0].sequence + 1
        // The stream may have grown since it was described.
        high = Math.max(low, high)
      }
    }
  }
}

/** If retention has overtaken a read, its page may lack events in the middle. It ends there, and the next read finds the gap. */
function unbrokenUpTo({ events, upTo }: StoredPage, { first }: StoredStream): number {
  const dropped = events.findLast(({ sequence }) => sequence < first)
  return dropped === undefined ? upTo : dropped.sequence + 1
}

/** Throws `ValueTooLarge`. */
export function checkSize({ name, valueBytesMax: limit }: StoredStream, { length: bytes }: Uint8Array): void {
  if (bytes <= limit) return
  const message = `the event has ${bytes} bytes; the system that keeps ${name} takes at most ${limit}`
  throw new NitroError('ValueTooLarge', message, { details: { bytes, limit } })
}

/** The number by which consumers and readers tell a stream from a later one of the same name. Never 0. */
export function numberOf({ id }: StoredStream): number {
  const [low = 0, high = 0] = hash128(utf8(id))
  return (high >>> 16) * 2 ** 32 + low + 1
}
