/** Reads and mends a queue. It needs only an engine, so that tools, web pages and members can use it without an app. */
import { NitroError, OptionRules, checkObject, fromLatin1, isNitroError, latin1, text, utf8 } from '../../base/index.ts'
import type { Clock } from '../../base/index.ts'
import * as codec from '../../execution/format/queue-codec.ts'
import { requestRules } from '../api/codec.ts'
import type { Engine, ReadOptions, RequestOptions } from '../api/index.ts'
import { decodeMsgpack, newDate, whole, wrongOption } from '../messages/codec.ts'
import type { JobPage, JobPageOptions, JobState, QueueStatus, StoredJob } from './api.ts'

export const queuesProgram = 'nitro queues'
/** The jobs of one command that adds or changes many. Members apply nothing else meanwhile. */
export const jobsPerStep = 250

export const jobStates: readonly JobState[] = ['waiting', 'running', 'delayed', 'failed']
const pageRules = new OptionRules<JobPageOptions>(
  { limit: 'any', after: 'string', signal: 'signal', timeoutMs: 'number' },
  { strict: true },
)
const allRules = new OptionRules<RequestOptions>({ signal: 'signal', timeoutMs: 'number' }, { strict: true })

export const toStored = (given: string): string => latin1(utf8(given))
export const fromStored = (stored: string): string => text(fromLatin1(stored))

/** Lists the names, with their namespaces, of the queues that begin with `prefix`, such as `shop/`. */
export async function listQueues(engine: Engine, prefix: string, options?: ReadOptions): Promise<readonly string[]> {
  const names: string[] = []
  for (;;) {
    const args = codec.encode(codec.listArgs, { prefix, after: names.at(-1) ?? '' })
    const page = codec.decode(codec.listResult, await query(engine, 'list', args, options))
    names.push(...page)
    if (page.length < codec.queueLimits.jobs) return names
  }
}

export interface CountedJobs extends QueueStatus {
  /** Tells the jobs that have failed so far from later ones. It is 0 if there is no such queue, and undefined if the cluster cannot tell. */
  readonly lastSequence: number | undefined
}

/** The interface `Queue` describes the methods. */
export class QueueInspector {
  private readonly engine: Engine
  private readonly queue: string
  private readonly clock: Pick<Clock, 'wallMs'>

  /** `queue` includes the namespace, as in `shop/mails`. */
  constructor(engine: Engine, queue: string, clock: Pick<Clock, 'wallMs'>) {
    this.engine = engine
    this.queue = queue
    this.clock = clock
  }

  async status(options?: ReadOptions): Promise<QueueStatus> {
    const answer = await this.read('status', codec.statusArgs, { queue: this.queue, nowMs: this.nowMs }, options)
    const { lastSequence: _, ...status } = countedIn(answer)
    return status
  }

  /** The status, with what {@link changeCounted} needs. */
  async count(options?: ReadOptions): Promise<CountedJobs> {
    const args = { queue: this.queue, nowMs: this.nowMs, wantsDetails: true }
    return countedIn(await this.read('status', codec.statusArgs, args, options))
  }

  async get(id: string, options?: ReadOptions): Promise<StoredJob | undefined> {
    const answer = await this.read(
      'get',
      codec.getArgs,
      { queue: this.queue, id: storedId(id), wantsDetails: true },
      options,
    )
    return allShown(codec.decode(codec.getResult, answer), this.nowMs)[0]
  }

  async jobs(state: JobState, options: JobPageOptions = {}): Promise<JobPage> {
    checkObject(options, 'the second argument of jobs()', '{ limit: 10 }')
    pageRules.check(options, 'jobs()')
    if (!jobStates.includes(state)) throw wrongOption('the state', state, `one of ${jobStates.join(', ')}`)
    const { limit = 100, after = '', ...request } = options
    whole(limit, 'limit', 1, codec.queueLimits.jobs)
    if (!/^(?:\d(?:[\da-v]{11}){1,2})?$/.test(after)) throw wrongOption('after', after, 'the next of an earlier page')
    const { queue, nowMs } = this
    const answer = await this.read(
      'page',
      codec.pageArgs,
      { queue, nowMs, state, after, limit, wantsDetails: true },
      request,
    )
    const page = codec.decode(codec.pageResult, answer)
    return { jobs: allShown(page, nowMs), next: page.next || undefined }
  }

  async setPaused(action: 'pause' | 'resume', options?: RequestOptions): Promise<void> {
    // An app may resume its queues at each start, also on a server of 0.5.0 that cannot pause them yet.
    if (action === 'resume' && !(await this.status(options)).paused) return
    await this.change({ action, id: '', limit: 0 }, options)
  }

  async changeOne(action: 'cancel' | 'retry' | 'discard', id: string, options?: RequestOptions): Promise<boolean> {
    return (await this.change({ action, id: storedId(id), limit: 1 }, options)) > 0
  }

