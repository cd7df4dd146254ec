/** A bidirectional stream of the benchmarks' minimal gRPC client, for lease keep-alives and watches. */
import { Deframer, frameOf } from '../../net/grpc/framing.ts'

/** The callbacks of a stream. */
export interface StreamListener {
  /** Receives a message. The bytes are a view of the receive buffer. */
  readonly message: (bytes: Uint8Array) => void
  /** Called if the stream ends unexpectedly. */
  readonly ended: (error: Error) => void
}

const messageBytesMax = 16 << 20

/** Implements per-stream flow control: messages that exceed the window are queued. */
export class GrpcStream {
  private readonly listener: StreamListener
  private readonly send: (payload: Buffer) => void
  private readonly deframer = new Deframer(messageBytesMax)
  private readonly waiting: Buffer[] = []
  private window: number

  /** `send` writes a payload to the stream. `window` is the server's initial window in bytes. */
  constructor(listener: StreamListener, window: number, send: (payload: Buffer) => void) {
    this.listener = listener
    this.window = window
    this.send = send
  }

  /** Sends a message as soon as the window allows. */
  write(message: Uint8Array): void {
    this.waiting.push(frameOf(message))
    this.widen(0)
  }

  /** Grows the window by `bytes`, and sends the queued messages that fit. */
  widen(bytes: number): void {
    this.window += bytes
    for (let next = this.waiting[0]; next !== undefined && next.length <= this.window; next = this.waiting[0]) {
      this.waiting.shift()
      this.window -= next.length
      this.send(next)
    }
  }

  /** Handles the payload of a DATA frame. */
  receive(payload: Buffer): void {
    this.deframer.push(payload, this.listener.message)
  }

  /** Reports the end of the stream to the listener. */
  end(error: Error): void {
    this.listener.ended(error)
  }
}
