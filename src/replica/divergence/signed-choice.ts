/**
 * Orders, signs and reads an operator's choices of a state. On BFT no member may choose for another one, so a member
 * follows only a choice that is signed with the operator's key or with its own.
 */
import { ByteReader, ByteWriter, NitroError } from '../../../base/index.ts'
import { readChoice, writeChoice } from './frames.ts'
import type { Choice } from './frames.ts'

type Unsigned = Omit<Choice, 'signature'>

/** The bytes that the signature of a choice covers. */
export function choiceText(clusterId: Uint8Array, { member, timeMs }: Unsigned): Uint8Array {
  const writer = new ByteWriter(128)
  writer.string('nitrostate choose state 1')
  writer.raw(clusterId)
  writer.string(member)
  writer.u64(timeMs)
  return writer.take()
}

/** Encodes and signs a choice. */
export function signChoice(
  clusterId: Uint8Array,
  choice: Unsigned,
  sign: (text: Uint8Array) => Uint8Array,
): Uint8Array {
  const writer = new ByteWriter(128)
  writeChoice(writer, { ...choice, signature: sign(choiceText(clusterId, choice)) })
  return writer.take()
}

/** Decodes the choice of `member`, without verifying it. Throws `MalformedFrame`, `InvalidArgument`. */
export function decodeChoice(signed: Uint8Array, member: string): Choice {
  const reader = new ByteReader(signed)
  const choice = readChoice(reader)
  reader.finish()
  if (choice?.member !== member) throw new NitroError('InvalidArgument', `the signed choice does not name ${member}`)
  return choice
}

/** All members order two choices alike, so that they end up with the same one. */
export function isLater(choice: Choice, other: Choice | undefined): boolean {
  if (other === undefined) return true
  return choice.timeMs === other.timeMs ? choice.member > other.member : choice.timeMs > other.timeMs
}
