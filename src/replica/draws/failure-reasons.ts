/** Builds the explanations that users get when a draw (random beacon value) or the generation of its key fails. */
import { drawLimits, holdersNeeded, thresholdOf } from '../../../execution/index.ts'
import type { Ceremony } from '../../../execution/index.ts'
import type { DrawsContext } from './context.ts'

const namesOf = (context: DrawsContext, ids: readonly number[]): string =>
  ids.map((id) => context.nameOf(id)).join(', ')

/** Whether so many members were unable to take part in the last round that no key can be generated. */
export function isHopeless(context: DrawsContext, { round, shared, unable }: Ceremony): boolean {
  const { committee } = context
  const able = committee.members.filter((id) => !unable.some(({ by }) => by === id))
  return round === null && shared === null && able.length < holdersNeeded(committee)
}

/** The distinct reasons for which voters cannot compute draws, such as a missing package. */
export function inabilities(context: DrawsContext): readonly string[] {
  const reported = (context.ceremony?.unable ?? []).filter(({ by }) => context.voters.includes(by))
  return [...new Set(reported.map(({ unable }) => unable))]
}

export function whyNoDealing(context: DrawsContext, ceremony: Ceremony): string {
  if (context.isBft && context.voters.length > drawLimits.holders)
    return `draws on BFT work with at most ${drawLimits.holders} members`
  const unable = ceremony.unable.filter(({ by }) => context.voters.includes(by))
  const away = context.intendedHolders().filter((id) => !context.isReachable(id))
  const reasons = [...new Set(unable.map((one) => one.unable))].map((reason) => {
    const ids = unable.filter((one) => one.unable === reason).map(({ by }) => by)
    return `${reason} on ${namesOf(context, ids)}`
  })
  if (away.length > 0) reasons.push(`${namesOf(context, away)} can't be reached`)
  return reasons.length > 0 ? reasons.join(', and ') : 'too few members have taken part in time'
}

/**
 * Returns the reasons that block a draw: those of all voters while there is no key, and afterwards this member's own if
 * it is a holder.
 */
export function blockingInabilities(context: DrawsContext): readonly string[] {
  const shared = context.ceremony?.shared ?? null
  if (shared === null) return inabilities(context)
  const isNeeded = context.reachesThreshold(shared) && context.holdersOf(shared).includes(context.self)
  return isNeeded && context.unable !== '' ? [context.unable] : []
}

/** `waiting` is the number of names that wait at this member. */
export function whyNoDraw(context: DrawsContext, waiting: number): string {
  const { ceremony } = context
  if (ceremony === undefined) return 'this node is repairing its state'
  const { shared } = ceremony
  if (shared === null) return `the key of draws is not made: ${whyNoDealing(context, ceremony)}`
  const holders = context.holdersOf(shared)
  const needs = `a draw needs ${thresholdOf(shared)} ${thresholdOf(shared) === 1 ? 'holder' : 'holders'} of the key`
  if (holders.length < thresholdOf(shared)) {
    const left =
      holders.length === 0 ? 'none is' : `only ${namesOf(context, holders)} ${holders.length === 1 ? 'is' : 'are'}`
    return `${needs}, and ${left} left: "nitrostate draw --new-key" makes another key`
  }
  const away = holders.filter((id) => !context.isReachable(id))
  if (!context.reachesThreshold(shared)) {
    const isReplaced = away.some((id) => !context.voters.includes(id))
    const advice = isReplaced ? '; if they are gone for good, "nitrostate draw --new-key" makes another key' : ''
    return `${needs} (${namesOf(context, holders)}), and ${namesOf(context, away)} can't be reached${advice}`
  }
  const self = context.nameOf(context.self)
  const unable = context.unable || context.diskFailure
  if (unable !== '' && holders.includes(context.self)) return `${needs}, and ${unable} on ${self}`
  const queue = waiting > 1 ? `; ${waiting} names wait at ${self}` : ''
  return `${needs} (${namesOf(context, holders)}), and too few have signed in time${queue}`
}
