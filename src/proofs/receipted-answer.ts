/**
 * A member's answer to a signed frame, and the client's check of it. The commands of a frame are neighbours in the tree,
 * so they share one proof.
 *
 *   u8 format, signed head, uint position of the first leaf, uint count, {u8 isStored, blob result}*, {32 bytes}* proof
 */
import { ByteReader, equalBytes } from '../../base/index.ts'
import type { ByteWriter } from '../../base/index.ts'
import { MerkleTree } from './merkle-tree.ts'
import type { Hash } from './merkle-tree.ts'
import {
  checkHead,
  decoding,
  invalidReceipt,
  leafHash,
  readList,
  readOutcome,
  readSignedHead,
  writeOutcome,
  writeSignedHead,
} from './receipt-head.ts'
import type { Author, Outcome, SignedHead, Signers } from './receipt-head.ts'
import { encodeReceipt, readProof } from './receipt.ts'

const format = 1

export interface ReceiptedAnswer {
  readonly head: SignedHead
  /** The position of the frame's first command among the leaves. */
  readonly first: number
  readonly outcomes: readonly Outcome[]
  readonly proof: readonly Uint8Array[]
}

/** What a client has signed and sent. */
export interface SentFrame extends Author {
  readonly commands: readonly Uint8Array[]
}

/** An answer that an honest member has given, too. */
export interface ProvenAnswer {
  readonly head: SignedHead
  /** One for each command of the frame. */
  readonly outcomes: readonly Outcome[]
  /** The receipt for one command of the frame. `history` is the proof of the members up to the head's epoch. */
  receiptOf(at: number, history: Uint8Array): Uint8Array
}

export function writeReceiptedAnswer(writer: ByteWriter, { first, head, outcomes, proof }: ReceiptedAnswer): void {
  writer.u8(format)
  writeSignedHead(writer, head)
  writer.uint(first)
  writer.uint(outcomes.length)
  for (const outcome of outcomes) writeOutcome(writer, outcome)
  for (const hash of proof) writer.raw(hash)
}

/** Reads the payload of a frame's result. Nothing in it is verified yet. Throws `ReceiptInvalid`. */
export function decodeReceiptedAnswer(payload: Uint8Array): ReceiptedAnswer {
  return decoding(() => {
    const reader = new ByteReader(payload)
    const found = reader.u8()
    if (found !== format) throw invalidReceipt(`it has format ${found}`)
    const head = readSignedHead(reader)
    const first = reader.uint()
    const outcomes = readList(reader, reader.uint(), readOutcome)
    const proof = readProof(reader, { first, count: outcomes.length, size: head.leaves })
    reader.finish()
    return { head, first, outcomes, proof }
  })
}

/**
 * Verifies that an answer belongs to this frame, and that f + 1 members of its epoch have signed it. The caller decides
 * whether that epoch is new enough. Throws `ReceiptInvalid`.
 */
export function checkAnswer(answer: ReceiptedAnswer, frame: SentFrame, signers: Signers, sha256: Hash): ProvenAnswer {
  const { first, head, outcomes, proof } = answer
  const { commands } = frame
  if (outcomes.length !== commands.length)
    throw invalidReceipt(`it answers ${outcomes.length} commands of ${commands.length}`)
  const leaves = commands.map((command, at) => leafHash(sha256, frame, command, outcomes[at] as Outcome))
  const tree = new MerkleTree(sha256, leaves, first, head.leaves, proof)
  if (!equalBytes(tree.root, head.root)) throw invalidReceipt('it is for other commands or other answers')
  checkHead(head, signers)
  return {
    head,
    outcomes,
    receiptOf(at, history) {
      const leaf = { author: frame, command: commands[at] as Uint8Array, outcome: outcomes[at] as Outcome }
      return encodeReceipt({ history, head, ...leaf, position: first + at, path: tree.proofOf(first + at, 1) })
    },
  }
}
