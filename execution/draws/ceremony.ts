/**
 * The replicated state of the distributed key generation for draws (the random beacon): which members hold a share of
 * the key, and the progress of the current round. These are plain values and are stored with their field names.
 */
import { emptyBytes, equalBytes, faultyOf, sharedKeyBytes } from '../../base/index.ts'
import type { EnterStatement, HoldStatement, RevealStatement, SealedDealing, Verdict } from '../format/draw-codec.ts'

/** The members among which a key is shared. */
export type Committee = {
  /** The members that are meant to get a share, in the order of their share indexes. */
  readonly members: readonly number[]
  /** Absent on Raft. */
  readonly isBft?: true
}

/** The current sharing of the key among members. */
export type Shared = Committee & {
  /** The round that dealt it. */
  readonly round: number
  /** The number of the key. Resharing does not change it. */
  readonly key: number
  /** The members that hold a share. */
  readonly holders: readonly number[]
  readonly commitments: Uint8Array
}

export type Phase = 'enter' | 'deal' | 'judge' | 'reveal' | 'rejudge' | 'hold'

export type Accusation = { readonly dealer: number; readonly accusers: readonly number[] }

/** A round in progress, with all messages that members have sent in it. */
export type Round = Committee & {
  readonly phase: Phase
  /** True if the round generates a new key, false if it reshares the current one. */
  readonly isNew: boolean
  readonly entries: readonly EnterStatement[]
  /** The dealings that are not disqualified. In the last phase, the dealings that make up the new sharing. */
  readonly dealings: readonly SealedDealing[]
  readonly verdicts: readonly Verdict[]
  readonly accusations: readonly Accusation[]
  readonly revealed: readonly RevealStatement[]
  readonly held: readonly HoldStatement[]
}

/** A member's request, and the log time at which it lapses. */
export type TimedRequest = { readonly by: number; readonly untilMs: number }

/** The state with which the machine of a BFT cluster begins and ends rounds. */
export type Schedule = {
  /** The members of the cluster when the latest round began. */
  readonly members: readonly number[]
  /** How long a phase may take. */
  readonly phaseMs: number
  /** The log time at which the current phase ends. */
  readonly deadlineMs: number
  /** The requests that have begun a round. */
  readonly wants: readonly TimedRequest[]
  /** The votes for replacing the current key. */
  readonly votes: readonly TimedRequest[]
}

/** The complete replicated state of key generation. */
export type Ceremony = {
  /** The cluster that the member ids refer to. */
  readonly cluster: Uint8Array
  /** The number of rounds started, which is also the number of the current round. */
  readonly rounds: number
  /** How many keys were made. */
  readonly keys: number
  /** Whether a member waits for the leader to begin a round. */
  readonly isWanted: boolean
  readonly shared: Shared | null
  readonly round: Round | null
  /** The members that reported in the last finished round that they cannot do the computation. */
  readonly unable: readonly Pick<EnterStatement, 'by' | 'unable'>[]
  /** Absent on Raft, and until a member of this cluster has wanted a key. */
  readonly schedule?: Schedule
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

/**
 * Returns the ceremony for this cluster id. A cluster restored from a backup has new members without shares, so it
 * inherits only the counters.
 */
export function ceremonyOf(ceremony: Ceremony, cluster: Uint8Array): Ceremony {
  if (equalBytes(ceremony.cluster, cluster)) return ceremony
  return { ...noCeremony, cluster, rounds: ceremony.rounds, keys: ceremony.keys }
}

/**
 * The number of shares needed to sign: one more than the members that may fail, and on Raft at least two if there are
 * several members.
 */
export function thresholdOf({ isBft, members }: Committee): number {
  if (isBft === true) return faultyAmong(members) + 1
  return Math.max(Math.min(2, members.length), Math.floor((members.length - 1) / 2) + 1)
}

/**
 * The number of members that must hold a sharing before it replaces the old one. On BFT, a threshold of them is left
 * even if all Byzantine members are among them.
 */
export function holdersNeeded(committee: Committee): number {
  const { isBft, members } = committee
  return isBft === true ? members.length - faultyAmong(members) : thresholdOf(committee)
}

export function faultyAmong(members: readonly number[]): number {
  return faultyOf(members.length)
}

/** The public key in commitments. */
export function keyOf({ commitments }: { readonly commitments: Uint8Array }): Uint8Array {
  return commitments.subarray(0, sharedKeyBytes)
}

/** The members that get a share in a round. */
export function receiversOf({ entries, members }: Round): readonly number[] {
  return entries.filter(({ by, keys }) => keys.length > 0 && members.includes(by)).map(({ by }) => by)
}

/**
 * The members that may deal in a round. A member not listed as a holder may still have its share, if its file was
 * restored.
 */
export function dealersOf({ shared }: Ceremony, { entries, isNew, members }: Round): readonly number[] {
  const allowed = isNew ? members : (shared?.members ?? [])
  return entries.filter(({ by, deals }) => deals && allowed.includes(by)).map(({ by }) => by)
}

/** The members whose message for the current phase is still missing. */
export function awaitedIn(ceremony: Ceremony): readonly number[] {
  const { round, shared } = ceremony
  if (round === null) return []
  const but = (ids: readonly number[], spoken: readonly { readonly by: number }[]): readonly number[] =>
    [...new Set(ids)].filter((id) => !spoken.some(({ by }) => by === id))
  switch (round.phase) {
    case 'enter':
      // On BFT a holder that is not in the round has been removed already.
      if (round.isBft === true) return but(round.members, round.entries)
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
