/**
 * Draws random steps. It looks at the last observation, so that most steps meet a job in a state where they do something.
 * Comments that begin with "On Redis" name the cases that it avoids, because the backend differs there on purpose.
 */
import type { Job } from 'bullmq'
import { type Random, below } from '../../../base/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { Player, type Step, deduplicationIds, queueNames, startMs, states } from './play.ts'
import { type Server, grainMs } from './servers.ts'

const stepsInSequence = 60
const failureOptions = [
  'failParentOnFailure',
  'continueParentOnFailure',
  'ignoreDependencyOnFailure',
  'removeDependencyOnFailure',
]
const values = [0, '', 'é\u{1F600}"\n', null, false, { list: [], nested: { n: 1.5 } }, [1, 2], 'long '.repeat(200)]
const schedulerIds = ['s1', 's2']

/** Each sequence has only some of these features, so that it goes deep into them and into their combinations. */
const features = [
  'priorities',
  'delays',
  'retries',
  'removal',
  'flows',
  'deduplication',
  'schedulers',
  'limits',
  'stalls',
]

/** Plays a new sequence on the server. The same seed gives the same steps for as long as the server gives the same answers. */
export async function playRandom(server: Server, seed: number) {
  const dice = new Dice(seededRandom(seed))
  const workers = Object.fromEntries(queueNames.map((name) => [name, dice.workerOptions()]))
  await using player = new Player(server, workers)
  const [steps, observations] = [[], []]
  while (steps.length < stepsInSequence) {
    for (const step of JSON.parse(JSON.stringify(dice.steps(player, observations.at(-1))))) {
      steps.push(step)
      observations.push(await player.play(step))
    }
  }
  return { sequence: { workers, steps }, observations }
}

class Dice {
  private readonly random: Random
  private readonly has: Record<string, boolean>
  private readonly obliterates: boolean
  private seen
  private nowMs = startMs
  private madeIds = 0
  /** The priorities, each with its queue, to whose front a job has gone. */
  private readonly usedFronts = new Set<string>()

  constructor(random: Random) {
    this.random = random
    this.has = Object.fromEntries(features.map((name) => [name, this.chance(45)]))
    // On Redis, parents, deduplication ids and rate limits can outlive their queue.
    this.obliterates = !this.has.flows && !this.has.deduplication && !this.has.limits
  }

  workerOptions(): object {
    return {
      name: this.maybe(30, () => 'worker'),
      metrics: this.maybe(40, () => ({ maxDataPoints: this.pick([2, 100]) })),
      maxStalledCount: this.pick([0, 1]),
      maxStartedAttempts: this.maybe(10, () => 2),
      limiter: this.maybe(this.has.limits && 50, () => ({ max: this.pick([1, 3]), duration: this.duration() })),
      removeOnComplete: this.maybe(this.has.removal && 20, () => ({ count: this.pick([0, 2]) })),
      removeOnFail: this.maybe(this.has.removal && 20, () => ({ count: this.pick([0, 2]) })),
    }
  }

  steps(player: Player, seen): Step[] {
    this.seen = seen
    this.nowMs = player.nowMs
    const queue = this.queueName()
    const held = [...player.applications[queue].held.keys()]
    const { flows, schedulers, limits, stalls, deduplication } = this.has
    const single = (make: () => Step) => (): Step[] => [make()]
    const pass = (): Step => ['pass', this.pick([2, 2, 4, 6, 14]) * grainMs]
    return this.weighted<Step[]>([
      [16, single(() => ['queue', queue, 'add', this.pick(['x', 'y']), this.pick(values), this.jobOptions(queue)])],
      [2, single(() => ['queue', queue, 'addBulk', this.list(3, () => this.bulkJob(queue))])],
      [flows && 7, single(() => this.flowStep())],
      [18, single(() => ['take', queue])],
      [held.length > 0 && 36, single(() => this.runStep(queue, player.applications[queue].held.get(this.pick(held))))],
      [7, single(pass)],
      [12, single(() => ['job', queue, ...this.jobCall(queue)])],
      [flows && 6, single(() => ['job', queue, ...this.familyCall(queue)])],
      [7, single(() => ['queue', queue, ...this.queueCall(queue)])],
      [9, single(() => ['queue', queue, ...this.getter(queue)])],
      [schedulers && 7, single(() => ['queue', queue, ...this.schedulerCall(queue)])],
      [limits && 5, single(() => ['queue', queue, ...this.limitCall()])],
      [deduplication && 1, single(() => ['queue', queue, 'removeDeduplicationKey', this.pick(deduplicationIds)])],
      [stalls && held.length > 0 && 3, single(() => ['renew', queue, this.pick(held), 3 * this.duration()])],
      [stalls && held.length > 0 && 6, () => [pass(), ['sweep', queue], pass(), ['sweep', queue]]],
    ])
  }

