/**
 * Retries the waiting keys of one partition, and handles the events that the partition has skipped for them. It reads
 * these from the stream again, a page at a time. All keys that are due share a page, so that after an outage the stream
 * is not read once for each key.
 */
import { waitingIdOf } from '../../../../execution/format/stream-query-codec.ts'
import type { StreamEvent, StreamMove } from '../../../api/index.ts'
import { RoomWait, crashesMax, pauseAfter } from '../../../messages/index.ts'
import type { ConsumerContext } from './consumer-context.ts'
import { crashed } from './event-runner.ts'
import type { EventRunner, Failure } from './event-runner.ts'
import { isFor } from './events.ts'
import type { Place } from './offsets.ts'
import type { WaitingKey, WaitingKeys } from './waiting-keys.ts'

/** New events and waiting keys take turns of this length, so that neither starves the other. */
export const turnMs = 50
/** Little is read for a retry, since it may fail again. */
const retryPageBytes = 2048

export interface CatchUpPorts {
  readonly work: ConsumerContext
  readonly place: Place
  readonly keys: WaitingKeys
  readonly runner: EventRunner
  /** Cancels reads. */
  readonly signal: AbortSignal
  /** Whether no further event may start. */
  readonly isEnding: () => boolean
  /** Whether an attempt must be recorded in advance, because the event may have crashed the previous owner. */
  readonly needsCare: (sequence: number, hasFailed: boolean) => boolean
}

/** The partition's events in [from, upTo). */
interface Page {
  readonly from: number
  readonly upTo: number
  readonly events: readonly { readonly id: number; readonly event: StreamEvent }[]
}

export class CatchUp {
  private readonly ports: CatchUpPorts
  private readonly roomWaits = new WeakMap<WaitingKey, RoomWait>()
  private page: Page | undefined
  /** The move that takes back the running attempt, if that was recorded in advance. */
  private withdrawal: StreamMove | undefined

  constructor(ports: CatchUpPorts) {
    this.ports = ports
  }

  /** Forgets a page that retention has reached, or an expired event would hold up its key until later ones expire too. */
  dropBefore(first: number): void {
    if (this.page !== undefined && this.page.from < first) this.page = undefined
  }

  /** Works on the keys that are due for one turn, and stores their progress. */
  async turn(): Promise<void> {
    const { work, keys, isEnding } = this.ports
    const untilMs = work.clock.monotonicMs() + turnMs
    try {
      for (let key = keys.first; key !== undefined && !isEnding(); key = keys.first) {
        if (key.readyAtMs > work.clock.monotonicMs()) break
        const from = key.stored.next
        await this.handlePage(await this.pageOf(key), from, untilMs)
        if (work.clock.monotonicMs() >= untilMs) break
      }
    } finally {
      if (keys.byId.size === 0) this.page = undefined
      await keys.write()
    }
  }

  /** Stores that an attempt which the consumer has interrupted was no crash. If this fails, it counts as one. */
  async withdrawAttempt(): Promise<void> {
    if (this.withdrawal === undefined) return
    await this.ports.place.grant.move([this.withdrawal], new AbortController().signal).catch(() => undefined)
  }

  private async pageOf({ stored: { next: from, attempts } }: WaitingKey): Promise<Page> {
    if (this.page !== undefined && this.page.from <= from && from < this.page.upTo) return this.page
    const { work, place, keys, runner, signal } = this.ports
    const maxBytes = attempts > 0 ? retryPageBytes : work.pageBytes
    const options = { from, number: work.number, partitions: [place.partition], maxBytes, signal, traceContext: true }
    const { events, first, upTo, hasGap } = await work.retrier.run(signal, () =>
      work.streams.read(work.stream, options),
    )
    if (hasGap) {
      runner.reportGap(place.partition, keys.lowest, first)
      for (const key of keys.byId.values()) if (key.stored.next < first) keys.advance(key, first)
    }
    this.page = {
      from: Math.max(from, first),
      upTo,
      events: events
        .filter((event) => isFor(work.group, event))
        .map((event) => ({ id: waitingIdOf(event.key, event.sequence), event })),
    }
    return this.page
  }

  /** Takes the due keys whose offsets are at `from` or later through the page. Tries at least one event, if there is any. */
  private async handlePage({ events, upTo }: Page, from: number, untilMs: number): Promise<void> {
    const { work, place, keys, runner, isEnding } = this.ports
    const { clock } = work
    const nowMs = clock.monotonicMs()
    const due = new Set([...keys.byId.values()].filter((key) => key.readyAtMs <= nowMs && key.stored.next >= from))
    let end = Math.min(upTo, place.next)
    for (const { id, event } of events) {
      const { sequence } = event
      if (sequence >= end) break
      const key = keys.byId.get(id)
      if (key === undefined || !due.has(key) || sequence < key.stored.next) continue
      await (key.stored.crashes > 0
        ? runner.alone(key.stored.crashes, () => this.attempt(key, event).then(() => keys.write()))
        : this.attempt(key, event))
      if (key.stored.next <= sequence) due.delete(key)
      if (isEnding() || clock.monotonicMs() >= untilMs) end = sequence + 1
    }
    for (const key of due) if (key.stored.next < end) keys.advance(key, end)
  }

  private async attempt(key: WaitingKey, event: StreamEvent): Promise<void> {
    const { work, place, keys, runner, isEnding, needsCare } = this.ports
    const room = this.roomWaits.get(key)
    if (room !== undefined && !(await room.isOver())) return keys.postpone(key, key.stored.attempts, room.pauseMs)
    this.roomWaits.delete(key)
    await work.pacer.turn()
    while (runner.isHeldBack && !isEnding()) await runner.untilFree().then(() => work.pacer.turn())
    if (isEnding()) return
    const { sequence } = event
    if (key.stored.next < sequence) keys.advance(key, sequence)
    if (event.key === undefined) key.last = sequence
    const { attempts, crashes } = key.stored
    if (crashes >= crashesMax(work.retries)) return this.bury(key, event, attempts + crashes, crashed)
    if (crashes > 0 || needsCare(sequence, attempts > 0)) {
      runner.isAttempting = true
      keys.change(key, { crashes: crashes + 1 })
      const waitingKey = { ...key.stored, crashes, version: key.stored.version + 1 }
      this.withdrawal = { partition: place.partition, next: place.next, waitingKey }
      await keys.write()
    }
    const outcome = await runner.run(event, attempts + 1, keys.moveTo(key, sequence + 1))
    if (outcome === 'lost' || runner.isStopped) return
    this.withdrawal = undefined
    if (typeof outcome === 'string') return keys.advance(key, sequence + 1, outcome === 'committed')
    if (outcome.kind === 'blocked') {
      const next = new RoomWait(work, outcome.noSpace, room)
      this.roomWaits.set(key, next)
      return keys.postpone(key, attempts, next.pauseMs)
    }
    const triedMs = attempts === 0 ? 0 : work.clock.monotonicMs() - key.failedAtMs
    const pauseMs = outcome.kind === 'failed' ? pauseAfter(work.retries, attempts + 1, triedMs) : undefined
    if (pauseMs === undefined) return this.bury(key, event, attempts + 1, outcome)
    keys.postpone(key, attempts + 1, pauseMs)
  }

  private async bury(key: WaitingKey, event: StreamEvent, attempts: number, failure: Failure): Promise<void> {
    const { keys, runner } = this.ports
    await runner.bury(event, attempts, failure, keys.moveTo(key, event.sequence + 1))
    keys.advance(key, event.sequence + 1, true)
  }
}
