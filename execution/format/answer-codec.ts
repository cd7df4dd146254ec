/**
 * The compact in-memory form of a command's result, called an answer. Most results are successful and carry only a
 * revision. The machine keeps these as a plain number, because a `Uint8Array` of ten bytes would cost two hundred, for
 * each put on each node.
 */
import { ByteWriter } from '../../base/index.ts'
import { okStatus } from './result.ts'

const smallMax = 0x7fff_ffff

/** The bytes of a result (`result.ts`), or a revision that stands for the ok result with this revision as its payload. */
export type Answer = Uint8Array | number

/** The bytes of the result that an answer stands for. */
export function answerBytes(answer: Answer): Uint8Array {
  if (typeof answer !== 'number') return answer
  const writer = new ByteWriter(16)
  writeRevision(writer, answer)
  return writer.take()
}

/** How many bytes the result has. */
export function answerLength(answer: Answer): number {
  if (typeof answer !== 'number') return answer.length
  let length = 2
  let rest = answer
  // A division is needed only for a number that is not a 32-bit integer.
  for (; rest > smallMax; rest = Math.floor(rest / 0x80)) length++
  for (let small = rest | 0; small >= 0x80; small >>= 7) length++
  return length
}

/** Appends the length and the bytes of the result. */
export function writeAnswer(writer: ByteWriter, answer: Answer): void {
  if (typeof answer !== 'number') return writer.blob(answer)
  writer.uint(answerLength(answer))
  writeRevision(writer, answer)
}

function writeRevision(writer: ByteWriter, revision: number): void {
  writer.u8(okStatus)
  writer.uint(revision)
}
