/**
 * Encodes and decodes Simplex votes, blocks, messages and vote log records. Integers are little-endian, hashes have 32
 * bytes, signatures 64.
 *
 *   vote         u8 kind, uint epoch, u64 view, [hash], u64 clock, u64 wall, uint signer, signature       a `nullify` has no hash
 *   certificate  u8 kind, uint epoch, u64 view, [hash], u8 count, {u64 clock, u64 wall, uint signer, signature}*
 *   block        u8 format, uint epoch, u64 view, u64 parentView, parentHash, u64 index, u64 logTime, u64 wallTime, u8 count, {id}*,
 *                blob membership change, empty for none, [uint sticky leader]; the format is 3 with a sticky leader, else 2
 *   signed text  text `nitrostate simplex 1`, 32 bytes of the cluster's id, then the vote without signer and signature
 */
import { ByteReader, ByteWriter, NitroError, emptyBytes, fromLatin1, latin1 } from '../../base/index.ts'
import type { Block, Certificate, Message, Note, Proposal, Vote, VoteKind } from './types.ts'

const hashBytes = 32
const signatureBytes = 64
const blockFormats = { plain: 2, withHeir: 3 } as const
/**
 * The most certificates in a proposal's proof, which bounds the views it can skip. More are nullified only while no
 * quorum is available.
 */
const proofMax = 4096
export const batchesMax = 64
const votesMax = 100
const chainMax = 4096
const domain = 'nitrostate simplex 1'

const voteKinds: readonly VoteKind[] = ['notarize', 'nullify', 'finalize']
const messageTypes: readonly Message['type'][] = ['vote', 'certificate', 'proposal', 'want', 'chain', 'batch']
const noteTypes: readonly Note['type'][] = ['vote', 'certificate', 'proposal', 'reserve']

/** Returns the bytes that a vote's signature covers. */
export function voteText(clusterId: Uint8Array, vote: Omit<Vote, 'signer' | 'signature'>): Uint8Array {
  const writer = new ByteWriter(160)
  writer.string(domain)
  writer.raw(clusterId)
  writeSubject(writer, vote)
  writeTimes(writer, vote)
  return writer.take()
}

export function encodeBlock(block: Block): Uint8Array {
  const writer = new ByteWriter(96 + hashBytes * block.batches.length)
  writeBlock(writer, block)
  return writer.take()
}

/** The inverse of {@link encodeBlock}. Throws `MalformedFrame`. */
export function decodeBlock(bytes: Uint8Array): Block {
  return decodeExactly(bytes, readBlock)
}

export function encodeCertificate(certificate: Certificate): Uint8Array {
  const writer = new ByteWriter(512)
  writeCertificate(writer, certificate)
  return writer.take()
}

/** The inverse of {@link encodeCertificate}. Throws `MalformedFrame`. */
export function decodeCertificate(bytes: Uint8Array): Certificate {
  return decodeExactly(bytes, readCertificate)
}

export function writeMessage(writer: ByteWriter, message: Message): void {
  writer.u8(messageTypes.indexOf(message.type))
  switch (message.type) {
    case 'vote':
      writeVote(writer, message.vote)
      return
    case 'certificate':
      writeCertificate(writer, message.certificate)
      return
    case 'proposal':
      writeProposal(writer, message.proposal)
      return
    case 'want':
      writeHash(writer, message.hash)
      writer.u64(message.index)
      return
    case 'batch':
      writer.blob(message.bytes)
      return
    case 'chain':
      writer.uint(message.blocks.length)
      for (const block of message.blocks) writeBlock(writer, block)
      writer.u8(message.certificate === undefined ? 0 : 1)
      if (message.certificate !== undefined) writeCertificate(writer, message.certificate)
  }
}

/** Reads what {@link writeMessage} wrote. Throws `MalformedFrame`. */
export function readMessage(reader: ByteReader): Message {
  const type = messageTypes[reader.u8()]
  if (type === undefined) throw malformed('an unknown type')
  switch (type) {
    case 'vote':
      return { type, vote: readVote(reader) }
    case 'certificate':
      return { type, certificate: readCertificate(reader) }
    case 'proposal':
      return { type, proposal: readProposal(reader) }
    case 'want':
      return { type, hash: readHash(reader), index: reader.u64() }
    case 'batch':
      return { type, bytes: reader.blob() }
    case 'chain':
      return { type, blocks: readList(reader, chainMax, readBlock), certificate: readOptional(reader, readCertificate) }
  }
}

export function encodeNote(note: Note): Uint8Array {
  const writer = new ByteWriter(256)
  writer.u8(noteTypes.indexOf(note.type))
  if (note.type === 'vote') writeVote(writer, note.vote)
  else if (note.type === 'certificate') writeCertificate(writer, note.certificate)
  else if (note.type === 'proposal') writeProposal(writer, note.proposal)
  else writer.u64(note.view)
  return writer.take()
}

/** The inverse of {@link encodeNote}. Throws `MalformedFrame`. */
export function decodeNote(bytes: Uint8Array): Note {
  return decodeExactly(bytes, (reader): Note => {
    const type = noteTypes[reader.u8()]
    if (type === 'vote') return { type, vote: readVote(reader) }
    if (type === 'certificate') return { type, certificate: readCertificate(reader) }
    if (type === 'proposal') return { type, proposal: readProposal(reader) }
    if (type === 'reserve') return { type, view: reader.u64() }
    throw malformed('an unknown type of vote log record')
  })
}

