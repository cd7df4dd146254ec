/** Checks that Byzantine members control neither the shares nor the rounds of draws (the random beacon). */
import { awaitedIn } from '../../../../execution/index.ts'
import type { Report } from '../checker.ts'
import { bftThresholdFor } from './log.ts'
import type { CeremonyListener, DrawLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

const phaseMsMin = 3_000
const wantEveryMs = 60_000

/** A sharing replaces the old one only if no more members lack it than may be Byzantine. */
export function enoughHold(report: Report, exempt: Exempt): CeremonyListener {
  return (before, { shared }) => {
    if (shared === null || shared.round === before?.shared?.round) return
    const { holders, members } = shared
    // The entry that ends a round can also have its maker's report of a lost share.
    const reported = Math.max(holders.length, before?.round?.held.length ?? 0)
    if (members.length - reported >= bftThresholdFor(members.length))
      report(`after round ${shared.round}, only ${holders.length} of ${members.length} members hold the key`)
    else if (members.length - holders.length >= bftThresholdFor(members.length))
      exempt('enough members hold the key: a share was lost as the round ended')
  }
}

/** Rounds are for all members, a phase waits for those that have not spoken, and each member gets one round a minute. */
export function roundsKeepPace(log: Pick<DrawLog, 'changedAtMs'>, report: Report): CeremonyListener {
  let phaseSinceMs = 0
  return (before, { round, rounds, schedule }) => {
    const nowMs = log.changedAtMs
    if (round !== null && round.members.join() !== schedule?.members.join())
      report(`round ${rounds} leaves members out`)
    const wanting = schedule?.wants.map(({ by }) => by) ?? []
    if (new Set(wanting).size < wanting.length) report(`round ${rounds} is a member's second within ${wantEveryMs} ms`)
    if (before?.rounds === rounds && before.round?.phase === round?.phase) return
    // An entry has the statements of one member only.
    if (before?.rounds === rounds && awaitedIn(before).length > 1 && nowMs < phaseSinceMs + phaseMsMin)
      report(`in round ${rounds} a phase has ended after ${nowMs - phaseSinceMs} ms`)
    phaseSinceMs = nowMs
  }
}
