/**
 * The Yjs gateway's single in-memory copy of a document. It holds only committed updates, so anything derived from it
 * may be sent to editors.
 */
import * as Y from 'yjs'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import type { Scheduler } from '../../../../base/index.ts'
import { documentLimits } from '../../../../execution/format/document-codec.ts'
import type { OpenPresence, StoredUpdate, StoredUpdates, UpdateLog } from '../../../api/index.ts'
import { Cursors } from './cursors.ts'
import { folded } from './folding.ts'
import { docOf, loadDocument } from './load.ts'
import { checkUpdate } from './updates.ts'

/** A fold (compaction) is due at a quarter of what the log accepts between two folds. */
const dueUpdates = 1024
const dueBytes = 32 << 10

export type FoldTime = 'now' | 'ifDue'

/** A room that uses the copy. */
export interface Reader {
  broadcast(message: Uint8Array): void
  end(error: unknown): void
}

/** The size of a document's base, and the number and size of the updates that were appended after it. */
interface Tail {
  baseBytes: number
  updates: number
  bytes: number
}

export class Copy {
  readonly doc: Y.Doc
  readonly cursors: Cursors
  readonly readers = new Set<Reader>()
  /** All updates up to this revision are in the copy. */
  revision: number
  /** An estimate, on the high side, of the size that a base of the document would have. */
  sizeBytes: number
  /** 0 until the document exists. */
  private createRevision: number
  /** Too large if another gateway has folded the document, because watches don't report folds. */
  private tail: Tail
  /** The fold in progress. */
  private folding: Promise<void> | undefined

  constructor(read: StoredUpdates, scheduler: Scheduler, openSeat: () => Promise<OpenPresence>) {
    this.doc = loadDocument(read).doc
    this.revision = read.revision
    this.createRevision = read.createRevision
    this.tail = tailOf(read)
    this.sizeBytes = this.tail.baseBytes + this.tail.bytes
    this.cursors = new Cursors(scheduler, openSeat, (message) => {
      for (const reader of this.readers) reader.broadcast(message)
    })
  }

  /**
   * Applies updates of the log. `upTo` is the revision up to which a watch has delivered everything, or 0 for an update that was just
   * appended. If this fails, all readers end, and the copy with them.
   */
  take(createRevision: number, parts: readonly StoredUpdate[], upTo = 0): void {
    try {
      this.checkSameDocument(createRevision, upTo)
      for (const part of parts) {
        if (part.revision > this.revision) this.apply(part, upTo)
      }
      this.revision = Math.max(this.revision, upTo)
    } catch (cause) {
      const error = isNitroError(cause, 'DocumentGone')
        ? cause
        : new NitroError('Unavailable', 'the log has a damaged update', { cause })
      for (const reader of this.readers) reader.end(error)
      throw error
    }
  }

  /** Throws `DocumentGone` if the document was deleted, even if another one has its name now. */
  private checkSameDocument(createRevision: number, upTo: number): void {
    if (this.createRevision === 0) this.createRevision = createRevision
    if (createRevision === this.createRevision) return
    const wasReadBeforeCreation = createRevision === 0 && upTo < this.createRevision
    if (!wasReadBeforeCreation) throw new NitroError('DocumentGone', 'the document was deleted')
  }

  private apply({ revision, bytes }: StoredUpdate, upTo: number): void {
    checkUpdate(bytes)
    Y.applyUpdate(this.doc, bytes)
    // An update that was just appended is counted later, when a watch delivers it.
    if (revision > upTo) return
    this.tail.updates++
    this.tail.bytes += bytes.length
    this.sizeBytes += bytes.length
  }

  /**
   * Tries an update on a second `Y.Doc`. Returns the part of it that is new and that Yjs could apply, or undefined if there is none.
   * Throws `MalformedFrame`, `LimitExceeded`.
   */
  newIn(update: Uint8Array): Uint8Array | undefined {
    if (Y.snapshotContainsUpdate(Y.snapshot(this.doc), update)) return undefined
    const before = Y.encodeStateAsUpdate(this.doc)
    const trial = docOf([before])
    let newPart: Uint8Array | undefined
    trial.once('update', (applied: Uint8Array) => {
      newPart = applied
    })
    try {
      Y.applyUpdate(trial, update)
    } catch (cause) {
      throw new NitroError('MalformedFrame', 'an update that does not fit the document', { cause })
    }
    this.sizeBytes = before.length
    const bytesAfter = Y.encodeStateAsUpdate(trial).length
    const limit = documentLimits.baseBytes
    // A document that is above the limit already may still shrink.
    if (bytesAfter > limit && bytesAfter > before.length) {
      throw new NitroError('LimitExceeded', `the document would have ${bytesAfter} bytes; the limit is ${limit}`)
    }
    return newPart
  }

  /** Resolves when the log and the copy have the update. If the log's tail is full, the document is folded first. */
  async append(log: UpdateLog, bytes: Uint8Array): Promise<void> {
    const append = (): ReturnType<UpdateLog['append']> => log.append(bytes, { createRevision: this.createRevision })
    const { createRevision, revision } = await append().catch((error: unknown) => {
      const isTailFull = isNitroError(error, 'Overloaded') && error.details['reason'] === 'tail'
      if (!isTailFull) throw error
      return this.fold(log, 'now').then(append)
    })
    this.take(createRevision, [{ revision, bytes }])
  }

  /** Replaces the log's updates by a new base. One fold runs at a time. */
  async fold(log: UpdateLog, when: FoldTime): Promise<void> {
    if (when === 'ifDue' && (this.folding !== undefined || !isFoldDue(this.tail))) return
    while (this.folding !== undefined) await this.folding.catch(() => undefined)
    this.folding = this.readAndFold(log, when).finally(() => {
      this.folding = undefined
    })
    await this.folding
  }

  /** Folds what the log has and not the copy, so that a mistake in the copy is never stored. */
  private async readAndFold(log: UpdateLog, when: FoldTime): Promise<void> {
    const read = await log.read()
    this.tail = tailOf(read)
    const isNeeded = when === 'ifDue' ? isFoldDue(this.tail) : read.updates.length > 0
    if (!isNeeded) return
    // The counts are reset first, so that a fold that fails is not repeated after every update.
    this.tail.updates = 0
    this.tail.bytes = 0
    const base = folded(read)
    this.tail.baseBytes = base.length
    this.sizeBytes = base.length
    await log.fold(read, base)
  }
}

function tailOf({ base, updates }: StoredUpdates): Tail {
  const bytes = updates.reduce((sum, update) => sum + update.bytes.length, 0)
  return { baseBytes: base?.bytes.length ?? 0, updates: updates.length, bytes }
}

function isFoldDue({ updates, bytes, baseBytes }: Tail): boolean {
  return updates >= dueUpdates || bytes >= Math.max(dueBytes, baseBytes / 2)
}
