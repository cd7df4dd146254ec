/** Compares a queue on three servers with BullMQ on a Redis that syncs, a long queue with a short one, and jobs with and without priorities. */
import { resolve } from 'node:path'
import { startNitrostate } from '../cluster/nitrostate.ts'
import { withDirectory } from '../harness/directory.ts'
import { formatCount, markdownTable, significant } from '../harness/markdown.ts'
import { ratioRange, spread } from '../harness/spread.ts'
import { fill, mixedWaitMs, workRate } from './job-loads.ts'
import { openBullmq, openOurs } from './queues.ts'
import type { JobQueue } from './queues.ts'
import { withRedis } from './server.ts'

const shortBacklog = 1_000
const priorityCount = 10

export async function compareWithBullmq(rounds: number, jobs: number): Promise<void> {
  const empty = async (queue: JobQueue): Promise<number> => {
    await fill(queue, jobs)
    return workRate(queue, jobs)
  }
  const mixed = (queue: JobQueue): Promise<number> => mixedWaitMs(queue, Math.ceil(jobs / 25))
  await withOurs((ours, directory) =>
    withRedis(directory, 'always', async (port) => {
      const theirs = await openBullmq(port)
      try {
        const rows = [
          await rowOf('empty jobs a second', rounds, [ours, theirs], empty),
          await rowOf('p95 of the wait in the mix, ms', rounds, [ours, theirs], mixed),
        ]
        if ((await ours.count()) + (await theirs.count()) > 0) throw new Error('some jobs have not ended')
        console.log(`\n${markdownTable(['', 'NitroState', 'BullMQ, each write synced', 'ratio'], rows)}`)
      } finally {
        await theirs.close()
      }
    }),
  )
}

/** Each queue has its own cluster, or the short one would pay for the keys of the long one too. */
export async function compareBacklogs(rounds: number, jobs: number, backlog: number): Promise<void> {
  await withOurs((long) =>
    withOurs(async (short) => {
      const rate = async (queue: JobQueue): Promise<number> => {
        const seconds: number[] = []
        for (let taken = 0; taken < jobs / 2; taken += shortBacklog) {
          await fill(queue, (queue === long ? backlog : shortBacklog) + shortBacklog / 2 - (await queue.count()))
          seconds.push(1 / (await workRate(queue, shortBacklog)))
        }
        return seconds.length / seconds.reduce((sum, one) => sum + one)
      }
      const row = await rowOf('empty jobs a second', rounds, [long, short], rate)
      const titles = [backlog, shortBacklog].map((count) => `${formatCount(count)} waiting`)
      console.log(`\n${markdownTable(['', ...titles, 'ratio'], [row])}`)
    }),
  )
}

export async function comparePriorities(rounds: number, jobs: number): Promise<void> {
  const rate = (queue: JobQueue): Promise<number> => fill(queue, jobs).then(() => workRate(queue, jobs))
  const compare = (prioritized: JobQueue): Promise<void> =>
    withOurs(async (plain) => {
      const row = await rowOf('empty jobs a second', rounds, [prioritized, plain], rate)
      console.log(`\n${markdownTable(['', `${priorityCount} priorities`, 'none', 'ratio'], [row])}`)
    })
  await withOurs(compare, priorityCount)
}

function withOurs(work: (queue: JobQueue, directory: string) => Promise<void>, priorities = 0): Promise<void> {
  return withDirectory(async (directory) => {
    const cluster = await startNitrostate({ directory, mainPath: resolve('dist/src/cli/main.js') })
    try {
      const queue = await openOurs(cluster.addresses, priorities)
      try {
        await work(queue, directory)
      } finally {
        await queue.close()
      }
    } finally {
      await cluster.stop()
    }
  })
}

/** The queues take turns, and round 0 only warms them up. */
async function rowOf(
  title: string,
  rounds: number,
  pair: readonly [JobQueue, JobQueue],
  measure: (queue: JobQueue) => Promise<number>,
): Promise<string[]> {
  const figures: [number[], number[]] = [[], []]
  for (let round = 0; round <= rounds; round++) {
    for (const at of round % 2 === 0 ? ([0, 1] as const) : ([1, 0] as const)) {
      const figure = await measure(pair[at])
      if (round > 0) figures[at].push(figure)
      process.stderr.write(`${title}, round ${round}, column ${at + 1}: ${significant(figure)}\n`)
    }
  }
  const ratios = ratioRange(figures[0], figures[1])
  return [title, ...figures.map((all) => spread(all)), spread(ratios, 'x')]
}
