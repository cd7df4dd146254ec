/** The part of the backend that adds, changes and removes jobs, and administers queues. */
import type {
  IQueueBackend,
  JobJson,
  JobProgress,
  JobsOptions,
  MinimalJob,
  ParentKeyOpts,
  RepeatableOptions,
  RetryOptions,
} from 'bullmq'
import { NitroError, isNitroError, systemClock } from '../../base/index.ts'
import { batchCharsMax } from './batches.ts'
import { checkedSize, codeOf, isTooMuchForOneCall } from './errors.ts'
import { checkedOptionsJson, delayOf, draftOf, flagOf, nameJson, numberOf, runOptionsOf, stringOf } from './jobs.ts'
import { type FinishedState, type State, isRefusal, operationsPerCallMax } from './program/codec.ts'
import type { AnswerOf, ArgsOf, Draft, PurgeCursor } from './program/index.ts'
import { ReadingBackend, stateOf } from './reading-backend.ts'

type BulkEntries = Parameters<IQueueBackend['addJobs']>[0]
type FlowEntries = Parameters<IQueueBackend['addFlow']>[0]

/** The calls that one piece of `addBulk` fills. While the cluster commits one, the next is under way. */
const callsPerPiece = 4

export abstract class ProducingBackend extends ReadingBackend {
  /** The metadata that a queue sets at its start, if that has failed. BullMQ ignores such a failure. */
  private missedMeta: ArgsOf<'changeMeta'> | undefined

  async addJob(job: JobJson, id: string, link?: ParentKeyOpts): Promise<string> {
    return this.add(draftOf(job, id, link), job.parentKey)
  }

  async addJobs(entries: BulkEntries, onJobAdded?: (index: number, id: string) => void): Promise<string[]> {
    const drafts = entries.map(({ job, jobId, parentKeyOpts }) => draftOf(job, jobId, parentKeyOpts))
    const ids: string[] = []
    while (ids.length < drafts.length) {
      const first = ids.length
      const piece = drafts.slice(first, first + pieceLength(drafts, first))
      const outcomes = await Promise.allSettled(
        piece.map((draft, at) => this.add(draft, entries[first + at]?.job.parentKey)),
      )
      for (const [at, outcome] of outcomes.entries())
        if (outcome.status === 'fulfilled') onJobAdded?.(first + at, outcome.value)
      for (const outcome of outcomes) {
        if (outcome.status === 'rejected') throw outcome.reason
        ids.push(outcome.value)
      }
    }
    return ids
  }

  async addFlow(entries: FlowEntries): Promise<[Error | null, string | number][]> {
    const jobs = entries.map(({ prefix, queueName, jobData, jobId, parentKeyOpts }) => ({
      queue: `${prefix}:${queueName}`,
      job: draftOf(jobData, jobId, parentKeyOpts),
    }))
    try {
      const answers = await this.run('addFlow', jobs)
      return answers.map((answer) => [null, isRefusal(answer) ? codeOf(answer) : answer])
    } catch (error) {
      if (!isTooMuchForOneCall(error)) throw error
      const problem = `a flow is added in one call, and this one with ${jobs.length} jobs does not fit, so nothing was added`
      const advice = "add some of the children afterwards, with addBulk and the option 'parent'"
      throw new NitroError(error.code, `${problem}: ${error.message}; ${advice}`, {
        cause: error,
        details: error.details,
      })
    }
  }

  async addJobScheduler(
    id: string,
    next: number,
    data: string,
    template: JobsOptions,
    { name, every, offset, ...rule }: RepeatableOptions,
    jobOptions: JobsOptions,
  ): Promise<[string, number]> {
    const scheduler = {
      name: nameJson(name),
      data: checkedSize(data, 'the data of the job'),
      opts: checkedOptionsJson(template ?? {}),
      rule: checkedOptionsJson(rule),
      every: numberOf(every) || undefined,
      offset: numberOf(offset),
    }
    const times = { next: numberOf(next), startDate: numberOf(rule.startDate) }
    const args = { id: stringOf(id), ...times, scheduler, run: runOptionsOf(jobOptions) }
    return this.run('upsertScheduler', args, { command: 'addJobScheduler' })
  }

