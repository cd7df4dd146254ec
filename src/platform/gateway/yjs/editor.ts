/**
 * One editor's WebSocket connection to the Yjs gateway. Its messages are handled in order, with at most one append in
 * flight. An editor keeps all its own edits, so an update that cannot be written now is dropped and requested again
 * later.
 */
import type { WebSocket } from 'ws'
import * as Y from 'yjs'
import { NitroError, isNitroError } from '../../../../base/index.ts'
import { documentLimits } from '../../../../execution/format/document-codec.ts'
import { closeWith } from './closing.ts'
import type { GatewayContext } from './context.ts'
import { decodeMessage, encodeCursors, encodeDenial, encodeMessage } from './messages.ts'
import type { Cursor, Message } from './messages.ts'
import type { Room } from './room.ts'
import { checkUpdate, continues } from './updates.ts'

/** When more than this has been queued, the socket is paused until the queue is empty. */
const queuedBytesMax = 64 << 10
/** The most updates in one append. The time of `Y.mergeUpdates` grows with the square of their number. */
const mergedUpdatesMax = 64
/** An editor is disconnected after this many ticks without a pong. */
const silentTicksMax = 12
const ticksPerPing = 3

export class Editor {
  private readonly context: GatewayContext
  private readonly socket: WebSocket
  private readonly room: Room
  /** Messages that have been checked but not handled yet. */
  private queue: Message[] = []
  /** The bytes received since the queue was last empty. */
  private queuedBytes = 0
  private isDraining = false
  /** Whether the editor has been asked for what the copy lacks, and has not answered yet. */
  private awaitsAnswer = false
  /** Messages that precede the editor's first answer were sent before it received any cursor. */
  private hasAnswered = false
  /** After a write was refused, updates are dropped until the next answer. If any was dropped, the next tick asks for that answer. */
  private writes: 'accepted' | 'refused' | 'dropped' = 'accepted'
  private silentTicks = 0
  private hasLeft = false

  /** The socket stays paused until {@link begin}. */
  constructor(context: GatewayContext, socket: WebSocket, room: Room) {
    this.context = context
    this.socket = socket
    this.room = room
    socket.pause()
    socket.on('ping', () => {
      // `ws` answers each ping by itself, even if the editor reads nothing.
      if (this.isTooFarBehind) socket.terminate()
    })
    socket.on('pong', () => {
      this.silentTicks = 0
    })
    socket.on('close', () => void this.drain())
  }

  private get isTooFarBehind(): boolean {
    return this.socket.bufferedAmount > this.context.limits.unsentBytesMax
  }

  /** Starts to synchronize. The room calls this once it knows that its login may read the document. */
  begin(): void {
    this.socket.on('message', (bytes: Buffer, isBinary) => this.receive(bytes, isBinary))
    this.socket.resume()
    this.ask()
    this.send(this.room.copy.cursors.all())
  }

  /** Asks the editor for everything that the copy lacks. */
  private ask(): void {
    if (this.awaitsAnswer) return
    this.send(encodeMessage('ask', Y.encodeStateVector(this.room.copy.doc)))
    this.awaitsAnswer = true
  }

  private receive(bytes: Uint8Array, isBinary: boolean): void {
    if (this.hasLeft) return
    const message = isBinary ? checkedMessage(bytes) : undefined
    if (message === undefined) {
      this.end(new NitroError('MalformedFrame', 'this is not a valid y-websocket message'))
      return
    }
    this.queue.push(message)
    this.queuedBytes += bytes.length
    if (this.queuedBytes > queuedBytesMax) this.socket.pause()
    void this.drain()
  }

  /** Handles the queued messages. What an editor has sent is written even if its socket has closed meanwhile. */
  private async drain(): Promise<void> {
    if (this.isDraining) return
    this.isDraining = true
    while (this.queue.length > 0) {
      const message = this.queue.shift() as Message
      await this.handle(message).catch((error: unknown) => this.refuse(error))
      // A message of a few bytes can cost a pass over the whole document, so other editors get a turn in between.
      if (message.type !== 'cursors' && this.queue.length > 0) {
        await new Promise<void>((resolve) => this.context.scheduler.endOfTurn(resolve))
      }
    }
    this.isDraining = false
    this.queuedBytes = 0
    if (this.socket.readyState === this.socket.CLOSED) this.leave()
    else if (this.socket.isPaused) this.socket.resume()
  }

