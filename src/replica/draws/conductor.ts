/**
 * The leader's side of distributed key generation (DKG) for draws (the random beacon). It starts rounds, closes phases
 * that time out, and reshares the key before a member's removal would lose it.
 */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { ValueMap } from '../../../base/index.ts'
import { awaitedIn, thresholdOf, withPhaseClosed } from '../../../execution/index.ts'
import type { Ceremony, Round } from '../../../execution/index.ts'
import { atMost, pause } from '../../waiting/index.ts'
import { inabilities, whyNoDealing } from './reasons.ts'
import type { Seat } from './seat.ts'

/**
 * How long a phase waits for silent members, depending on whether the round needs them and whether they are connected.
 * A needed member gets time to connect.
 */
const patienceMs = { spare: { away: 0, linked: 1_500 }, needed: { away: 3_000, linked: 10_000 } }
/** How long an operator's request waits for rounds. This is shorter than the request's own timeout. */
const callMs = 8_000
const lookAgainMs = 20
const statementMs = 1_000

export class Conductor {
  private readonly seat: Seat
  private phase = { name: '', sinceMs: 0 }
  private isSpeaking = false
  /** Whether an operator's request is in progress. Members' `want` statements start no round meanwhile. */
  private isBusy = false

  constructor(seat: Seat) {
    this.seat = seat
  }

  /** To be called after each change of the state, and once a tick. */
  step(): void {
    const { seat } = this
    if (!seat.isLeader) this.phase = { name: '', sinceMs: 0 }
    const ceremony = seat.isLeader && !this.isSpeaking ? seat.ceremony : undefined
    if (ceremony === undefined) return
    const { round } = ceremony
    if (round === null) {
      if (ceremony.isWanted && !this.isBusy) void this.begin(ceremony, seat.meant(), false)
    } else if (!seat.fits(round.members)) void this.begin(ceremony, seat.meant(), round.isNew)
    else if (this.isOver(ceremony, round)) void this.say('close', { round: ceremony.rounds, phase: round.phase })
  }

  private isOver(ceremony: Ceremony, round: Round): boolean {
    const { seat } = this
    const name = `${ceremony.rounds} ${round.phase}`
    if (name !== this.phase.name) this.phase = { name, sinceMs: seat.nowMs }
    const waitedMs = seat.nowMs - this.phase.sinceMs
    const next = withPhaseClosed(ceremony)
    const canDoWithout = next.round !== null || next.shared?.round === ceremony.rounds
    const isLinked = awaitedIn(ceremony).some((id) => seat.isNear(id))
    return waitedMs >= patienceMs[canDoWithout ? 'spare' : 'needed'][isLinked ? 'linked' : 'away']
  }

  private begin({ cluster, rounds }: Ceremony, members: readonly number[], isNew: boolean): Promise<void> {
    return this.say('begin', { cluster, round: rounds + 1, members, isNew })
  }

  /** Submits a statement. The outcome is ignored, because the replicated state shows whether it was applied. */
  private async say(method: 'begin' | 'close', fields: ValueMap): Promise<void> {
    this.isSpeaking = true
    await atMost(this.seat.ports.scheduler, statementMs, this.seat.say(method, fields))
    this.isSpeaking = false
  }

  /**
   * Runs a change that removes a member. If too few holders would remain, the key is first reshared among the others.
   */
  without<T>(member: number, change: () => Promise<T>): Promise<T> {
    const { seat } = this
    const near = (ids: readonly number[]): readonly number[] => ids.filter((id) => seat.isNear(id))
    const isLost = ({ shared }: Ceremony): boolean => {
      if (shared === null) return false
      const needsIt = (ids: readonly number[]): boolean => ids.includes(member) && ids.length === thresholdOf(shared)
      const holders = seat.holdersOf(shared)
      const members = seat.meant(member)
      // A disconnected holder may never return. If most members are disconnected, though, the change is rejected for
      // that reason instead.
      return needsIt(holders) || (needsIt(near(holders)) && near(members).length >= thresholdOf({ members }))
    }
    return this.alone('MembershipChangePending', async (quiet) => {
      let ceremony = await quiet()
      const others = seat.meant(member)
      if (isLost(ceremony) && others.length > 0) {
        await this.begin(ceremony, others, false)
        ceremony = await quiet()
        if (isLost(ceremony)) throw unsafe(seat, ceremony, member)
      }
      return change()
    })
  }

  /** Makes a new key. Throws `Unavailable`. */
  renew(): Promise<void> {
    const { seat } = this
    return this.alone('Unavailable', async (quiet) => {
      const before = await quiet()
      await this.begin(before, seat.meant(), true)
      // The round continues under another leader, so an automatic retry would create a second key.
      const after = await quiet().catch((cause: unknown) => {
        const message = `the new key of draws may or may not be made: ${messageOf(cause)}`
        throw new NitroError('Unavailable', message, { executed: 'maybe', retryable: false, cause })
      })
      if (after.keys > before.keys) return
      throw new NitroError('Unavailable', `no new key was made: ${whyNoDealing(seat, after)}`, {
        retryable: false,
        details: { reason: 'draws', unable: inabilities(seat) },
      })
    })
  }

  /** Runs operator requests one at a time. `quiet` resolves with the latest ceremony once no round is in progress. */
  private async alone<T>(
    late: 'MembershipChangePending' | 'Unavailable',
    work: (quiet: () => Promise<Ceremony>) => Promise<T>,
  ): Promise<T> {
    const { seat } = this
    const untilMs = seat.nowMs + callMs
    const wait = (): Promise<void> => {
      if (!seat.isLeader || seat.halted) throw new NitroError('NotLeader', 'the leader has changed')
      if (seat.nowMs >= untilMs) throw new NitroError(late, stillDealing(seat))
      return pause(seat.ports.scheduler, lookAgainMs)
    }
    while (this.isBusy) await wait()
    this.isBusy = true
    try {
      return await work(async () => {
        for (;;) {
          const wasSilent = !this.isSpeaking
          await seat.catchUp()
          const { ceremony } = seat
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
 * Names the members that a round waits for. A frozen member stays connected, and the round waits for it longer than a
 * request may take.
 */
function stillDealing(seat: Seat): string {
  const { ceremony } = seat
  const awaited = (ceremony === undefined ? [] : awaitedIn(ceremony)).map((id) => seat.nameOf(id)).join(', ')
  return `the members are still dealing the key of draws${awaited && `, and wait for ${awaited}`}`
}

function unsafe(seat: Seat, ceremony: Ceremony, member: number): NitroError {
  const name = seat.nameOf(member)
  const message =
    `without ${name} too few members hold the key of draws, and it could not be dealt to the others: ` +
    `${whyNoDealing(seat, ceremony)}; fix that and try again, ` +
    `or give the key up for good with "nitrostate draw --new-key"`
  return new NitroError('UnsafeMembershipChange', message, {
    details: { name, reason: 'draws', unable: inabilities(seat) },
  })
}
