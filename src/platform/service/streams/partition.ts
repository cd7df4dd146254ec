/**
 * Processes one stream partition while a consumer holds its grant. Events run one at a time, and each is retried until
 * it is handled or buried (dead-lettered): in place, or after the partition has left it behind as a waiting key.
 *
 * To detect events that crash the process, each partition has a barrier that stays raised while it has an owner. A new
 * owner that finds the barrier raised records each attempt in the log before starting it. For example, if event 7 kills
 * every process that handles it, its stored attempt count grows with each crash, until an owner dead-letters it without
 * running it. A consumer that closes lifts the barrier, and does not count the attempt that it interrupts.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Timer } from '../../../../base/index.ts'
import type { StreamEvent, StreamMove, StreamPage, StreamPlace } from '../../../api/index.ts'
import { finalCommitMs } from '../../../messages/codec.ts'
import { RoomWait, crashesMax, pauseAfter } from '../../../messages/index.ts'
import { atMost, drainsOf, boundAbortController, onAbort, pause, whenAborted } from '../../../waiting/index.ts'
import type { PartitionScope } from './attempt.ts'
import type { PartitionGrant } from './backend.ts'
import { CatchUp, turnMs } from './catch-up.ts'
import type { ConsumerContext } from './consumer-context.ts'
import { EventRunner, crashed } from './event-runner.ts'
import type { Failure } from './event-runner.ts'
import { isFor } from './events.ts'
import type { Place } from './offsets.ts'
import { waitMs } from './reader.ts'
import { WaitingKeys } from './waiting-keys.ts'

/** After a crash, attempts are recorded in advance for this many events. */
const carefulEvents = 1_000
/** How often a handover that waits for a handler checks that the consumer is still healthy. */
const healthCheckMs = 50
const idleMsMin = 250

export class Partition {
  private readonly work: ConsumerContext
  private readonly owned: PartitionGrant
  private readonly place: Place
  private readonly scope: PartitionScope
  private readonly runner: EventRunner
  private readonly keys: WaitingKeys
  private readonly catchUp: CatchUp
  /** When the waiting keys get their next turn. */
  private turnEndsMs = 0
  /**
   * Aborts when the running handler is out of time. `owned.signal` aborts earlier, and only prevents new events from
   * starting.
   */
  private readonly over = boundAbortController()
  /** The sequence of the next event of the stream, as far as is known. */
  private end = 0
  /** The number of attempts started for the current event. */
  private begun = 0
  /** Whether the last of them has no outcome that counts, because it still runs or was interrupted. */
  private isUnfinished = false
  /**
   * Events below `carefulBelow` existed when the previous owner crashed. Attempts are recorded in advance for
   * `carefulLeft` more of them.
   */
  private carefulBelow = 0
  private carefulLeft = carefulEvents
  /** Whether the takeover completed, so that the offset must be committed at handover. */
  private isTaken = false
  /**
   * How long a read may wait. The offset passes the events of other partitions only when a read returns. That must happen before
   * they expire, or the next read from this offset would report them as lost.
   */
  private idleMs = waitMs
  private isBlocked = false
  private windDownTimer: Timer | undefined

  constructor(work: ConsumerContext, owned: PartitionGrant) {
    const { owner, name, clock, group } = work
    const { partition } = owned
    const lost = (): void => this.giveUp(new NitroError('LockLost', `the grant of partition ${partition} is over`))
    this.work = work
    this.owned = owned
    this.place = { partition, grant: owned, next: 0, attempts: 0, keepsWaiting: false, lost }
    this.scope = { owner, name, group, clock, grant: owned, signal: this.over.signal, deadlineMs: Infinity }
    this.runner = new EventRunner(work, this.scope, (why) => this.giveUp(why))
    this.keys = new WaitingKeys(work, this.place, this.over.signal)
    this.catchUp = new CatchUp({
      work,
      place: this.place,
      keys: this.keys,
      runner: this.runner,
      signal: owned.signal,
      isEnding: () => this.isEnding,
      needsCare: (sequence, hasFailed) => (hasFailed ? sequence < this.carefulBelow : this.takeCare(sequence)),
    })
  }

