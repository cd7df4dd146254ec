/** Checks that this build takes over an encrypted BFT cluster of a release, with its signing keys, receipts and proposals. */
import { join } from 'node:path'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { expectKnownLines, prepare, readWithBoth, start } from '../frozen.ts'

export async function signed(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('a BFT cluster with operators, fuel, signatures and receipts')
  const program = await prepare(builds, '0.3.0/signed', 4)
  const [written, own] = [join(directory, 'written'), join(directory, 'own')]
  await report.check('it opens after two members were closed and two were killed', async () => {
    await start(program, builds.released, 'kill', written)
    return readWithBoth(program, 'read', written)
  })
  await report.check('the program does the same when this build writes', async () => {
    await start(program, builds.current, 'kill', own)
    expectKnownLines('this build', await start(program, builds.current, 'read', own), program.name)
  })
}
