/**
 * Differential test: makes the same calls of BullMQ on a real Redis and on a node. After each call, its answer, its events and all
 * jobs must be equal. A sequence that differs is shrunk. Needs redis-server.
 *
 *   --runs N    the number of random sequences; by default 300
 *   --seed N    the seed of the first sequence
 *   --record    stores Redis's answers for `npm test`; do this after a change of the random steps or of BullMQ's version
 */
import { deepStrictEqual } from 'node:assert'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { redisVersion } from '../../bench/redis/server.ts'
import { describe, firstDifference, shrink } from '../bullmq/comparison/differences.ts'
import { type Sequence, play } from '../bullmq/comparison/play.ts'
import { playRandom } from '../bullmq/comparison/random-steps.ts'
import { hashesOf, readRecording, recordedSeeds, writeRecording } from '../bullmq/comparison/recording.ts'
import { endOf, reports } from '../bullmq/comparison/reports.ts'
import { openOurs, openRedis } from '../bullmq/comparison/servers.ts'
import { testSeed } from '../support/seed.ts'
import { CheckFailed, TestProcess, freePorts, main, within } from './harness/index.ts'

const { values } = scriptArgs('test/e2e/bullmq-redis.ts', {
  options: {
    runs: { type: 'string', default: '300' },
    seed: { type: 'string', default: String(testSeed) },
    record: { type: 'boolean', default: false },
  },
})

if (redisVersion() === undefined) {
  process.stdout.write("left out: redis-server is not in PATH; Debian's package has the same name\n")
  process.exit(0)
}

await main('bullmq-redis', async ({ report, directory }) => {
  const [port] = await freePorts(1)
  const settings = ['--bind', '127.0.0.1', '--port', String(port), '--save', '']
  await new TestProcess('redis-server', settings, { cwd: directory }).wrote(/Ready to accept/)

  const compareEnds = async (sequence: Sequence) =>
    firstDifference(await play(await openRedis(port), sequence, 1), await play(await openOurs(), sequence, 1))
  const expectEqual = async (title: string, sequence: Sequence, theirs: unknown[]): Promise<void> => {
    const found = firstDifference(theirs, await play(await openOurs(), sequence))
    if (found === undefined) return
    const smallest = await shrink(sequence, found, compareEnds)
    throw new CheckFailed(`${title}\n${describe(smallest.sequence, smallest.difference)}`)
  }

  const [runs, first] = [Number(values.runs), Number(values.seed)]
  await report.check(`${runs} random sequences from seed ${first} on do the same`, async () => {
    for (let seed = first; seed < first + runs; seed++) {
      const { sequence, observations } = await within(
        60_000,
        `seed ${seed} ends on Redis`,
        playRandom(await openRedis(port), seed),
      )
      await within(240_000, `seed ${seed} ends on a node`, expectEqual(`seed ${seed}`, sequence, observations))
    }
  })
  for (const one of reports) {
    await report.check(one.title, async () => {
      const theirs = await play(await openRedis(port), one)
      deepStrictEqual(endOf(theirs), one.ends)
      await expectEqual('the servers differ', one, theirs)
    })
  }
  await report.check('Redis answers as the recording says', async () => {
    const hashes = []
    for (const seed of recordedSeeds)
      hashes.push(hashesOf((await playRandom(await openRedis(port), seed)).observations))
    if (values.record) writeRecording(hashes)
    deepStrictEqual(hashes, readRecording())
  })
})