  /** The fencing token of the grant. */
  get token(): number {
    return this.owned.token
  }

  get lag(): number {
    return Math.max(0, this.end - this.keys.lowest)
  }

  /** Updates the known bounds of the stream, which a busy partition does not learn from reads. */
  updateBounds(first: number, end: number): void {
    this.catchUp.dropBefore(first)
    if (this.lag > 0) this.end = Math.max(this.end, end)
  }

  /** Resolves when the partition can go to another consumer. */
  async run(): Promise<void> {
    const { clock, scheduler, drainMs } = this.work
    const { owned, over } = this
    const leave = onAbort(owned.signal, () => this.windDown(clock.monotonicMs() + drainMs))
    const working = this.handleAll().catch((error: unknown) => {
      if (!owned.signal.aborted) this.giveUp(error)
    })
    await Promise.race([working, whenAborted(over.signal)])
    leave()
    this.windDownTimer?.cancel()
    const isCutShort = over.signal.aborted
    over.abort(owned.signal.reason)
    if (this.isTaken) await atMost(scheduler, finalCommitMs, this.handOver(isCutShort))
  }

  private async handOver(isCutShort: boolean): Promise<void> {
    const { places } = this.work
    const { place } = this
    const isInOrder = isCutShort || this.isBlocked || !this.isCareful(place.next)
    if (this.countsFailures) place.attempts = this.begun - Number(this.isUnfinished)
    await Promise.all([
      places.write(place),
      this.catchUp.withdrawAttempt(),
      isInOrder && this.owned.barrier.lift({ timeoutMs: finalCommitMs }),
    ])
  }

  /** Stops immediately, without committing anything. */
  giveUp(why: unknown): void {
    if (this.over.signal.aborted) return
    this.isTaken = false
    this.over.abort(why)
    if (!this.owned.signal.aborted) this.work.rejoin(why)
  }

  /**
   * A healthy consumer hands a partition over between events, however long the current one takes. Aborting a handler
   * does not stop it, so the next owner would run the same event concurrently. The grant is polled, because
   * `owned.signal` has already aborted and can't report a later loss.
   */
  private windDown(warnAtMs: number): void {
    const { clock, scheduler, leaving } = this.work
    try {
      this.owned.throwIfLost()
    } catch (error) {
      return this.giveUp(error)
    }
    if (this.runner.isAttempting && !leaving.aborted) {
      const isOverdue = clock.monotonicMs() >= warnAtMs
      if (isOverdue) this.warnOfSlowHandler()
      this.windDownTimer = scheduler.after(healthCheckMs, () => this.windDown(isOverdue ? Infinity : warnAtMs))
      return
    }
    const drainMs = drainsOf(scheduler).limit(this.work.drainMs)
    this.scope.deadlineMs = clock.monotonicMs() + drainMs
    this.windDownTimer = scheduler.after(drainMs, () => this.over.abort(this.owned.signal.reason))
  }

  private warnOfSlowHandler(): void {
    const { partition, next: sequence } = this.place
    const reason = 'the handler of its event has not returned; if it hangs, close this consumer'
    this.work.logger.warn({ partition, sequence, reason }, 'a partition cannot move to another consumer')
  }

  private get isEnding(): boolean {
    return this.owned.signal.aborted || this.over.signal.aborted
  }

  private isCareful(sequence: number): boolean {
    return sequence < this.carefulBelow && this.carefulLeft > 0
  }

  /** Like {@link isCareful}, and counts the event. */
  private takeCare(sequence: number): boolean {
    const isCareful = this.isCareful(sequence)
    if (isCareful) this.carefulLeft--
    return isCareful
  }

