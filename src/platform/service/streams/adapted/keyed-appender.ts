/**
 * Queues one app's appends to one stream of an adapter. An append is sent when the previous one of its key has ended,
 * because a repeated request could otherwise arrive after a later one. Appends with different keys are sent together.
 */
import { NitroError } from '../../../../../base/index.ts'
import type { Metrics, Scheduler } from '../../../../../base/index.ts'
import type { NewStreamEvent } from '../../../../api/index.ts'
import { defaultAppenderLimits, tooManyAppends } from '../../../../messages/index.ts'
import type { AppendRequest } from '../../../../messages/index.ts'
import { onAbort, unlessAborted } from '../../../../waiting/index.ts'

const inFlightMax = 256

export interface KeyedAppenderPorts {
  readonly scheduler: Scheduler
  readonly metrics: Metrics | undefined
  /** Why the requests fail for which an append may wait, such as the one with its stream's settings. */
  readonly requestFailure: () => NitroError | undefined
  /** Stores the events of one append, and gives the last sequence. It repeats failed requests until the signal aborts. */
  readonly send: (events: readonly NewStreamEvent[], attempts: AppendAttempts) => Promise<number>
}

export interface AppendAttempts {
  readonly signal: AbortSignal
  /** Reports a failure that the append's timeout should name. */
  readonly failed: (error: NitroError) => void
}

export class KeyedAppender {
  private readonly ports: KeyedAppenderPorts
  private readonly ending = new AbortController()
  /** For each key, the end of its latest append. */
  private readonly latest = new Map<string, Promise<unknown>>()
  /** The appends that wait because too many are in flight: the older ones last to first, and the newer ones in order. */
  private older: (() => void)[] = []
  private readonly newer: (() => void)[] = []
  private inFlight = 0
  private count = 0
  private bytes = 0
  private lastFailure: NitroError | undefined
  private whenIdle: (() => void) | undefined

  constructor(ports: KeyedAppenderPorts) {
    this.ports = ports
  }

  async append(request: AppendRequest): Promise<{ readonly sequence: number }> {
    const { key, bytes, signal, timeoutMs, after } = request
    const { appendsMax, bytesMax } = defaultAppenderLimits
    after?.catch(() => undefined)
    signal?.throwIfAborted()
    if (this.count >= appendsMax || this.bytes + bytes > bytesMax) throw tooManyAppends(this.count, this.bytes)
    const stop = new AbortController()
    let executed: 'no' | 'maybe' = 'no'
    const timer = this.ports.scheduler.after(timeoutMs, () => stop.abort(this.late(executed)))
    const detach = [
      onAbort(signal, () => stop.abort(signal?.reason)),
      onAbort(this.ending.signal, () => stop.abort(new NitroError('Closed', 'the app was closed', { executed }))),
    ]
    const sent = this.inOrder(key, async () => {
      stop.signal.throwIfAborted()
      if (after !== undefined) await unlessAborted(after, stop.signal)
      return this.inTurn(() => {
        stop.signal.throwIfAborted()
        executed = 'maybe'
        return this.ports.send(request.events, { signal: stop.signal, failed: (error) => (this.lastFailure = error) })
      })
    })
    this.count++
    this.bytes += bytes
    try {
      const sequence = await unlessAborted(sent, stop.signal)
      this.lastFailure = undefined
      this.ports.metrics?.add('nitrostate_stream_events_appended_total', request.events.length)
      return { sequence }
    } finally {
      timer.cancel()
      for (const one of detach) one()
      this.bytes -= bytes
      if (--this.count === 0) this.whenIdle?.()
    }
  }

  /** Whether nothing is under way, not even for an append that has timed out. */
  get isIdle(): boolean {
    return this.count === 0 && this.latest.size === 0
  }

  /** Resolves when no append is pending. Supports only one waiter. */
  drained(): Promise<void> {
    return this.count === 0 ? Promise.resolve() : new Promise((resolve) => (this.whenIdle = resolve))
  }

  close(): void {
    this.ending.abort()
  }

  private inOrder(key: string | undefined, send: () => Promise<number>): Promise<number> {
    if (key === undefined) return send()
    const sent = (this.latest.get(key) ?? Promise.resolve()).then(send)
    const forget = (): unknown => this.latest.get(key) === ended && this.latest.delete(key)
    const ended: Promise<unknown> = sent.then(forget, forget)
    this.latest.set(key, ended)
    return sent
  }

  private async inTurn(send: () => Promise<number>): Promise<number> {
    if (this.inFlight < inFlightMax) this.inFlight++
    else await new Promise<void>((resolve) => this.newer.push(resolve))
    try {
      return await send()
    } finally {
      if (this.older.length === 0) this.older = this.newer.splice(0).reverse()
      const next = this.older.pop()
      if (next === undefined) this.inFlight--
      else next()
    }
  }

  private late(executed: 'no' | 'maybe'): NitroError {
    const cause = this.lastFailure ?? (executed === 'no' ? this.ports.requestFailure() : undefined)
    const message = `the append was not acknowledged before its deadline${cause === undefined ? '' : `: ${cause.message}`}`
    return new NitroError('Timeout', message, { executed, cause })
  }
}
