/**
 * Every member's side of distributed key generation (DKG) for draws (the random beacon). It submits the member's
 * statement in each phase, erases obsolete shares, and requests a new round when one is needed.
 */
import { Backoff, emptyBytes, messageOf } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { awaitedIn } from '../../../execution/index.ts'
import type { Ceremony, Round } from '../../../execution/index.ts'
import { Bell, atMost } from '../../waiting/index.ts'
import type { OwnShares } from './own-shares.ts'
import type { Seat } from './seat.ts'
import { Turn } from './turn.ts'

/** A statement that has not appeared in the state after this time is submitted again. */
const againMs = 500
const afterFailureMs = 1_000
/** The backoff between requests for a round, while rounds do not fix the problem. */
const wishLeastMs = 500
const wishMostMs = 60_000

export class Keeper {
  /** Resolves when the member has stopped, and nothing is written any more. */
  readonly ended: Promise<void>
  private readonly seat: Seat
  private readonly own: OwnShares
  private readonly bell: Bell
  /** Whether a query is waiting, and so needs a key. */
  private readonly isAsked: () => boolean
  private readonly pauses: Backoff
  private spoken: { readonly when: string; readonly fields: ValueMap | undefined; atMs: number } | undefined
  private wishAtMs = 0
  private wishedMs = -Infinity
  private company = ''
  private failure = ''
  private retryAtMs = 0

  constructor(seat: Seat, own: OwnShares, isAsked: () => boolean) {
    this.seat = seat
    this.own = own
    this.isAsked = isAsked
    this.bell = new Bell(seat.ports.scheduler)
    this.pauses = new Backoff(seat.ports.random, wishLeastMs, wishMostMs)
    this.ended = this.run()
  }

  /** Re-examines the state. Call after each state change, once per tick, and when the member has stopped. */
  wake(): void {
    this.bell.ring()
  }

  private async run(): Promise<void> {
    const { seat } = this
    for (await this.bell.sleep(); !seat.halted; await this.bell.sleep()) {
      if (seat.nowMs < this.retryAtMs) continue
      try {
        await this.step()
        this.failure = ''
      } catch (error) {
        const reason = messageOf(error)
        if (reason !== this.failure && !seat.halted)
          seat.ports.logger.warn({ reason }, 'this member could not maintain its share of the key of draws')
        this.failure = reason
        this.retryAtMs = seat.nowMs + afterFailureMs
        await this.excuse()
      }
    }
  }

  /**
   * Reports a disk failure in the `enter` phase, so that the round does not wait for this member and callers learn the
   * reason.
   */
  private async excuse(): Promise<void> {
    const { ceremony, diskFailure, self } = this.seat
    if (diskFailure === '' || ceremony?.round?.phase !== 'enter' || !awaitedIn(ceremony).includes(self)) return
    const entry = { keys: emptyBytes, deals: false, unable: diskFailure }
    await this.say('speak', { ...entry, round: ceremony.rounds, phase: 'enter' })
  }

  private async step(): Promise<void> {
    const { own, seat } = this
    await own.open()
    const { ceremony } = seat
    if (ceremony === undefined || own.isAheadOf(ceremony)) return
    await own.tidy(ceremony)
    if (ceremony.round === null) return this.wish(ceremony)
    if (awaitedIn(ceremony).includes(seat.self) && seat.fits(ceremony.round.members))
      await this.speak(ceremony, ceremony.round)
  }

  private async speak(ceremony: Ceremony, round: Round): Promise<void> {
    const { seat } = this
    const when = `${ceremony.rounds} ${round.phase}`
    if (this.spoken?.when !== when) {
      this.spoken = { when, fields: await new Turn(seat, this.own, ceremony, round).statement(), atMs: -Infinity }
    }
    const { spoken } = this
    if (spoken.fields === undefined || seat.nowMs < spoken.atMs + againMs) return
    await this.say('speak', { ...spoken.fields, round: ceremony.rounds, phase: round.phase })
    spoken.atMs = seat.nowMs
  }

  /**
   * Asks the leader for a round if a query needs a key and there is none, if this voter has no share, or if the voters
   * have changed.
   */
  private async wish({ cluster, isWanted, rounds, shared }: Ceremony): Promise<void> {
    const { own, seat } = this
    const isListed = shared?.holders.includes(seat.self) === true
    const lost = isListed && own.shareOf(shared.round) === undefined ? shared.round : 0
    if (lost === 0 && (isWanted || !(shared === null ? this.isAsked() : await this.isDue(shared)))) return
    if (seat.nowMs < this.wishedMs + wishLeastMs) return
    this.wishedMs = seat.nowMs
    await this.say('want', { cluster, rounds, lost })
  }

  private async isDue(shared: NonNullable<Ceremony['shared']>): Promise<boolean> {
    const { seat } = this
    const meant = seat.meant()
    const isFine = shared.holders.includes(seat.self) && shared.members.join() === meant.join()
    const company = `${meant.join()} ${meant.filter((id) => seat.isNear(id)).join()}`
    if (isFine || company !== this.company) {
      this.company = company
      this.pauses.reset()
      this.wishAtMs = 0
    }
    // A share that was reported lost and has reappeared may be the one needed to reach the threshold.
    const isBack = !shared.holders.includes(seat.self) && this.own.shareOf(shared.round) !== undefined
    if (isFine || !meant.includes(seat.self) || !(isBack || seat.reaches(shared))) return false
    if (seat.nowMs < Math.max(this.wishAtMs, this.wishedMs + wishLeastMs)) return false
    this.wishAtMs = seat.nowMs + this.pauses.nextMs()
    return seat.isAble()
  }

  /** Submits a statement. The outcome is ignored, because the replicated state shows whether it was applied. */
  private async say(method: 'speak' | 'want', fields: ValueMap): Promise<void> {
    await atMost(this.seat.ports.scheduler, afterFailureMs, this.seat.say(method, fields))
  }
}
