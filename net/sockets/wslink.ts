/**
 * A link over one WebSocket. {@link PlainFrames} takes most frames out of the socket; `ws` reads the others and does the closing
 * handshake. {@link Outbox} writes the frames.
 */
import type { Socket } from 'node:net'
import type { RawData, WebSocket } from 'ws'
import { NitroError, text } from '../../base/index.ts'
import { closeError, ownCloseCode, reasonOf, tooLarge } from '../link/close-reasons.ts'
import { Outbox } from './outbox.ts'
import type { Passed } from '../link/proxied-link.ts'
import type { Provisional } from '../link/transport.ts'
import { PlainFrames } from './plain-frames.ts'
import { SocketLink } from './socket-link.ts'
import type { WsLinkOptions } from './wslink-options.ts'

export class WsLink extends SocketLink {
  readonly page: string | undefined
  readonly passed: Passed | undefined
  readonly provisional: Provisional | undefined
  private readonly ws: WebSocket

  constructor(ws: WebSocket, socket: Socket, options: WsLinkOptions) {
    super(socket, new Outbox(options.arena, options.masked), options)
    this.ws = ws
    this.page = options.page
    this.passed = options.passed
    this.provisional = options.provisional
    const { maxFrameBytes: maxBytes } = options.limits
    new PlainFrames(socket, { masked: !options.masked, maxBytes, deliver: this.receive })
    ws.on('message', this.receiveOther)
    ws.on('error', (error) => this.fail(toNitroError(error)))
    ws.on('close', (code, reason) => this.fail(closeError(code, text(reason))))
    ws.pause()
  }

  protected isOpen(): boolean {
    return this.ws.readyState === this.ws.OPEN
  }

  protected read(isOn: boolean): void {
    if (isOn) this.ws.resume()
    else this.ws.pause()
  }

  protected ping(): void {
    this.ws.ping()
  }

  protected part(error: NitroError | undefined): void {
    if (error === undefined) this.ws.close(1000)
    else this.ws.close(ownCloseCode, reasonOf(error))
  }

  protected break(): void {
    this.ws.terminate()
  }

  private readonly receive = (frame: Uint8Array): void => {
    if (!this.closed) this.inbox.push(frame)
  }

  /** Takes a message that `ws` has read. */
  private readonly receiveOther = (data: RawData, isBinary: boolean): void => {
    if (this.closed) return
    if (!isBinary) return this.close(new NitroError('MalformedFrame', 'a text frame on a binary link'))
    // Not the Buffer itself: its `slice` does not copy, and a receiver of a Uint8Array relies on a copy.
    const { buffer, byteOffset, length } = data as Buffer
    this.inbox.push(new Uint8Array(buffer, byteOffset, length))
  }
}

/** Makes a NitroError of an error from `ws` or the socket. */
function toNitroError(error: Error): NitroError {
  const code = 'code' in error ? String(error.code) : ''
  if (code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return tooLarge('a frame above the limit was received')
  if (code.startsWith('WS_ERR_')) {
    return new NitroError('MalformedFrame', `malformed WebSocket frame: ${error.message}`, {
      cause: error,
    })
  }
  return new NitroError('ConnectionClosed', `the connection failed: ${error.message}`, {
    cause: error,
  })
}
