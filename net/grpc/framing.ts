/** gRPC message framing: a one-byte compression flag, a four-byte big-endian length, then the message. */
import { ByteWriter } from '../../base/index.ts'
import { RpcError } from './rpc-error.ts'

export const messageHeadBytes = 5
/** The default limit for the length of a message. */
export const messageBytesMax = 2 << 20

export function writeMessageHead(into: Uint8Array, length: number): void {
  into[0] = 0
  into[1] = length >>> 24
  into[2] = length >>> 16
  into[3] = length >>> 8
  into[4] = length
}

/** Returns the message with its five-byte prefix. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(messageHeadBytes + message.length)
  writeMessageHead(frame, message.length)
  frame.set(message, messageHeadBytes)
  return frame
}

/** Splits arriving bytes into messages. It never holds more than one incomplete message. */
export class Deframer {
  private held: ByteWriter | undefined
  /** Size of the held message with its head, as far as it is known. */
  private neededBytes = 0
  private readonly bytesMax: number
  private readonly takesCompressed: boolean

  /** Messages may have at most `bytesMax` bytes. */
  constructor(bytesMax: number = messageBytesMax, takesCompressed = false) {
    this.takesCompressed = takesCompressed
    this.bytesMax = bytesMax
  }

  /** How many bytes of an incomplete message are held. */
  get heldBytes(): number {
    return this.held?.length ?? 0
  }

  /** Takes bytes and passes on every complete message. Messages are views. Throws RpcError. */
  push(chunk: Buffer, take: (message: Buffer, isCompressed: boolean) => void): void {
    const { held } = this
    let bytes = chunk
    if (held !== undefined) {
      held.raw(chunk)
      if (held.length < this.neededBytes) return
      this.held = undefined
      bytes = Buffer.from(held.bytes.buffer, held.bytes.byteOffset, held.length)
    }
    let at = 0
    while (bytes.length - at >= messageHeadBytes) {
      const end = at + messageHeadBytes + lengthAt(bytes, at, this.bytesMax, this.takesCompressed)
      if (end > bytes.length) break
      take(bytes.subarray(at + messageHeadBytes, end), bytes[at] === 1)
      at = end
    }
    if (at < bytes.length) this.hold(bytes.subarray(at))
  }

  private hold(rest: Buffer): void {
    this.held = new ByteWriter(rest.length)
    this.held.raw(rest)
    this.neededBytes =
      messageHeadBytes + (rest.length < messageHeadBytes ? 0 : lengthAt(rest, 0, this.bytesMax, this.takesCompressed))
  }
}

/** The message, if the bytes are exactly one uncompressed message; otherwise undefined. Throws RpcError. */
export function messageOf(bytes: Buffer, bytesMax: number): Buffer | undefined {
  if (bytes.length < messageHeadBytes || bytes[0] !== 0) return undefined
  const isWhole = lengthAt(bytes, 0, bytesMax, false) === bytes.length - messageHeadBytes
  return isWhole ? bytes.subarray(messageHeadBytes) : undefined
}

function lengthAt(bytes: Buffer, at: number, bytesMax: number, takesCompressed: boolean): number {
  const flag = bytes[at] as number
  if (flag === 1 && !takesCompressed) {
    throw new RpcError('unimplemented', 'grpc: Decompressor is not installed for grpc-encoding of the message')
  }
  if (flag > 1) throw new RpcError('internal', `grpc: received unexpected payload format ${flag}`)
  const length = bytes.readUInt32BE(at + 1)
  if (length > bytesMax) {
    throw new RpcError('resourceExhausted', `grpc: received message larger than max (${length} vs. ${bytesMax})`)
  }
  return length
}
