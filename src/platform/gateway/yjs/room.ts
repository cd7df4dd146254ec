/**
 * A room of the Yjs gateway: the editors of one document that share a login. It reads and writes with that login, so
 * the nodes enforce the editors' permissions.
 */
import { NitroError, messageOf } from '../../../../base/index.ts'
import type { StoredUpdates, UpdateLog } from '../../../api/index.ts'
import type { GatewayContext } from './context.ts'
import { Copy } from './copy.ts'
import type { FoldTime, Reader } from './copy.ts'
import type { Editor } from './editor.ts'
import { encodeMessage } from './messages.ts'
import { partsOf } from './load.ts'

export class Room implements Reader {
  readonly editors = new Set<Editor>()
  /** `copy` and `log` are set before any editor begins. */
  copy!: Copy
  private log!: UpdateLog
  private readonly context: GatewayContext
  private readonly name: string
  private readonly onEnd: (done: Promise<void>) => void
  private readonly ending = new AbortController()
  /** The copy's revision when the room opened; undefined until then. Editors get updates up to it from the copy, later ones from the watch. */
  private openedAt: number | undefined
  private hasWritten = false

  /** `onEnd` is called when the room takes no more editors. The room needs its log until `done` resolves. */
  constructor(context: GatewayContext, name: string, log: Promise<UpdateLog>, onEnd: (done: Promise<void>) => void) {
    this.context = context
    this.name = name
    this.onEnd = onEnd
    log.then((opened) => this.follow(opened)).catch((error: unknown) => this.end(error))
  }

  private get isOpen(): boolean {
    return this.openedAt !== undefined
  }

  private async follow(log: UpdateLog): Promise<never> {
    this.log = log
    await log.follow((read) => this.take(read), { signal: this.ending.signal })
    throw new NitroError('Unavailable', 'the connection to the cluster was closed')
  }

  /** Handles what the watch delivers: first the whole document, and then its new updates. */
  private take(read: StoredUpdates): void {
    this.ending.signal.throwIfAborted()
    const parts = partsOf(read)
    if (!this.isOpen) this.copy = this.context.copies.get(this.name) ?? this.newCopy(read)
    this.copy.take(read.createRevision, parts, read.revision)
    if (this.openedAt === undefined) {
      this.openedAt = this.copy.revision
      this.copy.readers.add(this)
      for (const editor of this.editors) editor.begin()
    }
    for (const { revision, bytes } of parts) {
      if (revision > this.openedAt) this.broadcast(encodeMessage('update', bytes))
    }
  }

  /** Throws `Overloaded` if the open documents are too large already. */
  private newCopy(read: StoredUpdates): Copy {
    const { cluster, copies, limits, scheduler } = this.context
    let openBytes = 0
    for (const copy of copies.values()) openBytes += copy.sizeBytes
    if (openBytes >= limits.documentsBytesMax) {
      throw new NitroError('Overloaded', `the open documents have ${openBytes} bytes already`)
    }
    // The copy may outlive this room. A closure would keep the room in memory, and a bound function does not.
    const copy = new Copy(read, scheduler, cluster.presence.bind(cluster, this.name))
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

  async append(update: Uint8Array): Promise<void> {
    await this.copy.append(this.log, update)
    this.hasWritten = true
    void this.fold('ifDue')
  }

  private fold(when: FoldTime): Promise<void> {
    return this.copy.fold(this.log, when).catch((error: unknown) => {
      this.context.logger.warn({ document: this.name, reason: messageOf(error) }, 'a document could not be folded')
    })
  }

  /** `error` is undefined if the room ends because its last editor has left. */
  end(error: unknown): void {
    if (this.ending.signal.aborted) return
    this.ending.abort()
    if (this.isOpen) this.releaseCopy()
    for (const editor of this.editors) editor.end(error)
    // Nodes keep the index of unfolded updates in memory, so a room that has written folds them when it ends.
    const shouldFold = error === undefined && this.hasWritten
    this.onEnd(shouldFold ? this.fold('now') : Promise.resolve())
  }

  /** The last room of a document closes its copy. */
  private releaseCopy(): void {
    const { readers, cursors } = this.copy
    const wasReader = readers.delete(this)
    if (!wasReader || readers.size > 0) return
    this.context.copies.delete(this.name)
    cursors.close()
  }
}
