/** The frames and limits of channels. Names are their bytes as latin1, like keys. */
import { ByteWriter, NitroError, isErrorCode } from '../../base/index.ts'
import { blobView, boundedString, flag, list, oneOf, record, uint } from '../../net/gossip/codec.ts'
import type { Shape, ValueOfShape } from '../../net/gossip/codec.ts'

export const channelLimits = {
  nameBytes: 4096,
  valueBytes: 2 << 20,
  /** A batch of requests ends once it has this weight. */
  batchBytes: 256 << 10,
  /** What a receiver may have left unacknowledged. It acknowledges each quarter of that. */
  windowBytes: 1 << 20,
  /** What may wait for one member, for one client, and for the handlers of one client. */
  queueBytes: 32 << 20,
} as const

/** How often a gap is reported while its cause lasts. */
export const gapRepeatMs = 10_000

/** Only the owner of a member's process may use the channels with this prefix. Other names cannot begin with a zero byte. */
export const reservedChannelPrefix = '\0m'

/** What a request or message counts towards queues, windows and the rate quota. */
export function weightOf(bytes: Uint8Array): number {
  return bytes.length + 128
}

/** As `encode`, for a frame that mostly consists of these byte strings. It copies them only once. */
export function encodeLarge<T>(shape: Shape<T>, frame: T, contents: readonly Uint8Array[]): Uint8Array {
  const out = new ByteWriter(contents.reduce((sum, { length }) => sum + length + 4, 64))
  shape.write(out, frame)
  // A short writer shares its memory with others, which a waiting frame must not keep.
  return out.length < out.bytes.buffer.byteLength / 2 ? out.take() : out.view()
}

const sender = boundedString(32)
const name = boundedString(channelLimits.nameBytes)
/** Most steps only pass a message on, and copying it at each would take a quarter of their time. */
const value = blobView(channelLimits.valueBytes)
/** Requests and messages are encoded once, and then shared between batches and receivers. */
const encodedList = list(
  blobView(channelLimits.valueBytes + 4 * channelLimits.nameBytes),
  channelLimits.batchBytes / 128,
)

/** All remaining bytes of a frame. A sender can append them without a copy. */
const rest: Shape<Uint8Array> = { write: (out, bytes) => out.raw(bytes), read: (from) => from.rest() }

const errorFields = record({ code: boundedString(64), message: boundedString(1 << 16), retryable: flag })
const error: Shape<NitroError> = {
  write: (out, refusal) => errorFields.write(out, refusal),
  read(from) {
    const { code, message, retryable } = errorFields.read(from)
    return new NitroError(isErrorCode(code) ? code : 'Unavailable', message, { retryable, executed: 'no' })
  },
}

export const toRelay = oneOf({
  /** The next batch waits for the answer. The sender's id is a hash of `secret`, so that no subscriber can pose as it. */
  batch: { secret: boundedString(32), requests: encodedList },
  read: { bytes: uint },
  /** For the metrics: a handler was too slow, or a message came too late. */
  missed: {},
  /** The client reads the type `pack`. Only for a relay with the capability `packedMessages`. */
  sendPacks: {},
})

export const fromRelay = oneOf({
  message: { name, sender, sequence: uint, value },
  /** Any subscription of this client may have missed messages. */
  gap: {},
  /** The relay has dropped a subscription. The client asks for it again, and so learns the reason. */
  dropped: { name },
  /** The batch was handled, except for the requests at these positions. */
  handled: { refusals: list(record({ at: uint, error }), channelLimits.batchBytes) },
  /** No request of the batch was handled, because of the login or the state of the node. */
  refused: { error },
  /** Messages of one sender to any channels, each as the request that has published it. */
  pack: { sender, messages: encodedList },
})

export const betweenRelays = oneOf({
  /** `index` counts the messages that the sending process has relayed before these. */
  messages: { index: uint, messages: encodedList },
  received: { next: uint },
  /** As `messages`, for a peer with the capability `packedMessages`. `pack` is a frame of that type, with `count` messages. */
  packed: { index: uint, count: uint, pack: rest },
})

export type FromRelay = ValueOfShape<typeof fromRelay>
