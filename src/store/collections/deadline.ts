/** Applies the `timeoutMs` and `signal` of a call to an asynchronous schema, too. */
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
      new NitroError('Timeout', `the collection's schema did not answer within ${this.timeoutMs} ms`, {
        executed: 'no',
      })
    return inTime<T>(this.ports.scheduler, this.leftMs(), validation, this.signal, late)
  }

  /** Writes in the time that the validation has left. After a synchronous one it writes at once, so that no later call overtakes it. */
  async write<T, Options extends RequestOptions, Result>(
    validation: MaybePromise<T>,
    options: Options | undefined,
    write: (valid: T, options: Options | RequestOptions) => Promise<Result>,
  ): Promise<Result> {
    if (!isPromise(validation)) return write(validation, options ?? {})
    const own = { ...options }
    const valid = await this.wait<T>(validation)
    return write(valid, { ...own, signal: this.signal, timeoutMs: this.leftMs() })
  }

  private leftMs(): number {
    const leftMs = Math.ceil(this.beganMs + this.timeoutMs - this.ports.clock.monotonicMs())
    return Math.min(Math.max(1, leftMs), timerMsMax)
  }
}
