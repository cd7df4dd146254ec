/**
 * One WebSocket of the Yjs gateway: which protocol it speaks, how fast it is read, and whether it is alive. Both
 * protocols share a port and any path, so the first message decides.
 */
import type { IncomingMessage } from 'node:http'
import { WebSocket } from 'ws'
import { NitroError } from '../../../../base/index.ts'
import { pause } from '../../../waiting/index.ts'
import { AnswerQueue } from './answer-queue.ts'
import { closeCodes, closingOf } from './closing.ts'
import type { Closing } from './closing.ts'
import type { GatewayContext } from './context.ts'
import type { Editor } from './editor.ts'
import { Hocuspocus } from './hocuspocus.ts'
import type { Logins } from './login.ts'
import { LongMessages } from './long-messages.ts'
import { hasPath } from './requests.ts'
import { YWebsocket } from './y-websocket.ts'

/** While more than this waits to be handled, the socket is not read. */
const queuedBytesMax = 64 << 10
/** No more than this is read until the cluster has let an editor of the connection in. */
const strangerBytesMax = 128 << 10
/** A connection is ended after this many ticks in which nothing arrived, or in which it had no editor. */
const silentTicksMax = 12
const ticksPerPing = 3
/** A client that has sent nothing after this many ticks is taken for one of y-websocket that waits to be asked. */
const firstMessageTicks = 2
/** The longest reason that fits a close frame (RFC 6455, section 5.5). */
const reasonBytesMax = 123
/** Longer messages are not copied to put a prefix before them. */
const copiedBytesMax = 16 << 10
/** Longer messages go through `LongMessages`. */
const shortBytesMax = 64 << 10

export interface Protocol {
  /** A message without effect. Web pages do not see pings, and providers disconnect after 30 s without a message. */
  readonly keepAlive: Uint8Array
  /** Throws, and changes nothing, if the frame is no message of this protocol. */
  receive(frame: Uint8Array): void
  /** Tells all editors why the connection is about to close. */
  deny(error: NitroError): void
  tick?(): void
}

/** After the code 1009, with which `ws` refuses a long message, y-websocket would send that message again without end. */
export class EditorSocket extends WebSocket {
  onTooLong: (() => void) | undefined

  override close(code?: number, reason?: string | Buffer): void {
    if (code === closeCodes.messageTooBig && this.onTooLong !== undefined) this.onTooLong()
    else super.close(code, reason)
  }
}

export class Connection {
  readonly editors = new Set<Editor>()
  readonly answers: AnswerQueue
  readonly long: LongMessages
  private readonly context: GatewayContext
  private readonly logins: Logins
  private readonly socket: EditorSocket
  /** Dropped with the first message, which frees its headers. */
  private request: IncomingMessage | undefined
  private protocol: Protocol | undefined
  private isAdmitted = false
  private isRefused = false
  private strangerBytes = 0
  private queuedBytes = 0
  private ticks = 0
  private silentTicks = 0
  private emptyTicks = 0
  /** The time up to which the connection has used its rate. */
  private usedMs = -Infinity

  constructor(context: GatewayContext, logins: Logins, socket: EditorSocket, request: IncomingMessage) {
    this.context = context
    this.logins = logins
    this.socket = socket
    this.request = request
    this.answers = new AnswerQueue(request.socket)
    this.long = new LongMessages(context, socket, request)
    socket.onTooLong = () => this.refuseLongMessage()
    // After a malformed frame, `ws` closes the WebSocket by itself.
    socket.on('error', () => undefined)
    socket.on('message', (frame: Buffer, isBinary) => this.receive(frame, isBinary))
    socket.on('close', () => this.finishEditors())
    socket.on('ping', () => {
      // `ws` answers each ping by itself, even if the editor reads nothing.
      if (this.isTooFarBehind) this.terminate()
    })
    // A long message can take minutes, and no pong overtakes it. So any bytes count as a sign of life.
    request.socket.on('data', ({ length }: Buffer) => {
      this.silentTicks = 0
      if (this.isAdmitted) return
      this.strangerBytes += length
      this.pauseOrResume()
    })
  }

  private receive(frame: Uint8Array, isBinary: boolean): void {
    if (this.isRefused) return
    const { request, protocol } = this
    this.request = undefined
    const isValid = isBinary && (request === undefined ? accepts(protocol, frame) : this.receiveFirst(request, frame))
    if (isValid) return
    const error = new NitroError('MalformedFrame', 'this is not a valid message of y-websocket or Hocuspocus')
    this.close(closingOf(error, ''))
  }

  private receiveFirst(request: IncomingMessage, frame: Uint8Array): boolean {
    const { context, logins } = this
    this.protocol ??= new YWebsocket(context, logins, this, request)
    if (accepts(this.protocol, frame)) return true
    this.finishEditors()
    this.protocol = new Hocuspocus(context, logins, this)
    return accepts(this.protocol, frame)
  }

  /** Notes that the cluster has let an editor of this connection in. */
  admit(): void {
    this.isAdmitted = true
    this.pauseOrResume()
  }