  /** With `retryForMs` the offset's count of attempts leaves out failures, which a later owner would take for crashes. */
  private get countsFailures(): boolean {
    return this.work.retries.retryForMs === Infinity
  }

  private async handleAll(): Promise<void> {
    const { clock, group, places } = this.work
    const { place, keys } = this
    await this.takeOver()
    while (!this.isEnding) {
      const { events, upTo } = await this.read()
      for (const event of events) {
        if (keys.isFull || (keys.byId.size > 0 && clock.monotonicMs() >= this.turnEndsMs)) await this.serveWaiting()
        while (places.isDue) await places.sent()
        if (this.isEnding) return
        if (!isFor(group, event) || keys.holdsBack(event)) this.moveTo(event.sequence + 1)
        else if (!(await this.settle(event))) return
      }
      if (upTo > place.next) this.moveTo(upTo)
      if (keys.byId.size > 0) await this.serveWaiting()
    }
  }

  private async read(): Promise<StreamPage> {
    const { streams, stream, number, pageBytes, retrier } = this.work
    const { partition, next: from } = this.place
    const { signal } = this.owned
    // The remaining events may all belong to other partitions. Don't wait then, so that the offset skips them
    // immediately.
    const wait = this.end > from ? 0 : Math.min(this.idleMs, this.keys.restMs)
    const options = {
      from,
      number,
      partitions: [partition],
      maxBytes: pageBytes,
      signal,
      waitMs: wait,
      traceContext: true,
    }
    const page = await retrier.run(signal, () => streams.read(stream, options))
    this.end = page.next
    const last = page.events.at(-1)
    if (last !== undefined && this.owned.noteRead !== undefined)
      await retrier.run(signal, async () => this.owned.noteRead?.(last))
    if (page.hasGap) {
      this.runner.reportGap(partition, from, page.first)
      this.moveTo(page.first)
    }
    return page
  }

  /** Gives the waiting keys a turn, and further turns until another key could wait. */
  private async serveWaiting(): Promise<void> {
    const { clock, scheduler, order, retrier } = this.work
    const { keys, catchUp, place } = this
    await catchUp.turn()
    while (keys.isFull && !this.isEnding) {
      if (order === 'key') {
        retrier.warn(
          new NitroError('LimitExceeded', `${keys.limit} keys of partition ${place.partition} wait for a retry`),
        )
      }
      await pause(scheduler, Math.min(waitMs, keys.restMs), this.owned.signal)
      await catchUp.turn()
    }
    this.turnEndsMs = clock.monotonicMs() + turnMs
  }

  private async takeOver(): Promise<void> {
    const { streams, stream, number, group, retrier } = this.work
    const { signal } = this.owned
    const status = await retrier.run(signal, () => streams.status(stream, { group, signal }))
    const found: StreamPlace | undefined = status?.groups[0]?.places[this.place.partition]
    if (found === undefined || status?.number !== number) throw new NitroError('NotFound', 'the group was removed')
    const { next, attempts } = (await this.keys.load(signal)) ?? found
    this.place.next = next
    this.end = status.next
    this.idleMs = Math.min(waitMs, Math.max(idleMsMin, Math.floor(status.retainMs / 4)))
    this.begun = attempts
    // The request is not cancelled by the signal, because a raised barrier must be lifted again.
    const wasLifted = await retrier.run(signal, () => this.owned.barrier.raise())
    this.carefulBelow = wasLifted ? 0 : status.next
    this.isTaken = !this.over.signal.aborted
  }

  private moveTo(next: number, isWritten = false): void {
    if (this.over.signal.aborted) return
    this.place.next = next
    this.place.attempts = 0
    this.begun = 0
    if (!isWritten) this.work.places.changed(this.place)
  }

  private past({ sequence }: StreamEvent): StreamMove {
    const { partition, keepsWaiting } = this.place
    return { partition, next: sequence + 1, keepsWaiting }
  }

