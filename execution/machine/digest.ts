/**
 * Computes the state digest: a SHA-256 hash of the replicated state that is independent of its layout on disk. Members
 * that have applied the same log get the same digest, even if they flushed and freed records at different times. Unlike
 * the state hash, it detects deliberate forgery.
 *
 * Each stored record becomes a row, and the sorted rows are hashed after the metadata. If the rows do not fit into
 * memory, all records are read several times.
 *
 *    0  12 bytes  hash of the key, if other records of the key may be on the disk too; else of the record
 *   12  u64       the record's revision, big-endian
 *   20  20 bytes  hash of the record; 0 if the row only hides the older rows of its key
 *
 * Blocks also contain records that are no longer retained. The compact revision of their history decides which ones count, by
 * the rule in `history.ts`: of the rows with the same key only the last, and only if its hash is not 0. Hashes can be truncated
 * safely, because they are salted with a value that was unknown when the records were created.
 *
 * Locks, modules and draws are keys. The records of sessions, leases, users, trust and streams are identical on all disks.
 *
 * A record of a document has up to two rows: one by its key, whose hash is 0 unless the record is live, and one as an
 * event that can still be watched. Only its document's base tells whether an update is live, so a state with documents
 * takes one more pass, which finds the bases.
 */
import { ByteWriter, latin1 } from '../../base/index.ts'
import type { Crypto, Sha256 } from '../../base/index.ts'
import { firstDocumentBlock } from '../documents/documents.ts'
import { baseKeyOf, isLive, keyKindOf, keyKinds } from '../documents/liveness.ts'
import type { StoredHeader } from '../documents/liveness.ts'
import type { DocumentsLayout } from '../documents/metadata.ts'
import { readBlock } from '../keys/blocks.ts'
import { blockIdOf } from '../keys/flush.ts'
import { damaged } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import { shortPrefixOf } from '../keys/short-keys.ts'
import { firstStreamBlock } from '../streams/keys.ts'
import { DigestRows } from './digest-rows.ts'
import type { DigestRowsOptions } from './digest-rows.ts'
import { isGuardKey } from './downgrade-guard.ts'
import { decodeMetadata, metadataKey, encodeReplicatedMetadata } from './metadata.ts'
import type { ShortMetadata } from './metadata.ts'

const nameBytes = 12
const hashAt = nameBytes + 8
const rowBytes = hashAt + 20
const recordsPerYield = 32
const two32 = 0x1_0000_0000
const zeroHash = new Uint8Array(rowBytes - hashAt)

/** The domain separator that follows the salt in each hash. */
const kinds = { record: 0, key: 1, other: 2, documentRecord: 3, documentKey: 4 } as const

interface BlockRecord extends StoredHeader {
  readonly at: number
  readonly end: number
  /** The offset of the record's key. */
  readonly keyAt: number
  readonly keyEnd: number
}

/** Consumes all stored records of one state. Its methods yield regularly, so that the caller can pause. */
export class StateDigest {
  private readonly crypto: Crypto
  private readonly salt: Uint8Array
  private readonly sha: Sha256
  private readonly compactRevision: number
  private readonly short: ShortMetadata | undefined
  /** Undefined if the state never had a document. */
  private readonly documentCompactRevision: number | undefined
  /** The newest record under each key of a base. */
  private readonly bases = new Map<string, StoredHeader>()
  private isFindingBases: boolean
  private readonly rows: DigestRows
  private readonly writer = new ByteWriter(4096)
  private readonly row = new Uint8Array(rowBytes)
  private readonly rowData = new DataView(this.row.buffer)
  private recordsSeen = 0

  /**
   * `metadata` is the stored value of the metadata, which must be known first; `bucketSizes` is for tests. Throws
   * `StateDamaged` or `UnsupportedFormat`.
   */
  constructor(
    crypto: Crypto,
    salt: Uint8Array,
    metadata: Uint8Array,
    bucketSizes?: Pick<DigestRowsOptions, 'bucketRows' | 'bucketsMax'>,
  ) {
    this.crypto = crypto
    this.salt = salt
    const decoded = decodeMetadata(metadata)
    const { compactRevision, documents, documentsLayout } = decoded
    checkLayout(decoded, compactRevision, 1, firstDocumentBlock)
    if (documents !== undefined) checkLayout(documentsLayout, documents.compactRevision, firstDocumentBlock, two32)
    this.documentCompactRevision = documents?.compactRevision
    this.isFindingBases = documents !== undefined
    this.compactRevision = compactRevision
    this.short = decoded.short
    this.sha = crypto.createSha256()
    this.sha.update(this.hash(kinds.other, encodeReplicatedMetadata(decoded)))
    this.rows = new DigestRows({ nameBytes, rowBytes, ...bucketSizes })
  }

