/** Validates the options of queues, jobs and workers. Every function throws `InvalidArgument`. */
import { OptionRules, checkObject, timerMsMax } from '../../base/index.ts'
import { queueLimits } from '../../execution/format/queue-codec.ts'
import type { StoredOptions } from '../../execution/format/queue-codec.ts'
import { checkSchema, checkTimeout, readRetryPolicy, whole, wrongOption } from '../messages/codec.ts'
import type { RetryPolicy } from '../messages/index.ts'
import type { JobOptions, QueueOptions, WorkOptions } from './api.ts'
import type { QueueSpec } from './context.ts'

const queueRules = new OptionRules<QueueOptions>({ schema: 'any' }, { strict: true })
const workRules = new OptionRules<WorkOptions>(
  {
    concurrency: 'any',
    timeoutMs: 'any',
    attempts: 'any',
    backoff: 'any',
    ttlMs: 'any',
    maxLosses: 'any',
    drainMs: 'any',
  },
  { strict: true },
)

export function readQueueSpec(name: unknown, options: QueueOptions, namespace: string | undefined): QueueSpec {
  if (typeof name !== 'string' || !/^[a-z0-9][\w.-]{0,254}$/i.test(name)) {
    const rule = 'up to 255 letters, digits, dots, dashes and underscores, and begin with a letter or digit'
    throw wrongOption('the name of the queue', name, rule)
  }
  checkObject(options, 'the second argument of queue()', '{ schema }')
  queueRules.check(options, 'queue()')
  checkSchema(options.schema)
  return { name: namespace === undefined ? name : `${namespace}/${name}`, schema: options.schema }
}

/** Undefined for a job without options of its own. */
export function readJobOptions({ priority = 0, attempts }: JobOptions): StoredOptions | undefined {
  if (priority === 0 && attempts === undefined) return undefined
  return {
    priority: whole(priority, 'priority', 0, queueLimits.priority),
    maxAttempts: attempts === undefined ? 0 : whole(attempts, 'attempts', 1),
  }
}

export interface WorkSettings {
  readonly concurrency: number
  readonly handlerTimeoutMs: number | undefined
  readonly retries: RetryPolicy
  readonly ttlMs: number
  readonly maxLosses: number
  readonly drainMs: number
}

export function readWorkOptions(options: WorkOptions, defaultDrainMs: number): WorkSettings {
  checkObject(options, 'the second argument of work()', '{ concurrency: 8 }')
  workRules.check(options, 'work()')
  const {
    concurrency = 1,
    timeoutMs,
    attempts = 20,
    backoff = {},
    ttlMs = 10_000,
    maxLosses = queueLimits.losses,
  } = options
  const checked = readRetryPolicy({ attempts, backoff })
  const { initialMs = 1_000, maxMs = Math.max(3_600_000, initialMs) } = backoff
  return {
    concurrency: whole(concurrency, 'concurrency', 1, queueLimits.jobs),
    handlerTimeoutMs: timeoutMs === undefined ? undefined : checkTimeout(timeoutMs),
    retries: { ...checked, initialMs, maxMs },
    ttlMs: whole(ttlMs, 'ttlMs', 1_000, timerMsMax),
    maxLosses: whole(maxLosses, 'maxLosses', 1, queueLimits.losses),
    drainMs: options.drainMs === undefined ? defaultDrainMs : whole(options.drainMs, 'drainMs', 0, timerMsMax),
  }
}
