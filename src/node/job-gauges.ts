/** Counts the cluster's scheduled jobs from their records, so that members also report a job whose instances are all gone. */
import { NitroError, messageOf, silentMetrics } from '../../base/index.ts'
import { decodeResult } from '../../execution/codec.ts'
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
    await measure(replica).catch((error: unknown) =>
      logger.debug({ reason: messageOf(error) }, 'jobs were not counted'),
    )
    await pause(scheduler, measureMs, stopped.signal)
  }
}

async function measure(replica: Replica): Promise<void> {
  const { metrics, scheduler, clock } = replica.ports
  const range = async (args: Uint8Array): Promise<Uint8Array> => {
    await nextTurn(scheduler)
    const bytes = replica.group?.machine?.query('kv', 'range', args)
    const result = bytes && decodeResult(bytes)
    if (result?.ok !== true) throw new NitroError('Unavailable', 'this member has no usable state')
    return result.payload
  }
  const counts = { all: 0, failing: 0, overdue: 0 }
  for await (const { record } of storedJobs(range)) {
    counts.all++
    if (record.failures > 0) counts.failing++
    if (isOverdue(record, clock.wallMs())) counts.overdue++
  }
  metrics.set('nitrostate_sync_jobs', counts.all)
  metrics.set('nitrostate_sync_jobs_failing', counts.failing)
  metrics.set('nitrostate_sync_jobs_overdue', counts.overdue)
}
