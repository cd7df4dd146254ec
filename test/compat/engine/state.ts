/**
 * Checks that this build reads what 0.3.0 has added to the state: the cluster's settings, collections, job queues, large
 * documents, skipped calls, devices and a rotation of the authority.
 */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { checkStoredForms, prepare, readWithBoth } from '../frozen.ts'

export async function state(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('quotas, collections, jobs, large documents, skipped calls, devices and a rotation')
  const program = await prepare(builds, '0.3.0/state', 1)
  await checkStoredForms(report, program, directory)
  await report.check('they are recovered from the directory of a survivor', () =>
    readWithBoth(program, 'recover', join(directory, 'killed')),
  )
}
