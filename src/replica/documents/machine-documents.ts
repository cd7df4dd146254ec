/**
 * Adapts the documents in the state machine to the read interfaces that folding (compaction) and document watches use.
 */
import { flagNumbers } from '../../../base/index.ts'
import type { NitroError } from '../../../base/index.ts'
import {
  baseKey,
  documentLimits,
  inPartsError,
  inPartsVersion,
  isComplete,
  largeDocumentsFlag,
  storedBaseOf,
  storedUpdatesOf,
  unfoldedDocument,
  unfoldedDocuments,
} from '../../../execution/index.ts'
import type {
  EventView,
  Machine,
  PartsReference,
  StoredBase,
  StoredUpdates,
  UnfoldedDocument,
} from '../../../execution/index.ts'
import type { EventSource, WatchSpec } from '../watch/types.ts'
import type { MachineDocuments } from './read-document.ts'

const dayMs = 86_400_000
/** An earlier writer takes about six bytes, so they fill at most a fifth of a document. */
const documentBytesPerWriter = 32
/** The room for the order of recent insertions. A fold must not grow a document beyond `foldedBytesMax`. */
const orderRoom = { share: 1 / 32, bytesMax: 1 << 20 }

/** One adapter is cached per machine, because watches ask for it constantly. */
const adapters = new WeakMap<Machine, DocumentsAdapter>()

export function documentsOf(machine: Machine | undefined): DocumentsAdapter | undefined {
  if (machine === undefined) return undefined
  const known = adapters.get(machine) ?? new DocumentsAdapter(machine)
  adapters.set(machine, known)
  return known
}

class DocumentsAdapter implements MachineDocuments, EventSource {
  private readonly machine: Machine

  constructor(machine: Machine) {
    this.machine = machine
  }

  get revision(): number {
    return this.machine.revision
  }

  get count(): number {
    return this.machine.documents.count
  }

  get documentBytes(): number | undefined {
    const { activation, settings } = this.machine
    return activation.flagOn(largeDocumentsFlag) ? settings.values.documentBytes : undefined
  }

  get retention(): MachineDocuments['retention'] {
    const { activation, wallTime } = this.machine
    if (!activation.flagOn(flagNumbers.rebasedChanges)) return undefined
    const documentBytes = this.documentBytes ?? documentLimits.baseBytes
    const writersMax = Math.floor(documentBytes / documentBytesPerWriter)
    const orderBytesMax = Math.min(orderRoom.bytesMax, Math.floor(documentBytes * orderRoom.share))
    return { day: Math.floor(wallTime / dayMs), writersMax, orderBytesMax }
  }

  get compactRevision(): number {
    return this.machine.documentCompactRevision
  }

  get damage(): Machine['damage'] {
    return this.machine.damage
  }

  visitEvents(fromRevision: number, visit: (event: EventView) => boolean): void {
    this.machine.visitEvents(fromRevision, visit, 'documents')
  }

  /** See `documentWatchFilters`. */
  refusalOf({ version }: EventView, { previous }: WatchSpec): NitroError | undefined {
    return version > inPartsVersion && !previous ? inPartsError() : undefined
  }

  unfolded(): Iterable<UnfoldedDocument> {
    return unfoldedDocuments(this.machine.documents)
  }

  find(name: string): UnfoldedDocument | undefined {
    return unfoldedDocument(this.machine.documents, name)
  }

  versionOf(name: string): number {
    return this.machine.documents.versionOf(name)
  }

  base(name: string): StoredBase | undefined {
    return storedBaseOf(this.machine.documents, name)
  }

  updates(name: string, after: number, bytesMax: number): StoredUpdates | undefined {
    return storedUpdatesOf(this.machine.documents, name, after, bytesMax)
  }

  parts(name: string, id: number, offset: number, bytesMax: number): Uint8Array | undefined {
    const { uploads } = this.machine.documents
    const upload = uploads.find(baseKey(name), id)
    return upload && uploads.read(upload, offset, bytesMax)
  }

  partsUploadedBy(maker: number): number {
    return this.machine.documents.uploads.ofMaker(maker)?.parts.length ?? 0
  }

  uploadedFold(name: string, maker: number): PartsReference | undefined {
    const upload = this.machine.documents.uploads.ofMaker(maker)
    if (upload?.key !== baseKey(name) || !isComplete(upload)) return undefined
    return { upload: upload.upload, totalBytes: upload.totalBytes }
  }
}
