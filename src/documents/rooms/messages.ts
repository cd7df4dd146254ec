/** What openings of a document show and tell each other. `created` is its identity, and `revision` up to where the sender has the log. */
import { blob, list, meshLimits, oneOf, record, toldBytesMax, uint } from '../../../net/gossip/codec.ts'
import type { Shaped } from '../../../net/gossip/codec.ts'

export const headsMax = 256

/** A writer, and how many events it has made. */
const count = record({ writer: uint, count: uint })

export const seatState = oneOf({
  /** A value may come by several relays; the highest number is the latest. */
  presence: { number: uint, value: blob(meshLimits.presenceBytes) },
  /** Whoever lacks one of these events asks. */
  offer: { created: uint, heads: list(count, headsMax) },
})

const about = { created: uint, revision: uint }

export const documentMessage = oneOf({
  ask: { ...about, version: list(count, 100_000) },
  /** The log's floor is to be read at `floorAt` or later, see `floor.ts`. */
  update: { ...about, floorAt: uint, bytes: blob(toldBytesMax) },
  /** What the log had at that revision, for a copy to which no update leads. */
  whole: { ...about, bytes: blob(toldBytesMax) },
})

export type DocumentMessage = Shaped<typeof documentMessage>
export type Offer = Extract<Shaped<typeof seatState>, { type: 'offer' }>
