/**
 * Checks that this build replays the log of a killed release with the results that the release has acknowledged. The release writes once
 * with the flags of its predecessor, and again after each flag of its own, and none of it reaches the state database.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { flagsUpTo } from '../../../execution/index.ts'
import { expect, root } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { protocolsOf, run } from '../builds.ts'
import type { Build, Builds } from '../builds.ts'
import { lastFlagBefore, lastFlagOf } from '../flags.ts'
import { expectSameLines, linesOf } from '../frozen.ts'
import { readUpgraded, stepsUpTo } from '../upgrade-steps.ts'

export async function tails(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('acknowledged entries that are only in the log')
  const [released, current] = [programIn(builds.released), programIn(builds.current)]
  const [first, last] = [lastFlagBefore(builds) ?? 1, lastFlagOf(builds)]
  // A request for one of the flags from 24 on brings all that the release has.
  const flags = flagsUpTo(last).filter((flag) => flag === last || (flag >= first && flag < 24))

  for (const consensus of protocolsOf(builds)) {
    const written = join(directory, consensus)
    for (const [at, flag] of flags.entries()) {
      const options = builds.version === '0.1.0' ? {} : { consensus, flagsUpTo: flag }
      await run(process.execPath, [released, 'kill', written, JSON.stringify(options)], directory, 'SIGKILL')
      await report.check(`${consensus}: a log that ends with the flags up to ${flag}`, async () => {
        cpSync(written, join(directory, 'stored', `${consensus}-${flag}`), { recursive: true })
        const copy = `${written}-${flag}`
        cpSync(written, copy, { recursive: true })
        await run(process.execPath, [current, 'read', copy], directory)
        const linesIn = (file: string): string[] => linesOf(readFileSync(join(copy, file), 'utf8'))
        const found = linesIn('found.txt')
        expectSameLines('this build', found, linesIn('acknowledged.txt'))
        const replayed = found.filter((line) => line.startsWith('applied from the log')).length
        expect(replayed === at + 1, `only ${replayed} of ${at + 1} rounds were missing from the state database`)
        return `${found.length - replayed} results`
      })
    }
  }
}

function programIn({ project, version }: Build): string {
  const path = join(project, 'tail.mjs')
  writeFileSync(path, readUpgraded(join(root, 'test/compat'), 'programs/0.1.0/tail.mjs', stepsUpTo(version)))
  return path
}
