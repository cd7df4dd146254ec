/** Runs examples/copy-from-redis.ts between a real Redis and a node: twice, and after it was killed. */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { FlowProducer, Queue, Worker } from 'bullmq'
import { RedisStore } from 'connect-redis'
import { createClient } from 'redis'
import { bullmqBackend } from '../../../src/bullmq/index.ts'
import { openNode } from '../../../src/index.ts'
import type { Node } from '../../../src/index.ts'
import { sessionStore } from '../../../src/integrations/index.ts'
import { root, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Folder, Workspace } from '../toolchains/workspace.ts'
import { withRedis } from './redis-server.ts'

const hourMs = 3_600_000
/** Kills the copy when the second page of jobs has been added, and is not yet recorded. */
const killer = `
import { Queue } from 'bullmq'
const { addBulk } = Queue.prototype
let pages = 0
Queue.prototype.addBulk = async function (jobs) {
  await addBulk.call(this, jobs)
  if (++pages === 2) process.kill(process.pid, 'SIGKILL')
}`

export async function copy(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace.empty('copy').install(workspace.archive, 'bullmq@6.9.14', 'ioredis@5.11.1')
  cpSync(join(root, 'examples/copy-from-redis.ts'), join(project.path, 'copy.mts'))
  project.write('killer.mjs', killer)
  await using node = await openNode({ dataDir: join(project.path, 'data') })
  await withRedis(report, project.path, (url) => checkCopy(report, project, node, url))
}

async function checkCopy(report: Report, project: Folder, node: Node, url: string): Promise<void> {
  await using open = new AsyncDisposableStack()
  const closing = (one) => open.adopt(one, () => one.close())
  const connection = { url }
  const backend = bullmqBackend(node)
  const queues = (name: string) => [
    closing(new Queue(name, { connection })),
    closing(new Queue(name, { connection: {} }, backend)),
  ]
  const runCopy = async (options = '') => {
    const { ended, output } = project.start(`exec node ${options} copy.mts --redis ${url} --data-dir data`)
    return { code: await ended, output: output() }
  }
  const copyAll = async (): Promise<string> => {
    const { code, output } = await runCopy()
    assert.equal(code, 0, output)
    return output
  }
  /** Runs and removes the jobs that are due, and returns their names. */
  const workOff = async (queue: Queue): Promise<string[]> => {
    const names: string[] = []
    const options = { connection: {}, removeOnComplete: { count: 0 } }
    const worker = new Worker(queue.name, async (job) => void names.push(job.name), options, backend)
    const isIdle = async () => (await queue.getJobCountByTypes('waiting', 'prioritized', 'active')) === 0
    await until('the jobs have run', isIdle)
    await worker.close()
    return names
  }
  const client = closing(await createClient({ url }).connect())
  const sessions = sessionStore(node.store)

  await report.check(
    'an active session outlasts the date in its cookie, and a second copy undoes no logout',
    async () => {
      const old = new RedisStore({ client })
      const cookie = (ms: number) => ({ originalMaxAge: hourMs, expires: new Date(Date.now() + ms) })
      await client.set('sess:ada', JSON.stringify({ user: 'ada', cookie: cookie(-hourMs) }))
      await old.touch('ada', { cookie: cookie(hourMs) })
      await old.set('bob', { user: 'bob', cookie: { originalMaxAge: null, expires: null } })
      await client.set('sess:damaged', '{')
      await client.set('cache:tea', '4')
      const output = await copyAll()
      for (const line of ['sessions copied: 2', 'unreadable or too large: 1', 'other keys: 1'])
        assert.ok(output.includes(line), output)
      const ada = await sessions.get('ada')
      assert.ok(Math.abs(Date.parse(ada.cookie.expires) - Date.now() - hourMs) < 120_000)
      assert.deepEqual(await sessions.get('bob'), { user: 'bob', cookie: { originalMaxAge: null, expires: null } })
      // The mark of a destroyed session is gone after five minutes.
      await node.store.deleteRange({ prefix: 'sessions/' })
      await copyAll()
      assert.equal(await sessions.get('bob'), null)
    },
  )

  await report.check(
    'jobs keep their order, priority, due time and attempts, and run once after two copies',
    async () => {
      const [source, target] = queues('mails')
      await source.add('retried', {}, { attempts: 3, backoff: hourMs })
      const failing = new Worker('mails', () => Promise.reject(new Error('no')), { connection })
      await until('the job has failed once', async () => (await source.getDelayedCount()) === 1)
      const retryAtMs = Date.now() + hourMs
      const refused = await runCopy()
      await failing.close()
      assert.match(refused.output, /mails still has workers on Redis/)
      await source.add('low', {}, { priority: 9 })
      await (await source.add('high', {}, { priority: 20 })).changePriority({ priority: 1 })
      await source.add('second', { to: 'ada' }, { jobId: 'welcome-ada' })
      await source.add('third', {}, { deduplication: { id: 'same' } })
      await source.add('first', {}, { lifo: true })
      await target.add('new', {}, { deduplication: { id: 'same' } })
      assert.match(await copyAll(), /mails: jobs copied: 6/)
      assert.deepEqual((await target.getJob('welcome-ada')).data, { to: 'ada' })
      const retried = await target.getJob('redis-1')
      assert.equal(retried.opts.attempts, 2)
      assert.ok(Math.abs(retried.timestamp + retried.delay - retryAtMs) < 1_000)
      assert.deepEqual(await workOff(target), ['new', 'first', 'second', 'third', 'high', 'low'])
      assert.match(await copyAll(), /mails: jobs copied before: 6/)
      assert.deepEqual(await workOff(target), [])
    },
  )

  await report.check('it names the schedulers, flows and large jobs that it leaves out', async () => {
    const [source, target] = queues('reports')
    await source.upsertJobScheduler('nightly', { pattern: '0 3 * * *' })
    const children = [{ name: 'part', queueName: 'reports', opts: { jobId: 'part' } }]
    await closing(new FlowProducer({ connection })).add({ name: 'whole', queueName: 'reports', children })
    await source.add('large', 'x'.repeat(2_000_000), { jobId: 'large' })
    const output = await copyAll()
    const lines = ['schedulers: 1 (nightly)', 'jobs of schedulers: 1', 'jobs of flows: 1 (part)']
    for (const line of [...lines, 'waiting-children jobs: 1', 'jobs that are too large: 1 (large)'])
      assert.ok(output.includes(`left out: reports: ${line}`), output)
    assert.equal(await target.count(), 0)
  })

  await report.check('a queue that is paused in Redis stays paused', async () => {
    const [source, target] = queues('held')
    await source.add('waits', {})
    await source.pause()
    assert.match(await copyAll(), /stay paused.*held/)
    assert.ok(await target.isPaused())
  })

  await report.check('after a kill halfway, the next copy lets every job run once', async () => {
    const [source, target] = queues('bulk')
    const names = Array.from({ length: 350 }, (_, at) => `job ${at}`)
    await source.addBulk(names.map((name) => ({ name, data: {} })))
    const ran: string[] = []
    const options = { connection: {}, removeOnComplete: { count: 0 } }
    closing(new Worker('bulk', async (job) => void ran.push(job.name), options, backend))
    assert.equal((await runCopy('--import ./killer.mjs')).code, 'SIGKILL')
    await copyAll()
    await until('the jobs have run', async () => (await target.getJobCountByTypes('waiting', 'active')) === 0)
    assert.deepEqual(ran, names)
  })
}
