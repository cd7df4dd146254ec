/** A read-only view of a document's committed state at one revision, as `read()` returns it. */
import type { Doc } from '../../crdt/index.ts'
import type { DocumentReading } from '../api/index.ts'
import { ProxiedValues } from './value-proxies.ts'

export class CommittedView extends ProxiedValues implements DocumentReading {
  readonly key: string
  readonly createRevision: number
  readonly revision: number
  protected readonly present: Doc

  constructor(key: string, createRevision: number, revision: number, doc: Doc) {
    super()
    this.key = key
    this.createRevision = createRevision
    this.revision = revision
    this.present = doc
    doc.core.frozen = true
  }
}
