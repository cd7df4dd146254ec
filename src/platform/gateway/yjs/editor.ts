/**
 * One editor of one document, in either protocol. Its messages are handled in order, with at most one append in flight.
 * An editor keeps all its own edits, so an update that cannot be written now is dropped and requested again later.
 */
import { NitroError, asNitroError, isNitroError } from '../../../../base/index.ts'
import type { ErrorCode } from '../../../../base/index.ts'
import { nextTurn } from '../../../waiting/index.ts'
import { isRefusal } from './closing.ts'
import type { Connection } from './connection.ts'
import type { GatewayContext } from './context.ts'
import type { Copy } from './copy.ts'
import { DeletedContent } from './deleted-content.ts'
import { encodeMessage } from './messages.ts'
import type { Cursor, Message } from './messages.ts'
import type { Room } from './room.ts'
import { onlyDeletes } from './updates.ts'

/** The most updates in one append. The time of `Y.mergeUpdates` grows with the square of their number. */
const mergedUpdatesMax = 64
/** After these errors an editor goes on reading. */
const editRefusals: ReadonlySet<ErrorCode> = new Set(['PermissionDenied', 'LimitExceeded', 'NoSpace'])
/** The pause between two attempts to store edits in a full cluster. Each has the editor send all of them again. */
const ticksPerRetry = 4

/** How a protocol reaches one editor. */
export interface Link {
  /** Called before the first message, when the editor is known to have the permission to read. */
  open?(room: Room): Promise<void>
  send(message: Uint8Array): void
  /** Reports a refusal after which the editor goes on. */
  deny(error: NitroError): void
  /** Reports that the log has everything that the editor had when it sent the message with this number. */
  saved?(number: number): void
  end(error: unknown): void
}

/** A message, its number on the connection, and the size of its frame. */
export interface Received {
  readonly message: Message
  readonly number: number
  readonly sizeBytes: number
}

export class Editor {
  private readonly context: GatewayContext
  private readonly connection: Connection
  private readonly link: Link
  private readonly room: Room
  private readonly deleted: DeletedContent
  private queue: Received[] = []
  private state: 'waiting' | 'begun' | 'left' = 'waiting'
  private isDraining = false
  /** Whether the editor sends nothing more. */
  private isFinishing = false
  /** Whether the editor has been asked for what the copy lacks, and has not answered yet. */
  private awaitsAnswer = false
  /** Messages that precede the editor's first answer were sent before it received any cursor. */
  private hasAnswered = false
  /** The state vector of a request that waits for the editor's answer. */
  private deferred: Uint8Array | undefined
  /** Whether the log has all that the editor had at its last handled message. */
  private isSaved = false
  /** After a write was refused, updates are dropped until the next answer. If any was dropped, the next tick asks for that answer. */
  private writes: 'accepted' | 'refused' | 'dropped' = 'accepted'
  /** The editor is told only once while its edits are refused for the same reason. */
  private refusal: ErrorCode | undefined
  /** The ticks since the editor was told of its refusal. */
  private refusedTicks = 0

  constructor(context: GatewayContext, connection: Connection, link: Link, room: Room) {
    this.context = context
    this.connection = connection
    this.link = link
    this.room = room
    this.deleted = new DeletedContent(room, this)
    connection.editors.add(this)
    room.enter(this)
  }

  get hasBegun(): boolean {
    return this.state === 'begun'
  }

  get copy(): Copy | undefined {
    return this.hasBegun ? this.room.copy : undefined
  }

  /** Starts to synchronize. The room calls this once it knows that its login may read the document. */
  begin(): void {
    this.open().catch((error: unknown) => this.end(error))
  }

  private async open(): Promise<void> {
    await this.link.open?.(this.room)
    if (this.state === 'left') return
    this.state = 'begun'
    this.connection.admit()
    this.ask()
    void this.drain()
  }

  /** Asks the editor for everything that the copy lacks. */
  private ask(): void {
    if (this.awaitsAnswer) return
    this.awaitsAnswer = true
    const { copy } = this.room
    copy.stateVector().then(
      (stateVector) => {
        this.send(encodeMessage('ask', stateVector))
        if (!this.hasAnswered) this.send(copy.cursors.all())
      },
      (error: unknown) => this.end(error),
    )
  }

  receive(received: Received): void {
    if (this.state === 'left') return
    this.queue.push(received)
    this.connection.countQueued(received.sizeBytes)
    void this.drain()
  }

  /** Lets the editor leave once all that it has sent is written. */
  finish(): void {
    this.isFinishing = true
    // Answers are costly, and would reach nobody.
    this.connection.answers.cancel(this)
    this.take(({ message }) => message.type !== 'update' && message.type !== 'answer')
    if (this.queue.length === 0 && !this.isDraining) this.leave()
  }

