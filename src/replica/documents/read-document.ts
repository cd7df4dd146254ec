/**
 * Reads a document's base and updates from the state machine for folding (compaction). The read is spread over several
 * turns, so that a large document does not block the event loop.
 */
import { latin1 } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { documentKinds, isInParts } from '../../../execution/index.ts'
import type {
  FoldArgs,
  PartsReference,
  Stored,
  StoredBase,
  StoredUpdates,
  UnfoldedDocument,
} from '../../../execution/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import type { FoldSource } from '../ports/folding.ts'

/** The documents of one machine. */
export interface MachineDocuments {
  readonly revision: number
  /** How many documents there are. */
  readonly count: number
  /** The setting `documentBytes`; undefined until the machine takes large documents. */
  readonly documentBytes: number | undefined
  readonly retention?: FoldSource['retention']
  /** All documents with updates or a hold. */
  unfolded(): Iterable<UnfoldedDocument>
  /** Finds an unfolded document by its name as latin1. */
  find(name: string): UnfoldedDocument | undefined
  /** The revision of a document's latest fold or of its hold; 0 if there is no such document. */
  versionOf(name: string): number
  /** The base of a document. Throws `StateDamaged`, here and below. */
  base(name: string): StoredBase | undefined
  /** The updates of a document after a revision, as far as they fit into a number of bytes. */
  updates(name: string, after: number, bytesMax: number): StoredUpdates | undefined
  /** The bytes of an upload from an offset on, at least one part; undefined if the upload is gone. */
  parts(name: string, upload: number, offset: number, bytesMax: number): Uint8Array | undefined
  /** The new base that a member has uploaded completely. On Raft `maker` is 0. */
  uploadedFold(name: string, maker: number): PartsReference | undefined
  /** How many parts a member's pending upload has. */
  partsUploadedBy(maker: number): number
}

export interface WholeDocument extends FoldSource {
  readonly created: number
  /** The base has everything up to this revision. */
  readonly after: number
  /** The updates reach up to this revision. */
  readonly upTo: number
}

/** How many bytes are read in one turn. */
const turnBytes = 256 << 10

/**
 * Reads a document with its updates up to a revision. Undefined if there is none, if it is of another kind, or if it was replaced or
 * folded meanwhile.
 */
export async function readWholeDocument(
  documents: () => MachineDocuments | undefined,
  scheduler: Scheduler,
  name: string,
  upTo: number,
): Promise<WholeDocument | undefined> {
  const first = documents()?.base(name)
  if (first === undefined || first.kind !== documentKinds.nitro) return undefined
  const { created, upTo: after } = first
  const base = await readStored(documents, scheduler, name, first.document)
  if (base === undefined) return undefined
  const retention = retentionFor(documents(), base.length)
  const updates: Uint8Array[] = []
  for (let last = after; ;) {
    await nextTurn(scheduler)
    const next = documents()?.updates(name, last, turnBytes)
    if (next?.created !== created || next.upTo !== after) return undefined
    for (const { revision, update } of next.updates) {
      if (revision > upTo) return { created, after, base, updates, retention, upTo: last }
      const bytes = isInParts(update) ? await readStored(documents, scheduler, name, update) : update
      if (bytes === undefined) return undefined
      updates.push(bytes)
      last = revision
    }
    if (!next.more) return { created, after, base, updates, retention, upTo: last }
  }
}

/** A document that is nearly full keeps no order of insertions, which would take room from its content. */
function retentionFor(documents: MachineDocuments | undefined, baseBytes: number): FoldSource['retention'] {
  const { retention, documentBytes = Infinity } = documents ?? {}
  return retention !== undefined && baseBytes > 0.75 * documentBytes ? { ...retention, orderBytesMax: 0 } : retention
}

/** The new base that a fold carries, or that `maker` has uploaded for it. Undefined if there is no such upload. */
export async function readNewBase(
  documents: () => MachineDocuments | undefined,
  scheduler: Scheduler,
  { key, document, upload }: Pick<FoldArgs, 'key' | 'document' | 'upload'>,
  maker: number,
): Promise<Uint8Array | undefined> {
  if (upload === undefined) return document
  const uploaded = documents()?.uploadedFold(latin1(key), maker)
  return uploaded?.upload === upload ? readStored(documents, scheduler, latin1(key), uploaded) : undefined
}

/** The bytes of a base or an update. Undefined if its parts are gone. */
async function readStored(
  documents: () => MachineDocuments | undefined,
  scheduler: Scheduler,
  name: string,
  stored: Stored,
): Promise<Uint8Array | undefined> {
  if (!isInParts(stored)) return stored
  const whole = new Uint8Array(stored.totalBytes)
  for (let offset = 0; offset < whole.length;) {
    await nextTurn(scheduler)
    const bytes = documents()?.parts(name, stored.upload, offset, turnBytes)
    if (bytes === undefined || bytes.length === 0) return undefined
    whole.set(bytes, offset)
    offset += bytes.length
  }
  return whole
}
