/** A holder's parts of signatures. It gives none for a name that the log does not have, so no value is known before its draw. */
import { emptyBytes, latin1, messageOf } from '../../../base/index.ts'
import type { Ask } from './frames.ts'
import type { OwnShares } from './own-shares.ts'
import type { Seat } from './seat.ts'

/** Asks of one member that are worked on at a time. */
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

  /** Empty if this member can't give them. */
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
      seat.ports.logger.debug({ reason: messageOf(error) }, 'no parts of draws were made')
      return emptyBytes
    }
  }
}
