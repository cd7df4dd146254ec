/**
 * Delays for whoever tries passwords. After some wrong ones for one user from one address, the next ones are looked at only a while after
 * each other, so that guessing costs time and no processor. Other addresses notice nothing of it.
 */
import { NitroError } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { LoginOptions } from '../../api/index.ts'
import { onAbort } from '../../waiting/index.ts'

/** So many wrong passwords cost no time. */
const freeCount = 5
const firstDelayMs = 1_000
const delayMsMax = 30_000
/** After this time without a wrong password, the earlier ones are forgotten. */
const forgetMs = 900_000
/** For how many pairs of user and address wrong passwords are counted. Above this number the oldest pair is forgotten. */
const pairsMax = 10_000

interface Guesser {
  wrong: number
  /** When the next password may be looked at. */
  nextMs: number
  readonly untilMs: number
}

export class Guesses {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly scheduler: Scheduler
  /** Whoever was wrong, by user and address; the latest stands last. */
  private readonly guessers = new Map<string, Guesser>()

  constructor(clock: Pick<Clock, 'monotonicMs'>, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Whether the next password has to wait. */
  isSlow(name: string): boolean {
    return (this.known(name)?.wrong ?? 0) >= freeCount
  }

  /**
   * Resolves when the next password may be looked at: with true if there is a delay between passwords. Throws `Overloaded` at once if the
   * caller would not wait so long, and `signal.reason`.
   */
  async turn(name: string, { signal, timeoutMs = delayMsMax }: LoginOptions): Promise<boolean> {
    signal?.throwIfAborted()
    const guesser = this.known(name)
    if (guesser === undefined || guesser.wrong < freeCount) return false
    const nowMs = this.clock.monotonicMs()
    const startMs = Math.max(nowMs, guesser.nextMs)
    const waitMs = startMs - nowMs
    if (waitMs > Math.min(timeoutMs, delayMsMax)) {
      const message = `too many wrong passwords from this address; try again in ${Math.ceil(waitMs / 1_000)} s`
      throw new NitroError('Overloaded', message, { details: { waitMs } })
    }
    const endMs = startMs + delayOf(guesser)
    guesser.nextMs = endMs
    if (waitMs === 0) return true
    await new Promise<void>((resolve, reject) => {
      const timer = this.scheduler.after(waitMs, () => {
        unheard()
        resolve()
      })
      const unheard = onAbort(signal, () => {
        timer.cancel()
        // Whoever gives up makes room, or a short deadline would never be met.
        if (guesser.nextMs === endMs) guesser.nextMs = startMs
        reject(signal?.reason)
      })
    })
    return true
  }

  /** Notes a wrong password. */
  wrong(name: string): void {
    const nowMs = this.clock.monotonicMs()
    const before = this.known(name)
    const guesser = { wrong: (before?.wrong ?? 0) + 1, nextMs: before?.nextMs ?? 0, untilMs: nowMs + forgetMs }
    if (guesser.wrong >= freeCount) guesser.nextMs = Math.max(guesser.nextMs, nowMs + delayOf(guesser))
    this.guessers.delete(name)
    this.guessers.set(name, guesser)
    const [oldest] = this.guessers.keys()
    if (this.guessers.size > pairsMax && oldest !== undefined) this.guessers.delete(oldest)
  }

  /** Notes a right password: whoever knows it does not guess. */
  right(name: string): void {
    this.guessers.delete(name)
  }

  private known(name: string): Guesser | undefined {
    const nowMs = this.clock.monotonicMs()
    for (const [old, { untilMs }] of this.guessers) {
      if (untilMs > nowMs) break
      this.guessers.delete(old)
    }
    return this.guessers.get(name)
  }
}

function delayOf({ wrong }: Guesser): number {
  return Math.min(delayMsMax, firstDelayMs * 2 ** (wrong - freeCount))
}

const mapped = /^::ffff:(?=\d+\.)/
const groupsOfNetwork = 4

/**
 * Who tries, for {@link Guesses}. Of an IPv6 address only the network counts: one machine has all its addresses. Callers without an address
 * share one.
 */
export function guesserName(user: string, address = ''): string {
  const host = address.replace(mapped, '')
  if (!host.includes(':')) return `${host} ${user}`
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':').filter((group) => group !== ''))
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0')
  const groups = host.includes('::') ? [...head, ...zeros, ...tail] : head
  return `${groups.slice(0, groupsOfNetwork).join(':')} ${user}`
}
