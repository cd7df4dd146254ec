/** The part of the backend that reads queues and jobs. */
import type { DependenciesOpts, IQueueBackend, JobJson, JobState, JobType } from 'bullmq'
import { BaseBackend } from './base-backend.ts'
import { jobJsonOf, numberOf, storedJobOf, stringOf } from './jobs.ts'
import {
  QueueKeys,
  emptyHeader,
  isMaxed,
  jobOf,
  metaField,
  rankOfPriority,
  setting,
  sortable,
  states,
  under,
} from './program/codec.ts'
import type { FinishedState, Header, Job, JobReference, JobRow, LinkKind, Scheduler, State } from './program/codec.ts'
import type { Slice } from './reads.ts'

type Dependencies = Awaited<ReturnType<IQueueBackend['getDependencies']>>
type Page = Awaited<ReturnType<IQueueBackend['paginate']>>

interface Child extends JobReference {
  /** As BullMQ names a job across queues. */
  readonly key: string
  /** The JSON of the child's result, or of the reason for its failure. */
  readonly value: string
}

const cursorNames = {
  processed: 'nextProcessedCursor',
  unprocessed: 'nextUnprocessedCursor',
  ignored: 'nextIgnoredCursor',
  failed: 'nextFailedCursor',
} as const satisfies Record<LinkKind, keyof Dependencies>

/** Undefined for `paused`, since the jobs of a paused queue stay in their states. */
export function stateOf(type: string): State | undefined {
  return states.find((state) => state === (type === 'waiting' ? 'wait' : type))
}

/** BullMQ's positions include both ends, and negative ones count from the end. */
function sliceOf(start: number, end: number, length: number, reverse = false): Required<Slice> {
  const positionOf = (position: number): number => {
    const whole = Math.trunc(numberOf(position) ?? 0)
    return whole < 0 ? length + whole : whole
  }
  return { from: Math.max(positionOf(start), 0), to: Math.max(positionOf(end) + 1, 0), reverse }
}

function valuesOf<T>(children: readonly Child[], convert: (value: string) => T): Record<string, T> {
  return Object.fromEntries(children.map(({ key, value }) => [key, convert(value)]))
}

const parse = (json: string): unknown => JSON.parse(json)

export abstract class ReadingBackend extends BaseBackend {
  async getJobData(id: string): Promise<JobJson | undefined> {
    const job = await this.wholeJob(this.layout, stringOf(id))
    return job && jobJsonOf(job)
  }

  async getState(id: string): Promise<JobState | 'unknown'> {
    const state = (await this.record(id))?.state ?? 'unknown'
    return state === 'wait' ? 'waiting' : state
  }

  async isJobInState(state: string, id: string): Promise<boolean> {
    const job = await this.record(id)
    return job !== undefined && job.state === stateOf(state)
  }

  async isFinished(id: string, withValue = false): Promise<number | [number, string]> {
    const job = await this.getOutcome(id)
    return withValue ? job : job[0]
  }

  async getJobLogs(id: string, start: number, end: number, asc: boolean): Promise<{ logs: string[]; count: number }> {
    const job = await this.record(id)
    if (job?.logs === undefined) return { logs: [], count: 0 }
    const [first, next] = job.logs
    const count = next - first
    const { from, to } = sliceOf(start, end, count)
    const [low, high] = asc ? [first + from, Math.min(first + to, next)] : [Math.max(next - to, first), next - from]
    const span = { start: this.layout.log(job.serial, low), end: this.layout.log(job.serial, high) }
    const rows = low < high ? await this.lane.reads.slice(span, { reverse: !asc }) : []
    return { logs: rows.map((row) => row.json<string>()), count }
  }

  async getCounts(types: JobType[], dueBefore?: number): Promise<number[]> {
    const { counts, schedulers } = await this.header()
    return Promise.all(
      types.map(async (type) => {
        if (type === 'delayed' && dueBefore !== undefined) return this.countRanks('delayed', 0, dueBefore)
        const state = stateOf(type)
        return type === 'repeat' ? schedulers : ((state && counts[state]) ?? 0)
      }),
    )
  }

