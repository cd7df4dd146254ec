/**
 * The format in which Socket.IO's servers exchange their messages: JSON, as for its clients, followed by the binary values.
 * Replicas of different releases share it, so it must stay.
 */
import { ByteReader, ByteWriter, concatBytes, isArrayBuffer } from '../../base/index.ts'

/** The answer to `fetchSockets` can be longer than a channel's message, so a message travels in parts. */
const partBytes = 1 << 20

/** A string that begins with a zero byte gets a second one, and a binary value becomes a zero byte and its number. */
function encodeMessage(message: unknown): Uint8Array {
  const binaries: Uint8Array[] = []
  const json = JSON.stringify(message, function (this: Record<string, unknown>, key, value: unknown) {
    if (typeof value === 'string') return value.startsWith('\0') ? `\0${value}` : value
    // `value` has been through `toJSON`, which a short Buffer still has.
    const bytes = bytesIn(this[key]) ?? bytesIn(value)
    return bytes === undefined ? withoutLongBuffers(value) : `\0${binaries.push(bytes) - 1}`
  })
  const out = new ByteWriter(json.length + 16)
  out.string(json)
  for (const bytes of binaries) out.blob(bytes)
  return out.take()
}

/** `JSON.stringify` would first call the `toJSON` of a Buffer, which makes an array with a number for each byte. */
function withoutLongBuffers(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.some(isLongBuffer) ? value.map(plain) : value
  if (!Object.values(value).some(isLongBuffer)) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, plain(one)]))
}

const isLongBuffer = (value: unknown): boolean => value instanceof Buffer && value.length > 256
const plain = (value: unknown): unknown => (isLongBuffer(value) ? bytesIn(value) : value)

function bytesIn(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  return isArrayBuffer(value) ? new Uint8Array(value) : undefined
}

function decodeMessage(bytes: Uint8Array): unknown {
  const from = new ByteReader(bytes)
  const json = from.string()
  if (!json.includes('"\\u0000')) return JSON.parse(json)
  const binaries: Uint8Array[] = []
  while (from.remaining > 0) binaries.push(Buffer.from(from.raw(from.uint())))
  return JSON.parse(json, (_, value: unknown) => {
    if (typeof value !== 'string' || !value.startsWith('\0')) return value
    return value[1] === '\0' ? value.slice(1) : binaries[Number(value.slice(1))]
  })
}

/** The frames of one adapter. */
export class SocketIoFrames {
  private readonly uid: string
  private sent = 0
  /** The incomplete message of each sender. */
  private readonly partial = new Map<string, { readonly number: number; parts: Uint8Array[]; isStale: boolean }>()

  constructor(uid: string) {
    this.uid = uid
  }

  split(message: unknown): Uint8Array[] {
    const bytes = encodeMessage(message)
    const count = Math.ceil(bytes.length / partBytes)
    const number = this.sent++
    return Array.from({ length: count }, (_, at) => {
      const out = new ByteWriter(Math.min(bytes.length, partBytes) + 48)
      out.string(this.uid)
      out.uint(number)
      out.uint(count)
      out.raw(bytes.subarray(at * partBytes, (at + 1) * partBytes))
      return out.take()
    })
  }

  /** Returns the message that this frame completes, unless it is the adapter's own. Parts arrive in order and at most once. */
  join(frame: Uint8Array): unknown {
    const from = new ByteReader(frame)
    const [uid, number, count] = [from.string(), from.uint(), from.uint()]
    if (uid === this.uid) return undefined
    const part = from.raw(from.remaining)
    const known = this.partial.get(uid)
    const parts = known?.number === number ? [...known.parts, part] : [part]
    this.partial.delete(uid)
    if (parts.length === count) return decodeMessage(count === 1 ? part : concatBytes(parts))
    return void this.partial.set(uid, { number, parts, isStale: false })
  }

  /** Forgets the messages that have not grown since the gap before this one. Their senders may be gone. */
  gap(): void {
    for (const [uid, message] of this.partial) {
      if (message.isStale) this.partial.delete(uid)
      message.isStale = true
    }
  }
}
