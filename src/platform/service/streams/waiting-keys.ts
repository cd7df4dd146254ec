/**
 * Tracks the keys of one partition that wait for a retry, and stores them in the cluster. A waiting key has an offset of
 * its own, behind that of its partition. Its events stay in the stream, so a backlog of any length takes no memory here.
 */
import { isNitroError } from '../../../../base/index.ts'
import { waitingIdOf } from '../../../../execution/format/stream-query-codec.ts'
import type { StreamEvent, StreamMove, StreamPlace, StreamWaitingKey } from '../../../api/index.ts'
import type { ConsumerContext } from './consumer-context.ts'
import type { Place } from './offsets.ts'

export interface WaitingKey {
  /** As it is stored, or as the next write will store it. */
  stored: StreamWaitingKey
  /** The partition has skipped no event of this key after this sequence. */
  last: number
  /** By the monotonic clock: when its next event first failed, and when it may be tried. */
  failedAtMs: number
  readyAtMs: number
}

const untried = { version: 0, attempts: 0, crashes: 0, sinceMs: 0, dueMs: 0 }

export class WaitingKeys {
  readonly byId: Map<number, WaitingKey> = new Map()
  /** With so many waiting keys the partition stops. 0 while the cluster can't store any. */
  limit = 0
  private readonly unwritten = new Set<WaitingKey>()
  private readonly work: ConsumerContext
  private readonly place: Place
  private readonly signal: AbortSignal

  /** Nothing is written after `signal` has aborted. */
  constructor(work: ConsumerContext, place: Place, signal: AbortSignal) {
    this.work = work
    this.place = place
    this.signal = signal
  }

  get isFull(): boolean {
    return this.byId.size > 0 && this.byId.size >= this.limit
  }

  /** The sequence before which the partition has no unhandled event. */
  get lowest(): number {
    let { next } = this.place
    for (const { stored } of this.byId.values()) next = Math.min(next, stored.next)
    return next
  }

  /** The key whose turn is next. */
  get first(): WaitingKey | undefined {
    let first: WaitingKey | undefined
    for (const key of this.byId.values()) if (key.readyAtMs < (first?.readyAtMs ?? Infinity)) first = key
    return first
  }

  /** The time until a key may be tried; Infinity if none waits. */
  get restMs(): number {
    return Math.max(0, Math.ceil((this.first?.readyAtMs ?? Infinity) - this.work.clock.monotonicMs()))
  }

  /** Reads the stored keys, and returns the offset of all others. Undefined if `signal` aborts first. */
  async load(signal: AbortSignal): Promise<StreamPlace | undefined> {
    const { clock, order, retries, retrier } = this.work
    const found = await retrier.run(signal, () => this.place.grant.waitingKeys(signal))
    if (found === undefined) return undefined
    const [nowMs, wallMs] = [clock.monotonicMs(), clock.wallMs()]
    this.limit = order === 'key' ? found.limit : 1
    this.place.keepsWaiting = found.keys.length > 0
    for (const stored of found.keys) {
      const failedAtMs = nowMs - Math.max(0, wallMs - stored.sinceMs)
      const readyAtMs = nowMs + Math.min(retries.maxMs, Math.max(0, stored.dueMs - wallMs))
      this.byId.set(stored.id, { stored, last: found.next - 1, failedAtMs, readyAtMs })
    }
    return found
  }

  /** Whether the partition must skip its next event, because the key waits. */
  holdsBack({ key, sequence }: StreamEvent): boolean {
    const waiting = this.byId.size === 0 ? undefined : this.byId.get(waitingIdOf(key, sequence))
    if (waiting !== undefined) waiting.last = sequence
    return waiting !== undefined
  }

  /**
   * Lets the key of the partition's next event wait. The same write moves the stored offset past the event. Returns false
   * if the cluster has no room for the key, so that handlers which make room can go on.
   */
  async add(event: StreamEvent, attempts: number, pauseMs: number): Promise<boolean> {
    const { sequence } = event
    const id = waitingIdOf(event.key, sequence)
    const key = { stored: { ...untried, id, next: sequence }, last: sequence, failedAtMs: 0, readyAtMs: 0 }
    this.place.keepsWaiting = true
    this.byId.set(id, key)
    this.postpone(key, attempts, pauseMs)
    const request = this.takeChanges(sequence + 1)
    try {
      await request()
    } catch (error) {
      // Only the refusal of the first request is final. After an unknown outcome, that request could still arrive.
      if (isNitroError(error, 'NoSpace')) this.byId.delete(id)
      else await this.work.retrier.run(this.signal, request)
    }
    return this.byId.has(id)
  }

  /** Notes the end of an attempt after which `attempts` have failed. */
  postpone(key: WaitingKey, attempts: number, pauseMs: number): void {
    const { clock } = this.work
    const wallMs = Math.max(0, Math.ceil(clock.wallMs()))
    const isFirst = key.stored.attempts === 0
    if (isFirst) key.failedAtMs = clock.monotonicMs()
    key.readyAtMs = clock.monotonicMs() + pauseMs
    this.change(key, { attempts, crashes: 0, sinceMs: isFirst ? wallMs : key.stored.sinceMs, dueMs: wallMs + pauseMs })
  }

  change(key: WaitingKey, changes: Partial<StreamWaitingKey>): void {
    key.stored = { ...key.stored, ...changes, version: key.stored.version + 1 }
    this.unwritten.add(key)
  }

  /** The move which says that a key's events before `next` are handled. If it has no later ones, its wait ends. */
  moveTo({ stored, last }: WaitingKey, next: number): StreamMove & { readonly waitingKey: StreamWaitingKey } {
    const { partition, next: end } = this.place
    return {
      partition,
      next: end,
      keepsWaiting: true,
      waitingKey: { ...untried, id: stored.id, next: next > last ? end : next },
    }
  }

  /** Applies {@link moveTo}. */
  advance(key: WaitingKey, next: number, isWritten = false): void {
    key.stored = this.moveTo(key, next).waitingKey
    key.readyAtMs = this.work.clock.monotonicMs()
    if (key.stored.next >= this.place.next) this.byId.delete(key.stored.id)
    if (isWritten) this.unwritten.delete(key)
    else this.unwritten.add(key)
  }

  /**
   * Stores all changes. It must end before the partition goes on, or the cluster would take later events of a key whose
   * wait has ended for skipped ones.
   */
  async write(): Promise<void> {
    if (this.unwritten.size > 0) await this.work.retrier.run(this.signal, this.takeChanges(this.place.next))
  }

  /** Returns the request that stores the unwritten keys, and moves the partition to `next`. */
  private takeChanges(next: number): () => Promise<unknown> {
    const { partition, grant } = this.place
    const { signal } = this
    const moves = [...this.unwritten].map(({ stored }) => ({ partition, next, waitingKey: stored }))
    this.unwritten.clear()
    return () => grant.move(moves, signal)
  }
}
