/**
 * Decides whether a worker runs a job that it has taken. A job that has to wait goes back to the queue with a delay, so it
 * takes no place in the worker, uses no attempt, and cannot be lost meanwhile.
 */
import type { NitroError } from '../../base/index.ts'
import type { JobRecord, Outcome } from '../../execution/format/queue-codec.ts'
import { RoomWait } from '../messages/index.ts'
import type { Work } from './attempt.ts'
import type { QueueHost } from './context.ts'
import { fromStored } from './inspector.ts'

/** The time that a platform gets to restart a replica. */
const holdMsMax = 180_000
const holdPauseMs = 2_000
/** Members notice within this time that one of them hangs. */
const detectionMs = 4_500
/** A worker does not learn that another one has finished a job, so it forgets by age. */
const rememberMs = 86_400_000

type Refusal = Omit<Outcome, 'token'>

/** What a worker remembers of a job whose next attempt it has put off. */
interface Waiting {
  readonly sinceMs: number
  room?: RoomWait
  isLogged?: boolean
}

export class Admission {
  private readonly work: Work
  /** Oldest first. */
  private readonly waiting = new Map<string, Waiting>()

  constructor(work: Work) {
    this.work = work
  }

  /** Whether a job needs a {@link check}. One that has never been lost or delayed does not. */
  concerns(job: JobRecord): boolean {
    return job.crashes > 0 || job.dueMs > 0
  }

  /** Returns the outcome of a job that must not run now. Never rejects. */
  async check(job: JobRecord): Promise<Refusal | undefined> {
    if (job.crashes >= this.work.maxLosses) return this.giveUp(job)
    if (job.crashes > 0 && (await this.holdsBack(job))) return released(holdPauseMs)
    if (hasLackedRoom(job)) this.remember(job).room ??= new RoomWait(this.work, undefined)
    const room = this.waiting.get(nameOf(job))?.room
    return room === undefined || (await room.isOver()) ? undefined : released(room.pauseMs)
  }

  /** Notes that the handler has failed for lack of room, and returns the job's delay. */
  lackedRoom(job: JobRecord, refusal: NitroError): number {
    const waiting = this.remember(job)
    waiting.room = new RoomWait(this.work, refusal, waiting.room)
    return waiting.room.pauseMs
  }

  forget(job: JobRecord): void {
    if (this.waiting.size > 0) this.waiting.delete(nameOf(job))
  }

  private giveUp({ id, crashes, reason }: JobRecord): Refusal {
    const fields = { queue: this.work.name, id: fromStored(id), losses: crashes, reason }
    this.work.logger.error(fields, 'a job has failed, because it has reached the maxLosses of its worker')
    return { kind: 'failed', delayMs: 0, reason }
  }

  private async holdsBack(job: JobRecord): Promise<boolean> {
    const { clock, known, logger, name, ttlMs } = this.work
    if (known.state?.status === undefined) return false
    const spare = await spareVoters(known.state).catch(() => 0)
    if (spare > 1) return false
    const waiting = this.remember(job)
    const waitedMs = clock.monotonicMs() - waiting.sinceMs
    // A job is lost two thirds of `ttlMs` after its worker hangs at the earliest, which can be before the members notice.
    if (spare === 1) return waitedMs + (2 * ttlMs) / 3 < detectionMs
    const fields = { queue: name, id: fromStored(job.id), losses: job.crashes, reason: job.reason, holdMsMax }
    if (waitedMs >= holdMsMax)
      logger.warn(fields, 'a lost job is held back no longer, although a voter is still missing')
    else if (waiting.isLogged !== true)
      logger.warn(fields, 'a lost job is held back, because the loss of one more voter would end the majority')
    waiting.isLogged = true
    return waitedMs < holdMsMax
  }

  private remember(job: JobRecord): Waiting {
    const nowMs = this.work.clock.monotonicMs()
    const waiting = this.waiting.get(nameOf(job)) ?? { sinceMs: nowMs }
    for (const [name, { sinceMs }] of this.waiting) {
      if (nowMs - sinceMs < rememberMs) break
      this.waiting.delete(name)
    }
    this.waiting.set(nameOf(job), waiting)
    return waiting
  }
}

/** How many more voters the cluster can lose. Infinity if it never has one to spare, so that waiting would not help. */
async function spareVoters(node: QueueHost): Promise<number> {
  const voters = (await node.admin.members()).filter(({ role }) => role !== 'learner')
  const needed = node.status?.().quorum?.needed ?? Math.floor(voters.length / 2) + 1
  if (needed >= voters.length) return Infinity
  return voters.filter((one) => one.connected && !('applicationHangs' in one)).length - needed
}

/** Nothing else delays a job after it first became due without counting an attempt. So all workers can tell. */
function hasLackedRoom({ attempts, dueMs, sinceMs }: JobRecord): boolean {
  return attempts === 0 && dueMs > sinceMs
}

/** Names the next attempt at a job. The id alone can be used again. */
function nameOf({ id, sinceMs, attempts }: JobRecord): string {
  return `${sinceMs} ${attempts} ${id}`
}

function released(delayMs: number): Refusal {
  return { kind: 'released', delayMs, reason: '' }
}