  updateJobSchedulerNextMillis(
    id: string,
    next: number,
    _data: string,
    jobOptions: JobsOptions,
    after?: string,
  ): Promise<string | null> {
    return this.run('scheduleNext', { id, after, next: numberOf(next), run: runOptionsOf(jobOptions) })
  }

  async removeJobScheduler(id: string): Promise<number> {
    return (await this.run('removeScheduler', { id: stringOf(id) })) ? 0 : 1
  }

  async updateData<T, R, N extends string>(job: MinimalJob<T, R, N>, value: T): Promise<void> {
    const id = stringOf(job.id)
    const data = checkedSize(JSON.stringify(value) ?? '{}', 'the data of the job')
    await this.run('setData', { id, data }, { id, command: 'updateData' })
  }

  async updateProgress(id: string, value: JobProgress): Promise<void> {
    const progress = checkedSize(JSON.stringify(value) ?? 'null', 'the progress of the job')
    await this.run('setProgress', { id: stringOf(id), progress }, { id, command: 'updateProgress' })
  }

  async addLog(id: string, text: string, keep?: number): Promise<number> {
    const row = checkedSize(JSON.stringify(stringOf(text)), 'the row of the log')
    return this.run('log', { id: stringOf(id), row, keep: numberOf(keep) }, { id, command: 'addLog' })
  }

  async clearLogs(id: string, keep?: number): Promise<void> {
    await this.run('trimLog', { id, keep: numberOf(keep) ?? 0 })
    await this.lane.batches.cleanedUp()
  }

  async changeDelay(id: string, delay: number): Promise<void> {
    await this.run('setDelay', { id, delay: delayOf(delay) ?? 0 }, { id, command: 'changeDelay', state: 'delayed' })
  }

  async changePriority(id: string, priority?: number, lifo?: boolean): Promise<void> {
    const args = { id, priority: numberOf(priority) ?? 0, lifo: flagOf(lifo) }
    await this.run('setPriority', args, { id, command: 'changePriority' })
  }

  async promote(id: string): Promise<void> {
    await this.run('promote', { id }, { id, command: 'promote', state: 'delayed' })
  }

  async retryFinishedJob<T, R, N extends string>(
    job: MinimalJob<T, R, N>,
    state: FinishedState,
    options: RetryOptions = {},
  ): Promise<void> {
    const id = stringOf(job.id)
    const resets = {
      resetsMade: flagOf(options.resetAttemptsMade),
      resetsStarted: flagOf(options.resetAttemptsStarted),
    }
    await this.run(
      'rerun',
      { id, state, lifo: flagOf(job.opts.lifo), ...resets },
      { id, command: 'reprocessJob', state },
    )
  }

  /** BullMQ's size of a piece is ignored. With small pieces, a job could finish again between them, and be retried twice. */
  async retryFinishedJobs(state: FinishedState = 'failed', _size?: number, until?: number): Promise<number> {
    return Number(await this.run('moveToWait', { state, until: numberOf(until) ?? systemClock.wallMs() }))
  }

  async promoteJobs(): Promise<number> {
    return Number(await this.run('moveToWait', { state: 'delayed' }))
  }

  async remove(id: string, withChildren: boolean): Promise<number> {
    const args = { id: stringOf(id), withChildren: flagOf(withChildren) }
    const isGone = await this.run('remove', args, { id, command: 'removeJob' })
    await this.lane.batches.cleanedUp()
    return Number(isGone)
  }

  async removeUnprocessedChildren(id: string): Promise<void> {
    let after: string | undefined
    do after = (await this.run('removeUnprocessedChildren', { id, after })) ?? undefined
    while (after !== undefined)
    await this.lane.batches.cleanedUp()
  }

  removeChildDependency(id: string, parentKey: string): Promise<boolean> {
    return this.run('leaveParent', { id }, { id, parentKey, command: 'removeChildDependency' })
  }

  async removeDeduplicationKey(id: string, jobId?: string): Promise<number> {
    return Number(await this.run('removeClaim', { id: stringOf(id), jobId }))
  }