  /** Removes the chosen messages from the queue. */
  private take(isChosen: (received: Received, index: number) => boolean): Received[] {
    const taken = this.queue.filter(isChosen)
    this.queue = this.queue.filter((received, index) => !isChosen(received, index))
    this.connection.countQueued(-taken.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))
    return taken
  }

  private async drain(): Promise<void> {
    if (this.isDraining || !this.hasBegun) return
    this.isDraining = true
    for (let next = this.queue.shift(); next !== undefined; next = this.queue.shift()) {
      await this.handle(next).catch((error: unknown) => this.refuse(error))
      this.connection.countQueued(-next.sizeBytes)
      // A message of a few bytes can cost a pass over the whole document, so other editors get a turn in between.
      if (next.message.type !== 'cursors' && this.queue.length > 0) await nextTurn(this.context.scheduler)
    }
    this.isDraining = false
    if (this.isFinishing) this.leave()
  }

  private async handle({ message, number }: Received): Promise<void> {
    if (message.type === 'cursors') return this.showCursor(message.cursors)
    const throttled = this.connection.throttle()
    if (throttled !== undefined) await throttled
    if (!this.hasBegun) return
    const { copy } = this.room
    let last = number
    if (message.type === 'question') this.send(copy.cursors.all())
    else if (message.type === 'ask') await this.answer(message.bytes, message.clocks.keys())
    // An answer that nobody has asked for counts as an ordinary update.
    else if (message.type === 'answer' && this.awaitsAnswer) await this.storeAnswer(message.bytes)
    else {
      const following = this.takeFollowingUpdates()
      last = following.at(-1)?.number ?? number
      await this.storeUpdates([message.bytes, ...following.flatMap(({ message }) => bytesOf(message))])
    }
    if (this.isSaved) this.link.saved?.(last)
  }

  private async answer(stateVector: Uint8Array, writers: Iterable<number>): Promise<void> {
    const known = [...writers]
    await this.deleted.check(known)
    // A state vector says nothing of deletions. The editor's answer has them, so a slow link is spared those.
    const isSlow = this.connection.long.overdueBytes !== undefined
    if (isSlow && this.awaitsAnswer && known.length > 0) this.deferred = stateVector
    else await this.sendMissing(stateVector)
  }

  private async sendMissing(stateVector: Uint8Array, theirs?: Uint8Array): Promise<void> {
    this.deferred = undefined
    if (this.isFinishing || !this.hasBegun) return
    await this.connection.answers.add(this, async () => {
      const parts = await this.room.copy.missing(stateVector, theirs)
      const warning = this.connection.long.warningFor(parts)
      if (warning !== undefined) {
        this.report('link', warning)
        this.link.deny(warning)
      }
      // With the answer, a provider reports that it is in sync.
      for (const part of parts) this.send(encodeMessage(part === parts.at(-1) ? 'answer' : 'update', part))
    })
  }

  private async showCursor(cursors: readonly Cursor[]): Promise<void> {
    const fits = await this.room.copy.cursors.show(this, cursors, this.hasAnswered)
    if (!fits) this.link.deny(new NitroError('LimitExceeded', 'an awareness state has at most 8 KiB'))
  }

  private async storeAnswer(answer: Uint8Array): Promise<void> {
    if (this.deferred !== undefined) await this.sendMissing(this.deferred, answer)
    this.awaitsAnswer = false
    this.hasAnswered = true
    this.writes = 'accepted'
    await this.deleted.store({ updates: [answer], isAnswer: true })
    this.isSaved = true
    this.refusal = undefined
  }

  private async storeUpdates(updates: readonly Uint8Array[]): Promise<void> {
    if (this.writes !== 'accepted') return this.drop(updates)
    try {
      if ((await this.deleted.store({ updates, isAnswer: false })) !== 'gap') return
      this.isSaved = false
      this.ask()
    } catch (error) {
      if (!isNitroError(error, 'NoSpace')) throw error
      this.refuse(error)
      await this.drop(updates)
    }
  }

  /**
   * In a full cluster, edits that only delete are stored ahead of the refused ones, to make room for them. An edit that
   * also inserts is never split, because its old content would be lost if the new one did not follow.
   */
  private async drop(updates: readonly Uint8Array[]): Promise<void> {
    this.writes = 'dropped'
    const deletions = this.refusal === 'NoSpace' ? updates.filter(onlyDeletes) : []
    if (deletions.length > 0) await this.room.storeDeletions(deletions)
  }

  /** Takes the updates at the head of the queue, so that they are appended together. The cursors between them stay. */
  private takeFollowingUpdates(): Received[] {
    let count = 1
    const end = this.queue.findIndex(({ message: { type } }) =>
      type === 'update' ? ++count > mergedUpdatesMax : type !== 'cursors',
    )
    if (count === 1) return []
    return this.take(({ message }, index) => message.type === 'update' && (end < 0 || index < end))
  }

  /** An editor whose write is not allowed or has no room goes on reading. Any other error ends it. */
  private refuse(error: unknown): void {
    if (!isNitroError(error) || !editRefusals.has(error.code)) return this.end(error)
    this.writes = 'refused'
    this.isSaved = false
    if (this.refusal === error.code) return
    this.refusal = error.code
    this.refusedTicks = 0
    this.context.metrics.add('nitrostate_yjs_edits_refused_total')
    this.report('edit', error)
    this.link.deny(new NitroError(error.code, `the edit is not saved: ${error.message}`))
  }

  private report(kind: 'edit' | 'editor' | 'link', { code, message }: NitroError): void {
    const { name, user } = this.room
    this.context.refusals.report(kind, { document: name, user, code, reason: message })
  }

  /** Until the editor begins it needs nothing, because it then gets the whole document and all cursors. */
  send(message: Uint8Array): void {
    if (this.hasBegun && !this.isFinishing) this.link.send(message)
  }

  /** The gateway calls this every few seconds. */
  tick(): void {
    // A full cluster can get room without any edit of this editor.
    const isRetryDue = this.refusal === 'NoSpace' && ++this.refusedTicks % ticksPerRetry === 0
    if (this.writes === 'dropped' || isRetryDue) this.ask()
  }

  end(error: unknown): void {
    if (this.state === 'left') return
    this.context.metrics.add('nitrostate_yjs_editors_closed_total')
    const cause = asNitroError(error)
    if (isRefusal(cause)) this.report('editor', cause)
    this.link.end(error)
    this.leave()
  }

  private leave(): void {
    if (this.state === 'left') return
    this.state = 'left'
    this.take(() => true)
    this.connection.answers.cancel(this)
    this.connection.editors.delete(this)
    this.room.leave(this)
  }
}

function bytesOf(message: Message): Uint8Array[] {
  return 'bytes' in message ? [message.bytes] : []
}
