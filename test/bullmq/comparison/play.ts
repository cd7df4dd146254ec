/** Plays steps on a server, and observes each one's answer, its events, and all that getters tell afterwards. */
import { FlowProducer, type JobType } from 'bullmq'
import { Application } from './application.ts'
import { type Server, grainMs } from './servers.ts'

/**
 * A step is JSON, and begins with its kind:
 *
 *   ['pass', ms]                                  the clocks of the caller and of the server go on
 *   ['flow', method, ...args]                     a method of the FlowProducer
 *   ['queue', queue, method, ...args]             a method of the Queue
 *   ['job', queue, id, method, ...args]           a method of a Job that was just read
 *   ['take', queue]                               the worker takes a job
 *   ['run', queue, id, action, value, takesNext]  it runs a job that it holds
 *   ['renew', queue, id, ms]                      it extends the lock of such a job
 *   ['sweep', queue]                              it looks for stalled jobs
 */
export type Step = readonly [kind: string, ...rest: unknown[]]

export interface Sequence {
  /** The options of the worker of each queue. */
  readonly workers?: Readonly<Record<string, object>>
  readonly steps: readonly Step[]
}

export const queueNames = ['a', 'b']
export const states = ['waiting', 'prioritized', 'delayed', 'waiting-children', 'active', 'completed', 'failed']
export const deduplicationIds = ['d1', 'd2']
/** This lies in the past, because some defaults of BullMQ read the real clock by `new Date()`. */
export const startMs = Date.UTC(2020, 0, 1)

/** Redis orders the jobs of one millisecond by their ids, which is no promise of BullMQ. */
const stepMs = 7

/** While a player is open, it owns `Date.now`. */
export class Player implements AsyncDisposable {
  readonly applications: Record<string, Application>
  nowMs = startMs
  private readonly server: Server
  private readonly flows: FlowProducer
  /** The queues that a step has named. */
  private readonly used = new Set<string>()
  private readonly realNow = Object.getOwnPropertyDescriptor(Date, 'now')

  constructor(server: Server, workers: Sequence['workers'] = {}) {
    Object.defineProperty(Date, 'now', { value: () => this.nowMs })
    this.server = server
    this.flows = new FlowProducer({ connection: server.connection }, server.backend)
    this.applications = Object.fromEntries(
      queueNames.map((name) => [name, new Application(name, server, () => this.nowMs, workers[name])]),
    )
  }

  async play(step: Step, isObserved = true) {
    // A new queue writes its settings in the background, which the first step could overtake.
    await Promise.all(Object.values(this.applications).map(({ queue }) => queue.queueMetaInitialized))
    this.nowMs += stepMs
    const answer = await this.call(structuredClone(step)).catch((error) => ({ throws: error.message }))
    await this.server.pass(0)
    if (step.includes('obliterate')) await this.server.nextMillisecond?.()
    for (const name of queueNames) if (new RegExp(`[":]${name}"`).test(JSON.stringify(step))) this.used.add(name)
    if (!isObserved) return void (await Promise.all([...this.used].map((name) => this.applications[name].newEvents())))
    const queues = await Promise.all([...this.used].map(async (name) => [name, await this.observe(name, step)]))
    return plain({ answer, ...Object.fromEntries(queues) })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    Object.defineProperty(Date, 'now', this.realNow)
    await Promise.all([this.flows, ...Object.values(this.applications)].map((one) => one.close()))
    await this.server[Symbol.asyncDispose]()
  }

