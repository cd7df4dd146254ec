/** Verifies beacons of drand, the public randomness network (https://drand.love/docs/specification). */
import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { numberToBytesBE } from '@noble/curves/utils.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { concatBytes, equalBytes } from '../../base/index.ts'
import { bytesOf, readPoint } from './encoding.ts'
import { isShortSignature } from './verify.ts'

/** A drand chain, as returned by its `/info` endpoint. Where a field has two names, either is accepted. */
export interface BeaconChain {
  /** In hexadecimal. */
  readonly public_key?: string | undefined
  readonly publicKey?: string | undefined
  /** `pedersen-bls-chained` or `bls-unchained-g1-rfc9380`. */
  readonly scheme?: string | undefined
  readonly schemeID?: string | undefined
}

/** One round of a chain, as drand gives it. Bytes are in hexadecimal. */
export interface Beacon {
  readonly round: number
  readonly signature: string
  /** The signature of the round before, which only the chained scheme needs. Either name will do. */
  readonly previous_signature?: string | undefined
  readonly previous?: string | undefined
  /** The SHA-256 of the signature. It is checked if it is there. */
  readonly randomness?: string | undefined
}

const chainedSuite = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_NUL_'
const roundBytes = 8

/**
 * Whether a beacon is valid for its round on a drand chain. Returns false for unknown schemes and malformed input;
 * never throws.
 */
export function verifyBeacon(chain: BeaconChain, beacon: Beacon): boolean {
  const key = bytesOf(chain?.public_key ?? chain?.publicKey)
  const signature = bytesOf(beacon?.signature)
  if (key === undefined || signature === undefined) return false
  if (!Number.isSafeInteger(beacon.round) || beacon.round < 1) return false
  if (beacon.randomness !== undefined) {
    const randomness = bytesOf(beacon.randomness)
    if (randomness === undefined || !equalBytes(randomness, sha256(signature))) return false
  }
  const round = numberToBytesBE(beacon.round, roundBytes)
  const scheme = chain.schemeID ?? chain.scheme
  if (scheme === 'bls-unchained-g1-rfc9380') return isShortSignature(signature, sha256(round), key)
  const previous = bytesOf(beacon.previous_signature ?? beacon.previous)
  if (scheme !== 'pedersen-bls-chained' || previous === undefined) return false
  return isLongSignature(signature, sha256(concatBytes([previous, round])), key)
}

/** Whether a signature in G2 is that of a message under a key in G1. */
function isLongSignature(signature: Uint8Array, message: Uint8Array, key: Uint8Array): boolean {
  const signed = readPoint(bls.G2.Point, signature)
  const signer = readPoint(bls.G1.Point, key)
  if (signed === undefined || signer === undefined || signer.is0()) return false
  return bls.longSignatures.verify(signed, bls.longSignatures.hash(message, chainedSuite), signer)
}
