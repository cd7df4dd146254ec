/**
 * The wire format of presence and of the messages that a document's peers exchange through a relay. `created` is the
 * document's create revision, and `revision` is how far the sender has read the log.
 */
import { blob, list, meshLimits, oneOf, record, roomPayloadBytesMax, uint } from '../../../net/gossip/codec.ts'
import type { ValueOfShape } from '../../../net/gossip/codec.ts'

export const headsMax = 256

/** A writer, and how many events it has made. */
const count = record({ writer: uint, count: uint })

export const seatState = oneOf({
  /** A value may come by several relays; the highest number is the latest. */
  presence: { number: uint, value: blob(meshLimits.presenceBytes) },
  /** The sender's latest events. A peer that lacks one sends `ask`. */
  offer: { created: uint, heads: list(count, headsMax) },
})

const about = { created: uint, revision: uint }

export const documentMessage = oneOf({
  ask: { ...about, version: list(count, 100_000) },
  /** The receiver must know the log's compaction frontier as of the revision `floorAt` or later, see `compaction-guard.ts`. */
  update: { ...about, floorAt: uint, bytes: blob(roomPayloadBytesMax) },
  /** A snapshot of the committed document, for a peer that is too far behind for an update. */
  whole: { ...about, bytes: blob(roomPayloadBytesMax) },
})

export type DocumentMessage = ValueOfShape<typeof documentMessage>
export type Offer = Extract<ValueOfShape<typeof seatState>, { type: 'offer' }>
