/** Builds the explanations that users get when a draw (random beacon value) or the generation of its key fails. */
import { thresholdOf } from '../../../execution/index.ts'
import type { Ceremony } from '../../../execution/index.ts'
import type { Seat } from './seat.ts'

const namesOf = (seat: Seat, ids: readonly number[]): string => ids.map((id) => seat.nameOf(id)).join(', ')

/** Whether so many members were unable to take part in the last round that no key can be generated. */
export function isHopeless(seat: Seat, { round, shared, unable }: Ceremony): boolean {
  const members = seat.meant()
  const able = members.filter((id) => !unable.some(({ by }) => by === id))
  return round === null && shared === null && able.length < thresholdOf({ members })
}

/** The distinct reasons for which voters cannot compute draws, such as a missing package. */
export function inabilities(seat: Seat): readonly string[] {
  const reported = (seat.ceremony?.unable ?? []).filter(({ by }) => seat.voters.includes(by))
  return [...new Set(reported.map(({ unable }) => unable))]
}

export function whyNoDealing(seat: Seat, ceremony: Ceremony): string {
  const unable = ceremony.unable.filter(({ by }) => seat.voters.includes(by))
  const away = seat.meant().filter((id) => !seat.isNear(id))
  const reasons = [...new Set(unable.map((one) => one.unable))].map((reason) => {
    const ids = unable.filter((one) => one.unable === reason).map(({ by }) => by)
    return `${reason} on ${namesOf(seat, ids)}`
  })
  if (away.length > 0) reasons.push(`${namesOf(seat, away)} can't be reached`)
  return reasons.length > 0 ? reasons.join(', and ') : 'too few members have taken part in time'
}

/**
 * Returns the reasons that block a draw: those of all voters while there is no key, and afterwards this member's own if
 * it is a holder.
 */
export function blockingInabilities(seat: Seat): readonly string[] {
  const shared = seat.ceremony?.shared ?? null
  if (shared === null) return inabilities(seat)
  const isNeeded = seat.reaches(shared) && seat.holdersOf(shared).includes(seat.self)
  return isNeeded && seat.unable !== '' ? [seat.unable] : []
}

/** `waiting` is the number of names that wait at this member. */
export function whyNoDraw(seat: Seat, waiting: number): string {
  const { ceremony } = seat
  if (ceremony === undefined) return 'this node is repairing its state'
  const { shared } = ceremony
  if (shared === null) return `the key of draws is not made: ${whyNoDealing(seat, ceremony)}`
  const holders = seat.holdersOf(shared)
  const needs = `a draw needs ${thresholdOf(shared)} ${thresholdOf(shared) === 1 ? 'holder' : 'holders'} of the key`
  if (holders.length < thresholdOf(shared)) {
    const left =
      holders.length === 0 ? 'none is' : `only ${namesOf(seat, holders)} ${holders.length === 1 ? 'is' : 'are'}`
    return `${needs}, and ${left} left: "nitrostate draw --new-key" makes another key`
  }
  const away = holders.filter((id) => !seat.isNear(id))
  if (!seat.reaches(shared)) return `${needs} (${namesOf(seat, holders)}), and ${namesOf(seat, away)} can't be reached`
  const self = seat.nameOf(seat.self)
  const unable = seat.unable || seat.diskFailure
  if (unable !== '' && holders.includes(seat.self)) return `${needs}, and ${unable} on ${self}`
  const queue = waiting > 1 ? `; ${waiting} names wait at ${self}` : ''
  return `${needs} (${namesOf(seat, holders)}), and too few have signed in time${queue}`
}
