/** Shows a queue to its readers as it will be once the next command has taken back the jobs of overdue workers. */
import { latin1 } from '../../base/index.ts'
import type { JobRecord } from '../format/queue-codec.ts'
import { stateKey, tags } from './keys.ts'
import type { QueueKeys } from './keys.ts'
import { runnable } from './queue.ts'
import { afterAttempt, expiryOf } from './workers.ts'

/** A query takes no further worker once it has read so many jobs. */
const jobsMax = 10_000

export class ShownQueue {
  private readonly stored: QueueKeys
  /** The index keys of the jobs that are stored as running, but no longer are. */
  private readonly left = new Set<string>()
  /** What becomes of those jobs, by their new index keys. A committed one is gone. */
  private readonly returned = new Map<string, JobRecord>()
  private readonly byId = new Map<string, JobRecord | undefined>()

  /** Without a log time, it shows the queue as it is stored. */
  constructor(stored: QueueKeys, logTime: number | undefined) {
    this.stored = stored
    for (const key of logTime === undefined ? [] : stored.due(jobsMax, tags.deadline, logTime)) {
      if (this.left.size >= jobsMax) break
      for (const claim of stored.worker(latin1(stored.value(key)))?.claims ?? []) {
        const job = stored.running(claim.sequence)
        if (job === undefined) continue
        const after = afterAttempt(job, expiryOf(claim))
        const shown = after && (after.hasFailed ? { ...after.job, state: 'failed' as const } : runnable(after.job))
        this.left.add(stateKey(job))
        this.byId.set(job.id, shown)
        if (shown !== undefined) this.returned.set(stateKey(shown), shown)
      }
    }
  }

  job(id: string): JobRecord | undefined {
    return this.byId.has(id) ? this.byId.get(id) : this.stored.job(id)
  }

  jobAt(key: string): JobRecord {
    return this.returned.get(key) ?? this.stored.jobAt(key)
  }

  count(start: string, end: string): number {
    const change = within(this.returned.keys(), start, end).length - within(this.left, start, end).length
    return this.stored.count(start, end) + change
  }

  /** The first index keys in `[start, end)`. */
  first(limit: number, start: string, end: string): readonly string[] {
    const keys = this.stored.first(limit + within(this.left, start, end).length, start, end)
    const kept = keys.filter((key) => !this.left.has(key))
    return [...kept, ...within(this.returned.keys(), start, end)].toSorted().slice(0, limit)
  }

  /** The jobs that wait again, in no order. */
  get waiting(): readonly JobRecord[] {
    return [...this.returned.values()].filter(({ state }) => state !== 'failed')
  }
}

function within(keys: Iterable<string>, start: string, end: string): readonly string[] {
  return [...keys].filter((key) => key >= start && key < end)
}