  /** Handles or dead-letters an event, or lets its key wait. Returns false if the partition stops first. */
  private async settle(event: StreamEvent): Promise<boolean> {
    const { retries, clock, scheduler } = this.work
    const isCareful = this.takeCare(event.sequence)
    // A count in the log never falls, so it may include attempts that found no room. It condemns only after a crash.
    if (isCareful && this.begun >= crashesMax(retries)) return this.bury(event, crashed)
    let failure = await (this.begun > 0
      ? this.runner.alone(isCareful ? this.begun : 0, () => this.suspect(event, isCareful))
      : this.attempt(event, isCareful))
    let failedAtMs: number | undefined
    let room: RoomWait | undefined
    while (failure !== undefined && !this.over.signal.aborted) {
      this.isBlocked = failure.kind === 'blocked'
      if (this.isBlocked) {
        this.begun--
        room = new RoomWait(this.work, failure.noSpace, room)
        do await pause(scheduler, room.pauseMs, this.owned.signal)
        while (!this.isEnding && !(await room.isOver()))
      } else {
        failedAtMs ??= clock.monotonicMs()
        const pauseMs = pauseAfter(retries, this.begun, clock.monotonicMs() - failedAtMs)
        if (failure.kind === 'final' || pauseMs === undefined) return this.bury(event, failure)
        if (await this.leaveBehind(event, pauseMs)) return true
        await pause(scheduler, pauseMs, this.owned.signal)
      }
      if (this.isEnding) return false
      this.isBlocked = false
      failure = await this.attempt(event, this.countsFailures && isCareful)
    }
    return this.place.next > event.sequence
  }

  /**
   * Lets the key of a failed event wait, if that is needed and possible. `retryForMs` needs it in either order, to store
   * the time of the first failure.
   */
  private async leaveBehind(event: StreamEvent, pauseMs: number): Promise<boolean> {
    if (this.work.order === 'partition' && this.countsFailures) return false
    if (this.keys.limit === 0 && (await this.keys.load(this.owned.signal)) === undefined) return false
    if (!(await this.keys.add(event, this.begun, pauseMs))) return false
    this.moveTo(event.sequence + 1, true)
    return true
  }

  /**
   * Runs an event that is suspected of a crash, and commits the result before the next suspect can crash the process.
   */
  private async suspect(event: StreamEvent, isCareful: boolean): Promise<Failure | undefined> {
    if (this.isEnding) return undefined
    const failure = await this.attempt(event, isCareful)
    if (!this.over.signal.aborted) await this.work.places.write(this.place)
    return failure
  }

  /** A stored count never falls, so an attempt is counted in advance only after a crash, and otherwise once it has failed. */
  private async attempt(event: StreamEvent, isCounted: boolean): Promise<Failure | undefined> {
    const { place, over, runner } = this
    const { pacer, places } = this.work
    place.next = event.sequence
    await pacer.turn()
    while (runner.isHeldBack && !this.isEnding) await runner.untilFree().then(() => pacer.turn())
    if (this.isEnding) return undefined
    if (isCounted || (this.countsFailures && this.begun > 0)) {
      runner.isAttempting = true
      // After a crash, the previous owner may have made one unrecorded attempt.
      place.attempts = isCounted ? Math.max(1, this.begun) + 1 : this.begun
      await places.write(place)
      // One write can end the wait of many partitions.
      await pacer.turn()
      if (over.signal.aborted) return undefined
    }
    this.begun++
    this.isUnfinished = true
    const outcome = await runner.run(event, this.begun, this.past(event))
    this.isUnfinished = over.signal.aborted
    if (typeof outcome !== 'string') return outcome
    if (outcome !== 'lost') this.moveTo(event.sequence + 1, outcome === 'committed')
    return undefined
  }

  private async bury(event: StreamEvent, failure: Failure): Promise<boolean> {
    await this.runner.bury(event, this.begun, failure, this.past(event))
    this.moveTo(event.sequence + 1, true)
    return true
  }
}
