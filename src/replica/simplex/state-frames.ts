/**
 * Encodes the frames with which a BFT member requests its peers' state digests before a state transfer, and their
 * responses.
 *
 *   0 request    u64 lowest usable index, u8 whether the responses so far disagree
 *   1 response   u64 index, 32 bytes salt, 32 bytes digest, u64 size of the snapshot
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'

const kinds = { question: 0, answer: 1 } as const
const hashBytes = 32

export interface DigestRequest {
  readonly minIndex: number
  /** The responses so far disagree, so a new checkpoint is needed. */
  readonly isUnclear: boolean
}

export interface DigestResponse {
  readonly index: number
  readonly salt: Uint8Array
  readonly sum: Uint8Array
  readonly bytes: number
}

export function encodeDigestRequest({ isUnclear, minIndex }: DigestRequest): Uint8Array {
  const writer = new ByteWriter(16)
  writer.u8(kinds.question)
  writer.u64(minIndex)
  writer.u8(isUnclear ? 1 : 0)
  return writer.take()
}

export function encodeDigestResponse({ bytes, index, salt, sum }: DigestResponse): Uint8Array {
  const writer = new ByteWriter(96)
  writer.u8(kinds.answer)
  writer.u64(index)
  writer.raw(salt)
  writer.raw(sum)
  writer.u64(bytes)
  return writer.take()
}

/** Throws `MalformedFrame`. */
export function readStateFrame(payload: Uint8Array): DigestRequest | DigestResponse {
  const reader = new ByteReader(payload)
  const kind = reader.u8()
  if (kind > kinds.answer) throw new NitroError('MalformedFrame', 'an unknown state digest frame')
  const frame =
    kind === kinds.question
      ? { minIndex: reader.u64(), isUnclear: reader.u8() === 1 }
      : {
          index: reader.u64(),
          salt: reader.raw(hashBytes).slice(),
          sum: reader.raw(hashBytes).slice(),
          bytes: reader.u64(),
        }
  reader.finish()
  return frame
}
