/**
 * A link over a raw TCP socket, without WebSocket framing. Each frame is preceded by a 32-bit little-endian word: the
 * kind in the lowest two bits, the length in the rest.
 */
import type { Socket } from 'node:net'
import { NitroError, text } from '../../base/index.ts'
import { type Arena, Outbox } from './outbox.ts'
import { reasonOf, parseReason, tooLarge } from '../link/close-reasons.ts'
import { SocketLink } from './socket-link.ts'
import type { WsLinkOptions } from './wslink-options.ts'

/** `close` has the reason as text, or nothing after an orderly end. `ping` and `pong` are empty. */
export const wordKinds = { frame: 0, ping: 1, pong: 2, close: 3 } as const
export const wordBytes = 4
/** The maximum length of a close reason. */
export const reasonBytesMax = 1024
/** When closing, the socket is destroyed if the peer reads nothing for this long. */
const lingerMs = 1_000

/** Encodes a ping, pong or close. */
export function controlWord(kind: number, content = ''): Buffer {
  const bytes = Buffer.from(content)
  const word = Buffer.alloc(wordBytes)
  word.writeUInt32LE(bytes.length * 4 + kind)
  return Buffer.concat([word, bytes])
}

class WordOutbox extends Outbox {
  constructor(arena: Arena) {
    super(arena, false)
  }

  protected override header(length: number): void {
    this.open(wordBytes)
    this.block.writeUInt32LE(length * 4 + wordKinds.frame, this.end)
    this.commit(wordBytes)
    this.bytes += wordBytes
  }
}

export class TcpLink extends SocketLink {
  /** Pieces of a frame that is not complete. */
  private pieces: Buffer[] = []
  private pieceBytes = 0
  /** The number of buffered bytes needed before parsing can continue. */
  private needed = wordBytes

  constructor(socket: Socket, options: Omit<WsLinkOptions, 'masked'>) {
    super(socket, new WordOutbox(options.arena), options)
    socket.pause()
    socket.on('data', this.readBytes)
    socket.on('error', (cause) => this.fail(broken(`the connection failed: ${cause.message}`, cause)))
    socket.on('close', () => this.fail(broken('the connection broke')))
  }

  protected isOpen(): boolean {
    return this.socket.writable
  }

  protected read(isOn: boolean): void {
    if (isOn) this.socket.resume()
    else this.socket.pause()
  }

  protected ping(): void {
    this.socket.write(controlWord(wordKinds.ping))
  }

  protected part(error: NitroError | undefined): void {
    const { socket } = this
    if (socket.writable) socket.end(controlWord(wordKinds.close, error === undefined ? '' : reasonOf(error)))
    this.awaitEnd()
  }

  protected break(): void {
    this.socket.destroy()
  }

  /** Keeps the closing socket open for as long as the peer keeps reading the pending data. */
  private awaitEnd(): void {
    const left = this.socket.writableLength
    const timer = this.scheduler.after(lingerMs, () => {
      if (this.socket.writableLength < left) this.awaitEnd()
      else this.socket.destroy()
    })
    this.socket.once('close', () => timer.cancel())
  }

  private readonly readBytes = (data: Buffer): void => {
    if (this.closed) return
    this.pieceBytes += data.length
    this.pieces.push(data)
    if (this.pieceBytes < this.needed) return
    const chunk = this.pieces.length === 1 ? data : Buffer.concat(this.pieces)
    const rest = chunk.subarray(this.deliver(chunk))
    this.pieces = rest.length === 0 ? [] : [rest]
    this.pieceBytes = rest.length
  }

  /** Reads whole frames, and returns where the first one begins that is not complete. */
  private deliver(chunk: Buffer): number {
    let at = 0
    while (!this.closed) {
      this.needed = wordBytes
      if (at + wordBytes > chunk.length) return at
      const word = chunk.readUInt32LE(at)
      const length = word >>> 2
      const kind = word & 3
      if (!this.isAllowed(kind, length)) return chunk.length
      const from = at + wordBytes
      this.needed = wordBytes + length
      if (from + length > chunk.length) return at
      at = from + length
      // Not the Buffer itself: its `slice` does not copy, and a receiver of a Uint8Array relies on a copy.
      if (kind === wordKinds.frame) this.inbox.push(new Uint8Array(chunk.buffer, chunk.byteOffset + from, length))
      else this.control(kind, chunk.subarray(from, at))
    }
    return chunk.length
  }

  private isAllowed(kind: number, length: number): boolean {
    if (kind === wordKinds.frame) {
      if (length <= this.limits.maxFrameBytes) return true
      this.close(tooLarge('a frame above the limit was received'))
      return false
    }
    if (length <= (kind === wordKinds.close ? reasonBytesMax : 0)) return true
    this.close(new NitroError('MalformedFrame', 'the bytes between two frames have no meaning'))
    return false
  }

  private control(kind: number, content: Buffer): void {
    if (kind === wordKinds.ping && this.socket.writable) this.socket.write(controlWord(wordKinds.pong))
    if (kind !== wordKinds.close) return
    const said = text(content)
    this.fail(said === '' ? undefined : (parseReason(said) ?? broken(said)))
    this.socket.end()
  }
}

function broken(message: string, cause?: Error): NitroError {
  return new NitroError('ConnectionClosed', message, { cause })
}
