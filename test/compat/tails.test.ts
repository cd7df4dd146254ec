/**
 * Checks that this build replays the logs of killed releases with the results that they have acknowledged, whichever flags were on.
 * The data is checked in, so the test needs no packed release.
 *
 * To make an archive, run `KEEP=1 npm run compat -- tails --release VERSION`. From the folder `VERSION/parts/tails/stored` that it keeps,
 * pack the directories with the lowest and the highest flag of each protocol with tar, without the files `socket-path`.
 */
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { root } from '../sources.ts'
import { releases } from './flags.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'

const folder = join(root, 'test/compat')
let directory: string

const logsOf = (release: string): string[] =>
  readdirSync(join(directory, release)).map((name) => join(directory, release, name))

beforeAll(async () => {
  // Only a program within the checkout imports its sources and its packages.
  mkdirSync(join(root, 'build'), { recursive: true })
  directory = mkdtempSync(join(root, 'build/tails-'))
  const program = join(directory, 'tail.mjs')
  writeFileSync(program, readUpgraded(folder, 'programs/0.1.0/tail.mjs', stepsUpTo()))
  for (const release of releases) {
    mkdirSync(join(directory, release))
    execFileSync('tar', ['-xzf', join(folder, `stored/tails-${release}.tar.gz`), '-C', join(directory, release)])
  }
  const imports = ['--import=tsx', '--import=./test/support/from-sources.js']
  await promisify(execFile)(process.execPath, [...imports, program, 'read', ...releases.flatMap(logsOf)], { cwd: root })
}, 120_000)
afterAll(() => rmSync(directory, { recursive: true, force: true }))

test.for(releases)('entries that %s has acknowledged, but only logged, keep their results', (release) => {
  expect(logsOf(release)).not.toEqual([])
  for (const log of logsOf(release)) {
    const found = readFileSync(join(log, 'found.txt'), 'utf8')
    expect(found, log).toBe(readFileSync(join(log, 'acknowledged.txt'), 'utf8'))
    // The first call of each round has run again, so the state database had none of them.
    expect(found.match(/(?<=^applied from the log: ).*/gm), log).toEqual(found.match(/^.*: plain(?= =)/gm))
  }
})
