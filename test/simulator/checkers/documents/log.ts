/**
 * The reference model for the document checkers: every document in the log, with all updates ever merged and nothing
 * compacted. Checkers compare the documents of members, clients and devices with it. It reports no violations itself.
 */
import { fromLatin1, isNitroError, messageOf, text } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { Doc } from '../../../../crdt/index.ts'
import {
  decodeDocumentBase,
  documentKinds,
  inPartsVersion,
  readDocumentKey,
  updatesOf,
} from '../../../../execution/index.ts'
import type { EventView, Machine } from '../../../../execution/index.ts'
import type { Picture } from '../checker.ts'

/** One document, from its creation to its deletion. */
export interface LoggedDocument {
  readonly name: string
  /** The revision at which it was created. */
  readonly created: number
  /** The merge of all its updates. */
  readonly doc: Doc
  readonly updates: { readonly revision: number; readonly update: Uint8Array }[]
  /** The revision of its newest base, as far as checkers have seen it. */
  foldedAt: number
}

/** Gets changes in the order of the log. */
export interface DocumentListener {
  /** An update was committed and merged into the document. `problem` is the reason if it could not be applied. */
  merged?(document: LoggedDocument, revision: number, problem: string | undefined): void
  /** An entry has been applied. `live` has all existing documents. */
  settled?(machine: Machine, live: Iterable<LoggedDocument>): void
}

export class DocumentLog implements Picture {
  /** Whether the model is complete. It becomes false permanently when a part of the log is missed. */
  whole = true
  /** The existing documents, by name. */
  readonly live: Map<string, LoggedDocument> = new Map()
  /** All documents, including deleted ones, by create revision. */
  readonly all: Map<number, LoggedDocument> = new Map()
  private readonly listeners: DocumentListener[] = []
  private revision = 0

  /** Adds a listener, which gets every later change. Returns it. */
  add<T extends DocumentListener>(one: T): T {
    this.listeners.push(one)
    return one
  }

  loaded(_node: string, machine: Machine): void {
    if (machine.revision > this.revision && hasDocuments(machine)) this.whole = false
  }

  applied(_node: string, _entry: Entry, machine: Machine): void {
    const from = this.revision + 1
    if (!this.whole || machine.revision < from) return
    this.revision = machine.revision
    if (!hasDocuments(machine)) return
    if (machine.documentCompactRevision > from) {
      this.whole = false
      return
    }
    machine.visitEvents(
      from,
      (event) => {
        this.change(event, machine)
        return true
      },
      'documents',
    )
    for (const each of this.listeners) each.settled?.(machine, this.live.values())
  }

  private change(event: EventView, machine: Machine): void {
    const { revision, kind } = event
    const record = readDocumentKey(event.key)
    if (record === undefined || record.kind === 'hold') return
    const name = text(fromLatin1(record.name))
    if (record.kind === 'base') {
      this.live.delete(name)
      if (kind !== 'delete' && event.value()[1] !== documentKinds.yjs) this.begin(name, revision)
      return
    }
    const document = this.live.get(name)
    if (document === undefined || kind === 'delete') return
    const update = event.version > inPartsVersion ? longUpdate(machine, record.name, revision) : event.value().slice()
    if (update === undefined) {
      this.whole = false
      return
    }
    const problem = merge(document.doc, update)
    document.updates.push({ revision, update })
    for (const each of this.listeners) each.merged?.(document, revision, problem)
  }

  private begin(name: string, created: number): void {
    const document = { name, created, doc: new Doc({ replica: 0 }), updates: [], foldedAt: created }
    this.live.set(name, document)
    this.all.set(created, document)
  }
}

/** Undefined if the update was deleted in the same entry, or its parts are on a damaged disk. */
function longUpdate({ documents }: Machine, name: string, revision: number): Uint8Array | undefined {
  const [found] = unlessDamaged(() => updatesOf(documents, name, revision - 1, 0))?.updates ?? []
  return found?.revision === revision ? found.update : undefined
}

/** A member finds damage of its disk by itself. */
function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isNitroError(error, 'StateDamaged')) return undefined
    throw error
  }
}

/** Applies an update. Returns the reason if that fails. */
function merge(doc: Doc, update: Uint8Array): string | undefined {
  try {
    doc.apply(update)
  } catch (error) {
    return messageOf(error)
  }
  return doc.pending > 0 ? 'it builds on what the log does not have' : undefined
}

/** The state machines of older releases have no documents. */
function hasDocuments(machine: Machine): boolean {
  return (machine as Partial<Machine>).documents?.state !== undefined
}

type DocumentSpace = ReturnType<Machine['documents']['open']>

/** The record of a document's base. In the machines of release 0.2.0, which mixed simulations run, a key is an object. */
export function recordOfBase(
  state: DocumentSpace,
  base: ReturnType<DocumentSpace['newKey']> | { readonly record: number },
): number {
  return typeof base === 'number' ? state.keys.record(base) : base.record
}

/** The bytes of a base that the latest entry wrote. Undefined if its parts, which are older, are on a damaged disk. */
export function newBaseOf({ documents }: Machine, base: ReturnType<DocumentSpace['newKey']>): Uint8Array | undefined {
  const state = documents.state as DocumentSpace
  const upload = (documents as Partial<Machine['documents']>).uploads?.of(base)
  if (upload === undefined) return decodeDocumentBase(state.valueOf(recordOfBase(state, base))).document
  return unlessDamaged(() => documents.bytesOf(upload))
}
