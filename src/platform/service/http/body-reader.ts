/**
 * Buffers the HTTP request bodies of service calls. To bound memory, it limits each body's size and arrival time, and
 * the total size of all incomplete bodies.
 */
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'
import { ByteWriter, emptyBytes, NitroError } from '../../../../base/index.ts'
import { HttpError, tooLarge } from './errors.ts'
import type { Exchange } from './exchange.ts'

export interface BodyReaderOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly bytesMax: number
  /** How long a body may take to arrive. Default 60,000. */
  readonly bodyTimeoutMs?: number | undefined
}

/** The total buffer budget, as a multiple of the maximum body size. */
const fullBodiesMax = 64

/** Exactly one method is called, except that `gone` may follow `take`. */
export interface BodyListener {
  /** `sinceMs`: when the body began to arrive, by the monotonic clock. */
  take(body: Uint8Array, sinceMs: number): void
  /** Called as soon as the body is known to be too large or too slow. */
  fail(error: NitroError): void
  /** The client disconnected before the response was sent. */
  gone(): void
}

/** A body that is arriving. */
interface PendingBody {
  readonly sinceMs: number
  readonly fail: (error: NitroError) => void
}

export class BodyReader {
  private readonly options: BodyReaderOptions
  private readonly bodyTimeoutMs: number
  private readonly pending = new Set<PendingBody>()
  private heldBytes = 0
  /**
   * One timer for all bodies. It runs only while a body is incomplete, and most are complete by the end of the turn.
   */
  private timer: Timer | undefined
  private isSweepScheduled = false

  constructor(options: BodyReaderOptions) {
    this.options = options
    this.bodyTimeoutMs = options.bodyTimeoutMs ?? 60_000
  }

  read(exchange: Exchange, listener: BodyListener): void {
    const { bytesMax } = this.options
    if (Number(exchange.header('content-length') ?? 0) > bytesMax) return listener.fail(tooLarge(bytesMax))
    let first: Buffer | undefined
    /** Further chunks are copied into one buffer, because many small chunks have a large overhead. */
    let more: ByteWriter | undefined
    let length = 0
    const done = (): void => {
      this.pending.delete(one)
      this.heldBytes -= length
    }
    const refuse = (error: NitroError): void => {
      if (!this.pending.has(one)) return
      done()
      first = undefined
      more = undefined
      listener.fail(error)
    }
    const one: PendingBody = { sinceMs: this.options.clock.monotonicMs(), fail: refuse }
    this.pending.add(one)
    this.scheduleSweep()
    exchange.listen({
      data: (bytes) => {
        if (!this.pending.has(one)) return
        length += bytes.length
        this.heldBytes += bytes.length
        if (length > bytesMax) return refuse(tooLarge(bytesMax))
        if (this.heldBytes > fullBodiesMax * bytesMax) {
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
        if (!this.pending.has(one)) return
        done()
        listener.take(more?.view() ?? first ?? emptyBytes, one.sinceMs)
      },
      gone: () => {
        if (this.pending.has(one)) done()
        listener.gone()
      },
    })
  }

  close(): void {
    this.timer?.cancel()
  }

  private scheduleSweep(): void {
    if (this.timer !== undefined || this.isSweepScheduled) return
    this.isSweepScheduled = true
    const { scheduler } = this.options
    scheduler.endOfTurn(() => {
      this.isSweepScheduled = false
      if (this.pending.size > 0) this.timer ??= scheduler.after(this.bodyTimeoutMs / 4, this.sweep)
    })
  }

  private readonly sweep = (): void => {
    this.timer = undefined
    const { clock, scheduler } = this.options
    const beforeMs = clock.monotonicMs() - this.bodyTimeoutMs
    for (const { sinceMs, fail } of this.pending) {
      // The oldest come first.
      if (sinceMs > beforeMs) break
      const status = { code: 'deadlineExceeded', status: 408 } as const
      fail(new HttpError('Timeout', status, `the body did not come whole within ${this.bodyTimeoutMs / 1000} s`))
    }
    if (this.pending.size > 0) this.timer = scheduler.after(this.bodyTimeoutMs / 4, this.sweep)
  }
}
