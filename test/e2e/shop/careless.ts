/** The shop serves its customers on small heaps, beside the application of `careless-replica.ts`. */
import type { Client } from '../../../src/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { type Report, expect, sleep, until } from '../harness/index.ts'
import { Balancer } from './balancer.ts'
import type { Chore, Counts } from './careless-replica.ts'
import { Customer } from './customer.ts'
import { Deployment } from './deployment.ts'

const plans = { whole: { jobs: 300_000, longJobs: 100 }, short: { jobs: 30_000, longJobs: 20 } }
type Plan = typeof plans.whole

const heapMib = 256
const jobsAtOnce = 1_000
const batchJobs = 500
/** Long jobs come in a row, so that one worker takes many of them at once. */
const longJobsInRow = 20

export async function careless(report: Report, directory: string, isShort: boolean): Promise<void> {
  const plan = isShort ? plans.short : plans.whole
  const settings = {
    // The manual advises this young generation for small heaps. With Node's own, most of the run would go into collecting garbage.
    NODE_OPTIONS: `--max-old-space-size=${heapMib} --max-semi-space-size=16`,
    KEPT_MIB: `${heapMib / 2}`,
    PASSWORD_COST: '64',
  }
  await using shop = await Deployment.start(directory, settings, 'test/e2e/shop/careless-replica.ts')
  await using first = await shop.connect(0)
  await using second = await shop.connect(1)
  await using third = await shop.connect(2)
  const statuses = () => Promise.all([first, second, third].map(({ admin }) => admin.status()))
  await until('all replicas vote', async () =>
    (await statuses()).every(({ role }) => role === 'leader' || role === 'follower'),
  )
  // The waiting jobs fit, but a lease for each invalidated cache entry would not.
  await first.admin.configure({ quotaKeys: 6_000 })
  const { term } = await first.admin.status()
  const processes = shop.serving.map(({ process }) => process)
  for (const child of processes) child.closeInput()
  await Promise.all(processes.map((child) => child.wrote(/^began/m)))

  await report.check(`no login is refused while ${plan.jobs} jobs pass through`, async () => {
    const isOver = new AbortController()
    const tasks = [keepLoggingIn(shop, isOver.signal), passJobs(first, plan, isOver.signal)] as const
    const [logins] = await Promise.all(tasks.map((task) => task.finally(() => isOver.abort())))
    return `${String(logins)} logins`
  })
  const areAlive = await report.check('no process has ended', () => {
    for (const child of processes) expect(child.running, () => child.tail(30))
  })
  if (!areAlive) return
  for (const child of processes) child.signal('SIGUSR2')
  const lines = await Promise.all(processes.map((child) => child.wrote(/^\{"jobs".*\n/m)))
  const counts = lines.map((line) => JSON.parse(line) as Counts)
  await checkCounts(report, counts, plan, term)
  await report.check('every replica is ready, and none has found its state to differ', async () => {
    for (const { name, ready, waiting } of await statuses()) expect(ready, `${name}: ${waiting}`)
    const alarms = shop.log.filter((line) => /diverge|state differs/i.test(line))
    expect(alarms.length === 0, alarms.join('\n'))
  })
}

async function checkCounts(report: Report, all: readonly Counts[], plan: Plan, term: number): Promise<void> {
  const shown = JSON.stringify(all)
  const sum = (count: (one: Counts) => number): number => all.reduce((total, one) => total + count(one), 0)
  await report.check('no lock is lost', () =>
    expect(
      all.every(({ lock }) => lock === 'held'),
      shown,
    ),
  )
  await report.check('there was no election', () => {
    expect(
      all.every((one) => one.term === term),
      `the term was ${term}: ${shown}`,
    )
    return `ticks were at most ${Math.round(Math.max(...all.map(({ worstLateMs }) => worstLateMs)))} ms late`
  })
  await report.check('each job has finished once', () => {
    expect(sum(({ jobs }) => jobs) === plan.jobs && sum(({ longJobs }) => longJobs) === plan.longJobs, shown)
    return `in at most ${Math.max(...all.map(({ peakMib }) => peakMib))} MiB for each process`
  })
  await report.check('the application has made all its mistakes, and none of its requests has failed', () => {
    const [wiped, invalidated] = [sum((one) => one.wiped), sum((one) => one.invalidated)]
    const thrown = (Object.keys(all[0].thrown) as (keyof Counts['thrown'])[]).map((where) =>
      sum((one) => one.thrown[where]),
    )
    expect(Math.min(wiped, invalidated, ...thrown) > 0 && sum(({ failures }) => failures.length) === 0, shown)
    return `${wiped} buffers wiped, ${invalidated} entries invalidated, ${thrown.reduce((a, b) => a + b)} exceptions`
  })
}

async function keepLoggingIn(shop: Deployment, signal: AbortSignal): Promise<number> {
  const balancer = new Balancer(shop)
  let logins = 0
  const visit = async (_: unknown, at: number): Promise<void> => {
    const customer = new Customer(balancer, `user${at}`)
    for (await customer.signUp(); !signal.aborted; await sleep(500)) {
      await customer.logOutAndIn()
      await customer.browse()
      logins++
    }
  }
  await Promise.all(Array.from({ length: 5 }, visit))
  expect(logins > 0, 'nobody has logged in')
  return logins
}

async function passJobs(client: Client, { jobs, longJobs }: Plan, signal: AbortSignal): Promise<void> {
  await using app = createApp({ cluster: client, namespace: 'shop' })
  const queue = app.queue<Chore>('chores')
  const drainTo = (most: number) =>
    until(
      `at most ${most} jobs are left`,
      async () => {
        if (signal.aborted) return true
        const { waiting, running, delayed } = await queue.status()
        return waiting + running + delayed <= most
      },
      { everyMs: 20 },
    )
  const period = (jobs * longJobsInRow) / longJobs
  const choreOf = (n: number): Chore => ({
    computeMs: n % period >= period - longJobsInRow ? 150 : 0,
    throws: n % 1_000 === 0,
  })
  for (let added = 0; added < jobs && !signal.aborted; added += batchJobs) {
    await drainTo(jobsAtOnce - batchJobs)
    await queue.addMany(
      Array.from({ length: batchJobs }, (_, at) => ({ data: choreOf(added + at), key: `key-${added + at}` })),
    )
  }
  await drainTo(0)
}
