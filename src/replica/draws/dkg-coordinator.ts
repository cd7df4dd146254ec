/**
 * The leader's side of distributed key generation (DKG) for draws (the random beacon). It starts rounds, closes phases
 * that time out, and reshares the key before a member's removal would lose it.
 */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { awaitedIn, thresholdOf, withPhaseClosed } from '../../../execution/index.ts'
import type { Ceremony, Round } from '../../../execution/index.ts'
import { atMost, pause } from '../../waiting/index.ts'
import { inabilities, whyNoDealing } from './failure-reasons.ts'
import type { DrawsContext } from './context.ts'

/**
 * How long a phase waits for silent members, depending on whether the round needs them and whether they are connected.
 * A needed member gets time to connect.
 */
const phaseTimeoutMs = { spare: { away: 0, linked: 1_500 }, needed: { away: 3_000, linked: 10_000 } }
/** How long an operator's request waits for rounds. This is shorter than the request's own timeout. */
const callMs = 8_000
const pollIntervalMs = 20
const statementMs = 1_000

export class DkgCoordinator {
  private readonly context: DrawsContext
  private phase = { name: '', sinceMs: 0 }
  private isSubmitting = false
  /** Whether an operator's request is in progress. Members' `want` statements start no round meanwhile. */
  private isBusy = false

  constructor(context: DrawsContext) {
    this.context = context
  }

  /** To be called after each change of the state, and once a tick. */
  step(): void {
    const { context } = this
    if (!context.isLeader) this.phase = { name: '', sinceMs: 0 }
    const ceremony = context.isLeader && !this.isSubmitting ? context.ceremony : undefined
    if (ceremony === undefined) return
    const { round } = ceremony
    if (round === null) {
      if (ceremony.isWanted && !this.isBusy) void this.begin(ceremony, context.intendedHolders(), false)
    } else if (!context.fits(round.members)) void this.begin(ceremony, context.intendedHolders(), round.isNew)
    else if (this.hasTimedOut(ceremony, round))
      void this.submit('close', { round: ceremony.rounds, phase: round.phase })
  }

  private hasTimedOut(ceremony: Ceremony, round: Round): boolean {
    const { context } = this
    const name = `${ceremony.rounds} ${round.phase}`
    if (name !== this.phase.name) this.phase = { name, sinceMs: context.nowMs }
    const waitedMs = context.nowMs - this.phase.sinceMs
    const next = withPhaseClosed(ceremony)
    const canDoWithout = next.round !== null || next.shared?.round === ceremony.rounds
    const isLinked = awaitedIn(ceremony).some((id) => context.isReachable(id))
    // In a rollout the next holder leaves soon, so a successor that is slow to start is needed all the same.
    const isSpare = canDoWithout && !(isLinked && context.hasAutopilot)
    return waitedMs >= phaseTimeoutMs[isSpare ? 'spare' : 'needed'][isLinked ? 'linked' : 'away']
  }

  private begin({ cluster, rounds }: Ceremony, members: readonly number[], isNew: boolean): Promise<void> {
    return this.submit('begin', { cluster, round: rounds + 1, members, isNew })
  }

  /** Submits a statement. The outcome is ignored, because the replicated state shows whether it was applied. */
  private async submit(method: 'begin' | 'close', fields: ValueMap): Promise<void> {
    this.isSubmitting = true
    await atMost(this.context.ports.scheduler, statementMs, this.context.submit(method, fields))
    this.isSubmitting = false
  }

  /**
   * Runs a change that removes a member. If too few holders would remain, the key is first reshared among the others.
   */
  removeMember<T>(member: number, change: () => Promise<T>): Promise<T> {
    const { context } = this
    const near = (ids: readonly number[]): readonly number[] => ids.filter((id) => context.isReachable(id))
    const isLost = ({ shared }: Ceremony): boolean => {
      if (shared === null) return false
      const needsIt = (ids: readonly number[]): boolean => ids.includes(member) && ids.length === thresholdOf(shared)
      const holders = context.holdersOf(shared)
      const members = context.intendedHolders(member)
      // A disconnected holder may never return. If most members are disconnected, though, the change is rejected for
      // that reason instead.
      return needsIt(holders) || (needsIt(near(holders)) && near(members).length >= thresholdOf({ members }))
    }
    return this.exclusively('MembershipChangePending', async (quiet) => {
      let ceremony = await quiet()
      const others = context.intendedHolders(member)
      if (isLost(ceremony) && others.length > 0) {
        await this.begin(ceremony, others, false)
        ceremony = await quiet()
        if (isLost(ceremony)) throw unsafe(context, ceremony, member)
      }
      return change()
    })
  }

  /** Makes a new key. Throws `Unavailable`. */
  renew(): Promise<void> {
    const { context } = this
    return this.exclusively('Unavailable', async (quiet) => {
      const before = await quiet()
      await this.begin(before, context.intendedHolders(), true)
      // The round continues under another leader, so an automatic retry would create a second key.
      const after = await quiet().catch((cause: unknown) => {
        const message = `the new key of draws may or may not be made: ${messageOf(cause)}`
        throw new NitroError('Unavailable', message, { executed: 'maybe', retryable: false, cause })
      })
      if (after.keys > before.keys) return
      throw new NitroError('Unavailable', `no new key was made: ${whyNoDealing(context, after)}`, {
        retryable: false,
        details: { reason: 'draws', unable: inabilities(context) },
      })
    })
  }

  /** Runs operator requests one at a time. `quiet` resolves with the latest ceremony once no round is in progress. */
  private async exclusively<T>(
    late: 'MembershipChangePending' | 'Unavailable',
    work: (quiet: () => Promise<Ceremony>) => Promise<T>,
  ): Promise<T> {
    const { context } = this
    const untilMs = context.nowMs + callMs
    const wait = (): Promise<void> => {
      if (!context.isLeader || context.halted) throw new NitroError('NotLeader', 'the leader has changed')
      if (context.nowMs >= untilMs) throw new NitroError(late, stillDealing(context))
      return pause(context.ports.scheduler, pollIntervalMs)
    }
    while (this.isBusy) await wait()
    this.isBusy = true
    try {
      return await work(async () => {
        for (;;) {
          const wasSilent = !this.isSubmitting
          await context.catchUp()
          const { ceremony } = context
          if (wasSilent && ceremony?.round === null) return ceremony
          await wait()
        }
      })
    } finally {
      this.isBusy = false
    }
  }
}

/**
 * Names the members that a round waits for. A frozen member stays connected for some election timeouts, which can be
 * longer than a request may take.
 */
function stillDealing(context: DrawsContext): string {
  const { ceremony } = context
  const awaited = (ceremony === undefined ? [] : awaitedIn(ceremony)).map((id) => context.nameOf(id)).join(', ')
  return `the members are still dealing the key of draws${awaited && `, and wait for ${awaited}`}`
}

function unsafe(context: DrawsContext, ceremony: Ceremony, member: number): NitroError {
  const name = context.nameOf(member)
  const message =
    `without ${name} too few members hold the key of draws, and it could not be dealt to the others: ` +
    `${whyNoDealing(context, ceremony)}; fix that and try again, ` +
    `or give the key up for good with "nitrostate draw --new-key"`
  return new NitroError('UnsafeMembershipChange', message, {
    details: { name, reason: 'draws', unable: inabilities(context) },
  })
}
