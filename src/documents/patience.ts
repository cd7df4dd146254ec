/** Waiting, by the ports of whoever owns the time. */
import { NitroError, fraction, isNitroError } from '../../base/index.ts'
import { inTime, pause } from '../waiting/index.ts'
import type { DocumentPorts } from './sender.ts'

const pauseMinMs = 50
const pauseMaxMs = 10_000

/** After so many lost attempts: whoever lost more often leaves the others more time. */
export async function pauseAmongMany(ports: DocumentPorts, attempts: number): Promise<void> {
  if (attempts > 2) await pause(ports.scheduler, fraction(ports.random) * Math.min(500, 25 * attempts))
}

/** Works that are done one after the other. */
export class Turns {
  private last: Promise<void> = Promise.resolve()

  /** Does `work` after all earlier ones. `wait` may give up waiting for them. */
  async take<T>(wait: (before: Promise<void>) => Promise<void>, work: () => Promise<T>): Promise<T> {
    const before = this.last
    let done: () => void = () => undefined
    this.last = new Promise((resolve) => (done = resolve))
    try {
      await wait(before)
      return await work()
    } finally {
      void before.then(done)
    }
  }
}

/** Repeats something until it succeeds, with growing pauses. */
export class Persistence {
  private readonly ports: DocumentPorts
  private readonly isOver: () => boolean
  private wake: () => void = () => undefined

  /** `isOver` says that nobody needs it any more. */
  constructor(ports: DocumentPorts, isOver: () => boolean) {
    this.ports = ports
    this.isOver = isOver
  }

  /** Rejects only with `Closed`, and with what is no NitroError. */
  async run(work: () => Promise<void>): Promise<void> {
    for (let ms = pauseMinMs; !this.isOver(); ms = Math.min(2 * ms, pauseMaxMs)) {
      try {
        await work()
        return
      } catch (error) {
        if (!isNitroError(error) || error.code === 'Closed') throw error
      }
      await new Promise<void>((resolve) => {
        const timer = this.ports.scheduler.after(ms, resolve)
        this.wake = () => {
          timer.cancel()
          resolve()
        }
      })
    }
  }

  /** Ends a pause: there is reason to hope. */
  hurry(): void {
    this.wake()
  }
}

/** Rejects with `Timeout` when `work` takes longer, and with the reason of the signal. The work itself goes on. */
export function within<T>(
  { scheduler }: DocumentPorts,
  ms: number,
  signal: AbortSignal | undefined,
  work: Promise<T>,
): Promise<T> {
  return inTime(scheduler, ms, work, signal, () => new NitroError('Timeout', `no answer in ${ms} ms`))
}
