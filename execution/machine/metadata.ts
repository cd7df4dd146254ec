/**
 * The state machine's metadata record and its codec: the applied index, revisions, and the counts and hash sums that
 * verify all other records. Every flush writes it in the same batch as the data.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  emptyBytes,
  hash128,
  flagNumbers,
  hash128Into,
  isNitroError,
  equalBytes,
} from '../../base/index.ts'
import type { Hash128 } from '../../base/index.ts'
import type { AuthMetadata } from '../auth/auth.ts'
import { chars, listOf, record, uint } from '../format/layout.ts'
import { emptyProgramSet, readProgramSet, writeProgramSet } from '../format/program-set.ts'
import type { ProgramSet } from '../format/program-set.ts'
import { damaged } from '../keys/record.ts'
import type { CountMark } from '../keys/revision-window.ts'
import type { ShortPrefix } from '../keys/short-keys.ts'
import {
  readDocumentsLayout,
  readDocumentsMetadata,
  writeDocumentsLayout,
  writeDocumentsMetadata,
} from '../documents/metadata.ts'
import type { DocumentsLayout, DocumentsMetadata } from '../documents/metadata.ts'
import { readStreamsMetadata, writeStreamsMetadata } from '../streams/metadata.ts'
import type { StreamsMetadata } from '../streams/metadata.ts'
import type { TrustMetadata } from '../trust/trust.ts'
import type { TimeMark } from './retention.ts'

/** The key of the metadata record. */
export const metadataKey: Uint8Array = Uint8Array.of(0x6d)

/**
 * The second format begins with the section `space`, which may be empty. It is written as soon as the state can hold
 * anything that release 0.2.0 does not know. That release reads the metadata first and then refuses the state, where it
 * would take an unknown field for damage, and discard the state. The third format is the second, and says that
 * the blocks may still hold records that are to be erased. The fourth and fifth are those two with the section of the
 * short history, whose dropped records an earlier release would take for damage.
 */
const formats = { plain: 1, withSpace: 2, erasing: 3, withShort: 4, erasingWithShort: 5 } as const
const lastFlagOfPlainFormat = flagNumbers.wasm
const seed = 0x6d

/** The metadata of the short history (`keys/short-history.ts`). */
export interface ShortMetadata {
  readonly prefixes: readonly ShortPrefix[]
  readonly compactRevision: number
  /** How many revisions do not count towards `historyRevisions`, and the marks of those that do. */
  readonly revisions: number
  readonly strongMarks: readonly CountMark[]
}
const shortMetadata = record<ShortMetadata>({
  prefixes: listOf(record<ShortPrefix>({ prefix: chars, compactRevision: uint })),
  compactRevision: uint,
  revisions: uint,
  strongMarks: listOf(record<CountMark>({ count: uint, revision: uint })),
})

/** The part of the metadata that is identical on every node that has applied the same log. */
export interface ReplicatedMetadata {
  readonly appliedIndex: number
  readonly appliedTerm: number
  readonly logTime: number
  readonly wallTime: number
  readonly revision: number
  readonly compactRevision: number
  readonly marks: readonly TimeMark[]
  readonly keyCount: number
  readonly recordSum: Hash128
  readonly chain: Hash128
  readonly sessionCount: number
  readonly sessionSum: Hash128
  readonly sessionUses: number
  readonly leaseCount: number
  readonly leaseSum: Hash128
  readonly leaseCounter: number
  readonly active: ProgramSet
  /** Undefined, and not written, as long as there never was a user or role, so that releases without them read and hash the same. */
  readonly auth: AuthMetadata | undefined
  /** Undefined, and not written, as long as the cluster has no authority. */
  readonly trust: TrustMetadata | undefined
  /** Undefined, and not written, as long as there never was a document. */
  readonly documents: DocumentsMetadata | undefined
  /** Undefined, and not written, as long as there never was a stream. */
  readonly streams: StreamsMetadata | undefined
  /** Settings and shortages (`space/metadata.ts`). Undefined, and not written, while there are none. */
  readonly space: Uint8Array | undefined
  /** Undefined, and not written, as long as no key has a short history. */
  readonly short: ShortMetadata | undefined
  readonly configuration: Uint8Array
}

/** The node-local part of the metadata: the range of stored blocks, and how much history they contain. */
export interface BlockLayout {
  readonly oldestBlock: number
  readonly nextBlock: number
  /** The compact revision up to which records have been freed (history.ts). */
  readonly freedRevision: number
  /** How many kept records are not current. */
  readonly historyCount: number
  readonly documentsLayout: DocumentsLayout | undefined
  /** Whether this node has yet to finish an erasure (`keys/erasure.ts`). */
  readonly isErasing: boolean
}

/** The metadata record as data. */
export type Metadata = ReplicatedMetadata & BlockLayout