  private async handle(message: Message): Promise<void> {
    const { copy } = this.room
    switch (message.type) {
      case 'question':
        this.send(copy.cursors.all())
        break
      case 'cursors':
        await this.showCursor(message.cursors)
        break
      case 'ask':
        this.send(encodeMessage('answer', Y.encodeStateAsUpdate(copy.doc, message.bytes)))
        break
      case 'answer':
      case 'update': {
        // An answer that nobody has asked for counts as an ordinary update.
        const isAwaited = message.type === 'answer' && this.awaitsAnswer
        const update = isAwaited ? this.takeAnswer(message.bytes) : this.takeUpdate(message.bytes)
        if (update !== undefined) await this.room.append(update)
      }
    }
  }

  private async showCursor(cursors: readonly Cursor[]): Promise<void> {
    const fits = await this.room.copy.cursors.show(this, cursors, this.hasAnswered)
    if (!fits) this.send(encodeDenial('LimitExceeded: an awareness state has at most 8 KiB'))
  }

  /** Returns the update to append, if there is one. */
  private takeAnswer(answer: Uint8Array): Uint8Array | undefined {
    this.awaitsAnswer = false
    this.hasAnswered = true
    this.writes = 'accepted'
    return this.room.copy.newIn(answer)
  }

  /** Returns the update to append, if there is one. */
  private takeUpdate(first: Uint8Array): Uint8Array | undefined {
    if (this.writes !== 'accepted') {
      this.writes = 'dropped'
      return undefined
    }
    const { copy } = this.room
    const update = this.mergeWithQueued(first)
    if (!continues(copy.doc, update)) {
      this.ask()
      return undefined
    }
    // The copy's size is an estimate. Near the limit, a trial gives the exact size.
    const mayExceedLimit = copy.sizeBytes + update.length > documentLimits.baseBytes
    return mayExceedLimit ? copy.newIn(update) : update
  }

  /** Takes the updates at the head of the queue, so that they are appended together with `first`. */
  private mergeWithQueued(first: Uint8Array): Uint8Array {
    const updates = [first]
    while (updates.length < mergedUpdatesMax) {
      const next = this.queue[0]
      if (next?.type !== 'update') break
      updates.push(next.bytes)
      this.queue.shift()
    }
    return Y.mergeUpdates(updates)
  }

  /** An editor whose write is not allowed or too large goes on reading. Any other error ends the connection. */
  private refuse(error: unknown): void {
    if (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'LimitExceeded')) {
      this.writes = 'refused'
      this.send(encodeDenial(`${error.code}: the edit is not saved: ${error.message}`))
    } else {
      this.end(error)
    }
  }

  /** Sends a message, or disconnects an editor that does not read. */
  send(message: Uint8Array): void {
    if (this.isTooFarBehind) {
      this.socket.terminate()
      // Its updates are still written, but answers are costly and would reach nobody.
      this.queue = this.queue.filter(({ type }) => type !== 'ask')
    } else {
      this.socket.send(message)
    }
  }

  /** The gateway calls this every few seconds. */
  tick(): void {
    if (this.writes === 'dropped') this.ask()
    this.silentTicks++
    if (this.silentTicks > silentTicksMax) this.socket.terminate()
    if (this.silentTicks % ticksPerPing === 0) {
      // Web pages do not see pings, and y-websocket disconnects after 30 s without a message.
      this.send(encodeCursors([]))
      this.socket.ping()
    }
  }

  end(error: unknown): void {
    closeWith(this.socket, error)
    this.leave()
  }

  private leave(): void {
    this.hasLeft = true
    this.queue = []
    this.room.leave(this)
  }
}

/** Decodes a message, and checks its state vector or update. Returns undefined if the message is malformed. */
function checkedMessage(frame: Uint8Array): Message | undefined {
  try {
    const message = decodeMessage(frame)
    if (!('bytes' in message)) return message
    // The bytes are copied, because Yjs would read beyond the end of a view, into the data of other connections.
    const bytes = new Uint8Array(message.bytes)
    if (message.type === 'ask') Y.decodeStateVector(bytes)
    else checkUpdate(bytes)
    return { type: message.type, bytes }
  } catch {
    return undefined
  }
}
