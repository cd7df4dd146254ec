/**
 * Sequences after public bug reports about BullMQ, by their numbers in taskforcesh/bullmq. Each names the jobs that queue `a`
 * has at its end, by state. They also run on Redis, so these expectations are BullMQ's own behaviour.
 */
import { type Sequence, type Step, startMs } from './play.ts'

export interface Report extends Sequence {
  readonly title: string
  readonly ends: Readonly<Record<string, readonly string[]>>
}

const add = (jobId: string, options = {}): Step => ['queue', 'a', 'add', 'job', {}, { jobId, ...options }]
const node = (jobId: string, options = {}, ...children: object[]) => ({
  name: 'job',
  queueName: 'a',
  opts: { jobId, ...options },
  children,
})
const take: Step = ['take', 'a']
const run = (id: string, action = 'return', value: unknown = 'done'): Step[] => [take, ['run', 'a', id, action, value]]
const stall: Step[] = [
  ['sweep', 'a'],
  ['pass', 30_000],
  ['sweep', 'a'],
]
const schedule: Step = ['queue', 'a', 'upsertJobScheduler', 's', { pattern: '0 * * * * *', tz: 'UTC' }]
const iteration = (minute: number): string => `repeat:s:${startMs + minute * 60_000}`
const fromParent = { parent: { id: 'parent', queue: 'bull:a' } }

export const reports: readonly Report[] = [
  {
    title: 'a child that stalls too often fails its parent (2464)',
    workers: { a: { maxStalledCount: 0 } },
    steps: [
      ['flow', 'add', node('parent', {}, node('child', { failParentOnFailure: true }))],
      take,
      ...stall,
      ...run('child'),
      ...run('parent'),
    ],
    ends: { failed: ['child', 'parent'] },
  },
  {
    title: 'a parent that fails and is removed lets its other running child complete (2229)',
    steps: [
      ['flow', 'add', node('parent', { removeOnFail: true }, node('one', { failParentOnFailure: true }), node('two'))],
      take,
      take,
      ['run', 'a', 'one', 'throw', 'down'],
      ...run('parent'),
      ['run', 'a', 'two', 'return', 1],
    ],
    ends: { completed: ['two'], failed: ['one'] },
  },
  {
    title: 'a parent does not wait for a last child that has failed and was removed (1752)',
    steps: [
      ['flow', 'add', node('parent', {}, node('child', { removeOnFail: true }))],
      ...run('child', 'throw', 'down'),
    ],
    ends: { waiting: ['parent'] },
  },
  {
    title: 'a parent runs again after a child that it has added and that may fail (3122)',
    steps: [
      add('parent'),
      take,
      add('child', { ...fromParent, ignoreDependencyOnFailure: true }),
      ['run', 'a', 'parent', 'waitForChildren', {}],
      ...run('child', 'throw', 'down'),
    ],
    ends: { waiting: ['parent'], failed: ['child'] },
  },
  {
    title: 'a failure that is passed up one level and ignored there leaves nothing to wait for (3235)',
    steps: [
      [
        'flow',
        'add',
        node(
          'grandparent',
          {},
          node('parent', { ignoreDependencyOnFailure: true }, node('child', { failParentOnFailure: true })),
        ),
      ],
      ...run('child', 'throw', 'down'),
      ...run('parent'),
      ...run('grandparent', 'waitForChildren', {}),
    ],
    ends: { completed: ['grandparent'], failed: ['child', 'parent'] },
  },
  {
    title: 'removing a failed job keeps the deduplication of a newer job with its id (3232)',
    steps: [
      add('old', { deduplication: { id: 'd1' } }),
      ...run('old', 'throw', 'down'),
      add('new', { deduplication: { id: 'd1' }, delay: 15_000 }),
      ['queue', 'a', 'remove', 'old'],
      add('duplicate', { deduplication: { id: 'd1' } }),
    ],
    ends: { delayed: ['new'] },
  },
  {
    title: 'upserting a scheduler while its job runs leaves one next job (2876, 2988)',
    steps: [schedule, schedule, ['pass', 60_000], take, schedule, schedule, ['run', 'a', iteration(1), 'return', 1]],
    ends: { delayed: [iteration(2)], completed: [iteration(1)] },
  },
  {
    title: 'a scheduler that is removed and added again has a next job (3063)',
    steps: [schedule, ['pass', 60_000], ...run(iteration(1)), ['queue', 'a', 'removeJobScheduler', 's'], schedule],
    ends: { delayed: [iteration(2)], completed: [iteration(1)] },
  },
  {
    title: 'a job that meets a rate limit stays ahead of later jobs of its priority (1915)',
    workers: { a: { limiter: { max: 10, duration: 5_000 } } },
    steps: [
      add('first', { priority: 10 }),
      add('second', { priority: 10 }),
      ...run('first', 'rateLimit', 5_000),
      ['pass', 10_000],
      take,
    ],
    ends: { active: ['first'], prioritized: ['second'] },
  },
  {
    title: 'cleaning delayed jobs with a limit removes that many (2124)',
    steps: [
      ...['one', 'two', 'three'].map((id) => add(id, { delay: 25_000 })),
      ['queue', 'a', 'clean', 0, 2, 'delayed'],
    ],
    ends: { delayed: ['three'] },
  },
  {
    title: 'a delayed job that becomes due in a paused queue waits (2640)',
    steps: [add('later', { delay: 5_000 }), ['queue', 'a', 'pause'], ['pass', 10_000], take],
    ends: { waiting: ['later'] },
  },
]

/** The states of queue `a` that have jobs after the last step. */
export function endOf(observations): object {
  return Object.fromEntries(Object.entries<string[]>(observations.at(-1).a.ids).filter(([, ids]) => ids.length > 0))
}
