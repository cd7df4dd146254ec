/** Documents, Yjs documents, draws and deployed programs that three members of the release stored. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { prepare, readWithBoth, start, writeAndRead } from '../frozen.ts'

/** Runs the part. */
export async function raft(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('documents, Yjs documents, draws and deployed programs')
  const program = await prepare(builds, 'engine/cluster', 3)
  const [closed, killed] = [join(directory, 'closed'), join(directory, 'killed')]
  await report.check('they open from the state databases', async () => {
    await start(program, builds.released, 'close', closed)
    return readWithBoth(program, 'read', closed)
  })
  await report.check('they open from a backup', () => readWithBoth(program, 'restore', closed))
  await report.check('they open from the logs of members that were killed before any flush', async () => {
    await start(program, builds.released, 'kill', killed)
    return readWithBoth(program, 'read', killed)
  })
  await report.check('the program does the same when a single node of this build writes', async () => {
    await writeAndRead(await prepare(builds, 'engine/cluster', 1), join(directory, 'own'))
  })
}