/** The metadata of a machine that has applied nothing. */
export const emptyMetadata: Metadata = {
  appliedIndex: 0,
  appliedTerm: 0,
  logTime: 0,
  wallTime: 0,
  revision: 0,
  compactRevision: 0,
  marks: [],
  keyCount: 0,
  recordSum: new Uint32Array(4),
  chain: new Uint32Array(4),
  sessionCount: 0,
  sessionSum: new Uint32Array(4),
  sessionUses: 0,
  leaseCount: 0,
  leaseSum: new Uint32Array(4),
  leaseCounter: 0,
  active: emptyProgramSet,
  auth: undefined,
  trust: undefined,
  documents: undefined,
  documentsLayout: undefined,
  streams: undefined,
  space: undefined,
  short: undefined,
  configuration: emptyBytes,
  oldestBlock: 1,
  nextBlock: 1,
  freedRevision: 0,
  historyCount: 0,
  isErasing: false,
}

/** The state hash: everything replicated, in 128 bits. */
export function hashReplicatedMetadata(replicated: ReplicatedMetadata): Hash128 {
  return hash128(encodeReplicatedMetadata(replicated), seed)
}

export function encodeReplicatedMetadata(replicated: ReplicatedMetadata): Uint8Array {
  const writer = new ByteWriter(256)
  // No applied index has the bytes that begin these sections, so two different states never have the same encoding.
  if (replicated.short !== undefined) {
    writer.raw(new Uint8Array(8).fill(0xfe))
    shortMetadata.write(writer, replicated.short)
  }
  if (replicated.space !== undefined) {
    writer.raw(new Uint8Array(8).fill(0xff))
    writer.blob(replicated.space)
  }
  writeReplicatedMetadata(writer, replicated)
  if (replicated.streams !== undefined) writeStreamsMetadata(writer, replicated.streams)
  return writer.view()
}

export function encodeMetadata(metadata: Metadata): Uint8Array {
  const writer = new ByteWriter(256)
  const format = formatOf(metadata)
  writer.u8(format)
  if (format !== formats.plain) writer.blob(metadata.space ?? emptyBytes)
  if (metadata.short !== undefined) shortMetadata.write(writer, metadata.short)
  writer.u64(metadata.oldestBlock)
  writer.u64(metadata.nextBlock)
  writer.u64(metadata.freedRevision)
  writer.u64(metadata.historyCount)
  writeReplicatedMetadata(writer, metadata)
  const { documentsLayout, streams } = metadata
  if ((documentsLayout ?? streams) !== undefined) writeDocumentsLayout(writer, documentsLayout ?? noDocumentsLayout)
  if (streams !== undefined) writeStreamsMetadata(writer, streams)
  writeHash(writer, hash128(writer.view(), seed))
  return writer.take()
}

function formatOf({ active, isErasing, short, space }: Metadata): number {
  if (short !== undefined) return isErasing ? formats.erasingWithShort : formats.withShort
  if (isErasing) return formats.erasing
  const isPlain = space === undefined && active.flags.every((flag) => flag <= lastFlagOfPlainFormat)
  return isPlain ? formats.plain : formats.withSpace
}

/** Reads the metadata from stored bytes. Throws `StateDamaged`, or `UnsupportedFormat` for intact bytes of another version. */
export function decodeMetadata(value: Uint8Array): Metadata {
  const end = value.length - 16
  if (end < 0) throw damaged('the metadata is too short')
  const actual = new Uint32Array(4)
  hash128Into(actual, 0, value, 0, end, seed)
  const stored = new ByteReader(value, end)
  for (const lane of actual) if (stored.u32() !== lane) throw damaged('the metadata has a wrong checksum')
  try {
    return read(new ByteReader(value, 0, end))
  } catch (thrown) {
    if (isNitroError(thrown, 'MalformedFrame')) throw damaged(`the metadata: ${thrown.message}`)
    throw thrown
  }
}

function writeReplicatedMetadata(writer: ByteWriter, replicated: ReplicatedMetadata): void {
  writer.u64(replicated.appliedIndex)
  writer.u64(replicated.appliedTerm)
  writer.u64(replicated.logTime)
  writer.u64(replicated.wallTime)
  writer.u64(replicated.revision)
  writer.u64(replicated.compactRevision)
  writer.uint(replicated.marks.length)
  for (const { logTime, revision } of replicated.marks) {
    writer.u64(logTime)
    writer.u64(revision)
  }
  writer.u64(replicated.keyCount)
  writeHash(writer, replicated.recordSum)
  writeHash(writer, replicated.chain)
  writer.u64(replicated.sessionCount)
  writeHash(writer, replicated.sessionSum)
  writer.u64(replicated.sessionUses)
  writer.u64(replicated.leaseCount)
  writeHash(writer, replicated.leaseSum)
  writer.u64(replicated.leaseCounter)
  writeProgramSet(writer, replicated.active)
  writer.blob(replicated.configuration)
  const { auth, trust, documents, streams } = replicated
  // An absent section is written as a placeholder if a later section is present.
  if ((auth ?? trust ?? documents ?? streams) !== undefined) writeAuth(writer, auth ?? withoutUsers)
  if ((trust ?? documents ?? streams) !== undefined) writeTrust(writer, trust ?? withoutTrust)
  if ((documents ?? streams) !== undefined) writeDocumentsMetadata(writer, documents ?? withoutDocuments)
}

