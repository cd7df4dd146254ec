/** The names and types of the options of locks, elections, barriers and jobs. */
import { OptionRules, checkObject } from '../../base/index.ts'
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
  PlainLockOptions,
  PlainUnlockOptions,
  SemaphoreOptions,
  SyncListOptions,
} from '../api/index.ts'

export const nameRules = new OptionRules<NameOptions>({ namespace: 'bytes', ...requestRules.types })

const holder = { ttlMs: 'number', label: 'string', ...nameRules.types } as const
const noSession = { names: ['session'], advice: 'it outlives its sessions, so end it with signal' }
const queueing = {
  unsupported: [
    { names: ['ifAvailable'], advice: 'use tryLock, or waitMs: 0' },
    { names: ['wait'], type: 'boolean', significant: false, advice: 'use waitMs, which is 0 for no wait' },
    // These are the options of Redlock.
    {
      names: ['retryCount', 'retryDelay', 'retryJitter'],
      advice: 'callers wait in a queue, so limit the wait with waitMs, or use tryLock',
    },
    {
      names: ['driftFactor', 'automaticExtensionThreshold'],
      advice: 'clocks may drift by 1 %, and a lock is renewed three times in each ttlMs',
    },
  ],
} as const

export const plainUnlockRules = /* @__PURE__ */ new OptionRules<PlainUnlockOptions>(
  { token: 'number' },
  { defined: ['token'] },
)
export const acquireRules = new OptionRules<AcquireOptions>(
  { waitMs: 'number', maxHoldMs: 'number', ...holder, session: 'any' },
  queueing,
)
/** `plainSync` also takes `ttl` and `wait`, because the interface that it follows has those names. */
export const plainLockRules = /* @__PURE__ */ new OptionRules<AcquireOptions & PlainLockOptions>(
  { ...acquireRules.types, ttl: 'number', wait: 'number' },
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
    timeZone: 'string',
    missed: 'string',
    runTimeoutMs: 'number',
    onError: 'function',
    ...holder,
  },
  { unsupported: [{ names: ['maxHold'], advice: 'limit a run with runTimeoutMs' }, noSession] },
)
export const assignRules = new OptionRules<AssignOptions>(
  { group: 'bytes', items: 'any', graceMs: 'number', onError: 'function', ...holder },
  { unsupported: [{ names: ['maxHold'], advice: 'the work must limit its own time' }, noSession] },
)
export const inspectRules = new OptionRules<InspectOptions>({
  kind: 'string',
  item: 'string',
  namespace: 'bytes',
  ...readRules.types,
})
export const jobListRules = new OptionRules<JobListOptions>(
  {
    prefix: 'bytes',
    namespace: 'bytes',
    ...readRules.types,
  },
  { defined: ['prefix', 'namespace'] },
)
export const syncListRules = new OptionRules<SyncListOptions>(
  { kind: 'string', prefix: 'bytes', namespace: 'bytes', ...readRules.types },
  {
    defined: ['prefix', 'namespace'],
    unsupported: [{ names: ['limit'], advice: 'narrow the list by kind, namespace or prefix' }],
  },
)

/** Validates options and returns a copy without unknown fields, in which a duration of null is absent. Throws `InvalidArgument`. */
export function readSyncOptions<Options extends object>(
  options: Options,
  rules: OptionRules<NoInfer<Options>>,
  by: string,
): Options {
  checkObject(options, 'options', '{ signal }')
  rules.check(options, by)
  const copy: Record<string, unknown> = {}
  for (const name of Object.keys(rules.types)) {
    const value: unknown = Reflect.get(options, name)
    copy[name] = name.endsWith('Ms') ? (value ?? undefined) : value
  }
  return rules.copy(copy) as Options
}
