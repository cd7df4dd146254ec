/**
 * Keeps one editor from bringing a deleted document back. Content of a single other writer may also be a template that
 * every page applies, and no byte tells the two apart. So that editor may stay, but nothing is stored until it edits.
 */
import * as Y from 'yjs'
import { NitroError } from '../../../../base/index.ts'
import { leastRandomWriter } from '../../../../execution/format/update-codec.ts'
import type { Offer } from './content.ts'
import type { Copy, Outcome } from './copy.ts'

interface GuardedRoom {
  readonly copy: Copy
  readonly deletedWriters: ReadonlySet<number>
  store(offer: Offer): Promise<Outcome>
}

export class DeletedContent {
  private readonly room: GuardedRoom
  private readonly editor: object
  /** The writer whose content is held back. */
  private held: number | undefined
  private hasEdited = false

  constructor(room: GuardedRoom, editor: object) {
    this.room = room
    this.editor = editor
  }

  /**
   * Returns the writer of a possible template among these, and throws `DocumentGone` for other deleted content. Writers that
   * the present document has do not count.
   */
  async check(writers: readonly number[]): Promise<number | undefined> {
    const { copy, deletedWriters } = this.room
    const deleted = writers.filter((writer) => deletedWriters.has(writer))
    if (deleted.length === 0) return undefined
    const present = Y.decodeStateVector(await copy.stateVector())
    if (deleted.every((writer) => present.has(writer))) return undefined
    const isAlone = deleted.length === 1 && present.size === 0 && writers.every((one) => one >= leastRandomWriter)
    if (!isAlone || deleted[0] === copy.cursors.clientOf(this.editor)) throw gone()
    return deleted[0]
  }

  /** Stores an offer in the room, unless it is held back. */
  async store(offer: Offer): Promise<Outcome> {
    const { room } = this
    if (room.deletedWriters.size === 0) return room.store(offer)
    const writers = await room.copy.writersIn(offer)
    const template = await this.check(writers)
    if (this.held !== undefined && !offer.isAnswer) {
      // A template does not grow.
      if (template !== undefined) throw gone()
      this.hasEdited = true
      return 'gap'
    }
    this.held = this.hasEdited || writers.length > 1 ? undefined : template
    return this.held === undefined ? room.store(offer) : 'known'
  }
}

function gone(): NitroError {
  return new NitroError('DocumentGone', 'this editor has content of a deleted document: begin with an empty Y.Doc')
}
