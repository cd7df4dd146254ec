/** Counts scheduled jobs and the jobs of queues from the state, so that members report them even if no app is left to run them. */
import { NitroError, messageOf, silentMetrics } from '../../base/index.ts'
import { decodeResult } from '../../execution/codec.ts'
import { decode, encode, listArgs, listResult, statusArgs, statusResult } from '../../execution/format/queue-codec.ts'
import type { Replica } from '../replica/index.ts'
import { isOverdue, storedJobs } from '../sync/index.ts'
import { nextTurn, pause } from '../waiting/index.ts'

const measureMs = 10_000

/** Keeps the gauges up to date until the replica stops. */
export async function measureJobs(replica: Replica): Promise<void> {
  const { metrics, scheduler, logger } = replica.ports
  if (metrics === silentMetrics) return
  const stopped = new AbortController()
  void replica.stopped.then(() => stopped.abort())
  while (!stopped.signal.aborted) {
    for (const measure of [measureScheduled, measureQueues])
      await measure(replica).catch((error: unknown) =>
        logger.debug({ reason: messageOf(error) }, 'jobs were not counted'),
      )
    await pause(scheduler, measureMs, stopped.signal)
  }
}

async function query(replica: Replica, program: string, method: string, args: Uint8Array): Promise<Uint8Array> {
  await nextTurn(replica.ports.scheduler)
  const bytes = replica.group?.machine?.isolatedQuery(program, method, args)
  const result = bytes && decodeResult(bytes)
  if (result?.ok !== true) throw new NitroError('Unavailable', `this member cannot answer ${program}.${method}`)
  return result.payload
}

async function measureScheduled(replica: Replica): Promise<void> {
  const { metrics, clock } = replica.ports
  const counts = { all: 0, failing: 0, overdue: 0 }
  for await (const { record } of storedJobs((args) => query(replica, 'kv', 'range', args))) {
    counts.all++
    if (record.failures > 0) counts.failing++
    if (isOverdue(record, clock.wallMs())) counts.overdue++
  }
  metrics.set('nitrostate_sync_jobs', counts.all)
  metrics.set('nitrostate_sync_jobs_failing', counts.failing)
  metrics.set('nitrostate_sync_jobs_overdue', counts.overdue)
}

const states = ['waiting', 'running', 'delayed', 'failed'] as const

async function measureQueues(replica: Replica): Promise<void> {
  const { metrics, clock } = replica.ports
  const ask = (method: string, args: Uint8Array): Promise<Uint8Array> => query(replica, 'nitro queues', method, args)
  const all = { waiting: 0, running: 0, delayed: 0, failed: 0, oldestAgeMs: 0 }
  let names: readonly string[] = []
  do {
    const page = encode(listArgs, { prefix: '', after: names.at(-1) ?? '' })
    names = decode(listResult, await ask('list', page))
    for (const queue of names) {
      const args = encode(statusArgs, { queue, nowMs: Math.floor(clock.wallMs()) })
      const status = decode(statusResult, await ask('status', args))
      for (const state of states) all[state] += status[state]
      all.oldestAgeMs = Math.max(all.oldestAgeMs, status.oldestAgeMs)
    }
  } while (names.length > 0)
  metrics.set('nitrostate_queue_jobs_waiting', all.waiting)
  metrics.set('nitrostate_queue_jobs_running', all.running)
  metrics.set('nitrostate_queue_jobs_delayed', all.delayed)
  metrics.set('nitrostate_queue_jobs_failed', all.failed)
  metrics.set('nitrostate_queue_oldest_job_age_seconds', all.oldestAgeMs / 1000)
}
