/** Our performance targets relative to etcd: throughput and latency ratios for each load, and memory limits. */
import { atLeast, atMost } from '../harness/budget.ts'
import type { Budget } from '../harness/budget.ts'
import { loads } from './loads.ts'
import type { RaceLoad } from './loads.ts'

/** The protocol over which the load reaches NitroState. */
export type Protocol = 'native' | 'gRPC'

/** A budget for the ratio of one of our figures to etcd's. */
export interface Goal {
  readonly figure: 'perSecond' | 'p50Ms' | 'p99Ms'
  readonly budget: Budget
}

interface StretchGoal {
  readonly figure: Goal['figure']
  readonly title: string
  readonly least?: number
  readonly most?: number
}

/**
 * The minimum throughput ratios, by the title of the load. Each gRPC entry also requires a p99 no higher than etcd's.
 */
const rates: Readonly<Record<Protocol, Readonly<Partial<Record<string, number>>>>> = {
  native: { 'put, 100/10': 5.5, 'put, 1000/100': 7 },
  gRPC: {
    'put, 100/10': 3.5,
    'put, 1000/100': 3.5,
    'range 1 key, linearizable, 1000/100': 3,
    'range 1 key, serializable, 1000/100': 2,
    'range 1 key, linearizable, all members, 1000/100': 3,
    'range 1 key, serializable, all members, 1000/100': 3,
    'range 100 keys, linearizable, 100/10': 1.2,
    'range 100 keys, serializable, 100/10': 1.2,
    'lease keep-alive, 100/10': 1,
  },
}

/** The goals of a row; many rows have none. */
export function goalsOf({ title }: RaceLoad, protocol: Protocol): readonly Goal[] {
  const name = `${title}, ${protocol}`
  if (name === 'put, 1/1, native') return [{ figure: 'p50Ms', budget: atMost(0.6, 'x', `${name}: median`, 'etcd') }]
  const least = rates[protocol][title]
  if (least === undefined) return []
  const rate: Goal = { figure: 'perSecond', budget: atLeast(least, 'x', `${name}: rate`, 'etcd') }
  return protocol === 'native' ? [rate] : [rate, { figure: 'p99Ms', budget: atMost(1, 'x', `${name}: p99`, 'etcd') }]
}

/**
 * Stretch goals for the native client at the leader. The report shows whether they are met, but they are not budgets.
 */
export function stretchGoalsOf({ work, clients, members }: RaceLoad, protocol: Protocol): readonly StretchGoal[] {
  if (members === 'all' || protocol !== 'native') return []
  const rate = (least: number): StretchGoal => ({ figure: 'perSecond', title: `at least ${least}x op/s`, least })
  if (work === 'get' && clients > 1) return [rate(10)]
  if (work !== 'put') return []
  if (clients === 1) return [{ figure: 'p50Ms', title: 'p50 at most 0.5x', most: 0.5 }]
  return clients < 1000 ? [rate(8)] : [rate(10), { figure: 'p99Ms', title: 'p99 at most 0.25x', most: 0.25 }]
}

const memoryAfter = (what: string): Readonly<Record<'leaderBytes' | 'followerBytes', Budget>> => ({
  leaderBytes: atMost(350, 'MB', `memory of a leader with clients, after ${what}`),
  followerBytes: atMost(250, 'MB', `memory of a follower, after ${what}`),
})

/** Resident memory when the last load has ended. It is higher after more loads. */
export const memoryGoals = { short: memoryAfter('these loads'), whole: memoryAfter('all loads') }

/** The budgets that `--budgets` measures. */
export const raceBudgets: readonly Budget[] = [
  ...(['native', 'gRPC'] as const).flatMap((protocol) =>
    loads.flatMap((load) => goalsOf(load, protocol).map(({ budget }) => budget)),
  ),
  ...Object.values(memoryGoals.short),
]
