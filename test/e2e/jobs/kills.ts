/** Runs delayed and failing jobs while consumers and the leader are killed, and checks the effect of every job. */
import { createApp } from '../../../src/platform/service/index.ts'
import type { Stream } from '../../../src/platform/service/index.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'

interface Plan {
  readonly jobs: number
  /** Jobs are appended in rounds. In each a consumer is killed, and in every second one the leader. */
  readonly rounds: number
}

interface Effect {
  readonly number: number
  readonly attempt: number
  readonly begunMs: number
}

/** `rank` orders the jobs of a key. */
interface Job {
  readonly key: string
  readonly dueMs: number
  readonly rank: number
}

const keys = 500
const members = ['n1', 'n2', 'n3']
const timeoutMs = 120_000

export async function kills(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  const plan: Plan = isShort ? { jobs: 3_000, rounds: 2 } : { jobs: 100_000, rounds: 10 }
  report.section(`${plan.jobs} delayed and failing jobs, three consumers`)
  const app = createApp({ cluster: cluster.endpoints() })
  const stream = app.stream('jobs', { partitions: 32 })
  const effects = app.stream<Effect>('effects')
  const jobs: Job[] = []
  const found: Effect[] = []
  try {
    await withFixture(cluster, directory, 'jobs', async (fixture) => {
      await report.check('the group gets to the end, while a job for next month stays delayed', async () => {
        await stream.append({ number: -1 }, { key: 'k0', delayMs: 30 * 86_400_000 })
        await run({ cluster, fixture, stream, effects }, plan, jobs)
        for await (const { value } of effects.read({ from: 'earliest' })) found.push(value)
        return `${plan.rounds} consumers and ${plan.rounds / 2} members were killed`
      })
    })
    await report.check('each job takes effect exactly once', () => checkOnce(plan, found))
    await report.check('none begins early', () => {
      const leastMs = found.reduce(
        (least, one) => Math.min(least, one.begunMs - (jobs[one.number] as Job).dueMs),
        Infinity,
      )
      expect(leastMs >= 0 && leastMs < Infinity, `a job began ${-leastMs} ms early`)
      return `the promptest began ${leastMs} ms after its time`
    })
    await report.check('the jobs of a key take effect in order', () => checkOrder(jobs, found))
    await report.check('the members agree', () => cluster.hashesAgree(members))
  } finally {
    await app.close()
  }
}

interface Scene {
  readonly cluster: Cluster
  readonly fixture: AppFixture
  readonly stream: Stream
  readonly effects: Stream<Effect>
}

async function run({ cluster, fixture, stream, effects }: Scene, plan: Plan, jobs: Job[]): Promise<void> {
  const workers = Array.from({ length: 3 }, () => fixture.start('job-worker'))
  const patience = { timeoutMs: 600_000, why: () => workers.map(({ told }) => told.slice(-2_000)).join('\n') }
  const perRound = plan.jobs / plan.rounds
  for (let round = 0; round < plan.rounds; round++) {
    await produce(stream, perRound, jobs)
    const wanted = (round + 0.1) * perRound
    await until(`${wanted} jobs are done`, async () => (await effects.status({ timeoutMs })).last >= wanted, patience)
    expect(
      workers.every(({ running }) => running),
      () => `a consumer has ended by itself:\n${patience.why()}`,
    )
    await workers.shift()?.kill()
    workers.push(fixture.start('job-worker'))
    if (round % 2 === 1) continue
    const leader = await cluster.whole(members)
    await cluster.server(leader).kill()
    await sleep(1_000)
    cluster.start(leader)
  }
  const isDone = async (): Promise<boolean> => {
    const { last, delayed, groups } = await stream.status({ timeoutMs })
    return last >= plan.jobs && delayed === 1 && groups[0]?.lag === 0
  }
  await until('all jobs are done', isDone, patience)
}

/**
 * Most keys have a delay of their own, so their jobs keep the order of the appends. Every fifth key has times in no order,
 * by which its jobs must run. A time that may have passed before its append took effect gives no rank.
 */
async function produce(stream: Stream, count: number, jobs: Job[]): Promise<void> {
  const first = jobs.length
  const append = async (number: number): Promise<void> => {
    const key = `k${number % keys}`
    const value = { number, failures: number % 7 === 0 ? 1 + (number % 3) : 0, hangs: number % 1_999 === 1 }
    const hasTime = number % 5 === 0
    const delayMs = hasTime ? 3_000 + ((number * 7_919) % 3_001) : 200 + 10 * (number % keys)
    const dueMs = Date.now() + delayMs
    await stream.append(value, { key, timeoutMs, ...(hasTime ? { at: new Date(dueMs) } : { delayMs }) })
    const timeRank = Date.now() < dueMs ? dueMs : Number.NaN
    jobs[number] = { key, dueMs, rank: hasTime ? timeRank : number }
  }
  await Promise.all(Array.from({ length: count }, (_, at) => append(first + at)))
}

function checkOnce({ jobs }: Plan, effects: readonly Effect[]): string {
  const different = new Set(effects.map(({ number }) => number)).size
  const retried = effects.filter(({ attempt }) => attempt > 1).length
  expect(effects.length === jobs && different === jobs, `${effects.length} effects of ${different} jobs`)
  expect(retried >= jobs / 7, `only ${retried} jobs had failed`)
  return `${effects.length} effects, ${retried} of them after failures`
}

function checkOrder(jobs: readonly Job[], effects: readonly Effect[]): string {
  const last = new Map<string, number>()
  let ranked = 0
  for (const { number } of effects) {
    const { key, rank } = jobs[number] as Job
    if (Number.isNaN(rank)) continue
    expect(rank >= (last.get(key) ?? 0), `job ${number} of ${key} was overtaken`)
    last.set(key, rank)
    ranked++
  }
  expect(ranked >= 0.8 * jobs.length, `only ${ranked} jobs could be compared`)
  return `${ranked} jobs of ${last.size} keys`
}
