/**
 * Adapts the documents in the state machine to the read interfaces that folding (compaction) and document watches use.
 */
import { baseOf, unfoldedDocument, unfoldedDocuments, updatesOf } from '../../../execution/index.ts'
import type { EventView, Machine, ReadBase, ReadUpdates, UnfoldedDocument } from '../../../execution/index.ts'
import type { EventSource } from '../watch/types.ts'
import type { MachineDocuments } from './read-document.ts'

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

  get compactRevision(): number {
    return this.machine.documentCompactRevision
  }

  get damage(): Machine['damage'] {
    return this.machine.damage
  }

  visitEvents(fromRevision: number, visit: (event: EventView) => boolean): void {
    this.machine.visitEvents(fromRevision, visit, 'documents')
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

  base(name: string): ReadBase | undefined {
    return baseOf(this.machine.documents, name)
  }

  updates(name: string, after: number, bytesMax: number): ReadUpdates | undefined {
    return updatesOf(this.machine.documents, name, after, bytesMax)
  }
}