  private jobOptions(queue: string, isInFlow = false) {
    const { priorities, delays, retries, removal, flows, deduplication } = this.has
    const parent = this.maybe(flows && !isInFlow && 20, () => {
      const name = this.queueName()
      const id = this.id(name, 'active', 'waiting-children')
      // On Redis, a parent with a colon in its id, as a scheduler's job has, waits for ever once its last child is removed.
      return { id: id.includes(':') ? 'missing' : id, queue: `bull:${name}` }
    })
    // A flow gives random ids to the jobs that have none.
    const jobId = this.weighted([
      [!isInFlow && 2, () => undefined],
      [!isInFlow && !parent && 1, () => `j${below(this.random, this.madeIds + 1)}`],
      [12, () => `j${++this.madeIds}`],
    ])
    return {
      jobId,
      parent,
      lifo: this.maybe(12, () => true),
      priority: this.maybe(priorities && 50, () => this.pick([1, 2, 2, 10, 2 ** 21 - 1])),
      delay: this.maybe(delays && 40, () => this.duration()),
      attempts: this.maybe(retries && 70, () => this.pick([2, 3])),
      backoff: this.maybe(retries && 40, () => ({ type: this.pick(['fixed', 'exponential']), delay: grainMs })),
      removeOnComplete: this.maybe(removal && 40, () => this.keep()),
      removeOnFail: this.maybe(removal && 40, () => this.keep()),
      keepLogs: this.maybe(15, () => 2),
      stackTraceLimit: this.maybe(8, () => this.pick([0, 1])),
      timestamp: this.maybe(5, () => this.nowMs - this.duration() - 1),
      deduplication: this.maybe(deduplication && !isInFlow && !parent && 60, () => this.deduplication(queue)),
      ...(parent && this.failureOption()),
    }
  }

  private bulkJob(queue: string): object {
    const opts = this.jobOptions(queue)
    // On Redis, a job of a bulk whose parent is missing gets an error code as its id. The backend throws.
    return { name: 'bulk', data: this.pick(values), opts: opts.parent?.id === 'missing' ? {} : opts }
  }

  private keep(): unknown {
    return this.pick([true, true, false, 0, 1, 2, { count: 1 }, { age: 15 }, { age: 25, count: 2 }])
  }

  private deduplication(queue: string): object {
    const ttl = this.maybe(50, () => this.duration())
    const rule = {
      id: this.pick(deduplicationIds),
      ttl,
      extend: this.maybe(ttl !== undefined && 40, () => true),
      replace: this.maybe(35, () => true),
      reschedule: this.maybe(15, () => this.chance(50)),
      keepLastIfActive: this.maybe(25, () => true),
    }
    const holder = this.seen?.[queue]?.holders[deduplicationIds.indexOf(rule.id)]
    // On Redis, these two options together make the id of a job that is gone last for ever. The backend lets it expire.
    const isGone = holder && this.seen[queue].jobs[holder]?.deduplicationId !== rule.id
    return isGone && rule.extend ? { ...rule, keepLastIfActive: undefined } : rule
  }

  private failureOption(): object {
    return this.chance(75) ? { [this.pick(failureOptions)]: true } : {}
  }

