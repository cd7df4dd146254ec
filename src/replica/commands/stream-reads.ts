/**
 * Reads of streams that wait for an event. The machine answers each read at once. If it has nothing to tell, the read stays here, and is
 * put to the machine again when its stream changes or its time is over. So rights are checked for each answer, and no event is queued.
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
/** The share of its deadline for which a read may wait. The rest is for the way of the answer. */
const waitShare = 0.9

export interface StreamReadsOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly machine: () => Machine | undefined
  /** Answers a query of the streams program from this node's state. */
  readonly answer: (method: string, args: Uint8Array, owner: CommandOwner, tag: number, caller: Caller) => void
}

/** A read between two answers of the machine. */
interface Waiting {
  readonly isLinearizable: boolean
  readonly timer: Timer
  again(): void
  fail(error: NitroError): void
}

export class StreamReads implements BuiltinHooks {
  private readonly options: StreamReadsOptions
  /** By the name of the stream. */
  private readonly waiting = new Map<string, Set<Waiting>>()
  private readonly changed = new Set<string>()
  private count = 0

  constructor(options: StreamReadsOptions) {
    this.options = options
  }

  interceptAnswer(query: Query, owner: CommandOwner): CommandOwner {
    const startedMs = this.options.clock.monotonicMs()
    const completedLent = (tag: number, bytes: Uint8Array): void => {
      const result = decodeResult(bytes)
      if (result.ok && query.method === 'read' && this.keep(query, startedMs, result.payload, owner, tag)) return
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

  /** Keeps a read whose answer has nothing to tell, if it may wait. */
  private keep(query: Query, startedMs: number, payload: Uint8Array, owner: CommandOwner, tag: number): boolean {
    const { answer, clock, machine, scheduler } = this.options
    const { count, next, upTo, hasGap } = readStreamHead(new ByteReader(payload))
    if (count > 0 || upTo < next) return false
    const read = decodeStreamRead(query.args)
    // The next look begins behind the gap, and could not tell of it.
    if (hasGap && read.number !== 0) return false
    const untilMs = startedMs + Math.min(read.waitMs, streamLimits.waitMs, waitShare * query.timeoutMs)
    const leftMs = (): number => Math.max(0, Math.floor(untilMs - clock.monotonicMs()))
    if (leftMs() === 0) return false
    if (this.count >= waitingMax) {
      owner.failed(tag, new NitroError('Overloaded', `${waitingMax} reads of streams are already waiting`))
      return true
    }
    // The bytes of the request are not kept. What was looked at is not looked at again, unless another stream may get the name.
    const { stream, partitions } = read
    const from = read.byTime || read.number === 0 ? read.from : upTo
    const rest = { ...read, stream: stream.slice(), partitions: partitions.slice(), from }
    const { caller, consistency } = query
    const name = latin1(stream)
    const waiting: Waiting = {
      isLinearizable: consistency === 'linearizable',
      timer: scheduler.after(leftMs(), () => waiting.again()),
      again: () => {
        this.forget(name, waiting)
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
        this.forget(name, waiting)
        owner.failed(tag, error)
      },
    }
    this.waiting.set(name, (this.waiting.get(name) ?? new Set<Waiting>()).add(waiting))
    this.count++
    const streams = machine()?.streams
    if (streams !== undefined) streams.changed = this.wake
    return true
  }

  private forget(name: string, waiting: Waiting): void {
    waiting.timer.cancel()
    const all = this.waiting.get(name)
    if (all?.delete(waiting) === true) this.count--
    if (all?.size === 0) this.waiting.delete(name)
  }

  /** The reads of a stream are answered at the end of the turn, with all that the turn has appended. */
  private readonly wake = (name: string): void => {
    if (!this.waiting.has(name)) return
    if (this.changed.size === 0) this.options.scheduler.endOfTurn(() => this.answerChanged())
    this.changed.add(name)
  }

  private answerChanged(): void {
    const names = [...this.changed]
    this.changed.clear()
    for (const waiting of this.of(names)) waiting.again()
  }

  /** Another state is in place. */
  wakeAll(): void {
    for (const name of this.waiting.keys()) this.wake(name)
  }

  /** Called once a tick. A member that is cut off hears of no event: those who want the newest are sent to others. */
  tick(isLeaderless: boolean): void {
    if (!isLeaderless || this.count === 0) return
    const error = new NitroError('Unavailable', 'this node reaches no leader', { executed: 'no', retryable: true })
    for (const waiting of this.of(this.waiting.keys())) if (waiting.isLinearizable) waiting.fail(error)
  }

  /** The node stops. */
  failAll(error: NitroError): void {
    for (const waiting of this.of(this.waiting.keys())) waiting.fail(error)
  }

  /** Those that wait at this moment, as long as they do. */
  private *of(names: Iterable<string>): Generator<Waiting> {
    const all = [...names].map((name) => ({ name, reads: [...(this.waiting.get(name) ?? [])] }))
    for (const { name, reads } of all) {
      for (const waiting of reads) if (this.waiting.get(name)?.has(waiting) === true) yield waiting
    }
  }
}
