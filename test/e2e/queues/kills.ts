/** Adds and cancels jobs in rounds, each with a fault of a worker or of the leader. */
import { join } from 'node:path'
import { createApp } from '../../../src/platform/service/index.ts'
import type { Queue } from '../../../src/platform/service/index.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from '../service/app-process.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'
import { checkJobs } from './checks.ts'
import { delayOf, keyOf, kindOf, ttlMs } from './plan.ts'

/** Long enough for every request to be answered, so that every job is acknowledged. */
const timeoutMs = 120_000

export async function kills(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  const [count, rounds] = isShort ? [4_000, 4] : [100_000, 8]
  report.section(`${count} jobs, three workers, ${rounds} rounds of faults`)
  const app = createApp({ cluster: cluster.endpoints(), timeoutMs })
  const queue = app.queue<number>('orders')
  const numbers = Array.from({ length: count }, (_, at) => at)
  const cancelled = new Set<number>()
  try {
    await withFixture(cluster, directory, 'kills', async (fixture) => {
      await report.check('every job is acknowledged, and the workers get to the end', async () => {
        const workers = await Promise.all([1, 2, 3].map(() => fixture.ready('queue-worker')))
        for (let round = 0; round < rounds; round++) {
          const part = numbers.slice((round * count) / rounds, ((round + 1) * count) / rounds)
          const producing = produce(queue, part, round % 4 < 2, cancelled)
          const faults = async (): Promise<void> => {
            await Promise.race([producing, sleep(300)])
            await Promise.all([disturbWorker(fixture, workers, round), round % 2 === 1 && killLeader(cluster)])
          }
          await Promise.all([producing, faults()])
          report.note(`after round ${round + 1}: ${JSON.stringify(await queue.status({ timeoutMs }))}`)
        }
        await drained(queue, numbers.filter((number) => kindOf(number) === 'is due tomorrow').length)
        await Promise.all(workers.map((worker) => worker.stop()))
      })
      await checkJobs(report, app, numbers, cancelled, join(fixture.directory, 'handled'))
      await report.check('the members have the same state', () => cluster.hashesAgree(cluster.founders))
    })
  } finally {
    await app.close()
  }
}

async function produce(
  queue: Queue<number>,
  numbers: readonly number[],
  asLists: boolean,
  cancelled: Set<number>,
): Promise<void> {
  for (let from = 0; from < numbers.length; from += 500) {
    const some = numbers.slice(from, from + 500)
    const jobs = some.map((data) => ({ data, id: String(data), key: keyOf(data), delayMs: delayOf(data) }))
    const answers = await (asLists
      ? queue.addMany(jobs)
      : Promise.all(jobs.map(({ data, ...options }) => queue.add(data, options))))
    expect(answers.filter(({ added }) => added).length === jobs.length, 'a new job was taken for one that exists')
    const cancel = async (number: number): Promise<void> => {
      if (await queue.cancel(String(number), { timeoutMs })) cancelled.add(number)
    }
    await Promise.all(some.filter((number) => kindOf(number).startsWith('is cancelled')).map(cancel))
  }
}

async function disturbWorker(fixture: AppFixture, workers: AppProcess[], round: number): Promise<void> {
  const at = round % workers.length
  const worker = workers[at] as AppProcess
  expect(worker.running, () => `a worker has ended by itself:\n${worker.told}`)
  if (round % 4 === 2) {
    // It wakes up with jobs that others have taken meanwhile.
    process.kill(worker.pid, 'SIGSTOP')
    await sleep(2 * ttlMs)
    process.kill(worker.pid, 'SIGCONT')
    return
  }
  await (round === 3 ? worker.stop() : worker.kill())
  workers[at] = await fixture.ready('queue-worker')
}

async function killLeader(cluster: Cluster): Promise<void> {
  const leader = await cluster.whole(cluster.founders)
  await cluster.server(leader).kill()
  cluster.start(leader)
  await cluster.whole(cluster.founders)
}

async function drained(queue: Queue<number>, dueTomorrow: number): Promise<void> {
  let last = ''
  const isDrained = async (): Promise<boolean> => {
    const status = await queue.status()
    last = JSON.stringify(status)
    return status.waiting + status.running === 0 && status.delayed <= dueTomorrow
  }
  await until('no job is due', isDrained, { timeoutMs: 600_000, everyMs: 250, why: () => last })
}
