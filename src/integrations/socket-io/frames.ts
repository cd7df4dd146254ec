/**
 * The format in which Socket.IO's servers exchange their messages: JSON, as for its clients, followed by the binary values.
 * Replicas of different releases share it, so it must stay.
 */
import { ByteReader, ByteWriter, NitroError, concatBytes } from '../../../base/index.ts'
import { JsonValues, parseJson, restore } from './json.ts'
import type { Note } from './json.ts'
import { messageTypes } from './messages.ts'
import type { Message } from './messages.ts'

/** The answer to `fetchSockets` can be longer than a channel's message, so a message travels in parts. */
const partBytes = 1 << 20
/** No more can wait for a node. A page can reach that with a short message that names one attachment many times. */
const partsMax = 64
const headerBytesMax = 48
const encoder = /* @__PURE__ */ new TextEncoder()

/** Only broadcasts and the acknowledgements of pages keep the values that JSON would change. */
function encodeMessage(message: Message): { json: string; binaries: readonly Uint8Array[] } {
  const values = new JsonValues()
  const prepared = values.prepare(message, 'message', 0) as Message
  const isForPages = message.type === messageTypes.broadcast || message.type === messageTypes.clientAck
  const { notes, binaries } = values
  return { json: JSON.stringify(isForPages && notes.length > 0 ? { ...prepared, notes } : prepared), binaries }
}

function decodeMessage(from: ByteReader): Message {
  const json = from.string()
  const binaries: Uint8Array[] = []
  while (from.remaining > 0) binaries.push(Buffer.from(from.raw(from.uint())))
  const message = parseJson(json, binaries) as Message & { readonly notes?: readonly Note[] }
  if (message.notes !== undefined) restore({ message }, message.notes)
  return message
}

/** The frames of one server. */
export class SocketIoFrames {
  private readonly id: string
  private sent = 0
  /** The incomplete message of each sender. */
  private readonly partial = new Map<string, { readonly number: number; parts: Uint8Array[]; isStale: boolean }>()

  constructor(id: string) {
    this.id = id
  }

  split(message: Message): Uint8Array[] {
    const { json, binaries } = encodeMessage(message)
    const jsonBytes = Buffer.byteLength(json)
    const bytesMax = binaries.reduce((sum, { length }) => sum + length + 8, jsonBytes + 8)
    if (bytesMax > partsMax * partBytes) throw new NitroError('ValueTooLarge', `a message has over ${partsMax} MiB`)
    this.sent++
    const whole = bytesMax <= partBytes ? this.frame(1, bytesMax) : new ByteWriter(bytesMax)
    whole.uint(jsonBytes)
    whole.length += encoder.encodeInto(json, whole.bytes.subarray(whole.length)).written
    for (const binary of binaries) whole.blob(binary)
    if (bytesMax <= partBytes) return [whole.view()]
    const count = Math.ceil(whole.length / partBytes)
    return Array.from({ length: count }, (_, at) => {
      const out = this.frame(count, partBytes)
      out.raw(whole.view().subarray(at * partBytes, (at + 1) * partBytes))
      return out.view()
    })
  }

  private frame(count: number, bytesMax: number): ByteWriter {
    const out = new ByteWriter(headerBytesMax + bytesMax)
    out.string(this.id)
    out.uint(this.sent)
    out.uint(count)
    return out
  }

  /** Passes on the message that this frame completes, unless it is the server's own. Parts arrive in order and at most once. */
  join(frame: Uint8Array, receive: (message: Message, sender: string) => void): void {
    const from = new ByteReader(frame)
    const sender = from.string()
    if (sender === this.id) return
    const number = from.uint()
    const count = from.uint()
    if (count === 0 || count > partsMax) throw new NitroError('MalformedFrame', `a message has ${count} parts`)
    const known = this.partial.get(sender)
    this.partial.delete(sender)
    if (count === 1) return receive(decodeMessage(from), sender)
    const parts = [...(known?.number === number ? known.parts : []), from.raw(from.remaining)]
    if (parts.length === count) receive(decodeMessage(new ByteReader(concatBytes(parts))), sender)
    else this.partial.set(sender, { number, parts, isStale: false })
  }

  /** Forgets the messages that have not grown since the gap before this one. Their senders may be gone. */
  gap(): void {
    for (const [sender, message] of this.partial) {
      if (message.isStale) this.partial.delete(sender)
      message.isStale = true
    }
  }
}
