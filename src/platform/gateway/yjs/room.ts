/**
 * A room of the Yjs gateway: the editors of one document that share a login. It reads and writes with that login, so
 * the nodes enforce the editors' permissions.
 */
import { NitroError, emptyBytes, isNitroError, messageOf } from '../../../../base/index.ts'
import type { StoredUpdates } from '../../../api/index.ts'
import type { Offer } from './content.ts'
import type { GatewayContext } from './context.ts'
import { Copy } from './copy.ts'
import type { EditorLog, Outcome, Reader } from './copy.ts'
import type { Editor } from './editor.ts'
import type { FoldTime } from './folds.ts'
import { partsOf, sizeOf } from './load.ts'
import { encodeMessage } from './messages.ts'

/** What a room gets from its login. */
export interface Access {
  readonly log: EditorLog
  /** Empty while authentication is disabled. */
  readonly user: string
  /** Rejects if the credential is not valid any more. */
  readonly validate: () => Promise<void>
}

export class Room implements Reader {
  readonly editors = new Set<Editor>()
  readonly name: string
  /** `copy` and `access` are set before any editor begins. */
  copy!: Copy
  private access!: Access
  private readonly context: GatewayContext
  private readonly onEnd: (done: Promise<void>) => void
  private readonly ending = new AbortController()
  /** The copy's revision when the room joined it; undefined until then. Editors get updates up to it from the copy, later ones from the watch. */
  private joinedAt: number | undefined
  /** The writers of the deleted documents that had this name. */
  deletedWriters: ReadonlySet<number> = new Set()
  private isOpen = false
  private hasWritten = false

  /** `onEnd` is called when the room takes no more editors. The room needs its log until `done` resolves. */
  constructor(context: GatewayContext, name: string, access: Promise<Access>, onEnd: (done: Promise<void>) => void) {
    this.context = context
    this.name = name
    this.onEnd = onEnd
    access.then((granted) => this.follow(granted)).catch((error: unknown) => this.end(error))
  }

  /** Undefined until the login is accepted, and while authentication is disabled. */
  get user(): string | undefined {
    return this.access?.user || undefined
  }

  private async follow(access: Access): Promise<never> {
    this.access = access
    const { signal } = this.ending
    await access.log
      .follow(
        (read) => {
          signal.throwIfAborted()
          const taking = this.joinedAt === undefined ? this.open(read) : this.pass(read, this.joinedAt)
          taking.catch((error: unknown) => this.end(error))
        },
        { signal },
      )
      .catch(async (error: unknown) => {
        if (!isNitroError(error, 'AuthOldRevision')) throw error
        // An OIDC token may outlast the user's other tokens. Its editors must then connect again by themselves.
        await access.validate()
        throw new NitroError('Unavailable', 'the login was renewed')
      })
    throw new NitroError('Unavailable', 'the connection to the cluster was closed')
  }

  /** Handles the first delivery of the watch, which is the whole document. */
  private async open(read: StoredUpdates): Promise<void> {
    const copy = this.context.copies.get(this.name) ?? this.newCopy(read)
    this.copy = copy
    copy.readers.add(this)
    this.joinedAt = Math.max(copy.revision, read.revision)
    // They are read after the document, because a deletion from then on ends the room.
    const [deletedWriters] = await Promise.all([
      this.access.log.deletedWriters({ signal: this.ending.signal }),
      copy.opened,
      copy.take(read.createRevision, partsOf(read), read.revision),
    ])
    this.deletedWriters = new Set(deletedWriters)
    this.isOpen = true
    for (const editor of this.editors) editor.begin()
  }

  /** Passes new updates on, once the copy has found them intact. */
  private async pass(read: StoredUpdates, joinedAt: number): Promise<void> {
    const parts = partsOf(read)
    await this.copy.take(read.createRevision, parts, read.revision)
    for (const { revision, bytes } of parts) {
      if (revision > joinedAt) this.broadcast(encodeMessage('update', bytes))
    }
  }

  /** Throws `Overloaded` if the open documents are too large already. */
  private newCopy(read: StoredUpdates): Copy {
    const { copies, limits } = this.context
    const isLarge = sizeOf(read) > limits.smallBytesMax
    let openBytes = 0
    for (const copy of copies.values()) if (copy.isLarge === isLarge) openBytes += copy.sizeBytes
    if (openBytes >= (isLarge ? limits.largeDocumentsBytesMax : limits.documentsBytesMax)) {
      throw new NitroError('Overloaded', `the open documents have ${openBytes} bytes already`)
    }
    const copy = new Copy(this.context, this.name, read)
    copies.set(this.name, copy)
    return copy
  }

  broadcast(message: Uint8Array): void {
    for (const editor of this.editors) editor.send(message)
  }

  enter(editor: Editor): void {
    this.editors.add(editor)
    if (this.isOpen) editor.begin()
  }

  leave(editor: Editor): void {
    this.editors.delete(editor)
    if (this.isOpen) this.copy.cursors.leave(editor)
    if (this.editors.size === 0) this.end(undefined)
  }

  /** Asks the nodes with a fold that names no document. It can change nothing, and they check the permission first. */
  async mayWrite(): Promise<boolean> {
    const { log, user } = this.access
    if (user === '') return true
    const refusal = await log.fold({ createRevision: 0, revision: 0 }, emptyBytes).catch((error: unknown) => error)
    return !isNitroError(refusal, 'PermissionDenied')
  }

  async store(offer: Offer): Promise<Outcome> {
    return this.foldAfter(await this.copy.store(this.access.log, offer))
  }

  async storeDeletions(updates: readonly Uint8Array[]): Promise<void> {
    this.foldAfter(await this.copy.storeDeletions(this.access.log, updates))
  }

  private foldAfter(outcome: Outcome): Outcome {
    if (outcome === 'appended' || outcome === 'overfull') {
      this.hasWritten = true
      void this.fold(outcome === 'overfull' ? 'now' : 'ifDue')
    }
    return outcome
  }

  private fold(when: FoldTime): Promise<void> {
    const { logger, metrics } = this.context
    return this.copy.fold(this.access.log, when).catch((error: unknown) => {
      metrics.add('nitrostate_yjs_folds_failed_total')
      logger.warn({ document: this.name, reason: messageOf(error) }, 'a document could not be folded')
    })
  }

  /** `error` is undefined if the room ends because its last editor has left. */
  end(error: unknown): void {
    if (this.ending.signal.aborted) return
    this.ending.abort()
    if (this.joinedAt !== undefined) this.releaseCopy()
    for (const editor of this.editors) editor.end(error)
    // Nodes keep the index of unfolded updates in memory, so a room that has written folds them when it ends. A large
    // document is not written anew for each user who leaves.
    const shouldFold = error === undefined && this.hasWritten && (!this.copy.isLarge || this.copy.readers.size === 0)
    this.onEnd(shouldFold ? this.fold('now') : Promise.resolve())
  }

  /** The last room of a document closes its copy. */
  private releaseCopy(): void {
    const { copy } = this
    copy.readers.delete(this)
    if (copy.readers.size > 0) return
    this.context.copies.delete(this.name)
    copy.close()
  }
}