  getCountsPerPriority(priorities: number[]): Promise<number[]> {
    return Promise.all(
      priorities.map(Number).map(async (priority) => {
        if (priority === 0) return (await this.header()).counts.wait ?? 0
        return this.countRanks('prioritized', rankOfPriority(priority), rankOfPriority(priority) + 1)
      }),
    )
  }

  async getRanges(types: JobType[], start = 0, end = 1, asc = false): Promise<[string][]> {
    const counts = start < 0 || end < -1 ? (await this.header()).counts : undefined
    const ranges = types.map(async (type) => {
      const state = stateOf(type)
      if (state === undefined) return []
      const slice = sliceOf(start, end, counts === undefined ? Infinity : (counts[state] ?? 0), !asc)
      const ids = (await this.lane.reads.slice(under(this.layout.index(state)), slice)).map((entry) =>
        entry.json<string>(),
      )
      // These two are lists on Redis, and BullMQ turns them round.
      return asc && (state === 'wait' || state === 'active') ? ids.reverse() : ids
    })
    return (await Promise.all(ranges)) as [string][]
  }

  async getMetrics(state: FinishedState, start = 0, end = -1): Promise<[string[], string[], number]> {
    const [header, points = []] = await Promise.all([
      this.header(),
      this.lane.reads.json<number[]>(this.layout.metrics(state)),
    ])
    const { count = 0, previousTime = 0, previousCount = 0 } = header.meters?.[state] ?? {}
    const { from, to } = sliceOf(start, end, points.length)
    return [[count, previousTime, previousCount].map(String), points.slice(from, to).map(String), points.length]
  }

  async getClientList(): Promise<string[]> {
    const clients = await this.lane.reads.slice(under(this.layout.clients))
    return [clients.map((client) => client.json<string>()).join('\n')]
  }

  async getQueueMeta(): Promise<Record<string, string>> {
    return Object.fromEntries((await this.header()).meta)
  }

  async getQueueMetaFields(fields: string[]): Promise<(string | null)[]> {
    const header = await this.header()
    return fields.map((field) => metaField(header, field) ?? null)
  }

  async getQueueMetaField(field: string): Promise<string | null> {
    return metaField(await this.header(), field) ?? null
  }

  async hasQueueMetaField(field: string): Promise<boolean> {
    return (await this.getQueueMetaField(field)) !== null
  }

  async isMaxed(): Promise<boolean> {
    return isMaxed(await this.header())
  }

  /** Dashboards poll this, so it goes through the log only if there is a window whose end must be compared with log time. */
  async getRateLimitTtl(maxJobs?: number): Promise<number> {
    const max = numberOf(maxJobs)
    const header = await this.header()
    if (header.window !== undefined) return this.run('rateLimitTtl', { max })
    return max || setting(header, 'max') !== undefined ? 0 : -2
  }

  getDeduplicationJobId(id: string): Promise<string | null> {
    return this.run('claimHolder', { id: stringOf(id) })
  }

  async getJobSchedulerData(id: string): Promise<Record<string, string>> {
    const scheduler = await this.scheduler(id)
    return scheduler === undefined ? {} : Object.fromEntries(fieldsOf(scheduler))
  }

  async getJobScheduler(id: string): Promise<[string[] | null, string | null]> {
    const scheduler = await this.scheduler(id)
    return scheduler === undefined ? [null, null] : [fieldsOf(scheduler).flat(), String(scheduler.next)]
  }

  async isJobScheduler(id: string): Promise<boolean> {
    return (await this.scheduler(id)) !== undefined
  }

  async getJobSchedulersCount(): Promise<number> {
    return (await this.header()).schedulers
  }

  async getJobSchedulersRange(start: number, end: number, asc: boolean): Promise<string[]> {
    const slice = sliceOf(start, end, await this.getJobSchedulersCount(), !asc)
    const entries = await this.lane.reads.slice(under(this.layout.schedule), slice)
    return entries.flatMap((entry) => entry.json<[id: string, next: number]>().map(String))
  }

  async getDependencyCounts(id: string, kinds: string[]): Promise<number[]> {
    const children = (await this.record(id))?.children
    return kinds.map((kind) => children?.[kind as LinkKind] ?? 0)
  }

  async getProcessedChildrenValues(id: string): Promise<Record<string, string>> {
    return valuesOf(await this.children(await this.record(id), 'processed'), String)
  }

