/**
 * Every member's side of distributed key generation (DKG) for draws (the random beacon). It submits the member's
 * statement in each phase, erases obsolete shares, and requests a new round when one is needed.
 */
import { Backoff, emptyBytes, messageOf } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { awaitedIn, mayWantRound } from '../../../execution/index.ts'
import type { Ceremony, Round } from '../../../execution/index.ts'
import { Wakeup, atMost } from '../../waiting/index.ts'
import type { OwnShares } from './own-shares.ts'
import type { DrawsContext } from './context.ts'
import { DkgPhase } from './dkg-phase.ts'

/** A statement that has not appeared in the state after this time is submitted again. */
const resubmitMs = 500
const afterFailureMs = 1_000
/** The backoff between requests for a round, while rounds do not fix the problem. */
const backoffMinMs = 500
const backoffMaxMs = 60_000

export class DkgParticipant {
  /** Resolves when the member has stopped, and nothing is written any more. */
  readonly ended: Promise<void>
  private readonly context: DrawsContext
  private readonly own: OwnShares
  private readonly bell: Wakeup
  /** Whether a query is waiting, and so needs a key. */
  private readonly isKeyNeeded: () => boolean
  private readonly pauses: Backoff
  private statement: { readonly when: string; readonly fields: ValueMap | undefined; atMs: number } | undefined
  private requestAtMs = 0
  private requestedAtMs = -Infinity
  private connectivity = ''
  private failure = ''
  private retryAtMs = 0

  constructor(context: DrawsContext, own: OwnShares, isKeyNeeded: () => boolean) {
    this.context = context
    this.own = own
    this.isKeyNeeded = isKeyNeeded
    this.bell = new Wakeup(context.ports.scheduler)
    this.pauses = new Backoff(backoffMinMs, backoffMaxMs, context.ports.random)
    this.ended = this.run()
  }

  /** Re-examines the state. Call after each state change, once per tick, and when the member has stopped. */
  wake(): void {
    this.bell.notify()
  }

  private async run(): Promise<void> {
    const { context } = this
    for (await this.bell.sleep(); !context.halted; await this.bell.sleep()) {
      if (context.nowMs < this.retryAtMs) continue
      try {
        await this.step()
        this.failure = ''
      } catch (error) {
        const reason = messageOf(error)
        if (reason !== this.failure && !context.halted)
          context.ports.logger.warn({ reason }, 'this member could not maintain its share of the key of draws')
        this.failure = reason
        this.retryAtMs = context.nowMs + afterFailureMs
        await this.reportDiskFailure()
      }
    }
  }

  /**
   * Reports a disk failure in the `enter` phase, so that the round does not wait for this member and callers learn the
   * reason.
   */
  private async reportDiskFailure(): Promise<void> {
    const { ceremony, diskFailure, self } = this.context
    if (diskFailure === '' || ceremony?.round?.phase !== 'enter' || !awaitedIn(ceremony).includes(self)) return
    const entry = { keys: emptyBytes, deals: false, unable: diskFailure }
    await this.submit('speak', { ...entry, round: ceremony.rounds, phase: 'enter' })
  }

  private async step(): Promise<void> {
    const { own, context } = this
    await own.open()
    const { ceremony } = context
    if (ceremony === undefined || own.isAheadOf(ceremony)) return
    await own.eraseObsolete(ceremony)
    if (ceremony.round === null) return this.requestRound(ceremony)
    if (awaitedIn(ceremony).includes(context.self) && context.fits(ceremony.round.members))
      await this.speak(ceremony, ceremony.round)
  }

  private async speak(ceremony: Ceremony, round: Round): Promise<void> {
    const { context } = this
    const when = `${ceremony.rounds} ${round.phase}`
    if (this.statement?.when !== when) {
      this.statement = {
        when,
        fields: await new DkgPhase(context, this.own, ceremony, round).statement(),
        atMs: -Infinity,
      }
    }
    const { statement } = this
    if (statement.fields === undefined || context.nowMs < statement.atMs + resubmitMs) return
    await this.submit('speak', { ...statement.fields, round: ceremony.rounds, phase: round.phase })
    statement.atMs = context.nowMs
  }

  /**
   * Asks for a round if a query needs a key and there is none, if this voter has no share, or if the voters
   * have changed.
   */
  private async requestRound(ceremony: Ceremony): Promise<void> {
    const { cluster, isWanted, rounds, shared } = ceremony
    const { own, context } = this
    const isListed = shared?.holders.includes(context.self) === true
    const lost = isListed && own.shareOf(shared.round) === undefined ? shared.round : 0
    const mayWant = context.isBft ? mayWantRound(ceremony, context.self, context.logTime) : !isWanted
    if (lost === 0 && (!mayWant || !(shared === null ? this.isKeyNeeded() : await this.isDue(shared)))) return
    if (context.nowMs < this.requestedAtMs + backoffMinMs) return
    this.requestedAtMs = context.nowMs
    await this.submit('want', { cluster, rounds, lost })
  }

  private async isDue(shared: NonNullable<Ceremony['shared']>): Promise<boolean> {
    const { context } = this
    const meant = context.intendedHolders()
    const isFine = shared.holders.includes(context.self) && shared.members.join() === meant.join()
    const connectivity = `${meant.join()} ${meant.filter((id) => context.isReachable(id)).join()}`
    if (isFine || connectivity !== this.connectivity) {
      this.connectivity = connectivity
      this.pauses.reset()
      this.requestAtMs = 0
    }
    // A share that was reported lost and has reappeared may be the one needed to reach the threshold.
    const isBack = !shared.holders.includes(context.self) && this.own.shareOf(shared.round) !== undefined
    if (isFine || !meant.includes(context.self) || !(isBack || context.reachesThreshold(shared))) return false
    if (context.nowMs < Math.max(this.requestAtMs, this.requestedAtMs + backoffMinMs)) return false
    this.requestAtMs = context.nowMs + this.pauses.nextMs()
    return context.isAble()
  }

  /** Submits a statement. The outcome is ignored, because the replicated state shows whether it was applied. */
  private async submit(method: 'speak' | 'want', fields: ValueMap): Promise<void> {
    await atMost(this.context.ports.scheduler, afterFailureMs, this.context.submit(method, fields))
  }
}
