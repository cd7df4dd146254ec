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
import type { KeyEntry } from '../keys/key-index.ts'
import { LoadedKeys, setHeader } from '../keys/loaded-keys.ts'
import { damaged, recordHeaderBytes } from '../keys/record.ts'
import type { RecordHeader } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import type { State } from '../keys/state.ts'
import { isWatchable, valueBytes } from './documents.ts'
import type { Documents } from './documents.ts'
import { baseKeyOf, isLive, keyKindOf, keyKinds } from './liveness.ts'
import type { StoredHeader } from './liveness.ts'
import type { DocumentsLayout, DocumentsMetadata } from './metadata.ts'

export class DocumentLoader {
  private readonly documents: Documents
  private keys = new LoadedKeys()
  /** Records that are not the newest of their keys. */
  private readonly others: RecordId[] = []
  /** The records of all Yjs bases (kind 2), including dead ones. */
  private readonly opaque = new Set<RecordId>()
  private lastBlock = 0

  constructor(documents: Documents) {
    this.documents = documents
  }

  /** Loads a block. Blocks must arrive in id order. Throws `StateDamaged` or `UnsupportedFormat`. */
  load(id: number, block: Uint8Array): void {
    const { blocks, records } = this.documents.open()
    if (this.lastBlock === 0) blocks.oldest = id
    else if (id !== this.lastBlock + 1) throw damaged(`block ${id} after block ${this.lastBlock}`)
    this.lastBlock = id
    blocks.loaded(block)
    readBlock(id, block, (at, header, lanes, lane) => {
      const keyAt = at + recordHeaderBytes
      const valueAt = keyAt + header.keyLength
      const entry = this.keys.entry(block, keyAt, valueAt)
      const record = this.recordOf(entry, header)
      const isBase = records.kind(record) === recordKinds.put && keyKindOf(entry.key) === keyKinds.base
      if (isBase && block[valueAt + 1] === documentKinds.yjs) this.opaque.add(record)
      records.setBlock(record, id, at)
      const [h0 = 0, h1 = 0, h2 = 0, h3 = 0] = lanes.subarray(lane, lane + 4)
      records.setHash(record, h0, h1, h2, h3)
    })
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
    if (history.count !== layout.historyCount) throw damaged(`${history.count} of ${layout.historyCount} events`)
    if (state.sum.some((lane, i) => lane !== metadata.recordSum[i])) throw damaged('documents have a wrong hash')
    state.chain.set(metadata.chain)
    this.documents.revisions = metadata.revisions
    this.documents.latestMs = metadata.latestMs
    this.documents.kept.marks = [...metadata.marks]
  }

  private recordOf(entry: KeyEntry, header: RecordHeader): RecordId {
    const { records } = this.documents.open()
    const record = records.add(entry)
    setHeader(records, record, header)
    const newest = entry.record
    if (newest !== 0 && records.mod(newest) === header.mod) throw damaged('a change of a document is stored twice')
    if (newest === 0 || records.mod(newest) < header.mod) {
      entry.record = record
      if (newest !== 0) this.others.push(newest)
    } else this.others.push(record)
    return record
  }

  private fill(state: State, revision: number): void {
    const { history, records, blocks } = state
    const events: RecordId[] = []
    const keep = (record: RecordId): void => {
      if (records.mod(record) > revision) throw damaged('a document is newer than the metadata')
      if (records.mod(record) >= history.freedRevision) events.push(record)
      blocks.hold(record)
    }
    const retire = (record: RecordId): void => {
      if (records.mod(record) < history.freedRevision || !isWatchable(records, record)) return records.drop(record)
      if (records.kind(record) === recordKinds.put) records.retire(record, revision, true)
      history.count++
      keep(record)
    }
    for (const record of this.others) retire(record)
    const bases: KeyEntry[] = []
    const { entries } = this.keys
    entries.sort((a, b) => (a.key < b.key ? -1 : 1))
    for (const entry of entries) {
      const { record } = entry
      if (!isEntryLive(records, entry, bases.at(-1))) {
        entry.record = 0
        retire(record)
        continue
      }
      state.countCurrent(record, 1)
      keep(record)
      if (keyKindOf(entry.key) === keyKinds.base) bases.push(entry)
      else this.addToTail(records, bases.at(-1) as KeyEntry, entry)
    }
    this.keys = new LoadedKeys()
    state.index.fill(bases)
    for (const { record } of bases) if (this.opaque.has(record)) this.documents.opaque.add(records.create(record))
    history.load(events)
    this.documents.resumed(bases)
  }

  private addToTail(records: Records, base: KeyEntry, entry: KeyEntry): void {
    const tail = this.documents.tailOf(base.key)
    if (keyKindOf(entry.key) === keyKinds.hold) tail.hold = entry
    else {
      tail.updates.push(entry)
      tail.bytes += valueBytes(records, entry)
    }
  }
}

/** Whether the newest record of a key is live. `base` is the last live base before it in key order. */
function isEntryLive(records: Records, { key, record }: KeyEntry, base: KeyEntry | undefined): boolean {
  return isLive(
    key,
    headerOf(records, record),
    base?.key === baseKeyOf(key) ? headerOf(records, base.record) : undefined,
  )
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
