/** Checks behaviour of 0.4.0 that no declaration shows, with a frozen program that must print the same with both builds. */
import type { Report } from '../e2e/harness/index.ts'
import type { Builds } from './builds.ts'
import { compareOutputs, prepare, start } from './frozen.ts'

export async function habits(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section("the details of errors, and the end of Fastify's sessions")
  const program = await prepare(builds, '0.4.0/habits', 1)
  await report.check('the program does what it did', () =>
    compareOutputs(builds, program.name, (build) => start(program, build, 'run', directory)),
  )
}
