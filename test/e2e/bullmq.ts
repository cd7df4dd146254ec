/**
 * Runs BullMQ on real replicas, with the files and the commands of its guide. The parts are:
 *
 *   guide      the guide's program on one node
 *   failures   100,000 jobs through killed leaders and workers, a lost majority and a rolling deploy; 3,000 with `--short`
 *   quota      a full cluster
 *   nest       an application on @nestjs/bullmq, and bull-board in Chromium; needs npm's registry, and compares with redis-server
 */
import { join } from 'node:path'
import { failures } from './bullmq/failures.ts'
import { guide } from './bullmq/guide.ts'
import { nest } from './bullmq/nest.ts'
import { quota } from './bullmq/quota.ts'
import { chosenParts, main } from './harness/index.ts'

const { chosen, isShort } = chosenParts('bullmq', { guide, failures, quota, nest })

await main('bullmq', async ({ report, directory }) => {
  for (const [name, run] of chosen) {
    report.section(name)
    await run(report, join(directory, name), isShort)
  }
})
