/** Who holds the key of draws, and how far the round has come that deals it. Plain values, stored as they are. */
import { emptyBytes, equalBytes, sharedKeyBytes } from '../../base/index.ts'
import type { Entry, Held, Revealed, SealedDealing, Verdict } from '../format/draw-codec.ts'

/** The key as it is shared at present. */
export type Shared = {
  /** The round that dealt it. */
  readonly round: number
  /** The number of the key, which stays from dealing to dealing. */
  readonly key: number
  /** Who was meant to get a share, in the order of their places. */
  readonly members: readonly number[]
  /** Who has one. */
  readonly holders: readonly number[]
  readonly commitments: Uint8Array
}

export type Phase = 'enter' | 'deal' | 'judge' | 'reveal' | 'rejudge' | 'hold'

export type Accusation = { readonly dealer: number; readonly accusers: readonly number[] }

/** A dealing under way, with all that members have said in it. */
export type Round = {
  readonly phase: Phase
  /** Whether it makes a key, or deals the present one again. */
  readonly isNew: boolean
  readonly members: readonly number[]
  readonly entries: readonly Entry[]
  /** Those that still count. In the last phase: those of which the sharing is made. */
  readonly dealings: readonly SealedDealing[]
  readonly verdicts: readonly Verdict[]
  readonly accusations: readonly Accusation[]
  readonly revealed: readonly Revealed[]
  readonly held: readonly Held[]
}

/** All that the state knows of the key of draws. */
export type Ceremony = {
  /** The cluster whose members the ids mean. */
  readonly cluster: Uint8Array
  /** How many rounds were begun; the one under way has this number. */
  readonly rounds: number
  /** How many keys were made. */
  readonly keys: number
  /** Whether a member waits for the leader to begin a round. */
  readonly isWanted: boolean
  readonly shared: Shared | null
  readonly round: Round | null
  /** Members that could not compute in the last round that has ended. */
  readonly unable: readonly Pick<Entry, 'by' | 'unable'>[]
}

export const noCeremony: Ceremony = {
  cluster: emptyBytes,
  rounds: 0,
  keys: 0,
  isWanted: false,
  shared: null,
  round: null,
  unable: [],
}

/** The ceremony as it counts for a cluster. One that was restored from a backup has other members, and none of them has a share. */
export function ceremonyOf(ceremony: Ceremony, cluster: Uint8Array): Ceremony {
  if (equalBytes(ceremony.cluster, cluster)) return ceremony
  return { ...noCeremony, cluster, rounds: ceremony.rounds, keys: ceremony.keys }
}

/** How many of these members sign together: one more than may fail, and never one alone of several. */
export function thresholdOf({ members }: { readonly members: readonly number[] }): number {
  return Math.max(Math.min(2, members.length), Math.floor((members.length - 1) / 2) + 1)
}

/** The public key in commitments. */
export function keyOf({ commitments }: { readonly commitments: Uint8Array }): Uint8Array {
  return commitments.subarray(0, sharedKeyBytes)
}

/** The members that get a share in a round. */
export function receiversOf({ entries, members }: Round): readonly number[] {
  return entries.filter(({ by, keys }) => keys.length > 0 && members.includes(by)).map(({ by }) => by)
}

/** Who may deal in a round. A member that is no holder may have its share all the same: its file was put back. */
export function dealersOf({ shared }: Ceremony, { entries, isNew, members }: Round): readonly number[] {
  const allowed = isNew ? members : (shared?.members ?? [])
  return entries.filter(({ by, deals }) => deals && allowed.includes(by)).map(({ by }) => by)
}

/** Who has yet to speak in the present phase. */
export function awaitedIn(ceremony: Ceremony): readonly number[] {
  const { round, shared } = ceremony
  if (round === null) return []
  const but = (ids: readonly number[], spoken: readonly { readonly by: number }[]): readonly number[] =>
    [...new Set(ids)].filter((id) => !spoken.some(({ by }) => by === id))
  switch (round.phase) {
    case 'enter':
      return but([...round.members, ...(round.isNew ? [] : (shared?.holders ?? []))], round.entries)
    case 'deal':
      return but(dealersOf(ceremony, round), round.dealings)
    case 'judge':
    case 'rejudge':
      return but(receiversOf(round), round.verdicts)
    case 'reveal':
      return but(
        round.accusations.map(({ dealer }) => dealer),
        round.revealed,
      )
    case 'hold':
      return but(receiversOf(round), round.held)
  }
}
