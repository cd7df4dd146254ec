/** Translates between BullMQ's form of a job and the program's. */
import type { JobJson, JobsOptions, KeepJobs, ParentKeyOpts, ParentKeys } from 'bullmq'
import { NitroError } from '../../base/index.ts'
import type { Entry } from '../api/index.ts'
import { checkedSize } from './errors.ts'
import {
  type FailurePolicy,
  type Job,
  type JobRow,
  type StoredText,
  failurePolicies,
  jobOf,
  type TextField,
} from './program/codec.ts'
import type { ArgsOf, Draft } from './program/index.ts'

/** A failure must always be stored, so its texts are shortened. A character takes up to seven bytes in a call. */
const reasonCharsMax = 32_768
const stacktraceCharsMax = 200_000

const policyFlags = { fail: 'fpof', continue: 'cpof', ignore: 'idof', drop: 'rdof' } as const satisfies Record<
  FailurePolicy,
  keyof ParentKeys
>

/** Options may come from the environment as text, which Redis accepts too. */
export function numberOf(value: unknown): number | undefined {
  const number = value === undefined || value === null ? Number.NaN : Number(value)
  return Number.isNaN(number)
    ? undefined
    : Math.max(Math.min(number, Number.MAX_SAFE_INTEGER), -Number.MAX_SAFE_INTEGER)
}

/** Programs without types pass numbers as ids, which Redis takes as text. */
export function stringOf(value: unknown): string {
  return String(value)
}

/** Absent in the call unless it is set. */
export function flagOf(value: unknown): true | undefined {
  return value ? true : undefined
}

/** Redis keeps no option that is null. BullMQ itself gives the runs of some schedulers a delay that is NaN. */
function optionsJson(options: object): string {
  const json = JSON.stringify(options)
  return json.includes('null') ? JSON.stringify(options, (_, value: unknown) => value ?? undefined) : json
}

/** Like Redis, this refuses an option that is NaN, which would otherwise count as absent. Throws `InvalidArgument`. */
export function checkedOptionsJson(options: object): string {
  const json = JSON.stringify(options)
  if (!json.includes('null')) return json
  return JSON.stringify(options, (name, value: unknown) => {
    if (Number.isNaN(value)) throw new NitroError('InvalidArgument', `the option ${name} is NaN or an invalid date`)
    return value ?? undefined
  })
}

/** As a number, a date would be a delay of decades. Throws `InvalidArgument`. */
export function delayOf(delay: unknown): number | undefined {
  if ((typeof delay === 'object' && delay !== null) || Number.isNaN(delay))
    throw new NitroError('InvalidArgument', 'delay must be a number of milliseconds, and not NaN or a date')
  return numberOf(delay)
}

export function nameJson(name: unknown): string {
  return JSON.stringify(String(name ?? ''))
}

/** Throws `ValueTooLarge`. */
export function draftOf(job: JobJson, id: string | undefined, { addToWaitingChildren }: ParentKeyOpts = {}): Draft {
  const { opts, parent } = job
  const rule = opts.deduplication
  return {
    id: id ? stringOf(id) : undefined,
    name: nameJson(job.name),
    data: checkedSize(job.data ?? '{}', 'the data of the job'),
    opts: checkedOptionsJson(opts),
    timestamp: numberOf(job.timestamp) ?? 0,
    delay: delayOf(opts.delay),
    priority: numberOf(opts.priority),
    lifo: flagOf(opts.lifo),
    waitsForChildren: flagOf(addToWaitingChildren),
    parent: parent && {
      queue: parent.queueKey,
      id: stringOf(parent.id),
      onFailure: failurePolicies.find((policy) => parent[policyFlags[policy]]),
    },
    deduplication: rule && {
      id: stringOf(rule.id),
      ttl: numberOf(rule.ttl),
      extend: flagOf(rule.extend),
      replace: flagOf(rule.replace),
      reschedule: flagOf(rule.reschedule),
      keepLastIfActive: flagOf(rule.keepLastIfActive),
    },
    schedulerId: job.repeatJobKey,
  }
}

