/**
 * Checks that this build replays the log of a killed release with the results that the release has acknowledged. The release writes once
 * with the flags of its predecessor, and again after each flag of its own, and none of it reaches the state database.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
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
    await report.check(`${consensus}: logs that end after each of the flags ${flags.join(', ')}`, async () => {
      const written = join(directory, consensus)
      const copies = flags.map((flag) => `${written}-${flag}`)
      for (const [at, flag] of flags.entries()) {
        // The first release has neither option.
        const options = lastFlagBefore(builds) === undefined ? {} : { consensus, flagsUpTo: flag }
        await run(process.execPath, [released, 'kill', written, JSON.stringify(options)], directory, 'SIGKILL')
        for (const copy of [copies[at], join(directory, 'stored', basename(copies[at]))])
          cpSync(written, copy, { recursive: true })
      }
      await run(process.execPath, [current, 'read', ...copies], directory)
      for (const [at, copy] of copies.entries()) expectReplayed(copy, at + 1)
    })
  }
}

function expectReplayed(directory: string, rounds: number): void {
  const linesIn = (file: string): string[] => linesOf(readFileSync(join(directory, file), 'utf8'))
  const found = linesIn('found.txt')
  expectSameLines(`this build in ${basename(directory)}`, found, linesIn('acknowledged.txt'))
  const replayed = found.filter((line) => line.startsWith('applied from the log')).length
  expect(replayed === rounds, `only ${replayed} of ${rounds} rounds were missing from the state database`)
}

function programIn({ project, version }: Build): string {
  const path = join(project, 'tail.mjs')
  writeFileSync(path, readUpgraded(join(root, 'test/compat'), 'programs/0.1.0/tail.mjs', stepsUpTo(version)))
  return path
}