  private flowStep(): Step {
    let timestamp = this.nowMs
    // On Redis, a job that already has a parent is refused, but uses up a generated id. So a flow only adopts other jobs.
    // And there a parent waits for ever for a delayed child that deduplication has replaced.
    const adoptable = Object.values(this.seen?.a?.jobs ?? {}).filter(
      (job) => !job.parent && job.id[0] === 'j' && !job.deduplicationId,
    )
    const node = (depth: number) => {
      const queueName = this.queueName()
      const opts = { ...this.jobOptions(queueName, true), ...(depth > 0 && this.failureOption()) }
      const children = this.maybe([100, 25, 0][depth], () => this.list(2, () => node(depth + 1)))
      // On Redis, parents of the same millisecond are listed by their ids. The backend lists them as they came.
      if (children) opts.timestamp = ++timestamp
      else if (queueName === 'a' && adoptable.length > 0 && this.chance(10)) opts.jobId = adoptable.pop().id
      return { name: 'step', queueName, data: { depth }, opts, children }
    }
    const queueName = this.queueName()
    return this.weighted<Step>([
      [6, () => ['flow', 'add', node(0)]],
      [1, () => ['flow', 'addBulk', this.list(2, () => node(0))]],
      [2, () => ['flow', 'getFlow', { queueName, id: this.id(queueName, 'waiting-children') }]],
    ])
  }

  private runStep(queue: string, { id, deferredFailure, opts }: Job): Step {
    const { ids, jobs } = this.seen[queue]
    // On Redis, a retry that is refused for a lost lock still promotes the delayed jobs that are due. The worker also retries a
    // job whose deferred failure is refused.
    const isLocked = ids.active.includes(id) && this.nowMs - jobs[id].processedOn < grainMs
    if (!isLocked && ids.delayed.length > 0)
      return deferredFailure && opts.attempts > 1 ? ['take', queue] : ['run', queue, id, 'giveUp', 'bad']
    const [action, value] = this.weighted([
      [10, () => ['return', this.pick(values)]],
      [8, () => ['throw', this.pick(['down', 'é: "no"', ''])]],
      [2, () => ['giveUp', 'bad']],
      [this.has.delays && 2, () => ['delay', this.duration()]],
      [1, () => ['wait', null]],
      [this.has.flows && 4, () => ['waitForChildren', {}]],
      [this.has.limits && 2, () => ['rateLimit', this.duration()]],
    ])
    if (['wait', 'rateLimit'].includes(action) && !this.takeFront(queue, jobs[id]?.priority))
      return ['run', queue, id, 'giveUp', 'bad']
    return ['run', queue, id, action, value, this.chance(40)]
  }

  /** On Redis, several jobs that go to the front of one priority stand in the order of their ids. The backend puts the last one first. */
  private takeFront(queue: string, priority = 0): boolean {
    const front = `${queue} ${priority}`
    if (this.usedFronts.has(front)) return false
    if (priority > 0) this.usedFronts.add(front)
    return true
  }

  /** On Redis, removing a flow also removes a running job whose ancestor has finished. The backend lets it finish. */
  private runsBelowFinished(): boolean {
    const parentOf = (job) => job?.parent && this.seen[job.parent.queueKey.slice('bull:'.length)].jobs[job.parent.id]
    // A job can be its own ancestor.
    const ancestors = new Set(
      queueNames.flatMap((name) => this.seen?.[name]?.ids.active.map((id) => parentOf(this.seen[name].jobs[id]))),
    )
    for (const job of ancestors) ancestors.add(parentOf(job))
    return [...ancestors].some((job) => job?.finishedOn)
  }