  /** Takes a stored record; the order does not matter. Throws `StateDamaged` or `UnsupportedFormat`. */
  *add(key: Uint8Array, value: Uint8Array): Generator<void, void> {
    const block = blockIdOf(key)
    const isKnown = isGuardKey(key) || (key.length === metadataKey.length && key[0] === metadataKey[0])
    const isAlike = block === undefined || block >= firstStreamBlock
    const isOfDocuments = !isAlike && block >= firstDocumentBlock
    if (isKnown || (this.isFindingBases && !isOfDocuments)) return
    if (isAlike) {
      const length = new ByteWriter(8)
      length.uint(key.length)
      const hash = this.hash(kinds.other, length.view(), key, value)
      this.put(hash, 0, hash)
      if (this.shouldYield()) yield
      return
    }
    const found: BlockRecord[] = []
    readBlock(block, value, (at, { kind, keyLength, length, create, mod, version, until, valueLength }) => {
      if (until !== 0 && until <= mod && !isOfDocuments) throw damaged('a change was replaced before it was made')
      const end = at + length
      const keyEnd = end - valueLength
      found.push({ at, end, keyAt: keyEnd - keyLength, keyEnd, kind, create, mod, version, until })
    })
    for (const record of found) {
      if (this.isFindingBases) this.noteBase(value, record)
      else if (isOfDocuments) this.addDocumentRecord(value, record)
      else this.addRecord(value, record)
      if (this.shouldYield()) yield
    }
  }

  private shouldYield(): boolean {
    return ++this.recordsSeen % recordsPerYield === 0
  }

  private addRecord(block: Uint8Array, { at, end, keyAt, keyEnd, kind, mod, until }: BlockRecord): void {
    const { short } = this
    const isShort = short && shortPrefixOf(short.prefixes, block, keyAt, keyEnd, kind === recordKinds.emit)
    const compactRevision = isShort ? short.compactRevision : this.compactRevision
    const isWatchable = mod >= compactRevision
    if (kind === recordKinds.emit && !isWatchable) return
    const isKept = isWatchable || (kind === recordKinds.put && (until === 0 || until > compactRevision))
    const hash = isKept ? this.hash(kinds.record, block.subarray(at, end)) : zeroHash
    const isAlone = mod > compactRevision || kind === recordKinds.emit
    this.put(isAlone ? hash : this.hash(kinds.key, block.subarray(keyAt, keyEnd)), mod, hash)
  }

  private noteBase(block: Uint8Array, record: BlockRecord): void {
    const key = latin1(block, record.keyAt, record.keyEnd)
    if (keyKindOf(key) === keyKinds.base && record.mod > (this.bases.get(key)?.mod ?? -1)) this.bases.set(key, record)
  }

  private addDocumentRecord(block: Uint8Array, record: BlockRecord): void {
    if (this.documentCompactRevision === undefined) throw damaged('documents without metadata')
    const { at, end, keyAt, keyEnd, kind, create, mod } = record
    const key = latin1(block, keyAt, keyEnd)
    const isCurrent = isLive(key, record, this.bases.get(baseKeyOf(key)))
    const isEvent = mod >= this.documentCompactRevision && (kind !== recordKinds.put || create === mod)
    const hash = isCurrent || isEvent ? this.hash(kinds.documentRecord, block.subarray(at, end)) : zeroHash
    this.put(this.hash(kinds.documentKey, block.subarray(keyAt, keyEnd)), mod, isCurrent ? hash : zeroHash)
    if (isEvent) this.put(hash, mod, hash)
  }

  private hash(kind: number, ...parts: readonly Uint8Array[]): Uint8Array {
    const { salt, writer } = this
    writer.clear()
    writer.raw(salt)
    writer.u8(kind)
    for (const part of parts) writer.raw(part)
    return this.crypto.sha256(writer.view())
  }

  private put(name: Uint8Array, mod: number, hash: Uint8Array): void {
    const { row, rowData } = this
    row.set(name.subarray(0, nameBytes), 0)
    rowData.setUint32(nameBytes, mod / two32)
    rowData.setUint32(nameBytes + 4, mod)
    row.set(hash.subarray(0, rowBytes - hashAt), hashAt)
    this.rows.add(row)
  }

  /**
   * Ends a pass over all records. Returns the 32 bytes of the digest, or undefined if all records must be added once
   * more.
   */
  *finish(): Generator<void, Uint8Array | undefined> {
    if (this.isFindingBases) {
      this.isFindingBases = false
      return undefined
    }
    for (const rows of this.rows.take()) {
      for (const row of rows) if (row.subarray(hashAt).some((byte) => byte !== 0)) this.sha.update(row)
      yield
    }
    return this.rows.needsAnotherPass ? undefined : this.sha.digest()
  }
}

/** The layout is not hashed, since it differs between members. The ids of its blocks must be in [`first`, `end`). */
function checkLayout(layout: DocumentsLayout | undefined, compactRevision: number, first: number, end: number): void {
  if (layout === undefined) throw damaged('documents without a layout')
  if (layout.freedRevision > compactRevision) throw damaged('more history is gone than may be')
  // A member that took a state whose ids are nearly used up would soon be unable to flush.
  if (layout.oldestBlock < first || layout.nextBlock > end - (end - first) / 8) throw damaged('blocks have wrong ids')
}
