/** A frame-level HTTP/2 test client on an in-memory connection. */
import { flags, frameHeadBytes, frameTypes, preface } from '../../../net/http2/frames.ts'
import { Http2Connection } from '../../../net/http2/connection.ts'
import { headerBlock } from '../../../net/http2/header-block.ts'
import type { Headers } from '../../../net/http2/header-block.ts'
import { HeaderDecoder } from '../../../net/http2/header-decoder.ts'
import { defaultHttp2Limits } from '../../../net/http2/limits.ts'
import type { Http2Limits } from '../../../net/http2/limits.ts'
import { BufferPool } from '../../../net/http2/output.ts'
import type { StreamListener } from '../../../net/http2/incoming.ts'
import type { Http2Stream } from '../../../net/http2/stream.ts'
import { VirtualTime } from '../schedulers.ts'

/** A frame that was received. */
export interface Frame {
  readonly type: number
  readonly flag: number
  readonly id: number
  readonly content: Buffer
}

/** The headers of a valid request. */
export const validHeaders: Headers = [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', '/x'],
]

/** Writes a frame. */
export function frame(type: number, flag: number, id: number, content: Uint8Array = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(frameHeadBytes)
  head.writeUIntBE(content.length, 0, 3)
  head[3] = type
  head[4] = flag
  head.writeUInt32BE(id, 5)
  return Buffer.concat([head, content])
}

/** Writes a number of 32 bits. */
export function u32(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length)
  for (const [at, value] of values.entries()) bytes.writeUInt32BE(value, 4 * at)
  return bytes
}

/** A frame with the headers of a request. */
export function request(id: number, headers: Headers = validHeaders, flag: number = flags.endStream): Buffer {
  return frame(frameTypes.headers, flags.endHeaders | flag, id, headerBlock(headers))
}

/** A frame with data. */
export function data(id: number, content: string | Uint8Array, flag = 0): Buffer {
  return frame(frameTypes.data, flag, id, Buffer.from(content as string))
}

/** Records the events of a stream. */
export class StreamRecorder implements StreamListener {
  readonly stream: Http2Stream
  readonly all: string[] = []

  constructor(stream: Http2Stream) {
    this.stream = stream
  }

  data(bytes: Buffer): void {
    this.all.push(bytes.length > 20 ? `${bytes.length} bytes` : bytes.toString())
  }

  end(trailers?: unknown): void {
    this.all.push(trailers === undefined ? 'end' : 'end with trailers')
  }

  gone(): void {
    this.all.push('gone')
  }

  room(): void {
    this.all.push('room')
  }
}

/** Options of a {@link Peer}. */
export interface PeerOptions {
  readonly limits?: Partial<Http2Limits>
  readonly pieceBytes?: number
  /** Called with each stream as it begins. */
  readonly answer?: (stream: Http2Stream) => void
  /** Leaves the connection preface to the test. */
  readonly isSilent?: boolean
}

/** A connection and its client. */
export class Peer {
  readonly time = new VirtualTime()
  readonly connection: Http2Connection
  readonly streams: StreamRecorder[] = []
  /** How often the connection signalled pending output. */
  wakes = 0
  private readonly decoder = new HeaderDecoder()
  private rest = Buffer.alloc(0)

  constructor({ limits = {}, pieceBytes, answer = () => {}, isSilent = false }: PeerOptions = {}) {
    this.connection = new Http2Connection({
      clock: this.time,
      limits: { ...defaultHttp2Limits, ...limits },
      pool: new BufferPool(pieceBytes, pieceBytes),
      request: (stream) => {
        const heard = new StreamRecorder(stream)
        this.streams.push(heard)
        answer(stream)
        return heard
      },
      wake: () => void this.wakes++,
    })
    if (isSilent) return
    this.send(preface, frame(frameTypes.settings, 0, 0), frame(frameTypes.settings, flags.ack, 0))
    this.take()
  }

  /** Sends bytes in one piece. */
  send(...parts: readonly Uint8Array[]): void {
    this.connection.receive(Buffer.concat(parts))
  }

  /** Reads the server's frames. With `isOpen` false, the transport applies backpressure afterwards. */
  take(isOpen = true): Frame[] {
    this.rest = Buffer.concat([this.rest, ...this.connection.take()])
    this.connection.taken(true, isOpen)
    const frames: Frame[] = []
    while (this.rest.length >= frameHeadBytes) {
      const end = frameHeadBytes + this.rest.readUIntBE(0, 3)
      if (end > this.rest.length) break
      const [type, flag] = [this.rest[3] as number, this.rest[4] as number]
      const content = Buffer.from(this.rest.subarray(frameHeadBytes, end))
      frames.push({ type, flag, id: this.rest.readUInt32BE(5), content })
      this.rest = this.rest.subarray(end)
    }
    return frames
  }

  /** Like `take`, but describes each frame as a string. */
  told(isOpen = true): string[] {
    return this.take(isOpen).map((one) => this.tell(one))
  }

  private tell({ type, flag, id, content }: Frame): string {
    const end = (flag & flags.endStream) === 0 ? '' : ' end'
    switch (type) {
      case frameTypes.data:
        return `${id} data ${content.length > 20 ? content.length : content.toString()}${end}`
      case frameTypes.headers:
        return `${id} ${this.headers(content)}${end}`
      case frameTypes.reset:
        return `${id} reset ${content.readUInt32BE(0)}`
      case frameTypes.goaway:
        return `goaway ${content.readUInt32BE(4)} ${content.toString('latin1', 8)}`.trim()
      case frameTypes.windowUpdate:
        return `${id} window ${content.readUInt32BE(0)}`
      default:
        return `${Object.entries(frameTypes).find(([, number]) => number === type)?.[0]}${end === '' ? '' : ' ack'}`
    }
  }

  private headers(content: Buffer): string {
    const { fields } = this.decoder.read(content, 0, content.length)
    return fields.map(({ name, value }) => `${name}=${value}`).join(' ')
  }
}