  private jobCall(queue: string): unknown[] {
    const any = (): string => this.id(queue)
    const resets = { resetAttemptsMade: this.chance(30), resetAttemptsStarted: this.chance(30) }
    const [priority, lifo] = [this.pick([0, 1, 2, 5]), this.chance(30)]
    return this.weighted([
      [3, () => [any(), 'remove', { removeChildren: this.chance(70) && !this.runsBelowFinished() }]],
      [3, () => [this.id(queue, 'failed'), 'retry', 'failed', resets]],
      [1, () => [this.id(queue, 'completed'), 'retry', 'completed', resets]],
      [2, () => [this.id(queue, 'delayed'), 'promote']],
      [2, () => [this.id(queue, 'delayed'), 'changeDelay', this.pick([0, this.duration()])]],
      [
        this.has.priorities ? 4 : 1,
        () => [any(), 'changePriority', { priority, lifo: lifo && this.takeFront(queue, priority) }],
      ],
      [1, () => [any(), 'updateData', this.pick(values)]],
      [1, () => [any(), 'updateProgress', this.pick([50, 'half', true, { done: 1 }])]],
      [4, () => [this.firstId(queue), 'log', `row ${below(this.random, 100)}`]],
      [1, () => [this.firstId(queue), 'clearLogs', this.pick([0, 1])]],
      [2, () => [any(), this.pick(['getState', 'isWaiting', 'isActive', 'isDelayed', 'isCompleted', 'isFailed'])]],
      [this.has.deduplication && 1, () => [any(), 'removeDeduplicationKey']],
    ])
  }

  private familyCall(queue: string): unknown[] {
    const getters = ['getDependencies', 'getDependenciesCount', 'getChildrenValues', 'getIgnoredChildrenFailures']
    return this.weighted([
      [5, () => [this.id(queue, 'waiting-children', 'waiting'), this.pick(getters)]],
      [1, () => [this.id(queue), 'removeChildDependency']],
      [1, () => [this.id(queue, 'waiting-children', 'active'), 'removeUnprocessedChildren']],
    ])
  }

  private queueCall(queue: string): unknown[] {
    const { schedulers } = this.has
    const cleaned = this.pick(['completed', 'failed', 'wait', 'active', 'delayed', 'prioritized'])
    const graceMs = this.pick([0, 0, this.duration()])
    // On Redis, the limit of `clean` also counts the jobs that it spares.
    const mayLimit =
      cleaned === 'completed' || cleaned === 'failed' || (cleaned !== 'active' && !graceMs && !schedulers)
    const count = this.pick([1, 2, 1000])
    return this.weighted([
      [2, () => ['pause']],
      [this.seen?.[queue]?.isPaused ? 20 : 1, () => ['resume']],
      // On Redis, draining takes a scheduler's waiting job out of the list, and so stops the scheduler.
      [!this.seen?.[queue]?.ids.waiting.some((id) => id.startsWith('repeat:')) && 2, () => ['drain', this.chance(50)]],
      [6, () => ['clean', graceMs, mayLimit ? this.pick([0, 1, 2]) : 0, cleaned]],
      [this.obliterates && 2, () => ['obliterate', { force: this.chance(60), count }]],
      [2, () => ['retryJobs', { state: this.pick(['failed', 'completed']), count }]],
      [2, () => ['promoteJobs', { count }]],
      [2, () => ['remove', this.id(queue), ...(this.runsBelowFinished() ? [{ removeChildren: false }] : [])]],
      [1, () => ['addJobLog', this.id(queue), 'row', this.pick([0, 1])]],
      [1, () => ['updateJobProgress', this.id(queue), 10]],
    ])
  }

  private getter(queue: string): unknown[] {
    const range = [this.pick([0, 0, 1, 2, -2]), this.pick([-1, -1, 0, 1, 3, -2])]
    const isAscending = this.chance(50)
    return this.weighted([
      [6, () => ['getRanges', this.list(2, () => this.pick(states)), ...range, isAscending]],
      [2, () => ['getJobs', this.list(2, () => this.pick(states)), ...range, isAscending]],
      [3, () => ['getJobLogs', this.firstId(queue), ...range, isAscending]],
      [3, () => ['getMetrics', this.pick(['completed', 'failed']), ...range]],
      [2, () => [this.pick(['getJob', 'getJobState']), `j${below(this.random, this.madeIds + 1)}`]],
      [1, () => ['getCountsPerPriority', [0, 1, 2, 10]]],
      [1, () => ['getDelayedCount', this.nowMs + this.duration()]],
      [2, () => [this.pick(['count', 'isMaxed', 'getWaitingCount', 'exportPrometheusMetrics'])]],
      // On Redis, a job that is added after `obliterate` stores the default of `maxLenEvents` again.
      [!this.obliterates && 1, () => ['getMeta']],
      [this.has.flows && 2, () => ['getDependencies', this.id(queue), this.pick(['processed', 'pending']), 0, -1]],
      [this.has.schedulers && 2, () => ['getJobSchedulers', ...range, isAscending]],
    ])
  }

