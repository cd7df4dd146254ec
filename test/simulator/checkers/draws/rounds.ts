/**
 * Checks the key generation rounds of draws (the random beacon): the threshold is as high as specified, and no honest
 * dealer that responds is excluded.
 */
import { coefficientsOf } from '../../../../src/testing/ports/secret-sharing.ts'
import type { Report } from '../checker.ts'
import { thresholdFor } from './log.ts'
import type { CeremonyListener, DrawLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Fewer than a threshold of members can neither sign nor have made the key among themselves. */
export function fewAreNotEnough(report: Report, thresholdAmong = thresholdFor): CeremonyListener {
  return (before, { round, rounds, shared }) => {
    if (round?.phase === 'hold' && round.isNew && round.dealings.length < thresholdAmong(round.members.length))
      report(`in round ${rounds}, ${round.dealings.length} of ${round.members.length} members make a key`)
    if (shared === null || shared.round === before?.shared?.round) return
    const enough = coefficientsOf(shared.commitments).findLastIndex((one) => one !== 0n) + 1
    if (enough < thresholdAmong(shared.members.length))
      report(`after round ${shared.round}, ${enough} of ${shared.members.length} shares give the key`)
  }
}

/**
 * No honest member accuses an honest dealer. An honest dealer that cheaters accuse is dropped only if it stayed silent
 * in the reveal phase.
 */
export function honestDealersStay(
  log: Pick<DrawLog, 'cheaters' | 'nameOf'>,
  report: Report,
  exempt: Exempt,
  thresholdAmong = thresholdFor,
): CeremonyListener {
  const isHonest = ({ by }: { readonly by: number }): boolean => !log.cheaters.has(log.nameOf(by))
  return (before, { round, rounds }) => {
    const earlier = before?.rounds === rounds ? before.round : null
    if (round === null || earlier === null) return
    const verdicts = round.verdicts.filter(isHonest)
    for (const { by } of earlier.dealings.filter(isHonest)) {
      const where = `in round ${rounds} the honest dealer ${log.nameOf(by)}`
      const wasAccused = round.accusations.some(({ dealer }) => dealer === by)
      if (earlier.phase === 'reveal' && wasAccused && !round.revealed.some((one) => one.by === by)) {
        exempt('honest dealers stay: the dealer did not answer an accusation')
        continue
      }
      const accuser = verdicts.find(({ good }) => !good.includes(by))
      if (accuser !== undefined) report(`${where} is accused by ${log.nameOf(accuser.by)}, which is honest too`)
      // In the last phase a dealer needs a threshold of verdicts, and resharing an existing key keeps only as many
      // dealers as it needs.
      const mayGo = round.phase === 'hold' && (!round.isNew || verdicts.length < thresholdAmong(round.members.length))
      if (round.dealings.some((one) => one.by === by)) continue
      if (mayGo) exempt('honest dealers stay: the dealer is not needed, or has too few verdicts')
      else report(`${where} is dropped`)
    }
  }
}
