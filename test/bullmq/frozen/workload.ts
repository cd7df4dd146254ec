/** Uses BullMQ so that each operation of the program runs. Only the recorder runs it, on a live clock. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { FlowProducer, Queue, QueueEventsProducer, Worker } from 'bullmq'

const options = { connection: {} }
const token = 'token'

export async function useEveryOperation(): Promise<void> {
  for (const use of [jobs, limits, flows, schedulers, stalls, removals]) {
    const queue = new Queue(use.name, options)
    const worker = new Worker(use.name, null, { ...options, metrics: { maxDataPoints: 5 }, skipStalledCheck: true })
    await use(queue, worker, () => worker.getNextJob(token, { block: false }))
    await worker.close()
    await queue.close()
  }
}

async function jobs(queue, _worker, take): Promise<void> {
  await queue.add('plain', { n: 1 }, { attempts: 2, backoff: 20 })
  await queue.add('first', 'é'.repeat(600), { lifo: true, removeOnComplete: { count: 1 } })
  const urgent = await queue.add('urgent', null, { priority: 3 })
  const later = await queue.add('later', null, { delay: 60_000, jobId: 'later' })
  await queue.add('again', null, { jobId: 'later' })
  await urgent.changePriority({ priority: 1 })
  await later.changeDelay(30_000)
  await later.updateData({ n: 2 })
  for (const row of ['a', 'b', 'c']) await later.log(row)
  await later.clearLogs(1)
  await later.promote()
  const first = await take()
  await first.updateProgress(50)
  await first.extendLock(token, 10_000)
  await first.moveToCompleted('result', 'wrong', false).catch(() => {})
  await first.moveToCompleted('result', token, false)
  await (await take()).moveToFailed(new Error('once'), token, false)
  const postponed = await take()
  await postponed.moveToDelayed(postponed.processedOn + 60_000, token)
  await (await take()).moveToWait(token)
  await sleep(50)
  for (let job = await take(); job; job = await take()) await job.moveToFailed(new Error('again'), token, false)
  await (await queue.getFailed())[0].retry()
  await queue.retryJobs()
  await queue.promoteJobs()
  await queue.add('retried at once', null, { attempts: 2, lifo: true })
  await (await take()).moveToFailed(new Error('once'), token, true)
}

async function limits(queue, _worker, take): Promise<void> {
  const deduplications = [{ id: 'a' }, { id: 'b', ttl: 60_000, extend: true }, { id: 'c', ttl: 60_000, replace: true }]
  for (const deduplication of deduplications)
    for (const n of [1, 2]) await queue.add('once', n, { deduplication, delay: deduplication.replace ? 60_000 : 0 })
  await queue.getDeduplicationJobId('b')
  await queue.removeDeduplicationKey('b')
  await queue.pause()
  await take()
  await queue.resume()
  await queue.setGlobalConcurrency(1)
  await queue.setGlobalRateLimit(1, 60_000)
  const job = await take()
  await take()
  await queue.getRateLimitTtl(1)
  await queue.removeRateLimitKey()
  await queue.rateLimit(1)
  await job.moveToCompleted(null, token, true)
  const events = new QueueEventsProducer(queue.name, options)
  await events.publishEvent({ eventName: 'custom', jobId: '1' })
  await events.close()
  await queue.trimEvents(2)
}

async function flows(queue, _worker, take): Promise<void> {
  const producer = new FlowProducer(options)
  const node = (name, opts = {}, children = []) => ({ name, queueName: queue.name, opts, children })
  const rules = [
    'failParentOnFailure',
    'ignoreDependencyOnFailure',
    'removeDependencyOnFailure',
    'continueParentOnFailure',
  ]
  for (const rule of rules) await producer.add(node('parent', {}, [node('fails', { [rule]: true }), node('works')]))
  for (let job = await take(); job; job = await take()) {
    if (job.name === 'fails') await job.moveToFailed(new Error('no'), token, false)
    else await job.moveToCompleted(job.name, token, false).catch(() => {})
  }
  await queue.add('becomes a parent', null)
  const parent = await take()
  const child = await queue.add('child', null, { parent: { id: parent.id, queue: parent.queueQualifiedName } })
  await parent.moveToWaitingChildren(token)
  await child.removeChildDependency()
  const tree = () => producer.add(node('root', {}, [node('middle', {}, [node('leaf')])]))
  await (await tree()).job.removeUnprocessedChildren()
  await (await tree()).job.remove()
  await producer.close()
}

async function schedulers(queue, _worker, take): Promise<void> {
  await queue.upsertJobScheduler('often', { every: 1_000, limit: 3 }, { data: { n: 1 } })
  await queue.upsertJobScheduler('daily', { pattern: '0 3 * * *', tz: 'UTC' })
  await queue.upsertJobScheduler('daily', { pattern: '0 4 * * *', tz: 'UTC' })
  await (await take()).moveToCompleted(null, token, false)
  await queue.removeJobScheduler('daily')
}

async function stalls(queue): Promise<void> {
  await queue.add('abandoned', null)
  const dead = new Worker(queue.name, null, { ...options, lockDuration: 20, skipStalledCheck: true })
  await dead.getNextJob(token, { block: false })
  const worker = new Worker(queue.name, () => sleep(200), { ...options, stalledInterval: 100, lockDuration: 200 })
  await once(worker, 'completed')
  await worker.close()
  await dead.close()
}

async function removals(queue, _worker, take): Promise<void> {
  const added = await queue.addBulk(Array.from({ length: 6 }, (_, n) => ({ name: 'bulk', data: n })))
  // More rows than one removal deletes.
  await Promise.all(Array.from({ length: 1_200 }, () => added[5].log('')))
  await added[5].remove()
  await (await take()).moveToCompleted(null, token, false)
  await queue.clean(0, 10, 'completed')
  await queue.drain()
  await queue.add('last', null)
  await queue.obliterate({ force: true })
}
