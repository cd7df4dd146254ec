/**
 * Limits the bytes that the requests to one stream have under way. All requests share a connection. Without a limit, a
 * burst of large events makes each of them time out and be repeated, or makes the server drop the client as too slow.
 */
import type { Clock } from '../../../../base/index.ts'
import { onAbort } from '../../../waiting/index.ts'

const bytesMax = 2 << 20
/** What an answer is expected to have while nothing better is known. */
const answerBytesMax = 1 << 20
/** How much of the expectation remains after a smaller answer, and after an empty one, which says little of the next. */
const decay = 0.9
const emptyDecay = 0.99
/** Once a read has waited this long, the newest go first, so that some finish before their callers give up. */
const overloadMs = 3_000

interface Waiter {
  readonly sinceMs: number
  /** Undefined for a read. */
  readonly bytes: number | undefined
  readonly admit: (bytes: number) => void
}

export class Window {
  private readonly clock: Clock
  private readonly waiters: Waiter[] = []
  private bytes = 0
  private answerBytes = answerBytesMax

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Sends a request of a known size, in the order of the calls. */
  write<T>(bytes: number, send: () => Promise<T>): Promise<T> {
    return this.inTurn(bytes, undefined, send)
  }

  /** Sends a request whose answer is expected to be as large as the recent ones. */
  read<T>(signal: AbortSignal, send: () => Promise<T>, sizeOf: (answer: T) => number): Promise<T> {
    return this.inTurn(undefined, signal, async () => {
      try {
        const answer = await send()
        const bytes = sizeOf(answer)
        this.answerBytes = Math.max(bytes, Math.floor((bytes === 0 ? emptyDecay : decay) * this.answerBytes))
        return answer
      } catch (error) {
        this.answerBytes = answerBytesMax
        throw error
      }
    })
  }

  private async inTurn<T>(
    bytes: number | undefined,
    signal: AbortSignal | undefined,
    send: () => Promise<T>,
  ): Promise<T> {
    signal?.throwIfAborted()
    const taken = await new Promise<number>((resolve, reject) => {
      const waiter: Waiter = {
        sinceMs: this.clock.monotonicMs(),
        bytes,
        admit(admitted) {
          detach()
          resolve(admitted)
        },
      }
      const detach = onAbort(signal, () => {
        this.waiters.splice(this.waiters.indexOf(waiter), 1)
        reject(signal?.reason)
      })
      this.waiters.push(waiter)
      this.admit()
    })
    try {
      return await send()
    } finally {
      this.bytes -= taken
      this.admit()
    }
  }

  private admit(): void {
    const { waiters } = this
    while (this.bytes < bytesMax && waiters[0] !== undefined) {
      const isOverloaded = waiters[0].bytes === undefined && this.clock.monotonicMs() - waiters[0].sinceMs > overloadMs
      const { bytes = this.answerBytes, admit } = (isOverloaded ? waiters.pop() : waiters.shift()) as Waiter
      this.bytes += bytes
      admit(bytes)
    }
  }
}

/** A window for each stream, so that one without a leader holds up no other. */
export function windowsByName(clock: Clock): (name: string) => Window {
  const windows = new Map<string, Window>()
  return (name) => {
    const window = windows.get(name) ?? new Window(clock)
    windows.set(name, window)
    return window
  }
}
