/** The names and types of the options of locks, elections, barriers and jobs. */
import { OptionRules, checkObject, durationOf } from '../../base/index.ts'
import { readRules, requestRules } from '../api/codec.ts'
import type {
  AcquireOptions,
  AssignOptions,
  DoubleBarrierOptions,
  InspectOptions,
  JobListOptions,
  LatchOptions,
  LeaderOptions,
  NameOptions,
  OnceOptions,
  PlainUnlockOptions,
  SemaphoreOptions,
  SyncListOptions,
} from '../api/index.ts'

export const nameRules = new OptionRules<NameOptions>({ namespace: 'bytes!', ...requestRules.types })

const holder = { ttlMs: 'number', label: 'string', ...nameRules.types, ttl: 'number' } as const
const noSession = { names: ['session'], warns: true, advice: 'it outlives its sessions, so end it with signal' }
const queueing = {
  unsupported: [
    { names: ['ifAvailable'], advice: 'use tryLock, or waitMs: 0' },
    // These are the options of Redlock.
    {
      names: ['retryCount', 'retryDelay', 'retryJitter'],
      warns: true,
      advice: 'callers wait in a queue, so limit the wait with waitMs, or use tryLock',
    },
    {
      names: ['driftFactor', 'automaticExtensionThreshold'],
      warns: true,
      advice: 'clocks may drift by 1 %, and a lock is renewed three times in each ttlMs',
    },
  ],
}

export const plainUnlockRules = /* @__PURE__ */ new OptionRules<PlainUnlockOptions>({ token: 'number!' })
export const acquireRules = new OptionRules<AcquireOptions>(
  { waitMs: 'number', maxHoldMs: 'number!', ...holder, wait: 'number', maxHold: 'number!', session: 'any!' },
  queueing,
)
export const leaderRules = new OptionRules<LeaderOptions>({ value: 'bytes', ...acquireRules.types }, queueing)
export const semaphoreRules = new OptionRules<SemaphoreOptions>({ permits: 'number', ...acquireRules.types }, queueing)
export const enterRules = new OptionRules<DoubleBarrierOptions & AcquireOptions>({
  count: 'number',
  ...acquireRules.types,
})
export const latchRules = new OptionRules<LatchOptions>({ count: 'number', ...nameRules.types })
export const onceRules = new OptionRules<OnceOptions>(
  {
    name: 'bytes',
    everyMs: 'number',
    cron: 'string',
    every: 'number',
    timeZone: 'string',
    missed: 'string',
    runTimeoutMs: 'number',
    onError: 'function',
    ...holder,
  },
  { unsupported: [{ names: ['maxHold'], warns: true, advice: 'limit a run with runTimeoutMs' }, noSession] },
)
export const assignRules = new OptionRules<AssignOptions>(
  { group: 'bytes', items: 'any', graceMs: 'number', grace: 'number', onError: 'function', ...holder },
  { unsupported: [{ names: ['maxHold'], warns: true, advice: 'the work must limit its own time' }, noSession] },
)
export const inspectRules = new OptionRules<InspectOptions>({
  kind: 'string',
  item: 'string',
  namespace: 'bytes!',
  ...readRules.types,
})
export const jobListRules = new OptionRules<JobListOptions>({
  prefix: 'bytes!',
  namespace: 'bytes!',
  ...readRules.types,
})
export const syncListRules = new OptionRules<SyncListOptions>(
  { kind: 'string', prefix: 'bytes!', namespace: 'bytes!', ...readRules.types },
  { unsupported: [{ names: ['limit'], warns: true, advice: 'narrow the list by kind, namespace or prefix' }] },
)

/**
 * Validates options and returns a copy without unknown fields. A duration with two spellings is normalized to the one
 * without `Ms`, which this folder reads. Throws `InvalidArgument`.
 */
export function readSyncOptions<Options extends object>(
  options: Options,
  rules: OptionRules<NoInfer<Options>>,
  by: string,
): Options {
  checkObject(options, 'options', '{ signal }')
  rules.check(options, by)
  const names = Object.keys(rules.types)
  const copy: Record<string, unknown> = {}
  for (const name of names) {
    if (name.endsWith('Ms') && names.includes(name.slice(0, -2))) continue
    copy[name] = names.includes(`${name}Ms`)
      ? durationOf(options as Record<string, number>, name, name === 'maxHold')
      : Reflect.get(options, name)
  }
  return rules.copy(copy) as Options
}
