/**
 * Restores the documents of the state machine from their stored blocks.
 *
 * An update is live if it was merged after its document was created and after the revision that the base covers. A
 * record is dead if its key has a newer record, or if it was marked as replaced when it moved to a newer block. As long
 * as a dead record is on disk, the record that invalidates it is in the same block or a later one (see
 * `keys/flush.ts`). Dead records are kept only if they are watch events at or after the freed revision.
 */
import { documentKinds } from '../format/document-codec.ts'
import { readBlock } from '../keys/blocks.ts'
import type { KeyId } from '../keys/key-table.ts'
import { damaged, recordHeaderBytes } from '../keys/record.ts'
import type { RecordHeader } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import type { State } from '../keys/state.ts'
import { isWatchable } from './documents.ts'
import type { Documents } from './documents.ts'
import { baseKeyOf, isLive, keyKindOf, keyKinds } from './liveness.ts'
import type { StoredHeader } from './liveness.ts'
import type { DocumentsLayout, DocumentsMetadata } from './metadata.ts'
import { UploadLoader } from './upload-loader.ts'

export class DocumentLoader {
  private readonly documents: Documents
  /** Records that are not the newest of their keys. */
  private readonly others: RecordId[] = []
  /** The records of all Yjs bases (kind 2), including dead ones. */
  private readonly opaque = new Set<RecordId>()
  private readonly uploads: UploadLoader
  private lastBlock = 0

  constructor(documents: Documents) {
    this.documents = documents
    this.uploads = new UploadLoader(documents)
  }

  /** Loads a block. Blocks must arrive in id order. Throws `StateDamaged` or `UnsupportedFormat`. */
  load(id: number, block: Uint8Array): void {
    const { blocks, index, keys, records } = this.documents.open()
    if (this.lastBlock === 0) blocks.oldest = id
    else if (id !== this.lastBlock + 1) throw damaged(`block ${id} after block ${this.lastBlock}`)
    this.lastBlock = id
    readBlock(id, block, (at, header, lanes, lane) => {
      const keyAt = at + recordHeaderBytes
      const valueAt = keyAt + header.keyLength
      const entry = index.findOrAdd(block, keyAt, valueAt)
      const record = this.recordOf(entry, header)
      const key = keys.text(entry)
      const kind = records.kind(record) === recordKinds.put ? keyKindOf(key) : undefined
      if (kind === keyKinds.base && block[valueAt + 1] === documentKinds.yjs) this.opaque.add(record)
      if (kind === keyKinds.upload)
        this.uploads.note(key, record, block.subarray(valueAt, valueAt + header.valueLength))
      records.setBlock(record, id, at)
      const [h0 = 0, h1 = 0, h2 = 0, h3 = 0] = lanes.subarray(lane, lane + 4)
      records.setHash(record, h0, h1, h2, h3)
    })
    blocks.loaded(block)
  }

  /**
   * Verifies the loaded documents against the metadata. `revision` is the machine's revision. Throws `StateDamaged`.
   */
  finish(metadata: DocumentsMetadata | undefined, layout: DocumentsLayout | undefined, revision: number): void {
    if (metadata === undefined || layout === undefined) {
      if (this.lastBlock !== 0) throw damaged('documents without metadata')
      return
    }
    const state = this.documents.open()
    const { blocks, history } = state
    const count = layout.nextBlock - layout.oldestBlock
    const isWhole = this.lastBlock === 0 ? count === 0 : blocks.oldest === layout.oldestBlock
    if (!isWhole || (count > 0 && this.lastBlock + 1 !== layout.nextBlock)) throw damaged('blocks are missing')
    blocks.oldest = layout.oldestBlock
    blocks.next = layout.nextBlock
    history.freedRevision = layout.freedRevision
    history.compactRevision = metadata.compactRevision
    this.fill(state, revision)
    if (state.index.size !== metadata.count) throw damaged(`${state.index.size} of ${metadata.count} documents`)
    if (state.historyCount !== layout.historyCount)
      throw damaged(`${state.historyCount} of ${layout.historyCount} events`)
    if (state.sum.some((lane, i) => lane !== metadata.recordSum[i])) throw damaged('documents have a wrong hash')
    state.chain.set(metadata.chain)
    this.documents.revisions = metadata.revisions
    this.documents.latestMs = metadata.latestMs
    this.documents.kept.marks = [...metadata.marks]
  }

  private recordOf(entry: KeyId, header: RecordHeader): RecordId {
    const { keys, records } = this.documents.open()
    const record = records.add(entry)
    records.setHeader(record, header)
    const newest = keys.record(entry)
    if (newest !== 0 && records.mod(newest) === header.mod) throw damaged('a change of a document is stored twice')
    if (newest === 0 || records.mod(newest) < header.mod) {
      keys.setRecord(entry, record)
      if (newest !== 0) this.others.push(newest)
    } else this.others.push(record)
    return record
  }

  private fill(state: State, revision: number): void {
    const { history, index, keys, records, blocks } = state
    const events: RecordId[] = []
    const keep = (record: RecordId): void => {
      if (records.mod(record) > revision) throw damaged('a document is newer than the metadata')
      if (records.mod(record) >= history.freedRevision) events.push(record)
      blocks.hold(record)
    }
    const retire = (record: RecordId): void => {
      if (records.mod(record) < history.freedRevision || !isWatchable(records, record)) return records.drop(record)
      if (records.kind(record) === recordKinds.put) records.retire(record, revision, true)
      state.historyCount++
      keep(record)
    }
    for (const record of this.others) retire(record)
    const bases: KeyId[] = []
    // Until now the index has every key that a block names. Only live bases stay.
    const entries: KeyId[] = []
    index.ascend('', undefined, (entry) => entries.push(entry) > 0)
    for (const entry of entries) {
      const record = keys.record(entry)
      if (!isEntryLive(records, entry, bases.at(-1))) {
        index.remove(entry)
        keys.setRecord(entry, 0)
        retire(record)
        continue
      }
      state.countCurrent(record, 1)
      keep(record)
      const kind = keyKindOf(keys.text(entry))
      if (kind === keyKinds.base) bases.push(entry)
      else if (kind === keyKinds.upload) {
        index.remove(entry)
        this.uploads.add(entry)
      } else this.moveToTail(state, bases.at(-1) as KeyId, entry)
    }
    for (const record of bases.map((base) => keys.record(base)))
      if (this.opaque.has(record)) this.documents.opaque.add(records.create(record))
    this.uploads.finish()
    history.load(events)
    this.documents.resumed(bases)
  }

  private moveToTail({ index, keys }: State, base: KeyId, entry: KeyId): void {
    index.remove(entry)
    const tail = this.documents.tailOf(keys.text(base))
    if (keyKindOf(keys.text(entry)) === keyKinds.hold) tail.hold = entry
    else tail.updates.push(entry)
  }
}

/** Whether the newest record of a key is live. `base` is the last live base before it in key order. */
function isEntryLive(records: Records, entry: KeyId, base: KeyId | undefined): boolean {
  const { keys } = records
  const key = keys.text(entry)
  const hasBase = base !== undefined && keys.text(base) === baseKeyOf(key)
  return isLive(key, headerOf(records, keys.record(entry)), hasBase ? headerOf(records, keys.record(base)) : undefined)
}

function headerOf(records: Records, record: RecordId): StoredHeader {
  return {
    kind: records.kind(record),
    until: records.until(record),
    create: records.create(record),
    mod: records.mod(record),
    version: records.version(record),
  }
}