  /** Adds to the size of the messages that wait, or subtracts from it. */
  countQueued(bytes: number): void {
    this.queuedBytes += bytes
    this.pauseOrResume()
  }

  private get isBlockedStranger(): boolean {
    return !this.isAdmitted && this.strangerBytes > strangerBytesMax
  }

  private pauseOrResume(): void {
    const { socket } = this
    const isFull = this.queuedBytes > queuedBytesMax || this.isBlockedStranger
    if (isFull && !socket.isPaused) socket.pause()
    else if (!isFull && socket.isPaused) socket.resume()
  }

  /** Counts a piece of work against the rate. If it has to wait, returns a promise that resolves at its turn. */
  throttle(): Promise<void> | undefined {
    const { editorRate, clock, metrics, scheduler } = this.context
    if (editorRate === undefined) return undefined
    const nowMs = clock.monotonicMs()
    this.usedMs = Math.max(this.usedMs, nowMs - editorRate.burst * editorRate.intervalMs) + editorRate.intervalMs
    const waitMs = Math.round(this.usedMs - nowMs)
    if (waitMs <= 0) return undefined
    metrics.add('nitrostate_yjs_messages_delayed_total')
    return pause(scheduler, waitMs)
  }

  /** Counts work that has begun already. The socket is not read until the rate would have allowed it. */
  charge(): void {
    const throttled = this.throttle()
    if (throttled === undefined) return
    this.countQueued(queuedBytesMax + 1)
    void throttled.then(() => this.countQueued(-queuedBytesMax - 1))
  }

  private get isTooFarBehind(): boolean {
    let unsentBytes = this.socket.bufferedAmount - this.context.limits.unsentBytesMax
    if (unsentBytes <= 0) return false
    // A document counts once, however often the connection has opened it.
    const copies = new Set([...this.editors].map((editor) => editor.copy))
    for (const copy of copies) unsentBytes -= copy?.sizeBytes ?? 0
    return unsentBytes > 0
  }

  /** Sends a message, or disconnects a client that does not read. */
  send(message: Uint8Array, prefix?: Uint8Array): void {
    const { socket } = this
    if (socket.readyState !== socket.OPEN) return
    if (this.isTooFarBehind) return this.terminate()
    if (prefix !== undefined && message.length <= copiedBytesMax) return socket.send(Buffer.concat([prefix, message]))
    if (prefix !== undefined) socket.send(prefix, { fin: false })
    if (message.length > shortBytesMax) this.long.send(message)
    else socket.send(message)
  }

  /** The gateway calls this every few seconds. */
  tick(): void {
    const { context, logins, request } = this
    this.ticks++
    this.long.tick()
    if (this.ticks === firstMessageTicks && request !== undefined && hasPath(request)) {
      const protocol = new YWebsocket(context, logins, this, request)
      this.protocol = protocol
      protocol.enter()
    }
    for (const editor of this.editors) editor.tick()
    this.protocol?.tick?.()
    // While messages wait, the socket is not read, and silence means nothing.
    if (this.queuedBytes <= queuedBytesMax) this.silentTicks++
    this.emptyTicks = this.editors.size === 0 ? this.emptyTicks + 1 : 0
    // The token of Hocuspocus may be stuck behind a long update. On a new connection it comes first.
    const isStuck = this.isBlockedStranger && this.emptyTicks >= firstMessageTicks
    if (this.silentTicks > silentTicksMax || isStuck) this.terminate()
    else if (this.emptyTicks > silentTicksMax) {
      this.close({ code: closeCodes.tryAgainLater, reason: 'no document is open; Hocuspocus opens one with a token' })
    } else if (this.ticks % ticksPerPing === 0) {
      if (this.protocol !== undefined) this.send(this.protocol.keepAlive)
      this.long.ping()
    }
  }

  private refuseLongMessage(): void {
    const { limits, metrics, refusals } = this.context
    const message = `the edit is not saved: a message has at most ${limits.messageBytesMax} bytes`
    metrics.add('nitrostate_yjs_edits_refused_total')
    refusals.report('edit', { code: 'LimitExceeded', reason: message })
    this.protocol?.deny(new NitroError('LimitExceeded', message))
    this.close({ code: closeCodes.tooLarge, reason: `LimitExceeded: ${message}` })
  }

  /** Closes the connection, and ignores what still arrives. */
  close({ code, reason }: Closing): void {
    this.isRefused = true
    this.socket.close(code, reason.replaceAll(/[^ -~]/g, '?').slice(0, reasonBytesMax))
    this.finishEditors()
  }

  private terminate(): void {
    this.socket.terminate()
    this.finishEditors()
  }

  /** What editors have sent is written even if their socket has closed meanwhile. */
  private finishEditors(): void {
    for (const editor of this.editors) editor.finish()
  }
}

function accepts(protocol: Protocol | undefined, frame: Uint8Array): boolean {
  try {
    protocol?.receive(frame)
    return true
  } catch {
    return false
  }
}