/** The placeholder for an absent auth section. */
const withoutUsers: AuthMetadata = {
  enabled: false,
  revision: 1,
  signingKey: emptyBytes,
  recordCount: 0,
  recordSum: new Uint32Array(4),
}

const withoutTrust: TrustMetadata = { isRequired: false, serial: 0, recordCount: 0, recordSum: new Uint32Array(4) }

const withoutDocuments: DocumentsMetadata = {
  revisions: 0,
  latestMs: 0,
  compactRevision: 0,
  marks: [],
  strongMarks: [],
  count: 0,
  recordSum: new Uint32Array(4),
  chain: new Uint32Array(4),
}

/** The placeholder for a state that never had a document. No real block has the id 0. */
const noDocumentsLayout: DocumentsLayout = { oldestBlock: 0, nextBlock: 0, freedRevision: 0, historyCount: 0 }

function writeTrust(writer: ByteWriter, { isRequired, serial, recordCount, recordSum }: TrustMetadata): void {
  writer.u8(isRequired ? 1 : 0)
  writer.u64(serial)
  writer.u64(recordCount)
  writeHash(writer, recordSum)
}

function writeAuth(writer: ByteWriter, { enabled, revision, signingKey, recordCount, recordSum }: AuthMetadata): void {
  writer.u8(enabled ? 1 : 0)
  writer.u64(revision)
  writer.blob(signingKey)
  writer.u64(recordCount)
  writeHash(writer, recordSum)
}

function read(reader: ByteReader): Metadata {
  const format = reader.u8()
  if (format < formats.plain || format > formats.erasingWithShort)
    throw new NitroError('UnsupportedFormat', `metadata of format ${format}`)
  const space = format === formats.plain ? emptyBytes : reader.blob().slice()
  const short = format < formats.withShort ? undefined : shortMetadata.read(reader)
  const oldestBlock = reader.u64()
  const nextBlock = reader.u64()
  const metadata = {
    space: space.length === 0 ? undefined : space,
    short,
    isErasing: format === formats.erasing || format === formats.erasingWithShort,
    oldestBlock,
    nextBlock,
    freedRevision: reader.u64(),
    historyCount: reader.u64(),
    appliedIndex: reader.u64(),
    appliedTerm: reader.u64(),
    logTime: reader.u64(),
    wallTime: reader.u64(),
    revision: reader.u64(),
    compactRevision: reader.u64(),
    marks: readMarks(reader),
    keyCount: reader.u64(),
    recordSum: readHash(reader),
    chain: readHash(reader),
    sessionCount: reader.u64(),
    sessionSum: readHash(reader),
    sessionUses: reader.u64(),
    leaseCount: reader.u64(),
    leaseSum: readHash(reader),
    leaseCounter: reader.u64(),
    active: readProgramSet(reader),
    configuration: reader.blob().slice(),
    auth: reader.remaining === 0 ? undefined : readAuth(reader),
    trust: reader.remaining === 0 ? undefined : readTrust(reader),
    documents: reader.remaining === 0 ? undefined : readDocumentsMetadata(reader),
    documentsLayout: reader.remaining === 0 ? undefined : readDocumentsLayout(reader),
    streams: reader.remaining === 0 ? undefined : readStreamsMetadata(reader),
  }
  reader.finish()
  const hasNoDocuments = metadata.documentsLayout?.nextBlock === noDocumentsLayout.nextBlock
  return hasNoDocuments ? { ...metadata, documents: undefined, documentsLayout: undefined } : metadata
}

function readAuth(reader: ByteReader): AuthMetadata {
  return {
    enabled: reader.u8() !== 0,
    revision: reader.u64(),
    signingKey: reader.blob().slice(),
    recordCount: reader.u64(),
    recordSum: readHash(reader),
  }
}

function readTrust(reader: ByteReader): TrustMetadata {
  return {
    isRequired: reader.u8() !== 0,
    serial: reader.u64(),
    recordCount: reader.u64(),
    recordSum: readHash(reader),
  }
}

function readMarks(reader: ByteReader): TimeMark[] {
  const marks: TimeMark[] = []
  for (let left = reader.uint(); left > 0; left--) marks.push({ logTime: reader.u64(), revision: reader.u64() })
  return marks
}

function writeHash(writer: ByteWriter, hash: Hash128): void {
  for (const lane of hash) writer.u32(lane)
}

function readHash(reader: ByteReader): Hash128 {
  return Uint32Array.of(reader.u32(), reader.u32(), reader.u32(), reader.u32())
}

/** The wall time of the last entry if this stored record is the metadata, and otherwise 0. */
export function wallTimeIn(key: Uint8Array, value: Uint8Array): number {
  return equalBytes(key, metadataKey) ? decodeMetadata(value).wallTime : 0
}

/** The driver's configuration in the stored metadata. Throws `StateDamaged` or `UnsupportedFormat`. */
export function configurationIn(metadata: Uint8Array): Uint8Array {
  return decodeMetadata(metadata).configuration
}
