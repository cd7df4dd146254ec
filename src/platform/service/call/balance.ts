/** Client-side load balancing: picks the service instance for a call. */
import { NitroError } from '../../../../base/index.ts'
import type { Random } from '../../../../base/index.ts'
import type { CallOptions } from '../api.ts'
import { byWeight } from '../discovery/srv-choice.ts'
import type { Callee, Callees } from './callees.ts'

/**
 * An instance's average latency decays to a quarter after this idle time, so that a slow instance is eventually tried
 * again.
 */
const latencyDecayMs = 1_000

/** Latency differences below this are noise, and would send most calls to one of two equal instances. */
const noticeableMs = 1
/**
 * After this long, a hung instance has lost its connection. One that is still connected but silent just has
 * long-running calls.
 */
const silentMs = 20_000

/** A xorshift generator (G. Marsaglia, 2003). The system's generator would cost more than picking an instance does. */
export class FastRandom {
  private state: number

  constructor(random: Random) {
    this.state = random.u32() | 1
  }

  /** A number in [0, bound). */
  below(bound: number): number {
    let x = this.state
    x ^= x << 13
    x ^= x >>> 17
    x ^= x << 5
    this.state = x
    return (x >>> 0) % bound
  }
}

/** Power of two choices: samples two instances and picks the one with the lower (calls in flight + 1) * latency. */
export function byLoad(from: readonly Callee[], random: FastRandom, nowMs: number): Callee | undefined {
  const { length } = from
  if (length < 2) return from[0]
  const first = random.below(length)
  const second = (first + 1 + random.below(length - 1)) % length
  const one = from[first] as Callee
  const other = from[second] as Callee
  const oneMs = latencyOf(one, nowMs)
  const otherMs = latencyOf(other, nowMs)
  // A new instance has no latency yet, so assume that it is as fast as the other one.
  const oneCost = (one.calls + 1) * Math.max(oneMs || otherMs, noticeableMs)
  const otherCost = (other.calls + 1) * Math.max(otherMs || oneMs, noticeableMs)
  return oneCost <= otherCost ? one : other
}

function latencyOf({ latencyMs, calls, endedMs, waitingSinceMs: askedMs }: Callee, nowMs: number): number {
  if (calls > 0) {
    // An instance that has been silent for longer than usual may be hung. Count the silence as latency, or one caller
    // after another would get stuck on it.
    const silenceMs = askedMs === 0 ? 0 : nowMs - askedMs
    return silenceMs < silentMs ? Math.max(latencyMs, silenceMs) : latencyMs
  }
  const worth = latencyDecayMs / (latencyDecayMs + nowMs - endedMs)
  return latencyMs * worth * worth
}

/**
 * Picks an instance according to the `balance` option. Throws `InvalidArgument` if a custom balancer returns an unknown
 * instance.
 */
export function choose(
  from: readonly Callee[],
  balance: CallOptions['balance'],
  callees: Callees,
  random: FastRandom,
  nowMs: number,
): Callee | undefined {
  if (from.length === 0) return undefined
  const weighted = balance === undefined || balance === 'random' ? byWeight(from, random) : undefined
  if (weighted !== undefined) return weighted
  if (balance === undefined || balance === 'load') return byLoad(from, random, nowMs)
  if (balance === 'random') return from[random.below(from.length)]
  if (balance === 'roundRobin') return from[callees.rotation++ % from.length]
  if (typeof balance !== 'function') {
    const message = `balance is ${JSON.stringify(balance)}; it must be load, roundRobin, random or a function`
    throw new NitroError('InvalidArgument', message)
  }
  const chosen = balance(from.map(({ instance }) => instance))
  const callee = from.find(({ instance }) => instance === chosen)
  if (callee !== undefined) return callee
  throw new NitroError('InvalidArgument', 'balance returned something else than one of the instances that it was given')
}
