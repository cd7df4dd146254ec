/** The times and frames of read leases (ADR 0118). */
import type { Clock, Scheduler } from '../../../base/index.ts'
import type { RawNode } from '../../../consensus/index.ts'
import { oneOf, record, uint } from '../../../net/gossip/codec.ts'
import type { ValueOfShape } from '../../../net/gossip/codec.ts'

/** How long a member uses a lease, from the sending of its request. A new leader relies on this time, so only a new flag may change it. */
export const leaseMs = 150
/** How long a leader honours a lease, from the arrival of the request. Its clock may so run 1.5 times as fast as the holder's. */
export const honouredMs = 225

/** `start` tells the processes of one member apart, and `number` the requests of one process. */
const request = { term: uint, start: uint, number: uint }

export const leaseFrames = oneOf({
  request,
  /** Reads under this lease wait until `floor` is applied. So the leader may commit that far without the holder. */
  grant: { request: record(request), floor: uint },
  /** The process has given up its leases for good. */
  return: { term: uint, start: uint },
})

export type LeaseFrame = ValueOfShape<typeof leaseFrames>
export type LeaseRequest = Extract<LeaseFrame, { type: 'grant' }>['request']

export interface LeasePorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly core: RawNode
  /** Whether this member has applied the flag of read leases. */
  readonly isOn: () => boolean
  /** Also to this member itself. The frame may be lost. */
  readonly send: (to: number, frame: LeaseFrame) => void
}
