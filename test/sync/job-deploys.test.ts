/** Scheduled jobs when their instances close or fail, and what the list of jobs and the metrics show of that. */
import { afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { NitroError, silentLogger, silentMetrics, text } from '../../base/index.ts'
import { storedJobs } from '../../src/sync/index.ts'
import { runInHarness } from '../cli/harness.ts'
import { World } from '../node/world.ts'

// Virtual time would run on while the command's code is loaded for the first time.
beforeAll(() => runInHarness(['locks', '--help']))

let world, node, gauges, warn
beforeEach(async () => {
  world = new World()
  gauges = {}
  warn = vi.fn()
  const metrics = { ...silentMetrics, set: (name, value) => (gauges[name] = value) }
  node = await world.open('solo', {
    metrics,
    logger: {
      ...silentLogger,
      warn,
      child() {
        return this
      },
    },
  })
  await node.ready()
})
afterEach(async () => {
  await node.close()
  world.stop()
})

const report = { name: 'report', everyMs: 1_000, ttlMs: 2_000, onError() {} }
const nothing = () => undefined
const fail = () => Promise.reject(new Error('no paper'))
const cli = (line) => runInHarness(line.split(' '), { node, time: world.time })

test.each(['client', 'leader', 'follower'])('a %s that closes hands an idle job over within 100 ms', async (kind) => {
  const nodes = await world.form('a', 'b', 'c')
  const closing = kind === 'client' ? await world.connect('a') : nodes.find((one) => one.status().role === kind)
  const first = closing.sync.once(report, nothing)
  await world.until(() => first.isRunner)
  const second = nodes.find((one) => one !== closing).sync.once(report, nothing)
  await world.pass(300)
  const fromMs = world.time.monotonicMs()
  const closed = closing.close()
  while (!second.isRunner) await world.pass(1)
  expect(world.time.monotonicMs() - fromMs).toBeLessThan(100)
  await closed
  await Promise.all(nodes.map((one) => one.close({ transfer: false })))
})

test('a run that outlasts a close keeps the lock until it expires, and is then shown as interrupted', async () => {
  const client = await world.connect('solo')
  await new Promise((begun) => client.sync.once({ ...report, ttlMs: 4_000 }, () => new Promise(() => begun())))
  await client.close()
  expect(await node.sync.jobs()).toMatchObject([{ runner: { mode: 'exclusive' }, lastRun: { outcome: 'running' } }])
  await world.pass(5_000)
  expect(await node.sync.jobs()).toMatchObject([
    { runner: undefined, failures: 1, lastRun: { outcome: 'interrupted' } },
  ])
})

test('the successor of a long run that died warns of it, and skips its times', async () => {
  const client = await world.connect('solo')
  await new Promise((begun) => client.sync.once(report, () => new Promise(() => begun())))
  const times = []
  const second = node.sync.once(report, ({ scheduledMs }) => times.push(scheduledMs))
  await world.pass(30_000)
  const diedMs = world.time.wallMs()
  await client.close()
  await world.until(() => second.isRunner && times.length > 0)
  expect(times[0]).toBeGreaterThan(diedMs - 7_000)
  expect(times[0]).toBeLessThanOrEqual(diedMs)
  expect(warn).toHaveBeenCalledWith(expect.anything(), expect.stringContaining('lost its runner'))
})

test('a run that is being recorded when its job stops is made by the successor', async () => {
  const client = await world.connect('solo')
  const runs = []
  const first = client.sync.once(report, ({ scheduledMs }) => runs.push(['first', scheduledMs]))
  await world.until(() => runs.length === 1)
  node.sync.once(report, ({ scheduledMs }) => runs.push(['second', scheduledMs]))
  const dueMs = runs[0][1] + 1_000
  world.network.delay('solo', 'client', 100)
  await world.pass(dueMs + 50 - world.time.wallMs())
  await first.stop()
  await world.until(() => runs.length > 1)
  expect(runs[1]).toEqual(['second', dueMs])
  await client.close()
})

test('a stop during an outage does not wait for the lease', async () => {
  const client = await world.connect('solo')
  const job = client.sync.once({ ...report, ttlMs: 300_000, timeoutMs: 1_000 }, nothing)
  await world.pass(1_500)
  world.network.partition('solo', 'client')
  await world.pass(1_500)
  const fromMs = world.time.monotonicMs()
  await job.stop()
  expect(world.time.monotonicMs() - fromMs).toBeLessThan(15_000)
  await client.close()
})

test.each(['Timeout', 'NotHeld'])('a run is made although the answer to its record is %s', async (code) => {
  const runs = []
  node.sync.once(report, ({ scheduledMs }) => runs.push(scheduledMs))
  await world.until(() => runs.length === 1)
  // Another instance must not get the job only because an answer was lost.
  if (code === 'Timeout') node.sync.once(report, nothing)
  await world.pass(200)
  const command = node.engine.command.bind(node.engine)
  let writes = 0
  node.engine.command = async (...args) => {
    const answer = await command(...args)
    if (args[1] === 'set' && writes++ === 0) throw new NitroError(code, 'lost')
    return answer
  }
  await world.pass(3_200)
  expect(writes).toBeGreaterThan(0)
  expect(runs.map((atMs) => atMs - runs[0])).toEqual([0, 1_000, 2_000, 3_000])
})

test.each([
  ['skip', [0, 3_000]],
  ['run', [0, 1_000, 3_000]],
])('with missed: %s, a successor keeps the rule for times during a long run', async (missed, expected) => {
  const runs = []
  const jobs = [0, 1].map(() =>
    node.sync.once({ ...report, missed }, ({ scheduledMs }) => runs.push(scheduledMs) === 1 && world.pass(2_500)),
  )
  await world.until(() => runs.length === 1)
  await jobs.find((job) => job.isRunner).stop()
  await world.pass(1_000)
  expect(runs.map((atMs) => atMs - runs[0])).toEqual(expected)
})

test('every time of a long outage is run afterwards', async () => {
  const client = await world.connect('solo')
  const runs = []
  client.sync.once({ ...report, everyMs: 10_000 }, ({ scheduledMs }) => runs.push(scheduledMs))
  await world.until(() => runs.length === 1)
  world.network.partition('solo', 'client')
  await world.pass(90_000)
  expect(runs).toHaveLength(1)
  world.network.heal('solo', 'client')
  await world.pass(25_000)
  expect(runs).toEqual(Array.from({ length: 12 }, (_, i) => runs[0] + i * 10_000))
  await client.close()
})

test.each([
  ['skip', 100, 0],
  ['skip', 2_500, 1],
  ['run', 2_500, 0],
])('with missed: %s, %i ms without an instance give %i warnings', async (missed, downMs, count) => {
  let lastMs
  const first = node.sync.once(report, ({ scheduledMs }) => (lastMs = scheduledMs))
  await world.until(() => lastMs !== undefined)
  await first.stop()
  await world.pass(downMs)
  warn.mockClear()
  node.sync.once({ ...report, missed }, nothing)
  await world.pass(1_500)
  const skipped = [expect.objectContaining({ fromMs: lastMs + 1_000 }), expect.stringContaining('skips the times')]
  expect(warn.mock.calls).toEqual(count === 0 ? [] : [skipped])
})

test.each([
  ['skip', []],
  ['run', [20_000]],
])('with missed: %s, waiters that died with the cluster do not count as up during its outage', async (missed, late) => {
  const options = { ...report, everyMs: 20_000, missed }
  const client = await world.connect('solo')
  const lastMs = await new Promise((ran) => {
    for (let i = 0; i < 3; i++) client.sync.once(options, ({ scheduledMs }) => ran(scheduledMs))
  })
  await world.pass(200)
  world.network.partition('solo', 'client')
  await node.close()
  await client.close()
  await world.pass(lastMs + 70_000 - world.time.wallMs())
  node = await world.open('solo')
  await node.ready()
  const runs = []
  for (let i = 0; i < 2; i++) node.sync.once(options, ({ scheduledMs }) => runs.push(scheduledMs - lastMs))
  await world.until(() => runs.includes(80_000))
  expect(runs).toEqual([...late, 80_000])
})

test.each([7_000, 9_000, 60_000])(
  'the times of an outage of %i ms run if a waiter outlives it, and is replaced before it takes over',
  async (outageMs) => {
    const options = { ...report, ttlMs: 12_000 }
    const runs = []
    const record = ({ scheduledMs }) => runs.push(scheduledMs)
    const runner = await world.connect('solo')
    runner.sync.once(options, record)
    await world.until(() => runs.length === 1)
    const client = await world.connect('solo')
    const waiter = client.sync.once(options, record)
    await world.pass(200)
    await node.close()
    void runner.close()
    await world.pass(outageMs)
    node = await world.open('solo')
    await node.ready()
    await world.pass(10_000)
    node.sync.once(options, record)
    await world.pass(100)
    expect(runs).toHaveLength(1)
    await waiter.stop()
    await world.until(() => runs.length > 10)
    expect(runs).toEqual(runs.map((_, at) => runs[0] + at * 1_000))
    await client.close()
  },
)

test('only a schedule that never falls due gives a warning', () => {
  warn.mockClear()
  for (const cron of ['0 0 31 2 *', '0 0 29 2 *']) node.sync.once({ name: cron, cron }, nothing)
  expect(warn.mock.calls).toEqual([[{ job: '0 0 31 2 *' }, expect.stringContaining('never falls due')]])
})

test('the list has the schedule, the runner, the last run and the next time, and a good run ends the failures', async () => {
  const runs = []
  node.sync.once({ ...report, label: 'web-1' }, ({ scheduledMs }) => runs.push(scheduledMs) < 3 && fail())
  await world.until(() => runs.length === 2)
  node.sync.once(report, nothing)
  await world.pass(200)
  const lastRun = { scheduledMs: runs[1], outcome: 'failed', error: 'no paper', label: 'web-1' }
  expect(await node.sync.jobs()).toMatchObject([
    {
      schedule: 'every 1000 ms',
      runner: { label: 'web-1' },
      waiting: 1,
      lastRun,
      failures: 2,
      nextMs: runs[1] + 1_000,
      isOverdue: false,
    },
  ])
  const { out } = await cli('locks --jobs')
  expect(out).toMatch(/report +every 1000 ms +web-1 +\S+Z +failed +\S+Z.*no paper/)
  await world.pass(1_000)
  expect(await node.sync.jobs()).toMatchObject([{ failures: 0, lastRun: { outcome: 'succeeded', error: undefined } }])
})

test('retired jobs are found by namespace and prefix, and on every page', async () => {
  const jobs = ['b', 'aa', 'ab', 'a'].map((name) =>
    node.sync.once({ ...report, name, namespace: name === 'ab' ? 'shop' : '' }, nothing),
  )
  await node.sync.barrier('another kind').raise()
  await world.pass(300)
  await Promise.all(jobs.map((job) => job.stop()))
  const names = async (options) => (await node.sync.jobs(options)).map(({ name }) => text(name))
  expect(await names()).toEqual(['a', 'aa', 'b', 'ab'])
  expect(await names({ namespace: '', prefix: 'a' })).toEqual(['a', 'aa'])
  const paged = []
  for await (const { resource } of storedJobs((args) => node.engine.query('kv', 'range', args), 3))
    paged.push(text(resource.name))
  expect(paged).toEqual(['a', 'b', 'aa', 'ab'])
})

test('a job that fails and then has no instance shows in the metrics until it is removed', async () => {
  const counts = async () => {
    await world.pass(10_500)
    return ['', '_failing', '_overdue'].map((end) => gauges[`nitrostate_sync_jobs${end}`])
  }
  const job = node.sync.once(report, fail)
  expect(await counts()).toEqual([1, 1, 0])
  await expect(node.sync.removeJob('report')).rejects.toMatchObject({ code: 'Conflict' })
  await job.stop()
  await world.pass(62_000)
  expect(await counts()).toEqual([1, 1, 1])
  expect(JSON.parse((await cli('locks --jobs -o json')).out)).toMatchObject([{ name: 'report', overdue: true }])
  expect((await cli('locks --remove-job report --namespace other')).code).toBe(3)
  expect((await cli('locks --remove-job report')).code).toBe(0)
  expect(await node.sync.jobs()).toEqual([])
  expect(await counts()).toEqual([0, 0, 0])
})
