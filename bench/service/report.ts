/**
 * Renders the tables of the RPC benchmark: the call rate and CPU time of each library, and whether we meet our targets.
 */
import { record } from '../harness/budget.ts'
import { formatCount, markdownTable, significant } from '../harness/markdown.ts'
import { median, ratioRange } from '../harness/spread.ts'
import { goals } from './goals.ts'
import type { PeerName } from './names.ts'
import type { Outcome } from './pair.ts'

/** Outcomes of all rounds, in their order. */
export type Rounds = ReadonlyMap<PeerName, readonly Outcome[]>

const ours: PeerName = 'nitrostate'

const rateOf = ({ perSecond }: Outcome): number => perSecond
const cpuUs = ({ serverUs, callerUs }: Outcome): number => serverUs + callerUs

/** One row a peer; ratios say how many times better ours is. */
export function peerTable(callers: number, rounds: Rounds): string {
  const head = [`${callers} ${callers === 1 ? 'caller' : 'callers'}`, 'calls/s', 'server µs', 'caller µs']
  const rows = [...rounds].map(([name, outcomes]) => [
    name,
    formatCount(median(outcomes.map(rateOf))),
    significant(median(outcomes.map(({ serverUs }) => serverUs))),
    significant(median(outcomes.map(({ callerUs }) => callerUs))),
    significant(median(outcomes.map(cpuUs))),
    times(ratios(rounds, ours, name, rateOf)),
    times(ratios(rounds, name, ours, cpuUs)),
  ])
  return markdownTable([...head, 'both µs', 'ours: calls/s', 'ours: CPU'], rows)
}

/** One row for each target whose libraries were both measured. */
export function goalTable(byCallers: ReadonlyMap<number, Rounds>): string {
  const rows = goals.flatMap(({ callers, against, budget }) => {
    const rounds: Rounds = byCallers.get(callers) ?? new Map()
    const reached = ratios(rounds, ours, against, rateOf)
    if (reached.length === 0) return []
    const rate = (name: PeerName): string => formatCount(median((rounds.get(name) ?? []).map(rateOf)))
    return [[`${callers}, ${against}`, times(reached), record(budget, reached, `${rate(ours)} to ${rate(against)}/s`)]]
  })
  return markdownTable(['callers, against', 'reached', 'goal'], rows)
}

/** Empty unless both were measured. */
function ratios(rounds: Rounds, dividend: PeerName, divisor: PeerName, of: (outcome: Outcome) => number): number[] {
  const [above = [], below = []] = [rounds.get(dividend), rounds.get(divisor)]
  return above.length === 0 || below.length === 0 ? [] : ratioRange(above.map(of), below.map(of))
}

const times = (all: readonly number[]): string => (all.length === 0 ? '-' : `${median(all).toFixed(2)}x`)
