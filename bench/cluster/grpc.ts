/**
 * A minimal gRPC client over HTTP/2 (RFC 9113) for benchmarks. It must be cheap, because the load generator shares the
 * machine with the servers. All requests of one event loop turn are sent in one write. Response headers are not
 * decoded, since a call succeeded exactly if its stream carried a message. Bidirectional streams are in
 * `grpc-stream.ts`.
 */
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { NitroError } from '../../base/index.ts'
import { frameOf, messageHeadBytes } from '../../net/grpc/framing.ts'
import { GrpcStream } from './grpc-stream.ts'
import type { StreamListener } from './grpc-stream.ts'
import {
  RequestHeaders,
  ack,
  endHeaders,
  endStream,
  frame,
  frameHeaderBytes,
  frameTypes,
  initialWindow,
  initialWindowSetting,
  largeWindow,
  preface,
  settingBytes,
  windowUpdate,
} from './http2-frames.ts'

interface Call {
  /** The chunks of the response as received. Most loads never read them. */
  readonly parts: Buffer[]
  readonly resolve: (parts: readonly Buffer[]) => void
  readonly reject: (error: Error) => void
}

/** One connection. */
export class GrpcConnection {
  private readonly socket: Socket
  private readonly authority: string
  private readonly calls = new Map<number, Call>()
  private readonly streams = new Map<number, GrpcStream>()
  private readonly headers = new RequestHeaders()
  private lastHeaders: { readonly path: string; readonly block: Buffer } | undefined
  private nextStream = 1
  private out: Buffer[] = []
  private flushing = false
  /** The connection's flow-control window in bytes. DATA frames that exceed it are queued. */
  private window = initialWindow
  private readonly waiting: Buffer[] = []
  /** The server's initial window for a new stream. */
  private streamWindow = initialWindow
  private received = 0
  /** The beginning of a frame that has not arrived completely. */
  private partialFrame: Buffer = Buffer.alloc(0)
  private failure: NitroError | undefined

