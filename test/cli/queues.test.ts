/** What operators see of queues and do with them: `service queue`, and the metrics. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentLogger, silentMetrics } from '../../base/index.ts'
import { whatStays } from '../../src/cli/commands/copy-to-etcd.ts'
import { addNamespace, removeNamespace } from '../../src/platform/runner/deploy/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { World } from '../node/world.ts'
import { runInHarness } from './harness.ts'

let world, node, app, mails, values, metrics
const appOn = (cluster, namespace) =>
  createApp({ cluster, namespace, metrics, logger: silentLogger, ports: { clock: world.time, scheduler: world.time } })

beforeEach(async () => {
  world = new World(100)
  values = {}
  metrics = {
    ...silentMetrics,
    set: (name, value) => (values[name] = value),
    add: (name) => (values[name] = (values[name] ?? 0) + 1),
  }
  node = await world.open('solo', { metrics })
  await node.ready()
  app = appOn(node, 'default')
  mails = app.queue('mails')
  await mails.addMany(['a', 'b', 'c', 'good'].map((id) => ({ id, data: { to: id } })))
  const worker = mails.work(({ id }) => id === 'good' || Promise.reject(new Error('no \x1b[2Jmailbox')), {
    attempts: 1,
  })
  await world.pass(1000)
  await worker.close()
  await mails.add(null, { id: 'later', delayMs: 1e9 })
})
afterEach(async () => {
  await app.close()
  await node.close()
  world.stop()
})

const run = (line) => runInHarness(['service', 'queue', ...line.split(' ')], { node, time: world.time })
const json = async (line) => JSON.parse((await run(`${line} -o json`)).out)

test('jobs are listed over several pages with any data, and control characters are escaped', async () => {
  const odd = [undefined, 2n ** 63n, new Map([[{}, 1]]), Uint8Array.of(255), NaN, [null]]
  await mails.addMany(Array.from({ length: 101 }, (_, at) => ({ data: odd[at] })))
  expect((await run('list')).out).toMatch(/OLDEST AGE +PAUSED\nmails +101 +0 +1 +3 +\d+s +(no|false)\n/)
  expect(await json('jobs mails')).toHaveLength(105)
  expect(await json('jobs mails --state delayed')).toMatchObject([{ id: 'later', data: null }])
  const { out } = await run('jobs mails --limit 1')
  expect(out).toMatch(/\na +failed .*mailbox\n$/)
  expect(out).not.toContain('\x1b')
  expect((await run('get mails b -o value')).out).toBe('{"to":"b"}\n')
  expect((await json('get mails b')).stack).toMatch(/^Error: no .*mailbox\n +at .*queue/)
})

test('jobs are retried, discarded and cancelled, and a queue is removed', async () => {
  expect(await json('retry mails a')).toEqual({ retried: 1 })
  expect(await json('discard mails b')).toEqual({ discarded: 1 })
  expect(await json('retry mails --all')).toEqual({ retried: 1 })
  expect(await json('discard mails --all')).toEqual({ discarded: 0 })
  await run('cancel mails later')
  expect((await run('jobs mails -o value')).out).toBe('a\nc\n')
  expect(await json('remove mails')).toEqual({ removed: 'mails', jobs: 2 })
  expect(await json('list')).toEqual([])
})

test('a queue is paused and resumed, and jobs are shown with their options', async () => {
  expect((await run('jobs mails')).out).toMatch(/^ID +STATE +KEY +ATTEMPTS +AT +REASON\n/)
  await mails.add(1, { id: 'own', priority: 7, attempts: 2 })
  expect((await run('jobs mails')).out).toMatch(/REASON +PRIORITY +MAX ATTEMPTS\n(.*\n)*own .* 7 +2\n/)
  expect(await json('get mails own')).toMatchObject({ priority: 7, maxAttempts: 2, attempts: 0 })
  expect(await json('pause mails')).toEqual({ paused: 'mails' })
  expect(await json('list')).toMatchObject([{ paused: true }])
  expect(await json('resume mails')).toEqual({ resumed: 'mails' })
  expect(await json('list')).toMatchObject([{ paused: false }])
})

test('a mistake is refused, and changes nothing', async () => {
  for (const line of [
    'jobs mail',
    'retry mail --all',
    'remove mail',
    'pause mail',
    'get mails good',
    'discard mails x',
  ])
    expect((await run(line)).code, line).toBe(3)
  for (const line of ['discard mails', 'discard mails a --all']) expect((await run(line)).err).toContain('either')
  expect((await run('discard mails ')).err).toContain('the id of a job')
  expect((await run('discard mails later')).err).toContain('cannot discard the delayed job later')
  expect(await mails.status()).toMatchObject({ failed: 3, delayed: 1 })
})

test('members measure all queues without a worker, and only jobs that are due have an age', async () => {
  const measured = async () => {
    await world.pass(21_000)
    const names = ['jobs_waiting', 'jobs_delayed', 'jobs_failed', 'oldest_job_age_seconds']
    return names.map((name) => values[`nitrostate_queue_${name}`])
  }
  expect(values).toMatchObject({ nitrostate_queue_jobs_handled_total: 1, nitrostate_queue_handlers_failed_total: 3 })
  expect(await measured()).toEqual([0, 1, 3, 0])
  await using shop = appOn(node, 'shop')
  await shop.queue('bills').add(1, { delayMs: 1000 })
  expect(await measured()).toEqual([1, 1, 3, expect.toSatisfy((age) => age > 8 && age < 21)])
  await Promise.all([mails.remove(), shop.queue('bills').remove()])
  expect(await measured()).toEqual([0, 0, 0, 0])
})

test('queues stay like streams when their namespace is removed, or the keys are copied to etcd', async () => {
  await addNamespace({ client: node }, 'shop')
  await using shop = appOn(node, 'shop')
  await Promise.all([shop.queue('bills').add(1), shop.stream('orders').append(1)])
  await removeNamespace({ client: node }, 'shop')
  expect(await json('list --all-namespaces')).toMatchObject([{ name: 'mails' }, { namespace: 'shop', waiting: 1 }])
  expect(await whatStays(node)).toBe('streams (1), queues (2)')
})

test('an add that times out does not speak of appending', async () => {
  const schema = { '~standard': { version: 1, vendor: 'test', validate: () => new Promise(() => undefined) } }
  await expect(app.queue('slow', { schema }).add(1, { timeoutMs: 100 })).rejects.toMatchObject({
    code: 'Timeout',
    message: expect.not.stringContaining('append'),
  })
})

test('the list points to other namespaces, and warns of jobs whose workers are there', async () => {
  expect((await run('list --namespace shop')).err).toContain('Other namespaces have queues: default.')
  expect((await run('list')).err).toBe('')
  const shop = appOn(node, 'shop')
  await shop.queue('mails').add(1)
  await world.pass(5_000)
  for (const line of ['list', 'list --namespace shop', 'list --all-namespaces'])
    expect((await run(line)).err).toMatch(/^warning: jobs wait in shop\/mails.* the namespace default do not see them/)
  await shop.close()
})