export function runOptionsOf(opts: JobsOptions): ArgsOf<'scheduleNext'>['run'] {
  const deduplicationId = opts.deduplication && stringOf(opts.deduplication.id)
  return { opts: optionsJson(opts), priority: numberOf(opts.priority), lifo: flagOf(opts.lifo), deduplicationId }
}

/** A job's own option takes precedence over the worker's. */
export function retentionOf(
  ofJob: boolean | number | KeepJobs | undefined,
  ofWorker: KeepJobs | undefined,
): ArgsOf<'finish'>['keep'] {
  const keep = ofJob ?? ofWorker ?? false
  if (typeof keep !== 'object') return { count: typeof keep === 'number' ? numberOf(keep) : keep ? 0 : undefined }
  const { count, age, limit } = keep as Readonly<Record<string, unknown>>
  return { count: numberOf(count), age: numberOf(age), limit: numberOf(limit) }
}

export function reasonJson(reason: unknown): string {
  return JSON.stringify(String(reason ?? null).slice(0, reasonCharsMax))
}

/** The texts of a failed attempt. Of stack traces that are too long, the latest ones are kept. */
export function failureOf(fields: Readonly<Record<string, unknown>> = {}): ArgsOf<'retry'>['failure'] {
  const { failedReason, stacktrace } = fields
  const reason = failedReason === undefined ? undefined : reasonJson(failedReason)
  if (typeof stacktrace !== 'string') return { reason }
  if (stacktrace.length <= stacktraceCharsMax) return { reason, stacktrace }
  const traces = (JSON.parse(stacktrace) as unknown[]).map((trace) => reasonJson(trace))
  let chars = 0
  const dropped = traces.findLastIndex((trace) => (chars += trace.length + 1) > stacktraceCharsMax)
  return { reason, stacktrace: `[${traces.slice(dropped + 1).join(',')}]` }
}

/** Joins the entries of a job's record and of its long texts. */
export function storedJobOf(id: string, key: string, [record, ...texts]: readonly Entry[]): Job | undefined {
  if (record?.keyText() !== key) return undefined
  const job = jobOf(id, record.json<JobRow>())
  for (const text of texts) job[text.keyText().slice(key.length) as TextField] = text.text()
  return job
}

const textOf = (text: StoredText | undefined): string | undefined => (typeof text === 'string' ? text : undefined)

function parsed<T>(text: StoredText | undefined): T | undefined {
  return typeof text === 'string' ? (JSON.parse(text) as T) : undefined
}

export function jobJsonOf(job: Job): JobJson {
  const { id, parent, scheduledDelay } = job
  const opts = parsed<JobsOptions>(job.opts) ?? {}
  const policy = parent?.onFailure && { [policyFlags[parent.onFailure]]: true }
  const json: { [Field in keyof JobJson]?: JobJson[Field] | undefined } = {
    id,
    name: parsed(job.name),
    data: textOf(job.data),
    opts: scheduledDelay === undefined ? opts : { ...opts, delay: scheduledDelay, jobId: id },
    progress: parsed(job.progress) ?? 0,
    delay: job.delay,
    priority: job.priority,
    timestamp: job.timestamp,
    attemptsStarted: job.attemptsStarted ?? 0,
    attemptsMade: job.attemptsMade ?? 0,
    stalledCounter: job.stalledCounter ?? 0,
    failedReason: parsed(job.failedReason),
    returnvalue: textOf(job.returnvalue),
    finishedOn: job.finishedOn,
    processedOn: job.processedOn,
    processedBy: job.processedBy,
    repeatJobKey: job.schedulerId,
    deduplicationId: job.deduplicationId,
    deferredFailure: job.deferredFailure,
    stacktrace: textOf(job.stacktrace),
    parentKey: parent && `${parent.queue}:${parent.id}`,
    parent: parent && { id: parent.id, queueKey: parent.queue, ...policy },
  }
  return json as JobJson
}
