/**
 * The phase transitions of a round of distributed key generation for draws (the random beacon):
 *
 *   enter -> deal -> judge -> [reveal -> rejudge] -> hold
 *
 * The phases in brackets run only if a dealer is accused. The machine does no curve arithmetic; it only counts the
 * members' messages. Fewer than a threshold of members are faulty, so a claim made by a threshold is true. Each
 * exported function returns the next ceremony, or the same object if nothing changes.
 */
import { equalBytes, sharedKeyBytes } from '../../base/index.ts'
import type { BeginStatement, WantStatement } from '../format/draw-codec.ts'
import { awaitedIn, ceremonyOf, dealersOf, holdersNeeded, keyOf, receiversOf, thresholdOf } from './ceremony.ts'
import type { Ceremony, Committee, Round } from './ceremony.ts'

export function requestRound(before: Ceremony, by: number, { cluster, rounds, lost }: WantStatement): Ceremony {
  const ceremony = withoutLostShare(ceremonyOf(before, cluster), by, lost)
  const isNews = rounds === ceremony.rounds && ceremony.round === null && !ceremony.isWanted
  return isNews ? { ...ceremony, isWanted: true } : ceremony
}

/** Takes a member off the list of holders if `lost` is the round of the current sharing. */
export function withoutLostShare(ceremony: Ceremony, by: number, lost: number): Ceremony {
  const { shared } = ceremony
  if (shared?.round !== lost || !shared.holders.includes(by)) return ceremony
  return { ...ceremony, shared: { ...shared, holders: shared.holders.filter((id) => id !== by) } }
}

export function startRound(
  before: Ceremony,
  { cluster, round, isNew, ...committee }: BeginStatement & Committee,
): Ceremony {
  if (round !== before.rounds + 1) return before
  const ceremony = ceremonyOf(before, cluster)
  const nothing = { entries: [], dealings: [], verdicts: [], accusations: [], revealed: [], held: [] }
  return {
    ...ceremony,
    rounds: round,
    isWanted: false,
    round: { ...nothing, ...committee, phase: 'enter', isNew: isNew || ceremony.shared === null },
  }
}

/** Records a member's message if one is expected from it, and closes the phase after the last message. */
export function recordMessage(ceremony: Ceremony, by: number, add: (round: Round) => Partial<Round>): Ceremony {
  const { round } = ceremony
  if (round === null || !awaitedIn(ceremony).includes(by)) return ceremony
  const next = { ...ceremony, round: { ...round, ...add(round) } }
  return awaitedIn(next).length === 0 ? endPhase(next) : next
}

/**
 * Closes the current phase, even if messages are missing. A round that cannot continue is aborted and leaves the key
 * unchanged.
 */
export function endPhase(ceremony: Ceremony): Ceremony {
  const { round } = ceremony
  if (round === null) return ceremony
  const next = round.phase === 'hold' ? undefined : nextPhase(ceremony, round)
  if (next !== undefined) return { ...ceremony, round: next }
  const unable = round.entries.filter((one) => one.unable !== '').map(({ by, unable }) => ({ by, unable }))
  return { ...ceremony, ...(round.phase === 'hold' && outcomeOf(ceremony, round)), round: null, unable }
}

function nextPhase(ceremony: Ceremony, round: Round): Round | undefined {
  const { shared } = ceremony
  // This many dealers include an honest one, and resharing needs this many shares of the old key.
  const needed = thresholdOf(round.isNew || shared === null ? round : shared)
  switch (round.phase) {
    case 'enter': {
      const areEnough = receiversOf(round).length >= holdersNeeded(round) && dealersOf(ceremony, round).length >= needed
      return areEnough ? { ...round, phase: 'deal' } : undefined
    }
    case 'deal':
      return round.dealings.length >= needed ? { ...round, phase: 'judge' } : undefined
    case 'judge': {
      const accused = withAccusations(round)
      return accused.accusations.length > 0 ? { ...accused, phase: 'reveal' } : selectQualified(accused, needed)
    }
    case 'reveal': {
      const silent = awaitedIn(ceremony)
      const answered = { ...round, dealings: round.dealings.filter(({ by }) => !silent.includes(by)) }
      return round.revealed.length > 0
        ? { ...answered, phase: 'rejudge', verdicts: [] }
        : selectQualified(answered, needed)
    }
    default:
      return selectQualified(round, needed)
  }
}

/**
 * A dealer with a threshold of accusers is disqualified at once, because revealing that many shares would expose its
 * secret.
 */
function withAccusations(round: Round): Round {
  const all = round.dealings.map(({ by: dealer }) => ({
    dealer,
    accusers: round.verdicts.filter(({ good }) => !good.includes(dealer)).map(({ by }) => by),
  }))
  const left = all.filter(({ accusers }) => accusers.length < thresholdOf(round))
  return {
    ...round,
    dealings: round.dealings.filter(({ by }) => left.some(({ dealer }) => dealer === by)),
    accusations: left.filter(({ accusers }) => accusers.length > 0),
  }
}

function selectQualified(round: Round, needed: number): Round | undefined {
  const votesFor = (dealer: number): number => round.verdicts.filter(({ good }) => good.includes(dealer)).length
  const dealings = round.dealings.filter(({ by }) => votesFor(by) >= thresholdOf(round))
  if (dealings.length < needed) return undefined
  return { ...round, phase: 'hold', dealings: round.isNew ? dealings : dealings.slice(0, needed) }
}

/** Returns the sharing that enough members have stored durably, or undefined if there is none. */
function outcomeOf({ keys, rounds, shared }: Ceremony, round: Round): Pick<Ceremony, 'keys' | 'shared'> | undefined {
  const { held, isBft, isNew, members } = round
  const threshold = thresholdOf(round)
  for (const { commitments } of held) {
    const holders = members.filter((id) =>
      held.some((one) => one.by === id && equalBytes(one.commitments, commitments)),
    )
    const isSameKey = shared !== null && equalBytes(keyOf(shared), keyOf({ commitments }))
    if (holders.length < holdersNeeded(round)) continue
    if (commitments.length !== threshold * sharedKeyBytes || !(isNew || isSameKey)) continue
    const key = isNew ? keys + 1 : keys
    return { keys: key, shared: { round: rounds, key, members, holders, commitments, ...(isBft && { isBft }) } }
  }
  return undefined
}
