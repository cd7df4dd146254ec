/**
 * The challenge-response protocol of the owner login. A client proves that it can read a member's data directory by
 * signing with that member's key, and gets the permissions of the cluster's owner.
 */
import { concatBytes, emptyBytes, utf8 } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import type { OtherEnd, Route } from '../../net/index.ts'

/** Proofs of ownership, made with the keys of one member. */
export interface OwnerProof {
  /** The name of the member. */
  readonly member: string
  /** 32 bytes: the cluster that it belongs to. */
  readonly clusterId: Uint8Array
  /**
   * Verifies that the other end of an encrypted link is a member. Returns the error, or undefined on success. Plaintext
   * links are not verified.
   */
  refusalOf(other: OtherEnd): NitroError | undefined
  /** Signs with the member's key. */
  sign(message: Uint8Array): Uint8Array
}

/** What `ownerOf` adds to a proof, without promising it to users. */
export interface RoutedProof extends OwnerProof {
  /** Leads to the socket of a member that has no port. */
  readonly route?: Route | undefined
  /** With the directories of several members: the proof of the member that has this name. */
  readonly proofFor?: ((member: string) => OwnerProof) | undefined
}

/** The values that an owner signs. */
export interface OwnerChallenge {
  readonly clusterId: Uint8Array
  readonly challenge: Uint8Array
  /** The TLS channel binding; undefined for a plaintext connection. */
  readonly binding: Uint8Array | undefined
}

/**
 * Returns the bytes to sign. They are valid only for one cluster and for the connection on which the challenge was
 * issued.
 */
export function ownerMessage({ clusterId, challenge, binding = emptyBytes }: OwnerChallenge): Uint8Array {
  return concatBytes([utf8('nitrostate owner login'), clusterId, challenge, binding])
}
