/**
 * Buffers the HTTP request bodies of service calls. To bound memory, it limits each body's size and arrival time, and
 * the total size of all incomplete bodies.
 */
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import { ByteWriter, emptyBytes, NitroError } from '../../../../base/index.ts'
import { HttpError, tooLarge } from './errors.ts'
import type { Exchange } from './exchange.ts'

export interface BodiesOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly bytesMax: number
  /** How long a body may take to arrive. Default 60,000. */
  readonly patienceMs?: number | undefined
}

/** The total buffer budget, as a multiple of the maximum body size. */
const roomForLargest = 64

/** Exactly one method is called, except that `gone` may follow `take`. */
export interface BodyTaker {
  /** `sinceMs`: when the body began to arrive, by the monotonic clock. */
  take(body: Uint8Array, sinceMs: number): void
  /** Called as soon as the body is known to be too large or too slow. */
  fail(error: NitroError): void
  /** The client disconnected before the response was sent. */
  gone(): void
}

/** A body that is arriving. */
interface Arriving {
  readonly sinceMs: number
  readonly fail: (error: NitroError) => void
}

export class Bodies {
  private readonly options: BodiesOptions
  private readonly patienceMs: number
  private readonly arriving = new Set<Arriving>()
  private heldBytes = 0
  /**
   * One timer for all bodies. It runs only while a body is incomplete, and most are complete by the end of the turn.
   */
  private timer: Timer | undefined
  private isLooking = false

  constructor(options: BodiesOptions) {
    this.options = options
    this.patienceMs = options.patienceMs ?? 60_000
  }

  read(exchange: Exchange, taker: BodyTaker): void {
    const { bytesMax } = this.options
    if (Number(exchange.header('content-length') ?? 0) > bytesMax) return taker.fail(tooLarge(bytesMax))
    let first: Buffer | undefined
    /** Further chunks are copied into one buffer, because many small chunks have a large overhead. */
    let more: ByteWriter | undefined
    let length = 0
    const done = (): void => {
      this.arriving.delete(one)
      this.heldBytes -= length
    }
    const refuse = (error: NitroError): void => {
      if (!this.arriving.has(one)) return
      done()
      first = undefined
      more = undefined
      taker.fail(error)
    }
    const one: Arriving = { sinceMs: this.options.clock.monotonicMs(), fail: refuse }
    this.arriving.add(one)
    this.look()
    exchange.listen({
      data: (bytes) => {
        if (!this.arriving.has(one)) return
        length += bytes.length
        this.heldBytes += bytes.length
        if (length > bytesMax) return refuse(tooLarge(bytesMax))
        if (this.heldBytes > roomForLargest * bytesMax) {
          return refuse(new NitroError('Overloaded', 'too many large messages are arriving at once'))
        }
        if (first === undefined) {
          first = bytes
          return
        }
        if (more === undefined) {
          more = new ByteWriter(2 * length)
          more.raw(first)
        }
        more.raw(bytes)
      },
      end: () => {
        if (!this.arriving.has(one)) return
        done()
        taker.take(more?.view() ?? first ?? emptyBytes, one.sinceMs)
      },
      gone: () => {
        if (this.arriving.has(one)) done()
        taker.gone()
      },
    })
  }

  close(): void {
    this.timer?.cancel()
  }

  private look(): void {
    if (this.timer !== undefined || this.isLooking) return
    this.isLooking = true
    const { scheduler } = this.options
    scheduler.endOfTurn(() => {
      this.isLooking = false
      if (this.arriving.size > 0) this.timer ??= scheduler.after(this.patienceMs / 4, this.sweep)
    })
  }

  private readonly sweep = (): void => {
    this.timer = undefined
    const { clock, scheduler } = this.options
    const beforeMs = clock.monotonicMs() - this.patienceMs
    for (const { sinceMs, fail } of this.arriving) {
      // The oldest come first.
      if (sinceMs > beforeMs) break
      const told = { code: 'deadlineExceeded', status: 408 } as const
      fail(new HttpError('Timeout', told, `the body did not come whole within ${this.patienceMs / 1000} s`))
    }
    if (this.arriving.size > 0) this.timer = scheduler.after(this.patienceMs / 4, this.sweep)
  }
}
