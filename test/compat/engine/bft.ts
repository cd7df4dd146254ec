/** Checks that this build reads the state, logs, votes and backup that four BFT members of a release have stored. */
import { readFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Builds } from '../builds.ts'
import { prepare, readWithBoth, start, writeAndRead } from '../frozen.ts'
import type { Program } from '../frozen.ts'
import { compareVotes } from './votes.ts'

const members = ['n1', 'n2', 'n3', 'n4']
const attemptsMax = 5

export async function bft(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('a BFT cluster')
  const program = await prepare(builds, 'engine/bft', members.length)
  const [closed, killed] = [join(directory, 'closed'), join(directory, 'killed')]
  await report.check('it opens from the state databases', async () => {
    await start(program, builds.released, 'close', closed)
    return readWithBoth(program, 'read', closed)
  })
  await report.check('it opens from a backup', () => readWithBoth(program, 'restore', closed))
  await report.check('it opens from the logs after kill -9, with a last write that only the votes have', async () => {
    await killBeforeLogging(program, killed)
    return readWithBoth(program, 'read', killed)
  })
  await report.check('every stored vote is read as the release reads it', () => compareVotes(builds, killed))
  await report.check('the program does the same when this build writes', () =>
    writeAndRead(program, join(directory, 'own')),
  )
}

/**
 * Kills the release while its last write is only in the vote logs. A log write that was scheduled for an earlier block
 * can include that write too, in which case the run is repeated.
 */
async function killBeforeLogging(program: Program, directory: string): Promise<void> {
  const hasLastWrite = (folder: string): boolean =>
    readdirSync(folder).some((file) => readFileSync(join(folder, file)).includes('the last write'))
  for (let attempt = 1; ; attempt++) {
    rmSync(directory, { recursive: true, force: true })
    await start(program, program.builds.released, 'kill', directory)
    if (!members.some((name) => hasLastWrite(join(directory, name, 'log')))) return
    expect(attempt < attemptsMax, `the last write reached a log in each of ${attemptsMax} attempts`)
  }
}
