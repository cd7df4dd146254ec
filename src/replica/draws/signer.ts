/**
 * Computes this member's partial signatures for draws (the random beacon). It signs only names that are committed to
 * the log, so no value can be known before it is drawn.
 */
import { emptyBytes, latin1, messageOf } from '../../../base/index.ts'
import type { Ask } from './frames.ts'
import type { OwnShares } from './own-shares.ts'
import type { Seat } from './seat.ts'

/** The most concurrent requests per peer. */
const asksMax = 4

export class Signer {
  private readonly seat: Seat
  private readonly own: OwnShares
  private readonly asks = new Map<number, number>()

  constructor(seat: Seat, own: OwnShares) {
    this.seat = seat
    this.own = own
  }

  async asked(from: number, ask: Ask): Promise<void> {
    const { asks, seat } = this
    asks.set(from, (asks.get(from) ?? 0) + 1)
    const parts = (asks.get(from) ?? 0) > asksMax ? emptyBytes : await this.partsOf(ask)
    asks.set(from, (asks.get(from) ?? 0) - 1)
    seat.send(from, { kind: 'parts', id: ask.id, parts })
  }

  /** Returns the partial signatures, or empty bytes if this member can't sign. */
  async partsOf({ names, round }: Pick<Ask, 'names' | 'round'>): Promise<Uint8Array> {
    const { seat } = this
    const isCommitted = (): boolean => seat.read((draws) => names.every((name) => draws.has(latin1(name)))) === true
    try {
      // The member that asks may have applied more.
      if (!isCommitted() || seat.ceremony?.shared?.round !== round) await seat.catchUp()
      const shared = seat.ceremony?.shared
      const share = this.own.shareOf(round)
      if (!isCommitted() || shared?.round !== round || share === undefined || !(await seat.isAble())) return emptyBytes
      return await seat.sharing.parts({ share, count: shared.members.length, names })
    } catch (error) {
      seat.ports.logger.debug({ reason: messageOf(error) }, 'no partial signatures of draws were made')
      return emptyBytes
    }
  }
}