  async getIgnoredChildrenFailures(id: string): Promise<Record<string, string>> {
    return valuesOf(await this.children(await this.record(id), 'ignored'), (value) => String(parse(value)))
  }

  async getDependencies(id: string, options: DependenciesOpts = {}): Promise<Dependencies> {
    const job = await this.record(id)
    const kinds = Object.keys(cursorNames) as LinkKind[]
    const isPaged = kinds.some((kind) => options[kind])
    const found: Dependencies = {}
    for (const kind of kinds.filter((one) => !isPaged || options[one])) {
      const { cursor: from = 0, count = isPaged ? 20 : Infinity } = options[kind] ?? {}
      const children = await this.children(job, kind, { from, to: from + count })
      if (isPaged) found[cursorNames[kind]] = from + count < (job?.children?.[kind] ?? 0) ? from + count : 0
      if (kind === 'unprocessed' || kind === 'failed') found[kind] = children.map(({ key }) => key)
      else found[kind] = valuesOf(children, parse)
    }
    return found
  }

  /** BullMQ pages only through `<id>:processed` and `<id>:dependencies`. */
  async paginate(key: string, { start, end, fetchJobs }: Parameters<IQueueBackend['paginate']>[1]): Promise<Page> {
    const job = await this.record(key.slice(this.qualifiedName.length + 1, key.lastIndexOf(':')))
    const kind = key.endsWith(':processed') ? 'processed' : 'unprocessed'
    const total = job?.children?.[kind] ?? 0
    const children = await this.children(job, kind, sliceOf(start, end, total))
    const items = children.map((child) =>
      kind === 'processed' ? { id: child.key, v: parse(child.value) } : { id: child.key },
    )
    const jobs = await Promise.all(
      (fetchJobs ? children : []).map(({ queue, id }) => this.wholeJob(new QueueKeys(queue), id)),
    )
    // A removed child keeps its position, with an empty job as on Redis.
    return { cursor: '0', total, items, jobs: jobs.map((child) => jobJsonOf(child ?? jobOf('', []))) }
  }

  protected async wholeJob(keys: QueueKeys, id: string): Promise<Job | undefined> {
    const key = keys.job(id)
    return storedJobOf(id, key, await this.lane.reads.job(key))
  }

  private async getOutcome(id: string): Promise<[status: number, value: string]> {
    const job = await this.wholeJob(this.layout, stringOf(id))
    if (job === undefined) return [-1, `Missing key for job ${this.toKey(id)}. isFinished`]
    if (job.state === 'completed') return [1, jobJsonOf(job).returnvalue]
    return job.state === 'failed' ? [2, jobJsonOf(job).failedReason] : [0, '']
  }

  /** A job without its long texts. */
  private async record(id: string): Promise<Job | undefined> {
    const row = await this.lane.reads.json<JobRow>(this.layout.job(stringOf(id)))
    return row && jobOf(id, row)
  }

  private async header(): Promise<Header> {
    return (await this.lane.reads.json<Header>(this.layout.header)) ?? emptyHeader()
  }

  private scheduler(id: string): Promise<Scheduler | undefined> {
    return this.lane.reads.json<Scheduler>(this.layout.scheduler(stringOf(id)))
  }

  private countRanks(state: State, from: number, to: number): Promise<number> {
    const index = this.layout.index(state)
    return this.lane.reads.count({ start: index + sortable(from), end: index + sortable(to) })
  }

  private async children(job: Job | undefined, kind: LinkKind, slice?: Slice): Promise<Child[]> {
    if (!job?.children?.[kind]) return []
    const links = await this.lane.reads.slice(under(this.layout.links(job.serial, kind)), slice)
    return links.map((link) => {
      const { queue, id } = this.layout.linkedChild(job.serial, link.keyText())
      return { queue, id, key: `${queue}:${id}`, value: link.text() }
    })
  }
}

/** A scheduler as the hash that it is on Redis. */
function fieldsOf({ name, data, opts, rule, every, offset, iterations }: Scheduler): [string, string][] {
  const template = Object.entries({ data, opts }).filter(([, json]) => json !== '{}')
  const fields = Object.entries({ ...(parse(rule) as object), name: parse(name), every, offset, ic: iterations })
  return [...fields, ...template].flatMap(([field, value]) => (value === undefined ? [] : [[field, String(value)]]))
}
