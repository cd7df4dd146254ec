/** The queue of mails, which the simulator's checker of queues judges. Each cluster has a checker of its own. */
import type { Context, StoredJob } from '../../../../src/platform/service/index.ts'
import { put } from '../../../../src/store/index.ts'
import { addedKey, doneKey, jobStates, keyPrefix } from '../../../simulator/workloads/queues/checker.ts'
import type { TrackedJob } from '../../../simulator/workloads/queues/checker.ts'
import type { Application } from './application.ts'

/** Adds a mail, alone or in the transaction of another write. */
export async function addMail({ mails, node, cluster, random }: Application): Promise<void> {
  const { queue } = cluster
  const options = {
    id: `mail-${queue.jobs.length}`,
    key: random.pick([undefined, 'ada', 'ada']),
    delayMs: random.pick([undefined, undefined, undefined, 1_500]),
  }
  const job = queue.asked(options)
  if (random.chance(0.5)) return queue.answered(job, (await mails.add(job.label, options)).added)
  job.isInTransaction = true
  await node.store
    .txn()
    .then(mails.added(job.label, options), put(addedKey(job), ''))
    .commit()
  queue.answered(job, true)
}

/** The handler. Some attempts fail, before or after their transaction, but no more than one for each mail. */
export async function sendMail(app: Application, label: number, context: Context): Promise<void> {
  const { world, cluster, random } = app
  const job = cluster.queue.jobs[label]
  if (job === undefined) return world.reportOf('queues keep their jobs')(`job ${label} runs, but was never added`)
  const mayFail = job.hasBegun !== true
  const ended = cluster.queue.began(job, () => {
    if (!app.isAwake) return 'jobs of a key run alone: the other handler is paused or dead'
    return context.signal.aborted ? 'jobs of a key run alone: the other handler was aborted' : undefined
  })
  const work = async (): Promise<void> => {
    await app.sleep(random.between(0, random.pick([20, 20, 1_000])))
    if (mayFail && random.chance(0.15)) throw new Error('the mail service is down')
  }
  if (!mayFail) world.reached('queue: a job runs again')
  try {
    await work()
    if (label % 2 === 0) {
      if (!context.signal.aborted) job.hasReturned = true
      return
    }
    await context
      .txn()
      .then(put(doneKey(job), ''))
      .commit()
    job.isCommitted = true
    await work()
  } finally {
    ended()
  }
}

/** Judges the queue if it has no more jobs to run, and resolves with whether that is so. */
export async function checkIfDrained({ mails, node, cluster }: Application): Promise<boolean> {
  const wasUnanswered = cluster.queue.jobs.map(({ added }) => added === 'maybe')
  const status = await mails.status()
  if (status.waiting + status.running + status.delayed > 0) return false
  const jobs: StoredJob<number>[] = []
  for (const state of jobStates) jobs.push(...(await mails.jobs(state, { limit: 1_000 })).jobs)
  // The last add may have taken effect between these reads.
  if (jobs.some(({ data, state }) => state !== 'failed' && wasUnanswered[data])) return false
  const versions = new Map<string, number>()
  for await (const entry of node.store.entries({ prefix: keyPrefix })) versions.set(entry.keyText(), entry.version)
  cluster.queue.finished({ status, jobs, versions })
  return true
}

/** What a restored cluster knows of a job. `archived` is what was known at the last moment that the archive must have. */
export function restoredJob(job: TrackedJob, archived: TrackedJob | undefined): TrackedJob {
  const { id, key, delayMs, label, isInTransaction, hasReturned } = job
  const unsure = { id, key, delayMs, label, added: 'maybe', precedes: Infinity, removed: 'no' } as const
  return { ...(archived ?? unsure), ...(isInTransaction && { isInTransaction }), ...(hasReturned && { hasReturned }) }
}
