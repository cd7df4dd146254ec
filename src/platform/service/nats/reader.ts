/**
 * Reads JetStream by sequence, without consumers, so that nothing at the servers has to survive a restart.
 *
 * Any replica answers a direct get, and may lag. Its events are committed and in order, but its "not found" proves
 * nothing. Only the leader's answer lets a reader skip ahead.
 */
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import type { Clock, Logger, Scheduler } from '../../../../base/index.ts'
import { newDate } from '../../../messages/codec.ts'
import type { StoredEvent, StoredPage, StoredRange, StoredStream } from '../streams/adapter.ts'
import type { Connection, Received } from './connection.ts'
import { headerOf, unescapeHeaders } from './headers.ts'
import type { JetStream, StoredMessage, StreamInfo } from './jetstream.ts'
import type { Names } from './names.ts'
import { Notices } from './notices.ts'
import { readSingly } from './single-reads.ts'
import { windowsByName } from './window.ts'
import type { Window } from './window.ts'

const batchMax = 1_000
/** A frozen replica gets its share of direct gets for minutes, so after one timeout only the leader is asked for a while. */
const avoidReplicasMs = 30_000

/** A single event, after which more may follow, or a batch, which is empty if there is no event. */
type Found = StoredEvent | StoredEvent[]

export interface ReaderPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly logger: Logger
  readonly connection: Connection
  readonly jetStream: JetStream
  readonly names: Names
}

export class Reader {
  private readonly ports: ReaderPorts
  private readonly notices: Notices
  private readonly windowOf: (name: string) => Window
  private avoidsReplicasUntilMs = -Infinity

  constructor(ports: ReaderPorts) {
    this.ports = ports
    this.notices = new Notices(ports.connection, ports)
    this.windowOf = windowsByName(ports.clock)
  }

  async read(stream: StoredStream, range: StoredRange): Promise<StoredPage> {
    const events = await (range.waitMs > 0 ? this.waitFor(stream, range) : this.fetch(stream, range))
    const last = events.at(-1)
    return last === undefined ? this.confirmEmpty(stream, range) : { events, upTo: last.sequence + 1 }
  }

  private waitFor(stream: StoredStream, range: StoredRange): Promise<readonly StoredEvent[]> {
    const { clock, names } = this.ports
    const { from, partition, waitMs, signal } = range
    const untilMs = clock.monotonicMs() + waitMs
    return this.notices.watching(
      stream.id,
      names.notices(stream, partition ?? '*'),
      async ({ highest, wakeup, lookEveryMs }) => {
        for (;;) {
          const events = await this.fetch(stream, range)
          const restMs = untilMs - clock.monotonicMs()
          if (events.length > 0 || highest() >= from || restMs <= 0) return events
          await wakeup.sleep(Math.min(lookEveryMs, restMs), signal)
          signal.throwIfAborted()
        }
      },
    )
  }

  /** Reads a batch, or else several single events. */
  private async fetch(stream: StoredStream, range: StoredRange): Promise<readonly StoredEvent[]> {
    const send = async (asked: StoredRange): Promise<Found> =>
      (await this.fromReplica(stream, asked)) ?? this.fromLeader(stream, asked)
    const ask = (asked: StoredRange): Promise<Found> =>
      this.windowOf(stream.name).read(range.signal, () => send(asked), sizeOf)
    const first = await ask(range)
    if (Array.isArray(first)) return first
    // After a failure, the page ends with what it has.
    const get = async (from: number): Promise<StoredEvent | undefined> =>
      [await ask({ ...range, from, maxBytes: 1 }).catch(() => [])].flat()[0]
    return readSingly(first, { get, maxBytes: range.maxBytes, end: stream.next })
  }

  /** Returns undefined if no replica has answered. */
  private async fromReplica(
    stream: StoredStream,
    { from, partition, maxBytes }: StoredRange,
  ): Promise<Found | undefined> {
    const { clock, connection, names } = this.ports
    if (clock.monotonicMs() < this.avoidsReplicasUntilMs) return undefined
    const query = {
      seq: from,
      next_by_subj: names.events(stream, partition ?? '*'),
      ...(maxBytes > 1 && { batch: batchMax, max_bytes: maxBytes }),
    }
    const subject = `$JS.API.DIRECT.GET.${names.stream(stream.name)}`
    try {
      const replies = await connection.request(
        subject,
        { data: utf8(JSON.stringify(query)), headers: [] },
        (one) => !isOfBatch(one),
      )
      const [first] = replies as [Received]
      if (isOfBatch(first)) return eventsOfBatch(replies)
      if (first.status === 0) return eventOfReply(first)
      return first.status === 404 ? [] : undefined
    } catch (error) {
      if (!isNitroError(error, 'Timeout')) throw error
      this.avoidsReplicasUntilMs = clock.monotonicMs() + avoidReplicasMs
      return undefined
    }
  }

  private async fromLeader(stream: StoredStream, { from, partition }: StoredRange): Promise<Found> {
    const { jetStream, names } = this.ports
    const query = { seq: from, next_by_subj: names.events(stream, partition ?? '*') }
    const found = await jetStream.get(names.stream(stream.name), query)
    return found === undefined ? [] : eventOf(found)
  }

  /** Learns up to which sequence the range is empty, unless the leader has an event after all. */
  private async confirmEmpty(stream: StoredStream, range: StoredRange): Promise<StoredPage> {
    const before = await this.infoOf(stream)
    const next = before.state.last_seq + 1
    if (range.from >= next) return { events: [], upTo: range.from }
    const found = await this.fromLeader(stream, range)
    if (!Array.isArray(found)) return { events: [found], upTo: found.sequence + 1 }
    // A new leader may not have applied all that the old one had.
    if ((await this.infoOf(stream)).cluster?.leader === before.cluster?.leader) return { events: [], upTo: next }
    throw new NitroError('Unavailable', `the stream ${stream.name} has got a new leader`)
  }

  private async infoOf({ name, id }: StoredStream): Promise<StreamInfo> {
    const info = await this.ports.jetStream.info(this.ports.names.stream(name))
    if (info?.config.metadata?.['nitrostate.id'] === id) return info
    throw new NitroError('NotFound', `the stream ${name} was removed`)
  }
}

function sizeOf(found: Found): number {
  return [found].flat().reduce((sum, { value }) => sum + value.length, 0)
}

/** Whether more replies follow. A batch ends with the status 204. */
function isOfBatch({ status, headers }: Received): boolean {
  return status === 0 && headerOf(headers, 'Nats-Num-Pending') !== undefined
}

/** Each reply names the one before it. If one was lost between two servers, the batch ends there. */
function eventsOfBatch(replies: readonly Received[]): StoredEvent[] {
  const events: StoredEvent[] = []
  for (const reply of replies.slice(0, -1)) {
    if (Number(headerOf(reply.headers, 'Nats-Last-Sequence')) !== (events.at(-1)?.sequence ?? 0)) break
    events.push(eventOfReply(reply))
  }
  return events
}

function eventOfReply({ data, headers }: Received): StoredEvent {
  const [subject = '', sequence, time = ''] = ['Subject', 'Sequence', 'Time-Stamp'].map((name) =>
    headerOf(headers, `Nats-${name}`),
  )
  return eventOf({ subject, sequence: Number(sequence), time, data, headers })
}

function eventOf({ subject, sequence, time, data, headers }: StoredMessage): StoredEvent {
  const partition = Number(subject.slice(subject.lastIndexOf('.') + 1))
  return { sequence, partition, atMs: newDate(time).getTime(), value: data, headers: unescapeHeaders(headers) }
}
