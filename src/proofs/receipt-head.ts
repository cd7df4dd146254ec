/**
 * What members sign after they have applied an entry with signed commands: its place in the log, and the root of a tree
 * with one leaf for each of those commands.
 *
 *   leaf          blob user, 64 bytes public key, blob command, u8 isStored, blob result
 *   head          uint epoch, uint index, uint log time, uint wall time, uint count of leaves, 32 bytes root
 *   signed text   text `nitrostate receipt 1`, 32 bytes of the cluster's id, head
 *   signed head   head, uint count, {uint member's id, 64 bytes Ed25519 signature}*, in ascending order of ids
 */
import { ByteWriter, NitroError, isNitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { hashBytes, leafPrefix } from './merkle-tree.ts'
import type { Hash } from './merkle-tree.ts'

export const signatureBytes = 64
export const publicKeyBytes = 64

/** Who signed a frame. */
export interface Author {
  readonly user: string
  readonly publicKey: Uint8Array
}

/** What one attempt of a signed command got. */
export interface Outcome {
  /** Whether the session holds this answer under the command's number, which makes it final. */
  readonly isStored: boolean
  readonly result: Uint8Array
}

export interface Head {
  readonly epoch: number
  readonly index: number
  readonly logTime: number
  readonly wallTime: number
  readonly leaves: number
  readonly root: Uint8Array
}

export interface MemberSignature {
  readonly signer: number
  readonly signature: Uint8Array
}

export interface SignedHead extends Head {
  readonly signatures: readonly MemberSignature[]
}

/** The part of a verified member history that checking a head needs. */
export interface Signers {
  readonly clusterId: Uint8Array
  votersOf(epoch: number): readonly number[]
  isSignedBy(signer: number, epoch: number, text: Uint8Array, signature: Uint8Array): boolean
}

export function writeLeaf(writer: ByteWriter, author: Author, command: Uint8Array, outcome: Outcome): void {
  writer.string(author.user)
  writer.raw(author.publicKey)
  writer.blob(command)
  writeOutcome(writer, outcome)
}

export function leafHash(sha256: Hash, author: Author, command: Uint8Array, outcome: Outcome): Uint8Array {
  const writer = new ByteWriter(128 + command.length + outcome.result.length)
  writer.u8(leafPrefix)
  writeLeaf(writer, author, command, outcome)
  return sha256(writer.view())
}

export function writeOutcome(writer: ByteWriter, { isStored, result }: Outcome): void {
  writer.u8(isStored ? 1 : 0)
  writer.blob(result)
}

export function readOutcome(reader: ByteReader): Outcome {
  const stored = reader.u8()
  if (stored > 1) throw invalidReceipt('it is malformed')
  return { isStored: stored === 1, result: reader.blob() }
}

/** The bytes that a member signs. */
export function headText(clusterId: Uint8Array, head: Head): Uint8Array {
  const writer = new ByteWriter(160)
  writer.string('nitrostate receipt 1')
  writer.raw(clusterId)
  writeHead(writer, head)
  return writer.take()
}

function writeHead(writer: ByteWriter, head: Head): void {
  for (const number of [head.epoch, head.index, head.logTime, head.wallTime, head.leaves]) writer.uint(number)
  writer.raw(head.root)
}

export function writeSignedHead(writer: ByteWriter, head: SignedHead): void {
  writeHead(writer, head)
  writer.uint(head.signatures.length)
  for (const { signature, signer } of head.signatures) {
    writer.uint(signer)
    writer.raw(signature)
  }
}

export function readSignedHead(reader: ByteReader): SignedHead {
  return {
    epoch: reader.uint(),
    index: reader.uint(),
    logTime: reader.uint(),
    wallTime: reader.uint(),
    leaves: reader.uint(),
    root: reader.raw(hashBytes),
    signatures: readList(reader, reader.uint(), () => ({
      signer: reader.uint(),
      signature: reader.raw(signatureBytes),
    })),
  }
}

/** Reads items of at least one byte each, so a false count ends at the end of the input. */
export function readList<T>(reader: ByteReader, count: number, read: (reader: ByteReader) => T): readonly T[] {
  const items: T[] = []
  while (items.length < count) items.push(read(reader))
  return items
}

/** How many members must sign, so that one of them is honest: f + 1. */
export function signaturesNeeded(members: number): number {
  return Math.ceil(members / 3)
}

/** Throws `ReceiptInvalid` unless f + 1 members of the head's epoch have signed it, and every signature is right. */
export function checkHead(head: SignedHead, signers: Signers): void {
  const { epoch, signatures } = head
  const members = signers.votersOf(epoch).length
  if (members === 0) throw invalidReceipt(`the members of its epoch ${epoch} are not known`)
  if (signatures.length < signaturesNeeded(members))
    throw invalidReceipt(
      `${signatures.length} of ${members} members have signed it, and ${signaturesNeeded(members)} must`,
    )
  const text = headText(signers.clusterId, head)
  let previous = 0
  for (const { signature, signer } of signatures) {
    if (signer <= previous) throw invalidReceipt('its signers are repeated or out of order')
    if (!signers.isSignedBy(signer, epoch, text, signature)) throw invalidReceipt('one of its signatures is wrong')
    previous = signer
  }
}

export function invalidReceipt(reason: string, cause?: unknown): NitroError {
  return new NitroError('ReceiptInvalid', `the receipt is not valid: ${reason}`, { cause })
}

/** Runs a decoder, and turns its complaints into `ReceiptInvalid`. */
export function decoding<T>(decode: () => T): T {
  try {
    return decode()
  } catch (error) {
    if (!isNitroError(error) || error.code === 'ReceiptInvalid') throw error
    throw invalidReceipt(error.message, error)
  }
}