  /** Connects to `host:port`, plain text. */
  static open(address: string): Promise<GrpcConnection> {
    const [host = '', port] = address.split(':')
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port: Number(port), noDelay: true })
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.off('error', reject)
        resolve(new GrpcConnection(socket, address))
      })
    })
  }

  private constructor(socket: Socket, authority: string) {
    this.socket = socket
    this.authority = authority
    socket.on('data', (chunk: Buffer) => this.receive(chunk))
    socket.on('error', (error) => this.fail(error.message))
    socket.on('close', () => this.fail('the connection was closed'))
    // a large window for each stream (setting 4) and for the connection: the server never waits for this client
    const settings = frame(frameTypes.settings, 0, 0, Buffer.alloc(settingBytes))
    settings.writeUInt16BE(initialWindowSetting, frameHeaderBytes)
    settings.writeUInt32BE(largeWindow, frameHeaderBytes + 2)
    this.send(preface)
    this.send(settings)
    this.send(windowUpdate(largeWindow))
  }

  /** Calls `/package.Service/Method` and resolves with the answer's message. Rejects with `Unavailable`. */
  async call(path: string, message: Uint8Array): Promise<Uint8Array> {
    return messageOf(await this.callForParts(path, message))
  }

  /**
   * Like `call`, but returns the raw chunks, for callers that read few responses or none. {@link messageOf} joins them.
   */
  callForParts(path: string, message: Uint8Array): Promise<readonly Buffer[]> {
    if (this.failure !== undefined) return Promise.reject(this.failure)
    const stream = this.begin(path)
    this.waiting.push(frame(frameTypes.data, endStream, stream, frameOf(message)))
    this.sendWaiting()
    return new Promise((resolve, reject) => void this.calls.set(stream, { parts: [], resolve, reject }))
  }

  /** Opens `/package.Service/Method` in both directions. Throws `Unavailable`. */
  stream(path: string, listener: StreamListener): GrpcStream {
    if (this.failure !== undefined) throw this.failure
    const id = this.begin(path)
    const stream = new GrpcStream(listener, this.streamWindow, (payload) => {
      this.waiting.push(frame(frameTypes.data, 0, id, payload))
      this.sendWaiting()
    })
    this.streams.set(id, stream)
    return stream
  }

  /** Closes the connection without notifying the listeners of streams. */
  close(): void {
    this.streams.clear()
    this.socket.destroy()
  }

  private begin(path: string): number {
    const stream = this.nextStream
    this.nextStream += 2
    this.send(frame(frameTypes.headers, endHeaders, stream, this.headersOf(path)))
    return stream
  }

  /** Returns the header block, which consists mostly of HPACK indexes. It is cached until another method is called. */
  private headersOf(path: string): Buffer {
    if (this.lastHeaders?.path === path) return this.lastHeaders.block
    const { authority } = this
    const fields = { ':path': path, ':authority': authority, 'content-type': 'application/grpc', te: 'trailers' }
    const block = this.headers.encode(fields)
    // Encode again for the cache: fields that were literals in this block are indexes from now on.
    this.lastHeaders = { path, block: this.headers.encode(fields) }
    return block
  }

  private sendWaiting(): void {
    for (let next = this.waiting[0]; next !== undefined; next = this.waiting[0]) {
      const bytes = next.length - frameHeaderBytes
      if (bytes > this.window) return
      this.window -= bytes
      this.waiting.shift()
      this.send(next)
    }
  }

  private send(bytes: Buffer): void {
    this.out.push(bytes)
    if (this.flushing) return
    this.flushing = true
    setImmediate(() => {
      this.flushing = false
      const out = this.out
      this.out = []
      this.socket.write(out.length === 1 ? (out[0] as Buffer) : Buffer.concat(out))
    })
  }

  private receive(chunk: Buffer): void {
    let at = this.complete(chunk)
    for (let end = frameEnd(chunk, at); end <= chunk.length; end = frameEnd(chunk, at)) {
      this.handle(chunk, at, end)
      at = end
    }
    if (at < chunk.length) this.partialFrame = chunk.subarray(at)
  }

  /**
   * Completes a partial frame from `chunk`, and returns the number of bytes used. It copies no more than needed,
   * because copying is the main cost of long responses.
   */
  private complete(chunk: Buffer): number {
    let at = 0
    while (this.partialFrame.length > 0 && at < chunk.length) {
      const wanted = frameEnd(this.partialFrame, 0)
      const needed = (wanted === Infinity ? frameHeaderBytes : wanted) - this.partialFrame.length
      const part = chunk.subarray(at, at + needed)
      this.partialFrame = Buffer.concat([this.partialFrame, part])
      at += part.length
      if (this.partialFrame.length < frameEnd(this.partialFrame, 0)) continue
      const whole = this.partialFrame
      this.partialFrame = Buffer.alloc(0)
      this.handle(whole, 0, whole.length)
    }
    return at
  }

  private handle(bytes: Buffer, at: number, end: number): void {
    const type = bytes[at + 3] as number
    const flags = bytes[at + 4] as number
    const stream = bytes.readUInt32BE(at + 5)
    const start = at + frameHeaderBytes
    switch (type) {
      case frameTypes.data:
        this.data(stream, bytes.subarray(start, end))
        break
      case frameTypes.settings:
        if ((flags & ack) === 0) this.applySettings(bytes.subarray(start, end))
        break
      case frameTypes.ping:
        if ((flags & ack) === 0) this.send(frame(frameTypes.ping, ack, 0, bytes.subarray(start, end)))
        break
      case frameTypes.windowUpdate:
        if (stream === 0) this.window += bytes.readUInt32BE(start)
        else this.streams.get(stream)?.widen(bytes.readUInt32BE(start))
        this.sendWaiting()
        break
      case frameTypes.reset:
        this.settle(stream)
        break
      case frameTypes.goAway:
        this.fail('the server says goodbye')
        break
      default:
    }
    if ((type === frameTypes.headers || type === frameTypes.data) && (flags & endStream) !== 0) this.settle(stream)
  }

  /** Applies and acknowledges the server's SETTINGS. */
  private applySettings(settings: Buffer): void {
    for (let at = 0; at + settingBytes <= settings.length; at += settingBytes) {
      if (settings.readUInt16BE(at) !== initialWindowSetting) continue
      const window = settings.readUInt32BE(at + 2)
      for (const stream of this.streams.values()) stream.widen(window - this.streamWindow)
      this.streamWindow = window
    }
    this.send(frame(frameTypes.settings, ack, 0, Buffer.alloc(0)))
  }

  private data(stream: number, payload: Buffer): void {
    const call = this.calls.get(stream)
    if (call !== undefined) call.parts.push(payload)
    else this.streams.get(stream)?.receive(payload)
    this.received += payload.length
    if (this.received < largeWindow / 2) return
    this.send(windowUpdate(this.received))
    this.received = 0
  }

  private settle(stream: number): void {
    this.streams.get(stream)?.end(unavailable('the stream ended'))
    this.streams.delete(stream)
    const call = this.calls.get(stream)
    if (call === undefined) return
    this.calls.delete(stream)
    if (call.parts.length === 0) call.reject(unavailable('the call failed'))
    else call.resolve(call.parts)
  }

  private fail(why: string): void {
    this.failure ??= unavailable(why)
    for (const { reject } of this.calls.values()) reject(this.failure)
    this.calls.clear()
    for (const stream of this.streams.values()) stream.end(this.failure)
    this.streams.clear()
  }
}

/** Joins the chunks of a response and strips the gRPC message header. */
export function messageOf(parts: readonly Buffer[]): Uint8Array {
  const whole = parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts)
  return whole.subarray(messageHeadBytes)
}

/** Returns the end of the frame that begins at `at`, or Infinity if its header is incomplete. */
function frameEnd(bytes: Buffer, at: number): number {
  return bytes.length - at < frameHeaderBytes ? Infinity : at + frameHeaderBytes + bytes.readUIntBE(at, 3)
}

function unavailable(message: string): NitroError {
  return new NitroError('Unavailable', `etcd: ${message}`, { executed: 'maybe' })
}