  private schedulerCall(queue: string): unknown[] {
    const id = this.pick(schedulerIds)
    const rule = {
      ...this.pick([
        { every: 10_000 },
        { every: 30_000 },
        { every: 30_000, offset: 4_000 },
        { pattern: '*/20 * * * * *' },
      ]),
      limit: this.maybe(20, () => 2),
      startDate: this.maybe(15, () => this.nowMs + this.duration()),
      endDate: this.maybe(15, () => startMs + 90_000),
    }
    const opts = {
      priority: this.maybe(this.has.priorities && 40, () => 2),
      attempts: this.maybe(this.has.retries && 40, () => 2),
      removeOnComplete: this.maybe(this.has.removal && 40, () => true),
    }
    const template = { name: this.maybe(50, () => 'tick'), data: this.maybe(60, () => this.pick(values)), opts }
    // On Redis, an upsert of a pattern overwrites a run that is active before its time, so that the job is also delayed.
    const isEarly = (job: string): boolean => job.startsWith(`repeat:${id}:`) && Number(job.split(':')[2]) > this.nowMs
    const mayUpsert = !('pattern' in rule && this.seen?.[queue]?.ids.active.some(isEarly))
    return this.weighted([
      [
        mayUpsert && 5,
        () => ['upsertJobScheduler', id, { ...rule, tz: 'pattern' in rule ? 'UTC' : undefined }, template],
      ],
      [1, () => ['removeJobScheduler', id]],
      [1, () => ['getJobScheduler', id]],
    ])
  }

  private limitCall(): unknown[] {
    return this.weighted([
      [2, () => ['setGlobalConcurrency', this.pick([1, 2])]],
      [2, () => ['setGlobalRateLimit', this.pick([1, 2]), this.duration()]],
      [1, () => ['rateLimit', this.duration()]],
      [2, () => ['getRateLimitTtl', this.pick([1, 2])]],
      [3, () => [this.pick(['removeGlobalConcurrency', 'removeGlobalRateLimit', 'removeRateLimitKey'])]],
      [1, () => [this.pick(['getGlobalConcurrency', 'getGlobalRateLimit', 'isMaxed'])]],
    ])
  }

  /** Mostly a job in one of these states, else any job, and rarely one that does not exist. */
  private id(queue: string, ...preferred: string[]): string {
    const idsIn = (names: string[]): string[] => names.flatMap((state) => this.seen?.[queue]?.ids[state] ?? [])
    const ids = this.chance(85) && idsIn(preferred).length > 0 ? idsIn(preferred) : idsIn(states)
    return ids.length > 0 && this.chance(95) ? this.pick(ids) : 'missing'
  }

  /** The same job for many steps, so that it gathers a log. */
  private firstId(queue: string): string {
    return Object.keys(this.seen?.[queue]?.jobs ?? {})[0] ?? 'missing'
  }

  private queueName(): string {
    return queueNames[this.has.flows && this.chance(25) ? 1 : 0]
  }

  private duration(): number {
    return this.pick([1, 3, 5]) * grainMs
  }

  private chance(percent: number): boolean {
    return below(this.random, 100) < percent
  }

  private maybe<T>(percent: number | false, make: () => T): T | undefined {
    return this.chance(Number(percent)) ? make() : undefined
  }

  private pick<T>(list: readonly T[]): T {
    return list[below(this.random, list.length)]
  }

  private list<T>(lengthMax: number, make: () => T): T[] {
    return Array.from({ length: 1 + below(this.random, lengthMax) }, make)
  }

  private weighted<T = unknown[]>(choices: readonly (readonly [number | false, () => T])[]): T {
    return this.pick(choices.flatMap(([weight, make]) => Array.from({ length: Number(weight) }, () => make)))()
  }
}
