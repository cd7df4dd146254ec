/** Checks that a release and this build restore the archive of a continuous backup, also if it spans an upgrade or a rollback. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { prepare, readWithBoth, start } from '../frozen.ts'

export async function archives(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('archives of continuous backup')
  const { released, current } = builds
  const program = await prepare(builds, '0.4.0/archive', 1)
  for (const [deploy, first, second] of [
    ['upgrade', released, current],
    ['rollback', current, released],
  ] as const) {
    await report.check(`both builds restore the points before and after the ${deploy}`, async () => {
      const folder = join(directory, deploy)
      await start(program, first, 'begin', folder)
      await start(program, second, 'continue', folder)
      return readWithBoth(program, 'read', folder)
    })
  }
}
