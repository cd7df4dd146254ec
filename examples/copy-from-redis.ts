/**
 * Copies the sessions of connect-redis, and the waiting and delayed jobs of BullMQ, from Redis into a running cluster.
 *
 *   node examples/copy-from-redis.ts --redis redis://127.0.0.1:6379 --data-dir data
 *
 * Stop the old application first, and send the new one traffic only after the copy has ended. Without `--data-dir`, it finds the cluster
 * as `connect()` does. `--session-prefix` and `--queue-prefix` name other prefixes in Redis than `sess:` and `bull`.
 *
 * It changes nothing in Redis, and prints what it has left out. Each session and job is copied once, however often you run it, because
 * a key under `copied-from-redis/` records it. Delete those keys when Redis is gone. If the copy is interrupted, run it again: until then
 * the queue that it was copying stays paused.
 */
import { createHash } from 'node:crypto'
import { parseArgs } from 'node:util'
import { type Job, type JobsOptions, Queue } from 'bullmq'
import { Redis } from 'ioredis'
import { connect, put } from 'nitrostate'
import { bullmqBackend } from 'nitrostate/bullmq'
import { sessionStore } from 'nitrostate/stores'

const { values: flags } = parseArgs({
  options: {
    redis: { type: 'string' },
    'data-dir': { type: 'string' },
    'session-prefix': { type: 'string', default: 'sess:' },
    'queue-prefix': { type: 'string', default: 'bull' },
  },
})
const { 'data-dir': dataDir, 'session-prefix': sessionPrefix, 'queue-prefix': prefix } = flags
if (!flags.redis) throw new Error('name the Redis to copy from, as in --redis redis://127.0.0.1:6379')

const records = 'copied-from-redis/'
/** The records of a page fit into one transaction. */
const pageSize = 100
/** A little less than the largest data of a job. */
const bytesMax = 990_000

const redis = new Redis(flags.redis, { lazyConnect: true, retryStrategy: () => null })
await redis.connect()
const client = await (dataDir === undefined ? connect() : connect({ dataDir }))
const { store } = client

/** What has happened to how many sessions, jobs and keys, with the first few names. */
const outcomes = new Map<string, { count: number; names: string[] }>()

function note(outcome: string, name?: string, count = 1): void {
  if (count === 0) return
  const sum = outcomes.get(outcome) ?? { count: 0, names: [] }
  sum.count += count
  if (name !== undefined && sum.names.length < 10) sum.names.push(name)
  outcomes.set(outcome, sum)
}

function* pagesOf<Item>(items: readonly Item[]): Generator<Item[]> {
  for (let at = 0; at < items.length; at += pageSize) yield items.slice(at, at + pageSize)
}

async function record(keys: readonly string[]): Promise<void> {
  const puts = keys.map((key) => put(key, ''))
  await store
    .txn()
    .then(...puts)
    .commit()
}

function parseSession(text: string): { cookie: { expires?: Date | string | null } } | undefined {
  try {
    const session = JSON.parse(text)
    return session.cookie ? session : undefined
  } catch {
    return undefined
  }
}

const sessions = sessionStore(store)

async function copySession(key: string): Promise<void> {
  const id = key.slice(sessionPrefix.length)
  // The record keeps a second copy from undoing a logout. Its key must not reveal the id.
  const recordKey = `${records}sessions/${createHash('sha256').update(id).digest('hex')}`
  if (await store.get(recordKey)) return note('sessions copied before')
  const [text, ttlMs] = await Promise.all([redis.get(key), redis.pttl(key)])
  if (text === null || ttlMs === -2) return note('left out: sessions that have just expired')
  const session = parseSession(text)
  if (!session || Buffer.byteLength(text) > bytesMax) return note('left out: sessions that are unreadable or too large')
  // connect-redis renews only the expiry of the key, so the date in the cookie of an active user may be long past.
  if (session.cookie.expires && ttlMs >= 0) session.cookie.expires = new Date(Date.now() + ttlMs)
  if (!(await sessions.get(id))) await sessions.set(id, session)
  await record([recordKey])
  note('sessions copied')
}

async function reasonToLeaveOut(job: Job): Promise<string | undefined> {
  if (job.repeatJobKey) return 'jobs of schedulers'
  const children = Object.values(await job.getDependenciesCount())
  if (job.parentKey || children.some(Boolean)) return 'jobs of flows'
  return Buffer.byteLength(JSON.stringify(job.data)) > bytesMax ? 'jobs that are too large' : undefined
}

