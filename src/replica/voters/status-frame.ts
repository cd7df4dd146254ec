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
  /** Whether the sender would rather wait for a successor to appear than end the majority by leaving. */
  readonly awaitsSuccessor?: boolean | undefined
  /** The index of the sender's flushed state, but at most the leader's `configuredIndex`, so that it rarely changes. */
  readonly flushedIndex: number
  readonly absences: readonly Absence[]
  /** Undefined unless the sender leads. */
  readonly leader: LeaderStatus | undefined
  /** Undefined without a continuous backup. */
  readonly shipping?: ShippingStatus | undefined
}

const shippingStages = ['unable', 'idle', 'base', 'changes'] as const

/** What replicas must know of each other, so that one of them ships the last writes before the majority ends. */
export type ShippingStatus = {
  /** `base` while the sender saves or ships a full backup, which may take long. `unable` if it has no state to ship. */
  readonly stage: (typeof shippingStages)[number]
  /** The newest log index that the sender knows to be in the archive, and its revision; 0 if it knows none. */
  readonly shippedIndex: number
  readonly shippedRevision: number
  /** The log index that the sender wants in the archive at once; 0 if there is no hurry. */
  readonly neededIndex: number
}

export type LeaderStatus = {
  /** An index at which the leader's present configuration was in force. */
  readonly configuredIndex: number
  /** What a starting replica must wait for; empty if there is nothing. */
  readonly waitingFor: string
  /** The leaving members that may stop now. */
  readonly released: readonly number[]
}

export function encodeReplicaStatus({
  awaitsSuccessor,
  mayVote,
  leader,
  shipping,
  ...rest
}: ReplicaStatus): Uint8Array {
  return encodeValue({
    ...rest,
    ...(awaitsSuccessor === true && { awaitsSuccessor }),
    ...(mayVote === undefined ? {} : { mayVote }),
    ...(leader && { leader }),
    ...(shipping && { shipping }),
  })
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
    awaitsSuccessor: fields.has('awaitsSuccessor') ? fields.isTrue('awaitsSuccessor') : undefined,
    flushedIndex: fields.count('flushedIndex'),
    absences: fields.list('absences', (item) => readAbsence(new Fields(item, 'an absence'))),
    leader: fields.has('leader') ? readLeader(fields.within('leader')) : undefined,
    shipping: fields.has('shipping') ? readShipping(fields.within('shipping')) : undefined,
  }
}

function readShipping(fields: Fields): ShippingStatus {
  return {
    stage: shippingStages.find((stage) => stage === fields.text('stage')) ?? 'unable',
    shippedIndex: fields.count('shippedIndex'),
    shippedRevision: fields.count('shippedRevision'),
    neededIndex: fields.count('neededIndex'),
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
