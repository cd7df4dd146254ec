/**
 * The `Y.Doc` of an open document, and all work on it. Arguments and results are plain data, because the content of a
 * large document lives in a worker thread.
 */
import * as Y from 'yjs'
import { NitroError } from '../../../../base/index.ts'
import type { StoredUpdates } from '../../../api/index.ts'
import { folded } from './folding.ts'
import { docOf, loadDocument } from './load.ts'
import { splitUpdate } from './split.ts'
import { checkUpdate, continues, deletionsIn, hasDeletedContent } from './updates.ts'

/** What an editor wants to have stored. */
export interface Offer {
  readonly updates: readonly Uint8Array[]
  /** An answer may repeat what the document has. Other updates must start exactly where it ends. */
  readonly isAnswer: boolean
}

export interface Review {
  /** The update to append, if anything is new. */
  readonly update?: Uint8Array | undefined
  /** Whether the offer does not start where the document ends, so that the editor must be asked for all that is missing. */
  readonly hasGap?: boolean
  /** The document's exact size without the update, if it was measured. */
  readonly sizeBytes?: number
}

export interface Sizes {
  /** An estimate on the high side. */
  readonly sizeBytes: number
  readonly limit: number
  /** Up to this size it is cheap to try an answer on a second `Y.Doc`. */
  readonly smallBytesMax: number
}

/** The most that the nodes count for a base beside its content. */
const baseHeaderBytes = 16

export class Content {
  private readonly gc: boolean
  private doc: Y.Doc

  constructor(gc: boolean) {
    this.gc = gc
    this.doc = new Y.Doc({ gc })
  }

  /** Throws `UnsupportedFormat`. */
  open(read: StoredUpdates): void {
    this.doc = loadDocument(read, this.gc).doc
  }

  /** Returns a base for all that was read. It does not use the open document, so that a mistake in that is never stored. */
  fold(read: StoredUpdates): Uint8Array {
    return folded(read, this.gc)
  }

  /** Applies updates of the log. If this throws, the content is broken. */
  apply(updates: readonly Uint8Array[]): void {
    for (const update of updates) {
      checkUpdate(update)
      Y.applyUpdate(this.doc, update)
    }
  }

  stateVector(): Uint8Array {
    return Y.encodeStateVector(this.doc)
  }

  /** Returns what an editor with this state vector lacks; without one, the whole document. */
  missing(stateVector?: Uint8Array): Uint8Array {
    return Y.encodeStateAsUpdate(this.doc, stateVector)
  }

  /** Returns what an editor lacks, as updates that it must get in this order. For `theirs` see `splitUpdate`. */
  missingInParts(stateVector: Uint8Array, partBytes: number, theirs?: Uint8Array): Uint8Array[] {
    return splitUpdate(this.missing(stateVector), partBytes, theirs && checkedAndMerged([theirs]))
  }

  /** Returns the writers whose insertions the updates have. Throws `MalformedFrame`. */
  writersIn(updates: readonly Uint8Array[]): number[] {
    return [...Y.parseUpdateMeta(checkedAndMerged(updates)).to.keys()]
  }

  /** Whether the document and `update` together exceed the limit, but the result is within it, or no larger than before. */
  fitsByDeleting(update: Uint8Array, limit: number): boolean {
    const before = this.missing()
    // If the nodes refuse an update for which there is room here, they have content that has not arrived yet.
    if (baseHeaderBytes + before.length + update.length <= limit) return false
    return tryOn(docOf([before], this.gc), update).bytesAfter <= Math.max(limit, before.length)
  }

  /** Returns what updates delete of the document's content, if that is anything. Throws `MalformedFrame`. */
  deletions(updates: readonly Uint8Array[]): Uint8Array | undefined {
    const deletions = deletionsIn(this.doc, checkedAndMerged(updates))
    return Y.snapshotContainsUpdate(Y.snapshot(this.doc), deletions) ? undefined : deletions
  }

  /** Returns a copy of `update` that leaves out what it both inserts and deletes. Undefined if there is no such content. */
  withoutDeletedContent(update: Uint8Array): Uint8Array | undefined {
    return hasDeletedContent(update) ? tryOn(docOf([this.missing()], true), update).newPart : undefined
  }

  /** Decides what of an offer enters the log. Throws `MalformedFrame`, `LimitExceeded`. */
  review({ updates, isAnswer }: Offer, sizes: Sizes): Review {
    const { sizeBytes, limit, smallBytesMax } = sizes
    const update = checkedAndMerged(updates)
    const mayExceedLimit = sizeBytes + update.length > limit
    if (isAnswer) {
      if (Y.snapshotContainsUpdate(Y.snapshot(this.doc), update)) return {}
      const needsTrial = mayExceedLimit || sizeBytes <= smallBytesMax || !continues(this.doc, update)
      return needsTrial ? this.trial(update, sizes) : { update }
    }
    if (!continues(this.doc, update)) return { hasGap: true }
    return mayExceedLimit ? this.trial(update, sizes) : { update }
  }

  /** Finds the part of an update that is new and that Yjs can apply, and the exact size of the result. */
  private trial(update: Uint8Array, sizes: Sizes): Review {
    const before = this.missing()
    const sizeBytes = before.length
    // A document that is above the limit already may still shrink.
    const bytesMax = Math.max(sizes.limit, sizeBytes)
    const { newPart, bytesAfter } = tryOn(docOf([before], this.gc), update)
    if (bytesAfter <= bytesMax) return { update: newPart, sizeBytes }
    if (!this.gc) {
      // An editor that keeps deleted content can take an oversized edit back only if that content is left out.
      const collected = tryOn(docOf([before], true), update).newPart
      if (sizeBytes + (collected?.length ?? 0) <= bytesMax) return { update: collected, sizeBytes }
    }
    throw tooLarge(bytesAfter, sizes, this.gc)
  }
}

function tooLarge(bytes: number, { limit }: Sizes, gc: boolean): NitroError {
  const remedy = gc ? 'undo the edit, delete other content' : 'undo the edit'
  const message = `the document would have ${bytes} bytes; the limit is ${limit}: ${remedy}, or raise the setting documentBytes`
  return new NitroError('LimitExceeded', message)
}

function checkedAndMerged(updates: readonly Uint8Array[]): Uint8Array {
  try {
    for (const update of updates) checkUpdate(update)
    return Y.mergeUpdates([...updates])
  } catch (cause) {
    throw new NitroError('MalformedFrame', 'this is not a valid update of Yjs', { cause })
  }
}

function tryOn(doc: Y.Doc, update: Uint8Array): { newPart: Uint8Array | undefined; bytesAfter: number } {
  let newPart: Uint8Array | undefined
  doc.once('update', (applied: Uint8Array) => {
    newPart = applied
  })
  try {
    Y.applyUpdate(doc, update)
  } catch (cause) {
    throw new NitroError('MalformedFrame', 'an update that does not fit the document', { cause })
  }
  return { newPart, bytesAfter: Y.encodeStateAsUpdate(doc).length }
}

export type Method = keyof Content

/** Calls a method by its name, as threads do. */
export function callContent<M extends Method>(
  content: Content,
  method: M,
  args: Parameters<Content[M]>,
): ReturnType<Content[M]> {
  return Reflect.apply(content[method], content, args) as ReturnType<Content[M]>
}
