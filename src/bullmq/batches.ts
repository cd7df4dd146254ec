/**
 * Gathers the operations of one turn of the event loop, from all queues, into few calls of the program. The node or client
 * retries a call so that it takes effect once.
 */
import { isNitroError, systemClock } from '../../base/index.ts'
import { bullmqProgramName } from '../../execution/codec.ts'
import { pause } from '../waiting/index.ts'
import type { Connection } from './connection.ts'
import { explained, isTooMuchForOneCall } from './errors.ts'
import { isAddition, operationsPerCallMax } from './program/codec.ts'
import type { Refusal, Reply, Request } from './program/codec.ts'
import type { AnswerOf, ArgsOf, OperationName } from './program/index.ts'

/** A command has 1.5 MiB, and a character takes up to three bytes of it. */
export const batchCharsMax = 400_000

/** Stands for no deadline, since a request must have one. It is 23 days, and leaves room in a timer for rounding. */
export const noDeadlineMs = 2e9

const retryPauseMs = 1000

/** These fill a call by themselves. */
const sentAlone: ReadonlySet<OperationName> = new Set([
  'addFlow',
  'cleanUp',
  'moveToWait',
  'obliterate',
  'purge',
  'recoverStalled',
  'removeUnprocessedChildren',
  'trimEvents',
] as const)

/** A worker asks for these again by itself, so their errors fail no job. */
const periodic: ReadonlySet<OperationName> = new Set(['take', 'recoverStalled', 'listClient', 'cleanUp'] as const)

/** A second one of these changes nothing: it finds the lock gone, or the work done. */
const repeatable: ReadonlySet<OperationName> = new Set([
  'finish',
  'delay',
  'retry',
  'giveBack',
  'extendLock',
  'scheduleNext',
  'setData',
  'setProgress',
] as const)

interface Pending {
  readonly operation: OperationName
  readonly json: string
  readonly resolve: (answer: never) => void
  readonly reject: (error: unknown) => void
}

export class Batches {
  /** For one request. */
  readonly timeoutMs: number
  private readonly connection: Connection
  private readonly hasDeadline: boolean
  private pending: Pending[] = []
  private last: Promise<unknown> | undefined
  /** The queues whose unfinished removals this process is working off. */
  private readonly cleanups = new Map<string, Promise<void>>()
  private readonly needsCleanup = new Set<string>()

  constructor(connection: Connection, timeoutMs: number | undefined) {
    this.connection = connection
    this.hasDeadline = timeoutMs !== undefined
    this.timeoutMs = timeoutMs ?? noDeadlineMs
  }

  send<Name extends OperationName>(
    operation: Name,
    queue: string,
    args: ArgsOf<Name>,
  ): Promise<AnswerOf<Name> | Refusal> {
    const json = JSON.stringify([operation, queue, systemClock.wallMs(), args] satisfies Request)
    const answer = new Promise<AnswerOf<Name> | Refusal>((resolve, reject) => {
      this.pending.push({ operation, json, resolve, reject })
    })
    this.last = answer
    this.connection.flushSoon()
    return answer
  }

  /** Resolves when the latest operation has ended, however it did. */
  async settled(): Promise<void> {
    await this.last?.catch(() => {})
  }

  /** Resolves when the removals that were too large for one call have been finished. */
  async cleanedUp(): Promise<void> {
    while (this.cleanups.size > 0) await Promise.all(this.cleanups.values())
  }

  /** Sends the operations that have been gathered. */
  flush(): void {
    const { pending } = this
    this.pending = []
    let batch: Pending[] = []
    let chars = 0
    for (const next of pending) {
      const [first] = batch
      const isFull = batch.length >= operationsPerCallMax || chars + next.json.length > batchCharsMax
      if (first !== undefined && (isFull || !goTogether(first.operation, next.operation))) {
        void this.commit(batch)
        batch = []
        chars = 0
      }
      batch.push(next)
      chars += next.json.length
    }
    if (batch.length > 0) void this.commit(batch)
  }

  /** Settles every operation of the batch, and never rejects. */
  private async commit(batch: readonly Pending[]): Promise<void> {
    const { connection, timeoutMs } = this
    const method = batch.some(({ operation }) => isAddition(operation)) ? 'add' : 'work'
    let reply: Reply
    try {
      const requests = `[${batch.map(({ json }) => json).join(',')}]`
      const json = await connection.request(timeoutMs, ({ programs }, options) =>
        programs.call(bullmqProgramName, method, requests, options),
      )
      reply = JSON.parse(json as string) as Reply
    } catch (error) {
      // Of the operations that a full cluster refuses together, those that free room may pass alone.
      const isUndone = isTooMuchForOneCall(error) || (method === 'work' && isNitroError(error, 'NoSpace'))
      if (!isUndone || batch.length === 1) return this.fail(batch, error)
      await this.commit(batch.slice(0, batch.length >> 1))
      return this.commit(batch.slice(batch.length >> 1))
    }
    for (const [at, { resolve }] of batch.entries()) resolve(reply.answers[at] as never)
    for (const [queue, availability, hasCleanups] of reply.queues) {
      // The state lies between that of the revision before, and that of this one if the call has changed nothing.
      connection.wakeupsOf(queue)?.learn(reply.revision - 0.5, availability)
      if (hasCleanups) this.cleanUp(queue)
      else this.needsCleanup.delete(queue)
    }
  }

  /** BullMQ would take an error for a failure of the running job, so a worker's operations are repeated where that is safe. */
  private fail(batch: readonly Pending[], error: unknown): void {
    const isFull = isNitroError(error, 'NoSpace') || isNitroError(error, 'Overloaded')
    const isUnknown = isNitroError(error, 'SessionEvicted') || isNitroError(error, 'Superseded')
    const repeats = ({ operation }: Pending): boolean =>
      !this.hasDeadline && ((isFull && !periodic.has(operation)) || (isUnknown && repeatable.has(operation)))
    for (const one of batch) if (!repeats(one)) one.reject(explained(error))
    const repeated = batch.filter(repeats)
    if (repeated.length > 0) void pause(this.connection.scheduler, retryPauseMs).then(() => this.commit(repeated))
  }

  private cleanUp(queue: string): void {
    this.needsCleanup.add(queue)
    if (this.cleanups.has(queue)) return
    const workOff = async (): Promise<void> => {
      while (this.needsCleanup.has(queue)) await this.send('cleanUp', queue, {})
    }
    const cleanup = workOff().finally(() => {
      this.cleanups.delete(queue)
      this.needsCleanup.delete(queue)
    })
    // After a failure, the next call that touches the queue starts this again.
    cleanup.catch(() => {})
    this.cleanups.set(queue, cleanup)
  }
}

function goTogether(one: OperationName, other: OperationName): boolean {
  return isAddition(one) === isAddition(other) && !sentAlone.has(one) && !sentAlone.has(other)
}