  deleteDeduplicationKey(id: string): Promise<number> {
    return this.removeDeduplicationKey(id)
  }

  async drain(delayed: boolean): Promise<void> {
    await this.purge(delayed ? ['wait', 'delayed', 'prioritized'] : ['wait', 'prioritized'])
  }

  async cleanJobsByState(type: string, until: number, limit = 0): Promise<string[]> {
    const state = stateOf(type)
    const ids = state === undefined ? [] : await this.purge([state], numberOf(until) ?? 0, numberOf(limit) || Infinity)
    await this.run('reportCleaned', { count: ids.length })
    // Redis names the jobs of its lists newest first.
    return state === 'wait' || state === 'active' ? ids.reverse() : ids
  }

  async obliterate({ force }: { force: boolean }): Promise<number> {
    const isGone = await this.run('obliterate', { force: flagOf(force) })
    return isGone ? 0 : 1
  }

  /** A job and its index entry change together, so there are no orphans. */
  removeOrphanedJobs(): Promise<number> {
    return Promise.resolve(0)
  }

  removeDeprecatedPriorityKey(): Promise<number> {
    return Promise.resolve(0)
  }

  async pause(isPaused: boolean): Promise<void> {
    await this.run('pause', { isPaused })
  }

  async setQueueMeta(values: Record<string, string | number>): Promise<number> {
    const changes = Object.entries(values).map(([field, value]) => ({ field, value: String(value) }))
    try {
      return await this.run('changeMeta', changes)
    } catch (error) {
      if ('version' in values && !isNitroError(error, 'InvalidArgument')) this.missedMeta = changes
      throw error
    }
  }

  removeQueueMetaFields(fields: string[]): Promise<number> {
    return this.run(
      'changeMeta',
      fields.map((field) => ({ field })),
    )
  }

  async setRateLimit(ms: number): Promise<void> {
    await this.run('limitRate', { ms: numberOf(ms) ?? 0 })
  }

  async removeRateLimitKey(): Promise<number> {
    return Number(await this.run('removeRateLimit', {}))
  }

  publishEvent({ event, ...values }: Record<string, string | number>, keep: number): Promise<string> {
    const fields = Object.entries(values).map(([field, value]) => ({ field, value: String(value ?? '') }))
    return this.run('publish', { event: String(event), fields, keep: numberOf(keep) ?? Number.MAX_SAFE_INTEGER })
  }

  async trimEvents(keep: number): Promise<number> {
    for (let total = 0; ;) {
      const dropped = await this.run('trimEvents', { keep: numberOf(keep) ?? Number.MAX_SAFE_INTEGER })
      if (dropped === 0) return total
      total += dropped
    }
  }

  private add(draft: Draft, parentKey: string | undefined): Promise<string> {
    const { missedMeta } = this
    if (missedMeta !== undefined) {
      this.missedMeta = undefined
      this.run('changeMeta', missedMeta).catch(() => (this.missedMeta = missedMeta))
    }
    const id = this.run('add', draft, { parentKey, command: 'addJob' })
    // An idle worker of this process asks right behind the job, so that one commit serves both.
    if (!draft.delay) this.connection.wakeupsOf(this.qualifiedName)?.wakeOne()
    return id
  }

  private async purge(states: readonly State[], until?: number, limit = Infinity): Promise<string[]> {
    const ids: string[] = []
    let cursor: PurgeCursor | undefined = { states }
    while (cursor !== undefined) {
      const piece: AnswerOf<'purge'> = await this.run('purge', { cursor, until, limit: numberOf(limit - ids.length) })
      ids.push(...piece.ids)
      cursor = piece.cursor
    }
    await this.lane.batches.cleanedUp()
    return ids
  }
}

/** How many jobs from `first` on belong to the next piece. */
function pieceLength(drafts: readonly Draft[], first: number): number {
  let chars = 0
  const candidates = drafts.slice(first, first + callsPerPiece * operationsPerCallMax)
  const last = candidates.findIndex(
    ({ data, opts }) => (chars += data.length + opts.length) > callsPerPiece * batchCharsMax,
  )
  return last < 0 ? candidates.length : last + 1
}
