/** Which of several instances gets a call. */
import { NitroError } from '../../../../base/index.ts'
import type { Random } from '../../../../base/index.ts'
import type { CallOptions } from '../api.ts'
import type { Callee, Callees } from './callees.ts'

/** An average latency is worth a quarter after this time without calls, so that an instance that was slow is tried again. */
const forgetMs = 1_000

/** Below this, differences are chance, and would send most calls to one of two equal instances. */
const noticeableMs = 1
/** An instance that hangs has lost its line by then. One that has not, but gives no answer, has calls that take long. */
const silentMs = 20_000

/** Random numbers for choices (G. Marsaglia's xorshift, 2003): the system's generator takes longer than a choice. */
export class Draws {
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

/** Draws two instances, and takes the one that has less to do. */
export function byLoad(from: readonly Callee[], draws: Draws, nowMs: number): Callee | undefined {
  const { length } = from
  if (length < 2) return from[0]
  const first = draws.below(length)
  const second = (first + 1 + draws.below(length - 1)) % length
  const one = from[first] as Callee
  const other = from[second] as Callee
  const oneMs = latencyOf(one, nowMs)
  const otherMs = latencyOf(other, nowMs)
  // Nothing is known of a new instance, so it counts as fast as the other one.
  const oneCost = (one.calls + 1) * Math.max(oneMs || otherMs, noticeableMs)
  const otherCost = (other.calls + 1) * Math.max(otherMs || oneMs, noticeableMs)
  return oneCost <= otherCost ? one : other
}

function latencyOf({ latencyMs, calls, endedMs, askedMs }: Callee, nowMs: number): number {
  if (calls > 0) {
    // Who has been silent for longer than usual may hang: otherwise every caller in turn would wait for it.
    const silenceMs = askedMs === 0 ? 0 : nowMs - askedMs
    return silenceMs < silentMs ? Math.max(latencyMs, silenceMs) : latencyMs
  }
  const worth = forgetMs / (forgetMs + nowMs - endedMs)
  return latencyMs * worth * worth
}

/** Chooses as the caller's options say. Throws `InvalidArgument` if a caller's own function returns something else. */
export function choose(
  from: readonly Callee[],
  balance: CallOptions['balance'],
  callees: Callees,
  draws: Draws,
  nowMs: number,
): Callee | undefined {
  if (from.length === 0) return undefined
  if (balance === undefined || balance === 'load') return byLoad(from, draws, nowMs)
  if (balance === 'random') return from[draws.below(from.length)]
  if (balance === 'roundRobin') return from[callees.turn++ % from.length]
  if (typeof balance !== 'function') {
    const message = `balance is ${JSON.stringify(balance)}; it must be load, roundRobin, random or a function`
    throw new NitroError('InvalidArgument', message)
  }
  const chosen = balance(from.map(({ instance }) => instance))
  const callee = from.find(({ instance }) => instance === chosen)
  if (callee !== undefined) return callee
  throw new NitroError('InvalidArgument', 'balance returned something else than one of the instances that it was given')
}
