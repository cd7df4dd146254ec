/** The editors of one document that have one login. A room reads and writes with that login, so the nodes decide what it may. */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { Logger, Scheduler } from '../../../base/index.ts'
import type { StoredUpdates, UpdateLog } from '../../api/index.ts'
import type { SharedClient } from '../../client/shared/shared-client.ts'
import { Copy } from './copy.ts'
import type { Editor } from './editor.ts'
import { encodeMessage } from './messages.ts'

/** What all rooms of a gateway share. */
export interface House {
  readonly cluster: SharedClient
  /** Then editors without a token are the user `public`. */
  readonly hasIdentity: boolean
  readonly copies: Map<string, Copy>
  readonly limits: { readonly documentsBytesMax: number }
  readonly logger: Logger
  readonly scheduler: Scheduler
}

export class Room {
  readonly editors = new Set<Editor>()
  /** These two are there when editors begin. */
  copy!: Copy
  private log!: UpdateLog
  readonly house: House
  private readonly name: string
  private readonly ended: (done: Promise<void>) => void
  private readonly ending = new AbortController()
  /** Editors get what is older from the copy. Undefined until the document was read. */
  private openedAt: number | undefined
  private hasWritten = false

  /** `ended` is called when the room takes no more editors; it needs its log until `done`. */
  constructor(house: House, name: string, log: Promise<UpdateLog>, ended: (done: Promise<void>) => void) {
    this.house = house
    this.name = name
    this.ended = ended
    log.then((one) => this.follow(one)).catch((error: unknown) => this.end(error))
  }

  private async follow(log: UpdateLog): Promise<never> {
    this.log = log
    await log.follow((news) => this.take(news), { signal: this.ending.signal })
    throw new NitroError('Unavailable', 'the connection to the cluster was closed')
  }

  private take(news: StoredUpdates): void {
    this.ending.signal.throwIfAborted()
    const parts = news.base === undefined ? news.updates : [news.base, ...news.updates]
    if (this.openedAt === undefined) this.copy = this.house.copies.get(this.name) ?? this.newCopy(news)
    this.copy.take(news.createRevision, parts, news.revision)
    if (this.openedAt === undefined) {
      this.openedAt = this.copy.revision
      this.copy.readers.add(this)
      for (const editor of this.editors) editor.begin()
    }
    for (const { revision, bytes } of parts) if (revision > this.openedAt) this.tell(encodeMessage('update', bytes))
  }

  tell(message: Uint8Array): void {
    for (const editor of this.editors) editor.send(message)
  }

  private newCopy(read: StoredUpdates): Copy {
    const { cluster, copies, limits } = this.house
    const bytes = [...copies.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    if (bytes >= limits.documentsBytesMax)
      throw new NitroError('Overloaded', `the open documents have ${bytes} bytes already`)
    const copy = new Copy(read, cluster.presence.bind(cluster, this.name))
    copies.set(this.name, copy)
    return copy
  }

  enter(editor: Editor): void {
    this.editors.add(editor)
    if (this.openedAt !== undefined) editor.begin()
  }

  leave(editor: Editor): void {
    this.editors.delete(editor)
    if (this.openedAt !== undefined) this.copy.cursors.leave(editor)
    if (this.editors.size === 0) this.end(undefined)
  }

  async append(update: Uint8Array): Promise<void> {
    await this.copy.append(this.log, update)
    this.hasWritten = true
    void this.fold('due')
  }

  private fold(when: 'now' | 'due'): Promise<void> {
    return this.copy.fold(this.log, when).catch((error: unknown) => {
      this.house.logger.warn({ document: this.name, reason: messageOf(error) }, 'a document could not be folded')
    })
  }

  /** Without an error all have left. Then writers fold, since nodes keep the index of unfolded updates in memory. */
  end(error: unknown): void {
    if (this.ending.signal.aborted) return
    this.ending.abort()
    if (this.openedAt !== undefined && this.copy.readers.delete(this) && this.copy.readers.size === 0) {
      this.house.copies.delete(this.name)
      this.copy.cursors.close()
    }
    for (const editor of this.editors) editor.end(error)
    this.ended(error === undefined && this.hasWritten ? this.fold('now') : Promise.resolve())
  }
}
