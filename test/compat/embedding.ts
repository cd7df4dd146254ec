/** Checks features that store nothing, with a frozen program that must print the same with both builds. */
import type { Report } from '../e2e/harness/index.ts'
import type { Builds } from './builds.ts'
import { compareOutputs, prepare, start } from './frozen.ts'

export async function embedding(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('a node in a thread, configuration files, adapters, virtual clusters and tracing')
  const program = await prepare(builds, '0.3.0/library', 0)
  await report.check('the program does what it did', () =>
    compareOutputs(builds, program.name, (build) => start(program, build, 'run', directory)),
  )
}
