/**
 * The layout of one request to a relay: a byte for its type and the name, and for a message a sequence number and the value.
 * Every message is read on every member, so this is written by hand, and not with the combinators of the other frames.
 */
import { ByteWriter, NitroError, emptyBytes, latin1 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { decode, uint } from '../../net/gossip/codec.ts'
import { channelLimits } from './protocol.ts'

const types = ['publish', 'subscribe', 'unsubscribe'] as const
const encoder = /* @__PURE__ */ new TextEncoder()
/** Enough for the type, the sequence number and two lengths. */
const headerBytes = 16

export type RequestType = (typeof types)[number]

export interface ChannelRequest {
  readonly type: RequestType
  readonly name: string
  /** Rises with each message of a client, and stays the same when a request is repeated. See also {@link encodeLoss}. */
  readonly sequence: number
  /** A view of `bytes`. */
  readonly value: Uint8Array
  /** The encoded request. */
  readonly bytes: Uint8Array
}

function begin(type: RequestType, name: string, valueBytes = 0): ByteWriter {
  const out = new ByteWriter(headerBytes + 2 * name.length + valueBytes)
  out.u8(types.indexOf(type))
  out.string(name)
  return out
}

export function encodeSubscription(type: 'subscribe' | 'unsubscribe', name: string): Uint8Array {
  return begin(type, name).view()
}

export function encodeMessage(name: string, sequence: number, value: Uint8Array): Uint8Array {
  const out = begin('publish', name, value.length)
  out.uint(sequence)
  out.blob(value)
  return out.view()
}

/** As {@link encodeMessage}, and saves a copy. Returns undefined unless the text is ASCII. */
export function encodeAsciiMessage(name: string, sequence: number, text: string): Uint8Array | undefined {
  const out = begin('publish', name, text.length)
  out.uint(sequence)
  out.uint(text.length)
  const end = out.length + text.length
  const { read } = encoder.encodeInto(text, out.bytes.subarray(out.length, end))
  return read === text.length ? out.bytes.subarray(0, end) : undefined
}

/** Tells the subscribers of a name that a message was lost. They take the sequence number 0 for a late message, which is a gap. */
export function encodeLoss(name: string): Uint8Array {
  return encodeMessage(name, 0, emptyBytes)
}

/** Returns undefined if any of them is malformed. */
export function decodeRequests(encoded: readonly Uint8Array[]): ChannelRequest[] | undefined {
  const requests: ChannelRequest[] = []
  for (const bytes of encoded) {
    const request = decode(requestReader, bytes)
    if (request === undefined) return undefined
    requests.push(request)
  }
  return requests
}

const requestReader = {
  read(from: ByteReader): ChannelRequest {
    const type = types[from.u8()]
    const name = readName(from)
    const sequence = type === 'publish' ? uint.read(from) : 0
    const value = type === 'publish' ? from.blob() : emptyBytes
    if (type === undefined || name.length > channelLimits.nameBytes || value.length > channelLimits.valueBytes)
      throw new NitroError('MalformedFrame', 'a request for channels has an unknown type, or is too long')
    return { type, name, sequence, value, bytes: from.bytes }
  },
}

/** A call of the text decoder costs more than all the rest of a short message. */
function readName(from: ByteReader): string {
  const { bytes, at: before } = from
  const start = from.pass(from.uint())
  for (let at = start; at < from.at; at++) {
    if ((bytes[at] as number) < 0x80) continue
    from.at = before
    return from.string()
  }
  return latin1(bytes, start, from.at)
}
