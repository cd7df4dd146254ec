/** The gateway's one copy of a document. It holds only what is in the log, so whatever is made from it may be shown. */
import * as Y from 'yjs'
import { NitroError, isNitroError } from '../../../base/index.ts'
import { documentLimits } from '../../../execution/format/document-codec.ts'
import type { OpenPresence, StoredUpdate, StoredUpdates, UpdateLog } from '../../api/index.ts'
import { Cursors } from './cursors.ts'
import { checkUpdate, docOf, folded, open } from './updates.ts'

/** A quarter of what the log takes between two folds. */
const dueUpdates = 1024
const dueBytes = 32 << 10

export class Copy {
  readonly doc: Y.Doc
  readonly cursors: Cursors
  readonly readers = new Set<{ tell(message: Uint8Array): void; end(error: unknown): void }>()
  /** All updates up to here are in the copy. */
  revision: number
  /** About the most that a base would take. */
  sizeBytes: number
  private createRevision: number
  /** Too high if another gateway has folded, of which nobody is told. */
  private tail: ReturnType<typeof tailOf>
  private folding: Promise<void> | undefined

  constructor(read: StoredUpdates, sit: () => Promise<OpenPresence>) {
    this.doc = open(read).doc
    this.revision = read.revision
    this.createRevision = read.createRevision
    this.tail = tailOf(read)
    this.sizeBytes = this.tail.baseBytes + this.tail.bytes
    this.cursors = new Cursors(sit, (message) => this.readers.forEach((reader) => reader.tell(message)))
  }

  /** Takes what any reader has got. If that fails, all readers end, and the copy with them. */
  take(createRevision: number, parts: readonly StoredUpdate[], upTo = 0): void {
    try {
      this.createRevision ||= createRevision
      if (createRevision !== this.createRevision && (createRevision !== 0 || upTo >= this.createRevision))
        throw new NitroError('DocumentGone', 'the document was deleted')
      for (const { revision, bytes } of parts) {
        if (revision <= this.revision) continue
        checkUpdate(bytes)
        Y.applyUpdate(this.doc, bytes)
        if (revision > upTo) continue
        this.tail.updates++
        this.tail.bytes += bytes.length
        this.sizeBytes += bytes.length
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

  /** Tries an update on a document of its own, and gives the part that is new and fits on. Throws `MalformedFrame`, `LimitExceeded`. */
  newIn(update: Uint8Array): Uint8Array | undefined {
    if (Y.snapshotContainsUpdate(Y.snapshot(this.doc), update)) return undefined
    const before = Y.encodeStateAsUpdate(this.doc)
    const trial = docOf([before])
    let news: Uint8Array | undefined
    trial.once('update', (made: Uint8Array) => (news = made))
    try {
      Y.applyUpdate(trial, update)
    } catch (cause) {
      throw new NitroError('MalformedFrame', 'an update that does not fit the document', { cause })
    }
    this.sizeBytes = before.length
    const [bytes, limit] = [Y.encodeStateAsUpdate(trial).length, documentLimits.baseBytes]
    if (bytes <= Math.max(limit, before.length)) return news
    throw new NitroError('LimitExceeded', `the document would have ${bytes} bytes; the limit is ${limit}`)
  }

  /** Resolves when the log and the copy have the update. */
  async append(log: UpdateLog, bytes: Uint8Array): Promise<void> {
    const append = (): ReturnType<UpdateLog['append']> => log.append(bytes, { createRevision: this.createRevision })
    const { createRevision, revision } = await append().catch((error: unknown) => {
      if (!isNitroError(error, 'Overloaded') || error.details['reason'] !== 'tail') throw error
      return this.fold(log, 'now').then(append)
    })
    this.take(createRevision, [{ revision, bytes }])
  }

  /** Folds what the log has, and not the copy, so that a mistake in the copy ends with it. */
  async fold(log: UpdateLog, when: 'now' | 'due'): Promise<void> {
    const isDue = ({ updates, bytes, baseBytes } = this.tail): boolean =>
      updates >= dueUpdates || bytes >= Math.max(dueBytes, baseBytes / 2)
    const run = async (): Promise<void> => {
      const read = await log.read()
      this.tail = tailOf(read)
      if (when === 'due' ? !isDue() : read.updates.length === 0) return
      this.tail = { ...this.tail, updates: 0, bytes: 0 }
      const base = folded(read)
      this.sizeBytes = this.tail.baseBytes = base.length
      await log.fold(read, base)
    }
    if (when === 'due' && (this.folding !== undefined || !isDue())) return
    while (this.folding !== undefined) await this.folding.catch(() => undefined)
    await (this.folding = run().finally(() => (this.folding = undefined)))
  }
}

function tailOf({ base, updates }: StoredUpdates): { baseBytes: number; updates: number; bytes: number } {
  const bytes = updates.reduce((sum, update) => sum + update.bytes.length, 0)
  return { baseBytes: base?.bytes.length ?? 0, updates: updates.length, bytes }
}
