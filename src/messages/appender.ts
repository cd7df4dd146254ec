/**
 * Batches one app's appends to one stream. At most two commands are in flight, and appends that arrive meanwhile form
 * the next batch.
 *
 * A retry can reorder commands. To preserve the order per key, a key is therefore in at most one command in flight.
 * Commands have no deadline, because a key may be reused only when its command can no longer enter the log. An append
 * that times out just stops waiting for its command.
 */
import { NitroError, isNitroError, timerMsMax } from '../../base/index.ts'
import type { Clock, Executed, Metrics, Scheduler, Timer } from '../../base/index.ts'
import type { NewStreamEvent, StreamAppendOptions, StreamSettings } from '../api/index.ts'
import { AbortListeners } from './aborts.ts'
import type { Abortable } from './aborts.ts'
import type { EncodedEvents } from './events.ts'

const commandsMax = 2
/** The target number of delayed events in a batch. Each is a record of its own for the members. */
const delayedMax = 1_000
/** Stands for no deadline: twelve days. */
const commandMs = 2 ** 30

export interface AppenderLimits {
  /** The maximum number, and total size, of pending appends. Further ones fail with `Overloaded`. */
  readonly appendsMax: number
  readonly bytesMax: number
  /** The target size of a batch. */
  readonly commandBytes: number
}

export const defaultAppenderLimits: AppenderLimits = { appendsMax: 65_536, bytesMax: 64 << 20, commandBytes: 1 << 20 }

export interface AppenderPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly metrics: Metrics | undefined
  /** Runs one command, and gives the sequence of each event. */
  readonly send: (events: readonly NewStreamEvent[], options: StreamAppendOptions) => Promise<readonly number[]>
  readonly limits?: AppenderLimits | undefined
}

/** The arguments of one append. */
export interface AppendRequest extends EncodedEvents {
  readonly key: string | undefined
  /** Sent with the events, in case the stream has been removed. */
  readonly settings?: Partial<StreamSettings> | undefined
  readonly timeoutMs: number
  readonly signal: AbortSignal | undefined
  /** The append keeps its position in the queue, but is not sent until this resolves. It fails if this rejects. */
  readonly after: Promise<unknown> | undefined
  /** Whether it is a job with a priority or attempts, which a server of 0.5.0 may refuse or let wait. */
  readonly hasOptions?: boolean | undefined
}

interface Append extends Abortable {
  readonly request: AppendRequest
  readonly deadlineMs: number
  readonly resolve: (answer: { readonly sequence: number }) => void
  readonly reject: (reason: unknown) => void
  isReady: boolean
  isSent: boolean
}

/** Shared, or a long-lived signal would keep a listener for each stream that it was ever used with. */
const aborts = new AbortListeners()

export class Appender {
  private readonly ports: AppenderPorts
  private readonly limits: AppenderLimits
  private readonly ending = new AbortController()
  /** All pending appends, in call order. `waiting` is the subset that has not been sent. */
  private readonly open = new Set<Append>()
  private readonly waiting = new Set<Append>()
  /** The keys of the commands in flight. */
  private readonly busy = new Set<string>()
  private bytes = 0
  private commands = 0
  private isPlanned = false
  /** Until the cluster has taken a job with options, such jobs use one command and share it with no others, so that those go on. */
  private jobOptions: 'unknown' | 'sent' | 'taken' = 'unknown'
  private alarm: { readonly atMs: number; readonly timer: Timer } | undefined
  private whenIdle: (() => void) | undefined

  constructor(ports: AppenderPorts) {
    this.ports = ports
    this.limits = ports.limits ?? defaultAppenderLimits
  }

  append(request: AppendRequest): Promise<{ readonly sequence: number }> {
    return new Promise((resolve, reject) => {
      const { signal, after, bytes } = request
      const deadlineMs = this.ports.clock.monotonicMs() + request.timeoutMs
      const stopped = (reason: unknown): void => this.fail(append, reason)
      const append: Append = {
        request,
        deadlineMs,
        resolve,
        reject,
        stopped,
        isReady: after === undefined,
        isSent: false,
      }
      after?.then(() => {
        append.isReady = true
        this.plan()
      }, stopped)
      if (this.ending.signal.aborted) throw closed('no')
      signal?.throwIfAborted()
      if (this.open.size >= this.limits.appendsMax || this.bytes + bytes > this.limits.bytesMax) {
        throw tooManyAppends(this.open.size, this.bytes)
      }
      this.open.add(append)
      this.waiting.add(append)
      this.bytes += bytes
      if (signal !== undefined) aborts.join(signal, append)
      this.wakeAt(deadlineMs)
      this.plan()
    })
  }

  /** Whether nothing is under way, not even for an append that has timed out. */
  get isIdle(): boolean {
    return this.open.size === 0 && this.commands === 0
  }

  /** Resolves when no append is pending. Supports only one waiter. */
  drained(): Promise<void> {
    return this.open.size === 0 ? Promise.resolve() : new Promise((resolve) => (this.whenIdle = resolve))
  }

  close(): void {
    this.ending.abort()
    const errors = { no: closed('no'), maybe: closed('maybe') }
    for (const append of this.open) this.fail(append, append.isSent ? errors.maybe : errors.no)
  }

