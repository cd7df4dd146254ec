/** The frame in which members tell each other how much room they have. It is a canonical value. */
import { Fields, decodeValue, encodeValue } from '../../../base/index.ts'
import type { Reclaimed, Resource, StateSize } from './levels.ts'

export interface SpaceStatus {
  /** The resource that the member is short of. */
  readonly resource: Resource | undefined
  readonly blocksGrowth: boolean
  /** What the member asks the cluster to give up. */
  readonly reclaims: Reclaimed | undefined
  /** Whether reclaiming would end the shortage, so that the member counts as having room. */
  readonly isReclaimable: boolean
  readonly isFull: boolean
  readonly isSuspended: boolean
  /** Whether the member can propose commands itself. */
  readonly isLeader: boolean
  /** On BFT, whether commands have been waiting for long, and nothing was ordered. */
  readonly isStalled: boolean
  readonly appliedIndex: number
  /** Undefined while the member has no state. */
  readonly size: StateSize | undefined
}

/** A `question` asks for the receiver's status. A `report` also asks the receiver to write the sender's shortage to the log. */
const purposes = ['answer', 'question', 'report'] as const

export type Purpose = (typeof purposes)[number]

export function encodeStatus(purpose: Purpose, { resource, reclaims, size, ...rest }: SpaceStatus): Uint8Array {
  return encodeValue({ purpose, ...rest, ...size, ...(resource && { resource }), ...(reclaims && { reclaims }) })
}

/** Throws `MalformedFrame`. */
export function decodeStatus(payload: Uint8Array): { readonly purpose: Purpose; readonly status: SpaceStatus } {
  const fields = new Fields(decodeValue(payload), "a member's status")
  const status: SpaceStatus = {
    resource: fields.has('resource') ? fields.oneOf('resource', ['disk', 'memory'] as const) : undefined,
    blocksGrowth: fields.isTrue('blocksGrowth'),
    reclaims: fields.has('reclaims') ? fields.oneOf('reclaims', ['history', 'leases'] as const) : undefined,
    isReclaimable: fields.has('isReclaimable') && fields.isTrue('isReclaimable'),
    isFull: fields.isTrue('isFull'),
    isSuspended: fields.isTrue('isSuspended'),
    isLeader: fields.isTrue('isLeader'),
    isStalled: fields.isTrue('isStalled'),
    appliedIndex: fields.count('appliedIndex'),
    size: fields.has('bytes') ? { bytes: fields.count('bytes'), keys: fields.count('keys') } : undefined,
  }
  return { purpose: fields.oneOf('purpose', purposes), status }
}
