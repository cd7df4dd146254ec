/** How whoever can read a member's data directory proves it to a node, and so gets the rights of the cluster's owner. */
import { concatBytes, emptyBytes, utf8 } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import type { OtherEnd } from '../../net/index.ts'

/** Proofs of ownership, made with the keys of one member. */
export interface OwnerProof {
  /** The name of the member. */
  readonly member: string
  /** 32 bytes: the cluster that it belongs to. */
  readonly clusterId: Uint8Array
  /** Why the other end of an encrypted link is not taken for a member; undefined if it is. Plain links prove nothing. */
  refusalOf(other: OtherEnd): NitroError | undefined
  /** Signs with the member's key. */
  sign(message: Uint8Array): Uint8Array
}

/** What an owner answers. */
export interface OwnerChallenge {
  readonly clusterId: Uint8Array
  readonly challenge: Uint8Array
  /** What only the two ends of an encrypted connection have; undefined for a plain one. */
  readonly binding: Uint8Array | undefined
}

/** What is signed: it counts for one cluster and for the one connection that the challenge was made for. */
export function ownerMessage({ clusterId, challenge, binding = emptyBytes }: OwnerChallenge): Uint8Array {
  return concatBytes([utf8('nitrostate owner login'), clusterId, challenge, binding])
}
