/** Checks that a release and this build read each other's queues, expiring keys, ready stores and records of scheduled jobs. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { checkStoredForms, prepare, readWithBoth, start } from '../frozen.ts'

export async function queuesAndStores(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('queues, expiring keys, sessions, caches, rate limits and scheduled jobs')
  const program = await prepare(builds, '0.4.0/state', 1)
  await checkStoredForms(report, program, directory)
  const held = join(directory, 'held')
  await report.check('the release reads what this build writes while new flags are held back', async () => {
    await start(program, builds.current, 'hold', held)
    return readWithBoth(program, 'read', held)
  })
  await report.check('the release restores a backup of that', () => readWithBoth(program, 'restore', held))
}
