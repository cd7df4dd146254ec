/**
 * The wire format of presence and of the messages that a document's peers exchange through a relay. `created` is the
 * document's create revision, and `revision` is how far the sender has read the log.
 */
import {
  blob,
  boundedString,
  flag,
  list,
  meshLimits,
  oneOf,
  record,
  roomPayloadBytesMax,
  uint,
} from '../../../net/gossip/codec.ts'
import type { ValueOfShape } from '../../../net/gossip/codec.ts'

export const headsMax = 256
/** The longest message, which travels in parts. The largest document that a cluster can allow fits. */
export const longMessageBytesMax: number = 256 * 1024 * 1024
export const refusalLengthMax = 1_000

/** A writer, and how many events it has made. */
const count = record({ writer: uint, count: uint })

export const seatState = oneOf({
  /** A value may come by several relays; the highest number is the latest. */
  presence: { number: uint, value: blob(meshLimits.presenceBytes) },
  /** The sender's latest events. A peer that lacks one sends `ask`. */
  offer: { created: uint, heads: list(count, headsMax) },
})

const about = { created: uint, revision: uint }
const update = { ...about, floorAt: uint, bytes: blob(longMessageBytesMax) }

export const documentMessage = oneOf({
  ask: { ...about, version: list(count, 100_000) },
  /** Release 0.5.0 sends this in place of an `update` that has no uncommitted substitutes. */
  plainUpdate: update,
  /** A snapshot of the committed document, for a peer that is too far behind for an update. */
  whole: { ...about, bytes: blob(longMessageBytesMax) },
  /** See `peer-clocks.ts`. */
  time: { wallMs: uint, isCluster: flag, wantsReply: flag },
  /** A part of an encoded message of `size` bytes, and the request for the next one; see `long-messages.ts`. */
  part: { id: uint, size: uint, offset: uint, bytes: blob(roomPayloadBytesMax) },
  more: { id: uint, offset: uint },
  /** The log has refused these events of a writer; see `peer-refusals.ts`. */
  refused: { writer: uint, from: uint, upTo: uint, isTooLarge: flag, message: boundedString(refusalLengthMax) },
  /** Uncommitted events. The receiver must know the log's compaction frontier as of `floorAt` or later, see `compaction-guard.ts`. */
  update,
  /** Precedes each snapshot. Without it, release 0.5.0 would rebase only its own changes onto that. */
  takesRebased: { checksRivals: flag },
})

export type DocumentMessage = ValueOfShape<typeof documentMessage>
export type PartMessage = Extract<DocumentMessage, { type: 'part' | 'more' }>
export type Refusal = Extract<DocumentMessage, { type: 'refused' }>
export type Offer = Extract<ValueOfShape<typeof seatState>, { type: 'offer' }>
