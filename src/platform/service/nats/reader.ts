/**
 * Reads JetStream by sequence, without consumers, so that nothing at the servers has to survive a restart.
 *
 * Any replica answers a direct get, and may lag. Its events are committed and in order, but its "not found" proves
 * nothing. Only the leader's answer lets a reader skip ahead.
 */
import { NitroError, utf8 } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import { newDate } from '../codecs/dates.ts'
import type { StoredEvent, StoredPage, StoredRange, StoredStream } from '../streams/adapter.ts'
import type { Connection, Received } from './connection.ts'
import { headerOf, unescapeHeaders } from './headers.ts'
import type { JetStream, StoredMessage, StreamInfo } from './jetstream.ts'
import type { Names } from './names.ts'
import { Notices } from './notices.ts'

/** A waiting read looks again after this time, in case a notice was lost. */
const lookEveryMs = 2_000
const batchMax = 1_000
/** Release 2.10 has no batches, and takes a round trip for each event. */
const singlesMax = 32

export interface ReaderPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly connection: Connection
  readonly jetStream: JetStream
  readonly names: Names
}

export class Reader {
  private readonly ports: ReaderPorts
  private readonly notices: Notices

  constructor(ports: ReaderPorts) {
    this.ports = ports
    this.notices = new Notices(ports.connection, ports)
  }

  async read(stream: StoredStream, range: StoredRange): Promise<StoredPage> {
    const events = await (range.waitMs > 0 ? this.waitFor(stream, range) : this.fromReplica(stream, range))
    const last = events?.at(-1)
    return events === undefined || last === undefined
      ? this.fromLeader(stream, range)
      : { events, upTo: last.sequence + 1 }
  }

  private waitFor(stream: StoredStream, range: StoredRange): Promise<readonly StoredEvent[] | undefined> {
    const { clock, names } = this.ports
    const { from, partition = '*', waitMs, signal } = range
    const untilMs = clock.monotonicMs() + waitMs
    return this.notices.watching(stream.id, names.notices(stream, partition), async ({ highest, wakeup }) => {
      for (;;) {
        const events = await this.fromReplica(stream, range)
        const restMs = untilMs - clock.monotonicMs()
        if (events?.length !== 0 || highest() >= from || restMs <= 0) return events
        await wakeup.sleep(Math.min(lookEveryMs, restMs), signal)
        signal.throwIfAborted()
      }
    })
  }

  /** Returns undefined if no replica answers for the stream. */
  private async fromReplica(stream: StoredStream, range: StoredRange): Promise<readonly StoredEvent[] | undefined> {
    const { connection, names } = this.ports
    const { partition = '*', maxBytes } = range
    const subject = `$JS.API.DIRECT.GET.${names.stream(stream.name)}`
    const events: StoredEvent[] = []
    for (let { from } = range, bytes = 0; bytes < maxBytes && events.length < singlesMax;) {
      const query = {
        seq: from,
        next_by_subj: names.events(stream, partition),
        ...(maxBytes > 1 && { batch: batchMax, max_bytes: maxBytes }),
      }
      const replies = await connection.request(
        subject,
        { data: utf8(JSON.stringify(query)), headers: [] },
        (one) => !isOfBatch(one),
      )
      const [first] = replies as [Received]
      if (isOfBatch(first)) return [...events, ...eventsOfBatch(replies)]
      if (first.status !== 0) return first.status === 404 || events.length > 0 ? events : undefined
      const event = eventOfReply(first)
      events.push(event)
      bytes += event.value.length
      from = event.sequence + 1
    }
    return events
  }

  private async fromLeader(
    stream: StoredStream,
    { from, partition = '*' }: Omit<StoredRange, 'partition'> & { readonly partition?: number | '*' | undefined },
  ): Promise<StoredPage> {
    const { jetStream, names } = this.ports
    const before = await this.infoOf(stream)
    const next = before.state.last_seq + 1
    if (from >= next) return { events: [], upTo: from }
    const found = await jetStream.get(names.stream(stream.name), {
      seq: from,
      next_by_subj: names.events(stream, partition),
    })
    if (found !== undefined) return { events: [eventOf(found)], upTo: found.sequence + 1 }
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

/** Whether more replies follow. A batch ends with the status 204. */
function isOfBatch({ status, headers }: Received): boolean {
  return status === 0 && headerOf(headers, 'Nats-Num-Pending') !== undefined
}

/** Each reply names the one before it. If one was lost between two servers, the batch ends there. */
function eventsOfBatch(replies: readonly Received[]): readonly StoredEvent[] {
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