  async changeAll(action: 'retry' | 'discard' | 'remove', options: RequestOptions = {}): Promise<number> {
    // In BullMQ, `queue.remove(id)` removes one job.
    const method = action === 'remove' ? 'remove()' : `${action}All()`
    if (typeof options !== 'object' || options === null || Array.isArray(options)) {
      throw new NitroError('InvalidArgument', `${method} takes no id: for one job, use cancel(), retry() or discard()`)
    }
    allRules.check(options, method)
    if (action !== 'remove') return this.changeCounted(action, await this.count(options), options)
    const { waiting, running, delayed, failed } = await this.status(options)
    return this.changeInSteps({ action }, waiting + running + delayed + failed, options)
  }

  /** Leaves the jobs that have failed since the count. */
  changeCounted(action: 'retry' | 'discard', counted: CountedJobs, options?: RequestOptions): Promise<number> {
    return this.changeInSteps({ action, lastSequence: counted.lastSequence }, counted.failed, options)
  }

  /** Stops after `total` jobs, so that it ends although jobs keep coming or failing. */
  private async changeInSteps(
    args: Pick<codec.ChangeArgs, 'action' | 'lastSequence'>,
    total: number,
    options: RequestOptions | undefined,
  ): Promise<number> {
    for (let count = 0; ;) {
      const changed = await this.change({ ...args, id: '', limit: Math.min(jobsPerStep, total - count) }, options)
      count += changed
      if (changed === 0 || count >= total) return count
    }
  }

  private get nowMs(): number {
    return Math.max(0, Math.floor(this.clock.wallMs()))
  }

  /** A server of 0.5.0 refuses to give details, and the options of jobs too until it takes them. The rest of it would be empty. */
  private async read<Args extends codec.QueryArgs>(
    method: string,
    layout: codec.Layout<Args>,
    args: NoInfer<Args>,
    options: ReadOptions | undefined,
  ): Promise<Uint8Array> {
    try {
      return await query(this.engine, method, codec.encode(layout, { ...args, wantsAll: true }), options)
    } catch (error) {
      if (!isNitroError(error, 'MalformedFrame')) throw error
      if (args.wantsDetails === true) return this.read(method, layout, { ...args, wantsDetails: undefined }, options)
      return query(this.engine, method, codec.encode(layout, args), options)
    }
  }

  private async change(change: Omit<codec.ChangeArgs, 'queue'>, options?: RequestOptions): Promise<number> {
    requestRules.check(options, 'a request to a queue')
    const args = codec.encode(codec.changeArgs, { queue: this.queue, ...change })
    return codec.decode(codec.changeResult, await this.engine.command(queuesProgram, 'change', args, options))
  }
}

function query(engine: Engine, method: string, args: Uint8Array, options?: ReadOptions): Promise<Uint8Array> {
  requestRules.check(options, 'a request to a queue')
  return engine.query(queuesProgram, method, args, options)
}

function countedIn(answer: Uint8Array): CountedJobs {
  const { isPaused, lastSequence, ...counts } = codec.decode(codec.statusResult, answer)
  return { ...counts, lastSequence, ...(isPaused === true && { paused: true }) }
}

function storedId(id: unknown): string {
  const stored = typeof id === 'string' && !/\p{Surrogate}/u.test(id) ? toStored(id) : ''
  if (stored === '' || stored.length > codec.queueLimits.nameBytes) throw wrongOption('id', id, 'the id of a job')
  return stored
}

function allShown({ jobs, options, details }: codec.FoundJobs, nowMs: number): readonly StoredJob[] {
  return codec.withOptions(jobs, options).map((job, at) => shown(job, details?.[at], nowMs))
}

function shown({ job, content }: codec.WholeJob, details: codec.JobDetails | undefined, nowMs: number): StoredJob {
  const { stack = '', worker = '' } = details ?? {}
  const labelAt = worker.indexOf(codec.labelMark) + 1
  const { priority = 0, maxAttempts = 0 } = job.options ?? {}
  const isDelayed = job.state === 'delayed' && job.dueMs > nowMs
  return {
    id: fromStored(job.id),
    key: fromStored(job.key) || undefined,
    data: readable(content.data),
    state: job.state === 'running' || job.state === 'failed' ? job.state : isDelayed ? 'delayed' : 'waiting',
    attempts: job.attempts,
    reason: fromStored(job.reason) || undefined,
    ...(stack !== '' && { stack: fromStored(stack) }),
    ...(labelAt > 0 && { worker: fromStored(worker.slice(labelAt)) }),
    at: newDate(isDelayed ? job.dueMs : job.sinceMs),
    ...(priority > 0 && { priority }),
    ...(maxAttempts > 0 && { maxAttempts }),
  }
}

/** Data that no app has written is shown as bytes, so that it does not hide the other jobs of its page. */
function readable(data: Uint8Array): unknown {
  try {
    return decodeMsgpack(data)
  } catch {
    return data
  }
}
