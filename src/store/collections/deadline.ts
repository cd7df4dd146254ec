/** Applies the `timeoutMs` and `signal` of a call to what it waits for before it reaches the store, such as an asynchronous schema. */
import { NitroError, timerMsMax } from '../../../base/index.ts'
import { isPromise } from '../../api/codec.ts'
import type { RequestOptions } from '../../api/index.ts'
import { inTime } from '../../waiting/index.ts'
import type { UpdatePorts } from '../conditional.ts'
import type { MaybePromise } from './format.ts'

export class Deadline {
  private readonly ports: UpdatePorts
  private readonly signal: AbortSignal | undefined
  private readonly timeoutMs: number
  private readonly beganMs: number

  constructor(ports: UpdatePorts, options: RequestOptions | undefined) {
    this.ports = ports
    this.signal = options?.signal ?? undefined
    this.timeoutMs = options?.timeoutMs ?? ports.defaultTimeoutMs ?? 10_000
    this.beganMs = ports.clock.monotonicMs()
  }

  /** Call this only while nothing has been written, because its `Timeout` says so. */
  wait<T>(validation: MaybePromise<T>): MaybePromise<T> {
    if (!isPromise(validation)) return validation
    const late = (): Error =>
      new NitroError('Timeout', `the value of a collection could not be checked within ${this.timeoutMs} ms`, {
        executed: 'no',
      })
    return inTime<T>(this.ports.scheduler, this.leftMs(), validation, this.signal, late)
  }

  /** Sends a request in the time that the validation has left. After a synchronous one it does so at once, so that no later call overtakes it. */
  async send<T, Options extends RequestOptions, Result>(
    validation: MaybePromise<T>,
    options: Options | undefined,
    request: (valid: T, options: Options | RequestOptions) => Promise<Result>,
  ): Promise<Result> {
    if (!isPromise(validation)) return request(validation, options ?? {})
    const own = { ...options }
    const valid = await this.wait<T>(validation)
    return request(valid, { ...own, signal: this.signal, timeoutMs: this.leftMs() })
  }

  private leftMs(): number {
    const leftMs = Math.ceil(this.beganMs + this.timeoutMs - this.ports.clock.monotonicMs())
    return Math.min(Math.max(1, leftMs), timerMsMax)
  }
}
