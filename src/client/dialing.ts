/**
 * Dials several addresses with staggered starts. The next address is dialed when the previous address has failed or has been silent
 * for a while. The first address that completes the handshake wins (as RFC 8305 does for the addresses of one name).
 */
import { below, isNitroError, messageOf, NitroError } from '../../base/index.ts'
import type { Clock, Random, Scheduler, Timer } from '../../base/index.ts'
import { connectSession } from '../../net/index.ts'
import type { Hello, Link, Session, Transport } from '../../net/index.ts'

/** How long an address may be silent before the next address is tried in parallel. */
export const staggerMs = 250

export interface DialPlan {
  readonly transport: Transport
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** In the order of preference. */
  readonly addresses: readonly string[]
  /** The time limit for each address: once for the connection and once for the handshake. */
  readonly timeoutMs: number
  /** As in `DialOptions`. While one address takes that long, those that have failed are dialed again. */
  readonly acceptedTimeoutMs?: number | undefined
  /** How long the other end may be silent afterwards. Default: as the transport was made. */
  readonly silenceMs?: number
  readonly hello: Hello
  readonly verify: (theirs: Hello, link: Link) => NitroError | undefined
  readonly signal: AbortSignal
  readonly failed: (address: string, error: NitroError) => void
  readonly dialName?: DialName | undefined
  /** An address that is left out if a name resolves to it. */
  readonly avoided?: string | undefined
}

/** Dials the machines of a host name, and throws if none answers. Resolves with undefined unless there are several. */
export type DialName = (plan: DialPlan, endpoint: string) => Promise<DialResult | undefined>

/** The winner of {@link dialAny}. */
export interface DialResult {
  readonly address: string
  /** The endpoint that has resolved to `address`, among others. */
  readonly name?: string
  readonly session: Session
  /** How long the connection and its handshake took. */
  readonly tookMs: number
}

/** Resolves with the first session, or undefined when every address failed or the signal was aborted. */
export function dialAny(plan: DialPlan): Promise<DialResult | undefined> {
  return new Promise((resolve) => {
    const race = new AbortController()
    let nextAt = 0
    let left = plan.addresses.length
    let stagger: Timer | undefined
    const repeats = new Map<string, Timer>()
    const finish = (winner: DialResult | undefined): void => {
      stagger?.cancel()
      for (const timer of repeats.values()) timer.cancel()
      plan.signal.removeEventListener('abort', giveUp)
      race.abort()
      resolve(winner)
    }
    const giveUp = (): void => finish(undefined)
    const startNext = (): void => {
      stagger?.cancel()
      const address = plan.addresses[nextAt++]
      if (address === undefined || race.signal.aborted) return
      if (nextAt < plan.addresses.length) stagger = plan.scheduler.after(staggerMs, startNext)
      void attempt(address)
    }
    const attempt = async (address: string, isRepeat = false): Promise<void> => {
      const startMs = plan.clock.monotonicMs()
      try {
        const ofName = plan.dialName && (await plan.dialName({ ...plan, signal: race.signal }, address))
        const session = ofName?.session ?? (await dialOne(plan, address, race.signal))
        if (race.signal.aborted) session.close()
        else finish(ofName ?? { address, session, tookMs: plan.clock.monotonicMs() - startMs })
      } catch (error) {
        if (race.signal.aborted) return
        plan.failed(address, asNitroError(error))
        if (plan.acceptedTimeoutMs !== undefined)
          repeats.set(
            address,
            plan.scheduler.after(plan.timeoutMs, () => void attempt(address, true)),
          )
        if (isRepeat) return
        if (--left === 0) finish(undefined)
        else startNext()
      }
    }
    if (plan.signal.aborted || left === 0) return resolve(undefined)
    plan.signal.addEventListener('abort', giveUp)
    startNext()
  })
}

/** Dials one address. Throws its failure: `Cancelled`, `Unavailable`, `Timeout`, or the error with which the node refused. */
export async function dialOne(plan: DialPlan, address: string, signal: AbortSignal): Promise<Session> {
  const { transport, scheduler, timeoutMs, acceptedTimeoutMs, silenceMs, hello, verify } = plan
  const link = await transport.dial(address, {
    timeoutMs,
    acceptedTimeoutMs,
    signal,
    ...(silenceMs !== undefined && { silenceMs }),
  })
  const hangUp = (): void => link.close()
  signal.addEventListener('abort', hangUp)
  try {
    if (signal.aborted) hangUp()
    return await connectSession(link, hello, { scheduler, timeoutMs, verify: (theirs) => verify(theirs, link) })
  } finally {
    signal.removeEventListener('abort', hangUp)
  }
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const out = [...items]
  for (let i = out.length - 1; i > 0; i--) {
    const j = below(random, i + 1)
    const moved = out[i] as T
    out[i] = out[j] as T
    out[j] = moved
  }
  return out
}

function asNitroError(thrown: unknown): NitroError {
  return isNitroError(thrown) ? thrown : new NitroError('Unavailable', messageOf(thrown), { cause: thrown })
}
