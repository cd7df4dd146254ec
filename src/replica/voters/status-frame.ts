/** The frame in which replicas tell each other what the leader needs to assign votes. It is a canonical value. */
import { Fields, decodeValue, encodeValue } from '../../../base/index.ts'

/** A member that the sender has no link with. It got no entry after `lastIndex` from the sender. */
export type Absence = { readonly id: number; readonly lastIndex: number }

export interface ReplicaStatus {
  /** Empty without a zone. */
  readonly zone: string
  /** The sender's option `voters`. */
  readonly voters: number
  /** False if the sender is not on the list of addresses; undefined while it does not know. */
  readonly mayVote: boolean | undefined
  /** Empty while the sender does not know its address. */
  readonly address: string
  readonly isHealthy: boolean
  readonly isCaughtUp: boolean
  /** Once true, it stays true until the process ends. */
  readonly isLeaving: boolean
  /** The index of the sender's flushed state, but at most the leader's `configuredIndex`, so that it rarely changes. */
  readonly flushedIndex: number
  readonly absences: readonly Absence[]
  /** Undefined unless the sender leads. */
  readonly leader: LeaderStatus | undefined
}

export type LeaderStatus = {
  /** An index at which the leader's present configuration was in force. */
  readonly configuredIndex: number
  /** What a starting replica must wait for; empty if there is nothing. */
  readonly waitingFor: string
  /** The leaving members that may stop now. */
  readonly released: readonly number[]
}

export function encodeReplicaStatus({ mayVote, leader, ...rest }: ReplicaStatus): Uint8Array {
  return encodeValue({ ...rest, ...(mayVote === undefined ? {} : { mayVote }), ...(leader && { leader }) })
}

/** Throws `MalformedFrame`. */
export function decodeReplicaStatus(payload: Uint8Array): ReplicaStatus {
  const fields = new Fields(decodeValue(payload), "a replica's status")
  return {
    zone: fields.text('zone'),
    voters: fields.count('voters'),
    mayVote: fields.has('mayVote') ? fields.isTrue('mayVote') : undefined,
    address: fields.text('address'),
    isHealthy: fields.isTrue('isHealthy'),
    isCaughtUp: fields.isTrue('isCaughtUp'),
    isLeaving: fields.isTrue('isLeaving'),
    flushedIndex: fields.count('flushedIndex'),
    absences: fields.list('absences', (item) => readAbsence(new Fields(item, 'an absence'))),
    leader: fields.has('leader') ? readLeader(fields.within('leader')) : undefined,
  }
}

function readAbsence(fields: Fields): Absence {
  return { id: fields.count('id'), lastIndex: fields.count('lastIndex') }
}

function readLeader(fields: Fields): LeaderStatus {
  return {
    configuredIndex: fields.count('configuredIndex'),
    waitingFor: fields.text('waitingFor'),
    released: fields.list('released', (id) => new Fields({ id }, 'a released member').count('id')),
  }
}