  private async call([kind, name, ...rest]: Step): Promise<unknown> {
    if (kind === 'pass') {
      this.nowMs += name
      return void (await this.server.pass(name))
    }
    if (kind === 'flow') return withSortedSets(name, await this.flows[name](...rest))
    const application = this.applications[name]
    const { queue, worker, held } = application
    const [first, second, ...others] = rest
    switch (kind) {
      case 'queue':
        return withSortedSets(first, await queue[first](...rest.slice(1)))
      case 'job': {
        const job = await queue.getJob(first)
        return job === undefined ? 'no job' : withSortedSets(second, await job[second](...others))
      }
      case 'take':
        return application.take()
      case 'run':
        return application.run(first, second, others[0], others[1])
      case 'renew':
        return worker.extendJobLocks([first], [held.get(first)?.token ?? 'none'], second)
      default:
        // Redis returns several stalled jobs to the queue in a random order.
        return (await queue.getActiveCount()) > 1 ? 'left out' : worker.getBackend().moveStalledJobsToWait()
    }
  }

  private async observe(name: string, step: Step) {
    const application = this.applications[name]
    const { queue } = application
    const counts = await queue.getJobCounts()
    const jobsIn = async (state) => [state, counts[state] ? await queue.getJobs([state as JobType], 0, -1, true) : []]
    const [events, jobs, schedulers, holders, limitedMs, isPaused] = await Promise.all([
      application.newEvents(),
      Promise.all(states.map(jobsIn)).then(Object.fromEntries),
      queue.getJobSchedulers(),
      Promise.all(deduplicationIds.map((id) => queue.getDeduplicationJobId(id))),
      queue.getRateLimitTtl().then(inGrains),
      queue.isPaused(),
    ])
    const ids = Object.fromEntries(states.map((state) => [state, jobs[state].map((job) => job?.id)]))
    const byId = Object.fromEntries(states.flatMap((state) => jobs[state].map((job) => [job?.id, job])))
    const parents = Object.values(byId).filter((job) => job?.name === 'step')
    const children = await Promise.all(parents.map((job) => job.getDependenciesCount()))
    const others = { children, counts, schedulers, holders, limitedMs, isPaused }
    return { ids, events: comparableEvents(events, step), jobs: byId, ...others }
  }
}

/** Observing takes most of the time, so a caller may ask for only the last steps. */
export async function play(server: Server, { workers, steps }: Sequence, observed = Infinity) {
  await using player = new Player(server, workers)
  const observations = []
  for (const [at, step] of steps.entries()) observations.push(await player.play(step, at >= steps.length - observed))
  return observations
}

const inGrains = (ms: number): number => (ms > 0 ? Math.ceil(ms / grainMs) * grainMs : ms)

const sorted = <T>(list: readonly T[], keyOf: (one: T) => unknown = (one) => one): T[] =>
  list.toSorted((one, other) => (JSON.stringify(keyOf(one)) < JSON.stringify(keyOf(other)) ? -1 : 1))

/** Redis keeps the children of a job in sets, whose order is random. */
function withSortedSets(method: string, answer) {
  if (method === 'getRateLimitTtl') return inGrains(answer)
  if (method === 'getFlow' && answer?.children) {
    const children = answer.children.map((child) => withSortedSets(method, child))
    return { ...answer, children: sorted(children, (child) => child?.job.id ?? '') }
  }
  if (method !== 'getDependencies') return answer
  const { items, jobs, unprocessed, total } = answer
  if (items) return { total, items: sorted(items, ({ id }) => id), jobs: jobs.length }
  return { ...answer, unprocessed: unprocessed && sorted(unprocessed) }
}

function comparableEvents(events: unknown[][], step: Step): unknown[][] {
  // Whether a listener reads the last events of a queue before they are deleted with it is a race.
  if (step.includes('obliterate')) return []
  return step.includes('remove') || step.includes('removeUnprocessedChildren') ? sorted(events) : events
}

/** JSON with sorted keys, and without the lines of stack traces that name files. */
function plain(observation: object) {
  const text = JSON.stringify(observation, (key, value) => {
    if (key === 'stacktrace') return value?.map((stack) => stack.split('\n')[0])
    if (value === null || typeof value !== 'object' || Array.isArray(value)) return value
    return Object.fromEntries(sorted(Object.entries(value), ([name]) => name))
  })
  return JSON.parse(text)
}
