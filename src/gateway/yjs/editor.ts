/**
 * One connection. Its messages are handled in order, and one append is under way at a time. An editor keeps all that it has typed, so
 * whatever can't be written now is dropped, and asked for later.
 */
import type { WebSocket } from 'ws'
import * as Y from 'yjs'
import { NitroError, asNitroError, isNitroError, utf8 } from '../../../base/index.ts'
import type { ErrorCode } from '../../../base/index.ts'
import { documentLimits } from '../../../execution/format/document-codec.ts'
import { decodeMessage, encodeCursors, encodeMessage } from './messages.ts'
import type { Message } from './messages.ts'
import type { Room } from './room.ts'
import { checkUpdate, continues } from './updates.ts'

/** After 4400 to 4499 y-websocket does not connect again by itself. All other errors are 1013, "try again later". */
const closeCodes: Partial<Record<ErrorCode, number>> = {
  MalformedFrame: 1007,
  InvalidArgument: 4400,
  KeyTooLarge: 4400,
  UnsupportedFormat: 4400,
  ProtocolMismatch: 4400,
  UserEmpty: 4401,
  UserNotFound: 4401,
  InvalidAuthToken: 4401,
  AuthOldRevision: 4401,
  PermissionDenied: 4403,
  DocumentGone: 4410,
}
/** So much may wait before the socket is read no more. */
const waitingBytesMax = 64 << 10
/** The time of `Y.mergeUpdates` grows with the square of their number. */
const joinedMax = 64
const silentTicksMax = 12
const noLogin = "log in with protocols: ['Bearer', token]; guests need a user public and a gateway with an identity"

export function closeWith(socket: WebSocket, error: unknown): void {
  const { code, message } = asNitroError(error)
  const reason = `${code}: ${code === 'UserEmpty' ? noLogin : message}`
  const status = closeCodes[code] ?? 1013
  if (status >= 4400) socket.send(encodeMessage('denial', utf8(reason)))
  socket.close(status, reason.replaceAll(/[^ -~]/g, '?').slice(0, 123))
  socket.resume()
}

export class Editor {
  private readonly socket: WebSocket
  private readonly room: Room
  private readonly unsentBytesMax: number
  private waiting: Message[] = []
  private waitingBytes = 0
  private isWorking = false
  private isAsked = false
  /** What it sends before its first answer was sent before it got any cursor. */
  private hasAnswered = false
  /** After a refusal updates are dropped. If there were any, the next tick asks for them. */
  private writes: 'taken' | 'refused' | 'dropped' = 'taken'
  private silentTicks = 0
  private isOver = false

  constructor(socket: WebSocket, room: Room, unsentBytesMax: number) {
    this.socket = socket
    this.room = room
    this.unsentBytesMax = unsentBytesMax
    socket.pause()
    socket.on('ping', () => socket.bufferedAmount > unsentBytesMax && socket.terminate())
    socket.on('pong', () => (this.silentTicks = 0)).on('close', () => void this.work())
  }

  /** The login may read the document. */
  begin(): void {
    this.socket.on('message', (bytes: Buffer, isBinary) => this.receive(bytes, isBinary)).resume()
    this.ask()
    this.send(this.room.copy.cursors.all())
  }

  private ask(): void {
    if (!this.isAsked) this.send(encodeMessage('ask', Y.encodeStateVector(this.room.copy.doc)))
    this.isAsked = true
  }

  private receive(bytes: Uint8Array, isBinary: boolean): void {
    if (this.isOver) return
    try {
      const message = decodeMessage(isBinary ? bytes : new Uint8Array())
      // Yjs would read beyond the end of a view, where the bytes of others are.
      const own = 'bytes' in message ? { ...message, bytes: new Uint8Array(message.bytes) } : message
      if (own.type === 'ask') Y.decodeStateVector(own.bytes)
      else if ('bytes' in own) checkUpdate(own.bytes)
      this.waiting.push(own)
    } catch {
      return this.end(new NitroError('MalformedFrame', 'this is no sound message of y-websocket'))
    }
    if ((this.waitingBytes += bytes.length) > waitingBytesMax) this.socket.pause()
    void this.work()
  }

  /** What an editor has sent is written even if it has left meanwhile. */
  private async work(): Promise<void> {
    if (this.isWorking) return
    this.isWorking = true
    for (let message = this.waiting.shift(); message !== undefined; message = this.waiting.shift()) {
      await this.handle(message).catch((error: unknown) => this.refuse(error))
      // A few bytes can cost a pass over the whole document, so others get their turn.
      if (message.type !== 'cursors' && this.waiting.length > 0)
        await new Promise<void>((resolve) => this.room.house.scheduler.endOfTurn(resolve))
    }
    this.isWorking = false
    this.waitingBytes = 0
    if (this.socket.readyState === this.socket.CLOSED) this.leave()
    else if (this.socket.isPaused) this.socket.resume()
  }

  private async handle(message: Message): Promise<void> {
    const { copy } = this.room
    if (message.type === 'question') return this.send(copy.cursors.all())
    if (message.type === 'cursors') {
      if (await copy.cursors.show(this, message.cursors, this.hasAnswered)) return
      return this.send(encodeMessage('denial', utf8('LimitExceeded: an awareness state has at most 8 KiB')))
    }
    if (message.type === 'ask')
      return this.send(encodeMessage('answer', Y.encodeStateAsUpdate(copy.doc, message.bytes)))
    let update: Uint8Array | undefined
    if (message.type === 'answer' && this.isAsked) {
      this.isAsked = false
      this.hasAnswered = true
      this.writes = 'taken'
      update = copy.newIn(message.bytes)
    } else if (this.writes === 'taken') {
      update = this.withWaiting(message.bytes)
      if (!continues(copy.doc, update)) return this.ask()
      if (copy.sizeBytes + update.length > documentLimits.baseBytes) update = copy.newIn(update)
    } else this.writes = 'dropped'
    if (update !== undefined) await this.room.append(update)
  }

  private withWaiting(first: Uint8Array): Uint8Array {
    const updates = [first]
    for (let [next] = this.waiting; next?.type === 'update' && updates.length < joinedMax; [next] = this.waiting) {
      updates.push(next.bytes)
      this.waiting.shift()
    }
    return Y.mergeUpdates(updates)
  }

  /** Who may not write goes on reading. */
  private refuse(error: unknown): void {
    if (!isNitroError(error) || !['PermissionDenied', 'LimitExceeded'].includes(error.code)) return this.end(error)
    this.writes = 'refused'
    this.send(encodeMessage('denial', utf8(`${error.code}: the edit is not saved: ${error.message}`)))
  }

  send(message: Uint8Array): void {
    if (this.socket.bufferedAmount <= this.unsentBytesMax) return this.socket.send(message)
    this.socket.terminate()
    this.waiting = this.waiting.filter(({ type }) => type !== 'ask')
  }

  tick(): void {
    if (this.writes === 'dropped') this.ask()
    if (++this.silentTicks > silentTicksMax) this.socket.terminate()
    if (this.silentTicks % 3 !== 0) return
    // Pages do not see pings, and y-websocket leaves after 30 s without a message.
    this.send(encodeCursors([]))
    this.socket.ping()
  }

  end(error: unknown): void {
    closeWith(this.socket, error)
    this.leave()
  }

  private leave(): void {
    this.isOver = true
    this.waiting = []
    this.room.leave(this)
  }
}
