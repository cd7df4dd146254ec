/**
 * Encodes a finalized BFT block together with its certificate, as stored in the log and in the proof that an epoch has
 * ended.
 */
import { ByteReader, NitroError, emptyBytes } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { decodeBlock, decodeCertificate, encodeBlock, encodeCertificate } from '../../consensus/simplex/codec.ts'
import { nextIndexOf } from '../../consensus/simplex/types.ts'
import type { Base, Block, FinalBlock } from '../../consensus/simplex/index.ts'

const tailMax = 4096

export type BlockProof = Pick<FinalBlock, 'block' | 'certificate' | 'tail'>

/** Layout: blob block, blob certificate (may be empty), uint count, {blob block of the tail}*. */
export function writeBlockProof(writer: ByteWriter, { block, certificate, tail }: BlockProof): void {
  writer.blob(encodeBlock(block))
  writer.blob(certificate === undefined ? emptyBytes : encodeCertificate(certificate))
  writer.uint(tail.length)
  for (const one of tail) writer.blob(encodeBlock(one))
}

/** The inverse of {@link writeBlockProof}. Throws `MalformedFrame`. */
export function readBlockProof(reader: ByteReader): BlockProof {
  const block = decodeBlock(reader.blob())
  const proof = reader.blob()
  const certificate = proof.length === 0 ? undefined : decodeCertificate(proof)
  const count = reader.uint()
  if (count > tailMax) throw new NitroError('MalformedFrame', `${count} blocks after the end of an epoch`)
  const tail = Array.from({ length: count }, () => decodeBlock(reader.blob()))
  return { block, certificate, tail }
}

/** Returns the base that follows a final block, which must have its own certificate or end its epoch. */
export function baseAfter({ block, certificate, hash }: Omit<FinalBlock, 'tail'>): Base {
  const { logTime, view, wallTime } = block
  const epoch = block.change === undefined ? block.epoch : block.epoch + 1
  return { epoch, view, hash, nextIndex: nextIndexOf(block), logTime, wallTime, certificate }
}

/** Reads the epoch and the membership change from a block's log entry. */
export function changeIn(data: Uint8Array): Pick<Block, 'change' | 'epoch'> {
  return decodeBlock(new ByteReader(data).blob())
}
