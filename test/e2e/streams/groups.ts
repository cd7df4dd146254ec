/**
 * Tests consumer groups with four consumers that are killed repeatedly, one at a time. Writes through `txn()` must take
 * effect exactly once, and other handlers may repeat only their latest events.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App, Stream } from '../../../src/platform/service/index.ts'
import { expect, recordFigure, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from '../service/app-process.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'

interface Plan {
  readonly events: number
  /** The events are appended evenly within this time. */
  readonly appendMs: number
  /** Consumers are killed until all events are handled, at most this often. */
  readonly killsMax: number
  readonly everyMs: number
  readonly ttlMs: number
}

const long: Plan = { events: 100_000, appendMs: 100_000, killsMax: 60, everyMs: 15_000, ttlMs: 10_000 }
const short: Plan = { events: 3_000, appendMs: 9_000, killsMax: 3, everyMs: 3_000, ttlMs: 2_500 }
const keys = 200

/** One process of a consumer, from its start to its exit. */
interface ConsumerRun {
  readonly process: AppProcess
  readonly diary: string
  isKilled: boolean
}

export async function groups(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  const plan = isShort ? short : long
  report.section(`${plan.events} events, four consumers, one killed every ${plan.everyMs / 1000} s`)
  const app = createApp({ cluster: cluster.endpoints() })
  try {
    await withFixture(cluster, directory, 'groups', async (fixture) => {
      const runs: ConsumerRun[] = []
      await report.check('both groups get to the end', () =>
        run(fixture, app.stream('amounts', { partitions: 32 }), plan, runs),
      )
      await report.check('a sum kept by txn() is exact, and the order of each key holds', () => checkSums(app, plan))
      await report.check('without txn(), only what a killed consumer has handled is seen again', () =>
        checkRepeats(runs, plan),
      )
    })
  } finally {
    await app.close()
  }
}

const amountOf = (at: number): number => 1 + ((at * 7_919) % 1_000)

async function run(fixture: AppFixture, amounts: Stream, plan: Plan, runs: ConsumerRun[]): Promise<string> {
  const start = (): ConsumerRun => {
    const diary = join(fixture.directory, `diary-${runs.length}`)
    const life = { process: fixture.start('summer', { args: [diary, String(plan.ttlMs)] }), diary, isKilled: false }
    runs.push(life)
    return life
  }
  const consumers = Array.from({ length: 4 }, start)
  await until('both groups are there', async () => (await amounts.status()).groups.length === 2)
  const fromMs = performance.now()
  let kills = 0
  const finish = async (): Promise<void> => {
    for (;;) {
      const { last, groups: both } = await amounts.status({ timeoutMs: 60_000 })
      if (last === plan.events && both.every(({ lag }) => lag === 0)) return
      const passedMs = performance.now() - fromMs
      expect(passedMs < 12 * plan.appendMs, `the groups do not get to the end: ${JSON.stringify(both)}`)
      if (kills < plan.killsMax && passedMs >= (kills + 0.5) * plan.everyMs) {
        const life = consumers[kills % 4] as ConsumerRun
        expect(life.process.running, () => `a consumer has ended by itself:\n${life.process.told}`)
        life.isKilled = true
        await life.process.kill()
        consumers[kills++ % 4] = start()
      }
      await sleep(250)
    }
  }
  await Promise.all([produce(amounts, plan), finish()])
  // A consumer that has only just started cannot shut down gracefully yet.
  for (const { process } of consumers) await process.prints(/^ready$/m)
  await Promise.all(consumers.map(({ process }) => process.stop()))
  return `${kills} kills, ${((performance.now() - fromMs) / 1000).toFixed(0)} s`
}

/** Nothing is awaited between appends. */
async function produce(amounts: Stream, { events, appendMs }: Plan): Promise<void> {
  const fromMs = performance.now()
  const answers: Promise<unknown>[] = []
  for (let at = 0; at < events; at++) {
    const dueMs = fromMs + (at / events) * appendMs
    if (dueMs > performance.now()) await sleep(10)
    const event = { number: Math.floor(at / keys), amount: amountOf(at) }
    answers.push(amounts.append(event, { key: `k${at % keys}`, timeoutMs: 60_000 }))
  }
  await Promise.all(answers)
}

async function checkSums(app: App, { events }: Plan): Promise<string> {
  const { entries } = await (await app.state()).store.range({ prefix: 'sums/' })
  const rows = entries.map((entry) => entry.text().split(' ').map(Number))
  const [sum, count, misplaced] = [0, 1, 2].map((column) => rows.reduce((all, row) => all + (row[column] ?? 0), 0))
  let wanted = 0
  for (let at = 0; at < events; at++) wanted += amountOf(at)
  expect(sum === wanted && count === events, `${count} events sum up to ${sum}, not ${events} to ${wanted}`)
  expect(misplaced === 0, `${misplaced} events came out of the order of their key`)
  return `${count} events, sum ${sum}`
}

interface Handling {
  readonly life: ConsumerRun
  readonly begunMs: number
  endedMs: number
}

/**
 * Measures how far back redelivery reaches for each killed process: from the end of its first repeated event to the
 * start of its last event, by its own clock.
 */
function checkRepeats(runs: readonly ConsumerRun[], { events }: Plan): string {
  const handlings = new Map<number, Handling[]>()
  const lastMs = new Map<ConsumerRun, number>()
  for (const life of runs) {
    for (const line of existsSync(life.diary) ? readFileSync(life.diary, 'utf8').split('\n') : []) {
      const [what, sequence, ms] = line.split(' ')
      const known = handlings.get(Number(sequence)) ?? []
      if (what === 'ended') (known.at(-1) as Handling).endedMs = Number(ms)
      if (what !== 'begun') continue
      handlings.set(Number(sequence), [...known, { life, begunMs: Number(ms), endedMs: Infinity }])
      lastMs.set(life, Math.max(lastMs.get(life) ?? 0, Number(ms)))
    }
  }
  expect(handlings.size === events, `${handlings.size} of ${events} events were handled`)
  // If an event was handled several times, all but one of those must be among the last actions of a killed process.
  const ageOf = ({ life, endedMs }: Handling): number => (life.isKilled ? (lastMs.get(life) ?? 0) - endedMs : Infinity)
  const agesMs = [...handlings.values()].flatMap((all) =>
    all
      .map(ageOf)
      .toSorted((a, b) => a - b)
      .slice(0, -1),
  )
  const oldestMs = Math.max(0, ...agesMs)
  expect(oldestMs < Infinity, 'an event was handled twice by consumers that were not killed')
  const oldest = recordFigure(reactions.repeatedEvents, oldestMs)
  return `${agesMs.length} events were seen again, the oldest ${oldest} before the last of its process`
}