function writeProposal(writer: ByteWriter, { block, proof, vote }: Proposal): void {
  writeBlock(writer, block)
  writer.uint(proof.length)
  for (const certificate of proof) writeCertificate(writer, certificate)
  writeVote(writer, vote)
}

function readProposal(reader: ByteReader): Proposal {
  return { block: readBlock(reader), proof: readList(reader, proofMax, readCertificate), vote: readVote(reader) }
}

function writeBlock(writer: ByteWriter, block: Block): void {
  writer.u8(block.heir === undefined ? blockFormats.plain : blockFormats.withHeir)
  writer.uint(block.epoch)
  writer.u64(block.view)
  writer.u64(block.parentView)
  writeHash(writer, block.parentHash)
  writer.u64(block.index)
  writer.u64(block.logTime)
  writer.u64(block.wallTime)
  writer.u8(block.batches.length)
  for (const id of block.batches) writeHash(writer, id)
  writer.blob(block.change ?? emptyBytes)
  if (block.heir !== undefined) writer.uint(block.heir)
}

function readBlock(reader: ByteReader): Block {
  const format = reader.u8()
  if (format !== blockFormats.plain && format !== blockFormats.withHeir) throw malformed(`a block of format ${format}`)
  const epoch = reader.uint()
  const view = reader.u64()
  const parentView = reader.u64()
  const parentHash = readHash(reader)
  const index = reader.u64()
  const logTime = reader.u64()
  const wallTime = reader.u64()
  const count = reader.u8()
  if (count > batchesMax) throw malformed(`a block of ${count} batches`)
  const batches = Array.from({ length: count }, () => readHash(reader))
  const change = reader.blob()
  const heir = format === blockFormats.withHeir ? reader.uint() : undefined
  const place = { epoch, view, parentView, parentHash, index, logTime, wallTime }
  return { ...place, batches, change: change.length === 0 ? undefined : change.slice(), heir }
}

function writeVote(writer: ByteWriter, vote: Vote): void {
  writeSubject(writer, vote)
  writeSigned(writer, vote)
}

function readVote(reader: ByteReader): Vote {
  const subject = readSubject(reader)
  return readSigned(reader, subject)
}

function writeCertificate(writer: ByteWriter, certificate: Certificate): void {
  writeSubject(writer, certificate)
  writer.u8(certificate.votes.length)
  for (const vote of certificate.votes) writeSigned(writer, vote)
}

function readCertificate(reader: ByteReader): Certificate {
  const subject = readSubject(reader)
  const count = reader.u8()
  if (count > votesMax) throw malformed(`a certificate of ${count} votes`)
  return { ...subject, votes: Array.from({ length: count }, () => readSigned(reader, subject)) }
}

type Subject = Pick<Vote, 'kind' | 'epoch' | 'view' | 'hash'>

function writeSubject(writer: ByteWriter, { kind, epoch, view, hash }: Subject): void {
  writer.u8(voteKinds.indexOf(kind))
  writer.uint(epoch)
  writer.u64(view)
  if (kind !== 'nullify') writeHash(writer, hash)
}

function readSubject(reader: ByteReader): Subject {
  const kind = voteKinds[reader.u8()]
  if (kind === undefined) throw malformed('a vote of an unknown kind')
  const epoch = reader.uint()
  const view = reader.u64()
  return { kind, epoch, view, hash: kind === 'nullify' ? '' : readHash(reader) }
}

function writeTimes(writer: ByteWriter, { clock, wall }: Pick<Vote, 'clock' | 'wall'>): void {
  writer.u64(clock)
  writer.u64(wall)
}

function writeSigned(writer: ByteWriter, vote: Vote): void {
  writeTimes(writer, vote)
  writer.uint(vote.signer)
  writer.raw(vote.signature)
}

function readSigned(reader: ByteReader, subject: Subject): Vote {
  const clock = reader.u64()
  const wall = reader.u64()
  const signer = reader.uint()
  return { ...subject, clock, wall, signer, signature: reader.raw(signatureBytes).slice() }
}

function writeHash(writer: ByteWriter, hash: string): void {
  writer.raw(fromLatin1(hash))
}

function readHash(reader: ByteReader): string {
  return latin1(reader.raw(hashBytes))
}

function readList<T>(reader: ByteReader, most: number, read: (reader: ByteReader) => T): T[] {
  const count = reader.uint()
  if (count > most) throw malformed(`a list of ${count}`)
  return Array.from({ length: count }, () => read(reader))
}

function readOptional<T>(reader: ByteReader, read: (reader: ByteReader) => T): T | undefined {
  const isThere = reader.u8()
  if (isThere > 1) throw malformed('an invalid presence flag')
  return isThere === 1 ? read(reader) : undefined
}

function decodeExactly<T>(bytes: Uint8Array, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(bytes)
  const value = read(reader)
  reader.finish()
  return value
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `a BFT message has ${what}`)
}
