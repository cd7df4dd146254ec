/**
 * Long polling for stream reads. The state machine answers every read at once. If the result is empty, the read is
 * parked here and run again when its stream changes or its wait expires. So permissions are checked for each response,
 * and no events are buffered.
 */
import { ByteReader, NitroError, latin1 } from '../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../base/index.ts'
import {
  decodeResult,
  decodeStreamRead,
  encodeStreamRead,
  readStreamHead,
  streamLimits,
} from '../../../execution/index.ts'
import type { Caller, Machine } from '../../../execution/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { BuiltinHooks, Query } from './hooks.ts'

const waitingMax = 100_000
/** The fraction of its timeout that a read may spend waiting. The rest is left for delivering the response. */
const waitShare = 0.9

export interface StreamReadsOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly machine: () => Machine | undefined
  /** Answers a query of the streams program from this node's state. */
  readonly answer: (method: string, args: Uint8Array, owner: CommandOwner, tag: number, caller: Caller) => void
}

/** A read that is parked until it runs again. */
interface ParkedRead {
  readonly isLinearizable: boolean
  readonly timer: Timer
  retry(): void
  fail(error: NitroError): void
}

export class StreamReads implements BuiltinHooks {
  private readonly options: StreamReadsOptions
  /** By the name of the stream. */
  private readonly waiting = new Map<string, Set<ParkedRead>>()
  private readonly changed = new Set<string>()
  private count = 0

  constructor(options: StreamReadsOptions) {
    this.options = options
  }

  interceptAnswer(query: Query, owner: CommandOwner): CommandOwner {
    const startedMs = this.options.clock.monotonicMs()
    const completedLent = (tag: number, bytes: Uint8Array): void => {
      const result = decodeResult(bytes)
      if (result.ok && query.method === 'read' && this.park(query, startedMs, result.payload, owner, tag)) return
      if (owner.completedLent === undefined) owner.completed(tag, bytes.slice())
      else owner.completedLent(tag, bytes)
    }
    return {
      completedLent,
      completed: completedLent,
      failed: (tag, error) => owner.failed(tag, error),
      whenRoom: (run) => owner.whenRoom?.(run),
      get isFull() {
        return owner.isFull === true
      },
    }
  }

  /** Parks a read with an empty result, if it may wait. Returns false if the caller should send the result. */
  private park(query: Query, startedMs: number, payload: Uint8Array, owner: CommandOwner, tag: number): boolean {
    const { answer, clock, machine, scheduler } = this.options
    const { count, next, upTo, hasGap } = readStreamHead(new ByteReader(payload))
    if (count > 0 || upTo < next) return false
    const read = decodeStreamRead(query.args)
    // A retry would start after the gap, and could not report it.
    if (hasGap && read.number !== 0) return false
    const untilMs = startedMs + Math.min(read.waitMs, streamLimits.waitMs, waitShare * query.timeoutMs)
    const leftMs = (): number => Math.max(0, Math.floor(untilMs - clock.monotonicMs()))
    if (leftMs() === 0) return false
    if (this.count >= waitingMax) {
      owner.failed(tag, new NitroError('Overloaded', `${waitingMax} reads of streams are already waiting`))
      return true
    }
    // Copy the request's bytes, which must not be retained. The retry skips the range already scanned, unless another
    // stream may take over the name.
    const { stream, partitions } = read
    const from = read.byTime || read.number === 0 ? read.from : upTo
    const rest = { ...read, stream: stream.slice(), partitions: partitions.slice(), from }
    const { caller, consistency } = query
    const name = latin1(stream)
    const waiting: ParkedRead = {
      isLinearizable: consistency !== 'committed',
      timer: scheduler.after(leftMs(), () => waiting.retry()),
      retry: () => {
        this.unpark(name, waiting)
        const args = encodeStreamRead({ ...rest, waitMs: leftMs() })
        answer(
          'read',
          args,
          this.interceptAnswer({ method: 'read', args, consistency, timeoutMs: Infinity, caller }, owner),
          tag,
          caller,
        )
      },
      fail: (error) => {
        this.unpark(name, waiting)
        owner.failed(tag, error)
      },
    }
    this.waiting.set(name, (this.waiting.get(name) ?? new Set<ParkedRead>()).add(waiting))
    this.count++
    const streams = machine()?.streams
    if (streams !== undefined) streams.changed = this.wake
    return true
  }

  private unpark(name: string, waiting: ParkedRead): void {
    waiting.timer.cancel()
    const all = this.waiting.get(name)
    if (all?.delete(waiting) === true) this.count--
    if (all?.size === 0) this.waiting.delete(name)
  }

  /** Reruns a stream's parked reads at the end of the turn, so that they see all events appended in it. */
  private readonly wake = (name: string): void => {
    if (!this.waiting.has(name)) return
    if (this.changed.size === 0) this.options.scheduler.endOfTurn(() => this.answerChanged())
    this.changed.add(name)
  }

  private answerChanged(): void {
    const names = [...this.changed]
    this.changed.clear()
    for (const waiting of this.of(names)) waiting.retry()
  }

  /** Reruns all parked reads, after the state was replaced. */
  wakeAll(): void {
    for (const name of this.waiting.keys()) this.wake(name)
  }

  /**
   * Called once per tick. A member without a leader gets no new events, so linearizable reads fail and are retried on
   * another member.
   */
  tick(isLeaderless: boolean): void {
    if (!isLeaderless || this.count === 0) return
    const error = new NitroError('Unavailable', 'this node reaches no leader', { executed: 'no', retryable: true })
    for (const waiting of this.of(this.waiting.keys())) if (waiting.isLinearizable) waiting.fail(error)
  }

  /** Fails all parked reads when the node stops. */
  failAll(error: NitroError): void {
    for (const waiting of this.of(this.waiting.keys())) waiting.fail(error)
  }

  /** Yields the reads that are parked on these streams now, skipping any that is removed during the iteration. */
  private *of(names: Iterable<string>): Generator<ParkedRead> {
    const all = [...names].map((name) => ({ name, reads: [...(this.waiting.get(name) ?? [])] }))
    for (const { name, reads } of all) {
      for (const waiting of reads) if (this.waiting.get(name)?.has(waiting) === true) yield waiting
    }
  }
}