/** The options with which a job goes on from where it is now. */
async function optionsOf(source: Queue, job: Job): Promise<JobsOptions> {
  // These have decided whether and where the job was queued, and must not do so again.
  const { deduplication: _, debounce: __, lifo: ___, ...options } = job.opts as JobsOptions & { debounce?: unknown }
  // Only the score knows when a job is due after a retry or `changeDelay`. Its low 12 bits order the jobs of one millisecond.
  const score = await redis.zscore(source.toKey('delayed'), String(job.id))
  return {
    ...options,
    // The new queue counts its own jobs from 1.
    jobId: /^\d+$/.test(String(job.id)) ? `redis-${job.id}` : String(job.id),
    timestamp: job.timestamp,
    delay: score === null ? 0 : Math.max(1, Math.floor(Number(score) / 4096) - job.timestamp),
    priority: job.priority,
    attempts: Math.max(1, (options.attempts ?? 1) - job.attemptsMade),
  }
}

/** Resolves with undefined if the job is not to be copied. */
async function readJob(source: Queue, id: string) {
  const job = await source.getJob(id)
  if (!job) return undefined
  const recordKey = `${records}jobs/${source.qualifiedName}/${id}/${job.timestamp}`
  const wasCopied = (await store.get(recordKey)) !== undefined
  const reason = wasCopied ? undefined : await reasonToLeaveOut(job)
  if (wasCopied) note(`${source.name}: jobs copied before`)
  else if (reason) note(`left out: ${source.name}: ${reason}`, id)
  else return { recordKey, name: job.name, data: job.data as unknown, opts: await optionsOf(source, job) }
  return undefined
}

const targetOf = ({ name }: Queue) => new Queue(name, { connection: {}, prefix }, bullmqBackend(client))

/**
 * A job and its record are two writes. The queue is paused between them, so a job without a record cannot have run and been removed, and
 * its id keeps the next copy from adding it again.
 */
async function copyJobs(source: Queue, target: ReturnType<typeof targetOf>): Promise<void> {
  const pausedKey = `${records}paused/${source.qualifiedName}`
  for (const ids of pagesOf(await source.getRanges(['waiting', 'prioritized', 'delayed'], 0, -1, true))) {
    const jobs = (await Promise.all(ids.map((id) => readJob(source, id)))).filter((job) => job !== undefined)
    if (jobs.length === 0) continue
    if (!(await target.isPaused())) {
      await record([pausedKey])
      await target.pause()
    }
    await target.addBulk(jobs)
    await record(jobs.map(({ recordKey }) => recordKey))
    note(`${source.name}: jobs copied`, undefined, jobs.length)
  }
  if (!(await store.get(pausedKey))) return
  if (await source.isPaused()) note('queues that stay paused, as they are in Redis', source.name)
  else await target.resume()
  await store.delete(pausedKey)
}

async function noteTheRest(source: Queue): Promise<void> {
  const leftOut = `left out: ${source.name}:`
  for (const state of ['active', 'waiting-children', 'failed', 'completed'] as const)
    note(`${leftOut} ${state} jobs`, undefined, await source.getJobCountByTypes(state))
  for (const { key } of await source.getJobSchedulers()) note(`${leftOut} schedulers`, key)
  if (await source.getGlobalConcurrency()) note(`${leftOut} global limits`, 'concurrency')
  if (await source.getGlobalRateLimit()) note(`${leftOut} global limits`, 'rate')
}

async function copyAll(): Promise<void> {
  // A scan may return a key twice.
  const keys = new Set<string>()
  for await (const page of redis.scanStream({ count: 1000 })) for (const key of page as string[]) keys.add(key)
  const sessionKeys: string[] = []
  const sources: Queue[] = []
  for (const key of keys) {
    if (key.startsWith(sessionPrefix)) sessionKeys.push(key)
    else if (!key.startsWith(`${prefix}:`)) note('left out: other keys')
    else {
      const [, name] = /^([^:]+):meta$/.exec(key.slice(prefix.length + 1)) ?? []
      if (name) sources.push(new Queue(name, { connection: redis, prefix, skipMetasUpdate: true }))
    }
  }
  for (const source of sources) {
    // Some hosts of Redis list no clients. BullMQ then reports one worker without an address.
    if ((await source.getWorkers()).some((worker) => worker['addr']))
      throw new Error(
        `the queue ${source.name} still has workers on Redis, so its jobs would run twice; stop them first`,
      )
  }
  for (const page of pagesOf(sessionKeys)) await Promise.all(page.map(copySession))
  for (const source of sources) {
    const target = targetOf(source)
    try {
      await copyJobs(source, target)
    } finally {
      await target.close()
    }
    await noteTheRest(source)
  }
}

try {
  await client.sync.withLock('copy-from-redis', copyAll)
} finally {
  for (const outcome of [...outcomes.keys()].sort()) {
    const { count, names } = outcomes.get(outcome)!
    console.log(`${outcome}: ${count}${names.length > 0 ? ` (${names.join(', ')})` : ''}`)
  }
  redis.disconnect()
  await client.close()
}
