/**
 * The warnings of `nitrostate status` about the threshold key for draws (random beacon): members without a key share,
 * and too few holders of shares.
 */
import { drawLimits } from '../../execution/index.ts'
import type { DrawsStatus, NodeStatus } from '../api/index.ts'

/** Returns the warnings, or none if all is well. `away` lists the members that were asked but did not answer. */
export function shareNotes(answers: readonly NodeStatus[], away: readonly string[]): readonly string[] {
  const known = answers.filter(({ draws }) => draws !== undefined)
  const newest = known.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0]?.draws
  if (newest === undefined) return []
  const without = new Map<string, readonly string[]>()
  for (const answer of known) {
    const reason = whyNoShare(answer, newest)
    if (reason !== undefined) without.set(reason, [...(without.get(reason) ?? []), answer.name])
  }
  const notes = [...without].map(
    ([reason, names]) =>
      `${names.join(', ')} ${names.length === 1 ? 'holds' : 'hold'} no share of the key of draws: ${reason}.`,
  )
  const { holders, threshold } = newest
  const needs = `A draw needs ${threshold} ${threshold === 1 ? 'holder' : 'holders'} of the key`
  if (holders.length < threshold) {
    const left = holders.length === 0 ? 'none is' : `only ${holders.join(', ')} ${holders.length === 1 ? 'is' : 'are'}`
    return [...notes, `${needs}, and ${left} left.`, 'hint: "nitrostate draw --new-key" makes another key']
  }
  const missed = holders.filter((name) => away.includes(name))
  if (holders.length - missed.length >= threshold) return notes
  return [...notes, `${needs} (${holders.join(', ')}), and ${missed.join(', ')} can't be reached.`]
}

function whyNoShare({ draws, role }: NodeStatus, { holders, threshold }: DrawsStatus): string | undefined {
  if (draws === undefined) return undefined
  // A stored share is useless to a member that cannot compute draws.
  if (draws.unable !== '') return draws.unable
  if (draws.hasShare || threshold === 0) return undefined
  if (role === 'learner') return 'only voters do'
  if (holders.length >= drawLimits.holders) return `at most ${drawLimits.holders} voters do`
  return holders.length < threshold ? "the key can't be reshared" : 'the next resharing provides one'
}
