/** Checks that this build opens the document folders of devices that ran a release, including their unsent changes. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { prepare, readWithBoth, start, writeAndRead } from '../frozen.ts'

const kinds = { device: "a device's folder", mesh: 'the folders of a mesh' }
const endings = { close: 'after the program was closed', kill: 'after the program was killed' }

export async function devices(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('documents on devices')
  for (const [name, kind] of Object.entries(kinds)) {
    const program = await prepare(builds, `engine/${name}`, 1)
    for (const [mode, ending] of Object.entries(endings)) {
      await report.check(`unsent changes in ${kind} reach the cluster once, ${ending}`, async () => {
        const written = join(directory, `${name}-${mode}`)
        await start(program, builds.released, mode, written)
        return readWithBoth(program, 'read', written)
      })
    }
    await report.check(`${name}.ts does the same when this build writes`, () =>
      writeAndRead(program, join(directory, name)),
    )
  }
}
