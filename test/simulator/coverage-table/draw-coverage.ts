/** Counts the outcomes of key generation rounds of draws (the random beacon) in the simulator's coverage table. */
import type { CeremonyListener } from '../checkers/draws/log.ts'
import type { Coverage } from './coverage.ts'

export function countRounds(coverage: Coverage): CeremonyListener {
  return (before, { round, rounds, shared }) => {
    if (!before?.round) return
    if (before.round.phase === 'reveal' && round?.phase === 'rejudge') coverage.hit('draw: accused dealer heard')
    if (round !== null && rounds === before.rounds) return
    if (shared?.round !== before.rounds) coverage.hit('draw: round without a result')
    else if (before.shared === null) coverage.hit('draw: key made')
    else if (before.round.isNew) coverage.hit('draw: key renewed')
    else if (before.shared.members.join() === shared.members.join()) coverage.hit('draw: dealt again')
    else coverage.hit('draw: dealt to other members')
  }
}
