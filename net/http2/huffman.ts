/**
 * Decodes the Huffman-coded strings in HTTP/2 header blocks, in which each byte has a code of 5 to 30 bits (RFC 7541,
 * appendix B). The code is canonical, so it can be derived from the code lengths. The decoder reads four bits per step.
 * All codes are longer than that, so a step completes at most one byte.
 */
import { latin1 } from '../../base/index.ts'

/**
 * The code length of each byte in bits, as one base-36 digit. The EOS symbol, which is never sent, has the last 30-bit
 * code.
 */
const lengths =
  'dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6ca' +
  'd67777777777777777777777878djde6f56565666577666567655677777fbeds' +
  'kmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn' +
  'qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq'
const endOfText = 256
const endBits = 30
/** The code tree has 256 forks (internal nodes), numbered from 0, the root. */
const forks = 256

/** Parts of an entry of {@link steps}: the next fork, the byte that was completed on the way, and whether there was one. */
const forkMask = 0xff
const byteShift = 8
const hasByte = 1 << 16
const isWrong = 1 << 17

interface Tree {
  /** Where a bit 0 and a bit 1 lead from each fork: to another fork, or to a byte, stored as `forks` + byte. */
  readonly next: Int16Array
  /**
   * Whether a string may end at a fork. This is valid padding only if the path from the root has at most seven bits,
   * all of them 1.
   */
  readonly mayEnd: Uint8Array
}

function makeTree(): Tree {
  const next = new Int16Array(2 * forks).fill(-1)
  const mayEnd = new Uint8Array(forks)
  const order = Array.from({ length: endOfText + 1 }, (_none, byte) => ({
    byte,
    bits: byte === endOfText ? endBits : Number.parseInt(lengths[byte] as string, 36),
  })).sort((one, other) => one.bits - other.bits || one.byte - other.byte)
  let made = 1
  let code = 0
  let codeBits = 0
  for (const { byte, bits } of order) {
    code *= 2 ** (bits - codeBits)
    codeBits = bits
    let fork = 0
    for (let left = bits - 1; left > 0; left--) {
      const at = 2 * fork + (Math.floor(code / 2 ** left) % 2)
      if (next[at] === -1) next[at] = made++
      fork = next[at] as number
    }
    next[2 * fork + (code % 2)] = forks + byte
    code++
  }
  for (let fork = 0, bits = 0; bits < 8; bits++, fork = next[2 * fork + 1] as number) mayEnd[fork] = 1
  return { next, mayEnd }
}

const { next, mayEnd } = makeTree()
const steps = makeSteps()

function makeSteps(): Int32Array {
  const made = new Int32Array(forks * 16)
  for (let at = 0; at < made.length; at++) {
    let fork = at >> 4
    let found = 0
    for (let bit = 3; bit >= 0; bit--) {
      const to = next[2 * fork + ((at >> bit) & 1)] as number
      fork = to < forks ? to : 0
      if (to === forks + endOfText) found = isWrong
      else if (to >= forks) found = hasByte | ((to - forks) << byteShift)
    }
    made[at] = fork | found
  }
  return made
}

/** Decodes the text in `bytes[at, end)` as Latin-1; undefined if it is not valid. */
export function readHuffman(bytes: Uint8Array, at: number, end: number): string | undefined {
  // The shortest code has five bits, so eight bits give at most 8/5 bytes of text.
  const text = Buffer.allocUnsafe(Math.ceil(((end - at) * 8) / 5))
  let length = 0
  let fork = 0
  for (; at < end; at++) {
    const byte = bytes[at] as number
    const first = steps[(fork << 4) | (byte >> 4)] as number
    if ((first & hasByte) !== 0) text[length++] = first >> byteShift
    const second = steps[((first & forkMask) << 4) | (byte & 15)] as number
    if ((second & hasByte) !== 0) text[length++] = second >> byteShift
    if (((first | second) & isWrong) !== 0) return undefined
    fork = second & forkMask
  }
  return mayEnd[fork] === 1 ? latin1(text, 0, length) : undefined
}
