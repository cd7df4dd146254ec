/** Compacts a document as a fold does: the snapshot keeps what devices need to rebase their changes when they return. */
import type { Doc } from '../doc/doc.ts'
import type { VersionVector } from '../graph/graph.ts'
import { keepWriters } from './earlier-writers.ts'
import { keepOrder } from './kept-order.ts'

/** Beyond its limits the earliest entries are forgotten sooner, so that they cannot fill the document. */
export interface Retention {
  /** Today, in days since 1970. */
  readonly day: number
  readonly writersMax: number
  readonly orderBytesMax: number
}

/** The same as `Doc.settle`, but it keeps the counts of earlier writers and the order of recent insertions. */
export function settleRetaining(doc: Doc, stable: VersionVector, { day, writersMax, orderBytesMax }: Retention): void {
  doc['settleWith'](stable, (then) => {
    keepOrder(then, day, orderBytesMax)
    keepWriters(then, day, writersMax)
  })
}