  private plan(): void {
    if (this.isPlanned || this.commands === commandsMax || this.waiting.size === 0) return
    this.isPlanned = true
    this.ports.scheduler.endOfTurn(() => {
      this.isPlanned = false
      while (this.commands < commandsMax) {
        const batch = this.nextBatch()
        if (batch.length === 0) break
        void this.send(batch)
      }
    })
  }

  private nextBatch(): readonly Append[] {
    const batch: Append[] = []
    const passed = new Set<string>()
    let bytes = 0
    let delayed = 0
    for (const append of this.waiting) {
      const { key, events, isDelayed, hasOptions } = append.request
      const isHeld = this.jobOptions === 'sent' && hasOptions === true
      if (!append.isReady || isHeld || (key !== undefined && (this.busy.has(key) || passed.has(key)))) {
        if (key !== undefined) passed.add(key)
        continue
      }
      bytes += append.request.bytes
      if (isDelayed === true) delayed += events.length
      const isForeign = this.jobOptions !== 'taken' && hasOptions !== batch[0]?.request.hasOptions
      if (batch.length > 0 && (bytes > this.limits.commandBytes || delayed > delayedMax || isForeign)) break
      batch.push(append)
    }
    return batch
  }

  private async send(batch: readonly Append[]): Promise<void> {
    for (const append of batch) {
      append.isSent = true
      this.waiting.delete(append)
      if (append.request.key !== undefined) this.busy.add(append.request.key)
    }
    this.commands++
    const triesOptions = this.jobOptions === 'unknown' && batch[0]?.request.hasOptions === true
    if (triesOptions) this.jobOptions = 'sent'
    await this.commit(batch)
    if (triesOptions && this.jobOptions === 'sent') this.jobOptions = 'unknown'
    for (const { request } of batch) if (request.key !== undefined) this.busy.delete(request.key)
    this.commands--
    this.plan()
  }

  private async commit(batch: readonly Append[]): Promise<void> {
    const events: NewStreamEvent[] = []
    for (const { request } of batch) for (const event of request.events) events.push(event)
    const given = new Set(batch.map(({ request }) => request.settings))
    const streamSettings = [...given].reduce((all, one) => (one === undefined ? all : { ...all, ...one }))
    try {
      const sequences = await this.ports.send(events, {
        streamSettings,
        timeoutMs: commandMs,
        signal: this.ending.signal,
      })
      this.ports.metrics?.add('nitrostate_stream_events_appended_total', events.length)
      if (batch[0]?.request.hasOptions === true) this.jobOptions = 'taken'
      let count = 0
      for (const append of batch) {
        count += append.request.events.length
        if (this.settle(append)) append.resolve({ sequence: sequences[count - 1] as number })
      }
    } catch (error) {
      // The limit of delayed events refuses a whole command, but does not concern its other appends.
      const sparesPlain =
        isNitroError(error, 'LimitExceeded') &&
        error.executed === 'no' &&
        batch.some(({ request }) => request.isDelayed === true)
      for (const append of batch) if (!sparesPlain || append.request.isDelayed === true) this.fail(append, error)
      const rest = batch.filter((append) => this.open.has(append))
      if (rest.length > 0) await this.commit(rest)
    }
  }

  private fail(append: Append, reason: unknown): void {
    if (!this.settle(append)) return
    append.reject(reason)
    // Later appends with the same key may have been blocked by this one.
    if (this.waiting.delete(append)) this.plan()
  }

  /** Removes an append from the pending set. Returns false if it has already settled. */
  private settle(append: Append): boolean {
    if (!this.open.delete(append)) return false
    const { bytes, signal } = append.request
    this.bytes -= bytes
    if (signal !== undefined) aborts.leave(signal, append)
    if (this.open.size === 0) {
      this.alarm?.timer.cancel()
      this.alarm = undefined
      this.whenIdle?.()
    }
    return true
  }

  private wakeAt(atMs: number): void {
    if (atMs >= (this.alarm?.atMs ?? Infinity)) return
    const { clock, scheduler } = this.ports
    this.alarm?.timer.cancel()
    const delayMs = Math.min(timerMsMax, Math.max(1, atMs - clock.monotonicMs()))
    this.alarm = { atMs, timer: scheduler.after(delayMs, () => this.expire()) }
  }

  private expire(): void {
    this.alarm = undefined
    const nowMs = this.ports.clock.monotonicMs()
    const errors = { no: late('no'), maybe: late('maybe') }
    let earliestMs = Infinity
    for (const append of this.open) {
      if (append.deadlineMs > nowMs) earliestMs = Math.min(earliestMs, append.deadlineMs)
      else this.fail(append, errors[append.isSent ? 'maybe' : 'no'])
    }
    this.wakeAt(earliestMs)
  }
}

export function tooManyAppends(count: number, bytes: number): NitroError {
  return new NitroError('Overloaded', `${count} requests of ${bytes} bytes wait already: await some`)
}

function late(executed: Executed): NitroError {
  return new NitroError('Timeout', 'the cluster has not confirmed a new job or event before its deadline', { executed })
}

function closed(executed: Executed): NitroError {
  return new NitroError('Closed', 'the app, node or client was closed', { executed })
}
