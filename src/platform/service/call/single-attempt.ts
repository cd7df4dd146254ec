/** Sends a unary service call to one specific instance, without retries. Broadcasts use it to reach each subscriber. */
import { NitroError, asNitroError } from '../../../../base/index.ts'
import type { Abortable } from '../../../messages/index.ts'
import type { CallHandle, ResponseListener } from '../wire/connection.ts'
import type { CallHead } from '../wire/inbound-call.ts'
import type { Callee } from './callees.ts'
import type { ConnectionWaiter } from './channel.ts'
import { DeadlineEntry } from './deadlines.ts'
import type { CallerPorts } from './instance-search.ts'

/** A burst waits here, because an app refuses the calls beyond its `callsMax`, which all senders share. */
const inFlightMax = 250

/** The request and its deadline. */
export interface Attempt<T> {
  readonly head: Omit<CallHead, 'timeoutMs'>
  readonly input: Uint8Array
  /** By the monotonic clock; Infinity for ever. */
  readonly deadlineMs: number
  readonly signals: readonly AbortSignal[]
  /** Decodes the response. The bytes are valid only until it returns. */
  readonly read: (message: Uint8Array) => T
}

/** Rejects with a signal's reason, or with a NitroError whose `executed` shows whether the call may have run. */
export function attemptOnce<T>(
  ports: Pick<CallerPorts, 'clock' | 'deadlines' | 'aborts'>,
  callee: Callee,
  attempt: Attempt<T>,
): Promise<T> {
  return new Promise((resolve, reject) => new SingleAttempt(ports, callee, attempt, resolve, reject).begin())
}

class SingleAttempt<T> extends DeadlineEntry implements ResponseListener, ConnectionWaiter, Abortable {
  private readonly ports: Pick<CallerPorts, 'clock' | 'deadlines' | 'aborts'>
  private readonly callee: Callee
  private readonly attempt: Attempt<T>
  private readonly resolve: (answer: T) => void
  private readonly reject: (error: unknown) => void
  private outgoing: CallHandle | undefined
  private isOver = false

  constructor(
    ports: Pick<CallerPorts, 'clock' | 'deadlines' | 'aborts'>,
    callee: Callee,
    attempt: Attempt<T>,
    resolve: (answer: T) => void,
    reject: (error: unknown) => void,
  ) {
    super()
    this.ports = ports
    this.callee = callee
    this.attempt = attempt
    this.resolve = resolve
    this.reject = reject
  }

  begin(): void {
    const { clock, deadlines, aborts } = this.ports
    const { channel, broadcasts } = this.callee
    const { deadlineMs, signals } = this.attempt
    const nowMs = clock.monotonicMs()
    channel.calls++
    deadlines.add(this, deadlineMs, nowMs)
    for (const signal of signals) {
      if (signal.aborted) return this.stopped(signal.reason)
      aborts.join(signal, this)
    }
    if (broadcasts.waiting.isEmpty && broadcasts.sent.size < inFlightMax) this.send()
    else broadcasts.waiting.push(this)
  }

  send(): void {
    if (this.isOver) return
    const { channel, instance, broadcasts } = this.callee
    broadcasts.sent.add(this)
    if (channel.connection !== undefined) return this.connected()
    if (!channel.isDown || this.ports.clock.monotonicMs() >= channel.redialAtMs) return channel.wait(this)
    this.failed(new NitroError('Unavailable', `${instance.address} can't be reached`, { executed: 'no' }))
  }

  connected(): void {
    if (this.isOver) return
    const { head, deadlineMs, input } = this.attempt
    const { channel, instance } = this.callee
    if (channel.connection === undefined) {
      return this.failed(
        new NitroError('Unavailable', `the connection to ${instance.address} was lost`, { executed: 'no' }),
      )
    }
    const leftMs = deadlineMs - this.ports.clock.monotonicMs()
    const timeoutMs = leftMs === Infinity ? undefined : Math.max(1, Math.ceil(leftMs))
    try {
      this.outgoing = channel.connection.call({ ...head, timeoutMs }, input, this)
    } catch (error) {
      this.failed(asNitroError(error))
    }
  }

  notConnected(error: NitroError): void {
    this.failed(error)
  }

  reply(message: Uint8Array): void {
    if (this.isOver) return
    this.finish()
    try {
      this.resolve(this.attempt.read(message))
    } catch (error) {
      this.reject(error)
    }
  }

  message(): void {
    this.stopped(new NitroError('InvalidArgument', 'the endpoint has many answers', { executed: 'maybe' }))
  }

  end(): void {
    this.message()
  }

  failed(error: NitroError): void {
    if (this.isOver) return
    this.finish()
    this.reject(error)
  }

  expired(): void {
    const executed = this.outgoing === undefined ? 'no' : 'maybe'
    this.stopped(new NitroError('Timeout', `${this.callee.instance.address} did not answer in time`, { executed }))
  }

  stopped(reason: unknown): void {
    if (this.isOver) return
    this.outgoing?.cancel()
    this.finish()
    this.reject(reason)
  }

  private finish(): void {
    const { clock, deadlines, aborts } = this.ports
    const { channel } = this.callee
    this.isOver = true
    channel.calls--
    channel.usedMs = clock.monotonicMs()
    deadlines.remove(this)
    for (const signal of this.attempt.signals) aborts.leave(signal, this)
    this.sendWaiting()
  }

  /** An attempt can fail at once, so a recursion could get as deep as the burst is long. */
  private sendWaiting(): void {
    const { broadcasts } = this.callee
    broadcasts.sent.delete(this)
    if (broadcasts.isResuming) return
    broadcasts.isResuming = true
    while (broadcasts.sent.size < inFlightMax && !broadcasts.waiting.isEmpty) broadcasts.waiting.shift()?.send()
    broadcasts.isResuming = false
  }
}
