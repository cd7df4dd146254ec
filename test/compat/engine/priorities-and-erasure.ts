/**
 * Checks that this build reads what 0.5.0 has added to the state, written with its flags on and off: the values of the ready stores,
 * priorities and pauses of queues, an erased history, dead letters and changed times to live.
 */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious } from '../builds.ts'
import type { Builds } from '../builds.ts'
import { lastFlagOf } from '../flags.ts'
import { checkStoredForms, checkWayBack, prepare } from '../frozen.ts'

export async function prioritiesAndErasure(report: Report, builds: Builds, directory: string): Promise<void> {
  for (const version of ['0.5.0', '0.4.0']) {
    const lastFlag = lastFlagOf({ version })
    report.section(`ready stores, streams, expiring keys, priorities and erasure, with the flags up to ${lastFlag}`)
    const program = { ...(await prepare(builds, '0.5.0/state', 1)), lastFlag }
    await checkStoredForms(report, program, join(directory, version))
    if (isPrevious(builds)) await checkWayBack(report, program, 'close', join(directory, version))
  }
}
