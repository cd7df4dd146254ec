/**
 * Throttles how fast HTTP/1 request bytes reach Node's parser. The parser emits each chunk of a body separately, at
 * about 3 µs each, and handles a whole socket read in one event loop turn. Without throttling, a body of one-byte
 * chunks would block all other work for 100 ms.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Scheduler } from '../../base/index.ts'
import { withDrain } from './drain.ts'

/** The most lines that all paced connections together may pass to the parser in a turn. A chunk has two lines. */
const linesPerTurn = 800
const lineFeed = 0x0a

/** Shared by all paced connections: counts the lines that may still be passed on in this turn. */
export class ParseBudget {
  private readonly scheduler: Scheduler
  private readonly linesMax: number
  private left: number
  private waiting: (() => void)[] = []

  constructor(scheduler: Scheduler, linesMax: number = linesPerTurn) {
    this.scheduler = scheduler
    this.linesMax = linesMax
    this.left = linesMax
  }

  /** Returns how many of these bytes may be passed on in this turn. */
  take(bytes: Buffer): number {
    let at = 0
    while (this.left > 0) {
      const end = bytes.indexOf(lineFeed, at)
      if (end < 0) return bytes.length
      at = end + 1
      if (this.left-- === this.linesMax) this.scheduler.endOfTurn(() => this.next())
    }
    return at
  }

  /** Calls `run` in the next turn. Used by connections that find this turn's budget exhausted. */
  later(run: () => void): void {
    this.waiting.push(run)
  }

  private next(): void {
    this.left = this.linesMax
    const { waiting } = this
    this.waiting = []
    for (const run of waiting) run()
  }
}

/**
 * Whether a connection that starts with these bytes must be paced: its first request has a chunked body, or its headers
 * are incomplete.
 */
export function needsPace(first: Buffer): boolean {
  const end = first.indexOf('\r\n\r\n')
  return end < 0 || /\r\ntransfer-encoding:/i.test(first.toString('latin1', 0, end))
}

/** Takes the place of a socket in a server for HTTP/1. */
export class PacedSocket extends Duplex {
  private readonly socket: Socket
  private readonly pace: ParseBudget
  /** Bytes that were read from the socket and not passed on yet. */
  private held: Buffer | undefined
  private isWanted = false
  private hasEnded = false
  private readonly taps: readonly (readonly [string, (argument: unknown) => void])[] = [
    ['data', (bytes) => this.hold(bytes as Buffer)],
    ['end', () => this.ended()],
    ['error', (error) => this.destroy(error as Error)],
    ['close', () => this.destroy()],
    ['timeout', () => this.emit('timeout')],
  ]

  constructor(socket: Socket, pace: ParseBudget) {
    super({ allowHalfOpen: true })
    this.socket = socket
    this.pace = pace
    for (const [event, listener] of this.taps) socket.on(event, listener)
  }

  get remoteAddress(): string | undefined {
    return this.socket.remoteAddress
  }

  get remotePort(): number | undefined {
    return this.socket.remotePort
  }

  get localAddress(): string | undefined {
    return this.socket.localAddress
  }

  get localPort(): number | undefined {
    return this.socket.localPort
  }

  get bytesRead(): number {
    return this.socket.bytesRead
  }

  /** Includes the bytes that wait to be sent, as for a socket. */
  get bytesWritten(): number {
    return this.socket.bytesWritten - this.socket.writableLength + this.writableLength
  }

  /** As `setTimeout` of the socket. */
  setTimeout(ms: number, listener?: () => void): this {
    this.socket.setTimeout(ms)
    if (listener !== undefined) this.once('timeout', listener)
    return this
  }

  /** Returns the socket itself, for another protocol on it. Bytes that were read and not passed on can be read from it again. */
  release(): Socket {
    const { socket } = this
    socket.pause()
    for (const [event, listener] of this.taps) socket.off(event, listener)
    if (this.held !== undefined) socket.unshift(this.held)
    this.held = undefined
    const rest = this.read() as Buffer | null
    if (rest !== null) socket.unshift(rest)
    return socket
  }

  override _read(): void {
    this.isWanted = true
    this.give()
  }

  override _write(bytes: Buffer, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.socket.write(bytes, encoding, withDrain(this, done))
  }

  override _writev(chunks: { chunk: Buffer; encoding: BufferEncoding }[], done: (error?: Error | null) => void): void {
    const { socket } = this
    socket.cork()
    chunks.forEach(({ chunk, encoding }, at) => {
      socket.write(chunk, encoding, at === chunks.length - 1 ? withDrain(this, done) : undefined)
    })
    socket.uncork()
  }

  override _final(done: () => void): void {
    this.socket.end(done)
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.socket.destroy()
    done(error)
  }

  private hold(bytes: Buffer): void {
    this.held = bytes
    this.socket.pause()
    this.give()
  }

  private ended(): void {
    this.hasEnded = true
    this.give()
  }

  /** Passes on as many bytes as there is room for. */
  private readonly give = (): void => {
    const { held, socket } = this
    if (!this.isWanted) return
    if (held === undefined) {
      if (this.hasEnded) this.push(null)
      else socket.resume()
      return
    }
    const end = this.pace.take(held)
    if (end === 0) return this.pace.later(this.give)
    this.held = end === held.length ? undefined : held.subarray(end)
    this.isWanted = false
    this.push(held.subarray(0, end))
  }
}
