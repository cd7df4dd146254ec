/** Checks that this build restores the archive of a continuous backup that spans an upgrade. The previous release does too, also after a rollback. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import { isPrevious } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { expectKnownLines, prepare, readWithBoth, scriptOf, start } from '../frozen.ts'

export async function archives(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('archives of continuous backup')
  const { released, current } = builds
  const program = await prepare(builds, '0.4.0/archive', 1)
  const archiveOf = async (deploy: string, first: Build, second: Build, name = program.name): Promise<string> => {
    const folder = join(directory, deploy)
    await start(program, first, 'begin', folder)
    await start({ ...program, name }, second, 'continue', folder)
    return folder
  }
  await report.check('the points before and after the upgrade are restored', async () => {
    const folder = await archiveOf('upgrade', released, current)
    if (isPrevious(builds)) return readWithBoth(program, 'read', folder)
    return expectKnownLines('this build', await start(program, current, 'read', folder), program.name)
  })
  if (!isPrevious(builds)) return
  // The release cannot hold back flags that this build has switched on, so it runs the program after the upgrade step.
  const upgraded = `${program.name}-upgraded`
  cpSync(scriptOf(current, program.name), scriptOf(released, upgraded))
  await report.check('so are those before and after a rollback', async () =>
    readWithBoth(program, 'read', await archiveOf('rollback', current, released, upgraded)),
  )
}
