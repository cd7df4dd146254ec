/** The part of the comparison with Redis that needs none. `npm run e2e -- bullmq-redis` is the whole. */
import { expect, test } from 'vitest'
import { play } from './comparison/play.ts'
import { playRandom } from './comparison/random-steps.ts'
import { hashesOf, readRecording, recordedSeeds } from './comparison/recording.ts'
import { endOf, reports } from './comparison/reports.ts'
import { openOurs } from './comparison/servers.ts'

for (const report of reports) {
  test(report.title, async () => {
    expect(endOf(await play(await openOurs(), report))).toEqual(report.ends)
  })
}

test.each(recordedSeeds)(
  'random sequence %i gets the answers, events and jobs that it got from Redis',
  async (seed) => {
    const { sequence, observations } = await playRandom(await openOurs(), seed)

    const recorded = readRecording()[recordedSeeds.indexOf(seed)]
    const at = hashesOf(observations).findIndex((hash, index) => hash !== recorded[index])
    const advice = `npm run e2e -- bullmq-redis --seed ${seed} --runs 1 shows how this step differs`
    expect(sequence.steps[at], advice).toBeUndefined()
  },
)
