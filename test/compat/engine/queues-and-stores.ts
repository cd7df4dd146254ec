/** Checks that this build reads a release's queues, expiring keys, ready stores and records of scheduled jobs. */
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious } from '../builds.ts'
import type { Builds } from '../builds.ts'
import { checkStoredForms, checkWayBack, prepare } from '../frozen.ts'

export async function queuesAndStores(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('queues, expiring keys, sessions, caches, rate limits and scheduled jobs')
  const program = await prepare(builds, '0.4.0/state', 1)
  await checkStoredForms(report, program, directory)
  if (isPrevious(builds)) await checkWayBack(report, program, 'hold', directory)
}
