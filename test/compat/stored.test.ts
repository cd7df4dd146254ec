/**
 * Checks that this build reads data of earlier releases as they did. The data is checked in, so the test needs no
 * packed release.
 *
 * To make an archive, run the programs with `die DIR` in a project that has the packed release, and pack DIR with tar.
 * The text file beside the archive is their output in that project when they run with `read`, one after the other, on a
 * copy of DIR. Leave the files `socket-path` out, since they name a process and a folder of that machine.
 *
 * Run them with tsx, as this test does. After a crash and a reboot, a member refuses to replay calls of a method whose
 * source text has changed, and another compiler would give another text.
 */
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { root } from '../sources.ts'
import { lineDifferences, unintended } from './differences.ts'
import { releases } from './flags.ts'
import { copyUpgraded, stepsUpTo } from './upgrade-steps.ts'

const folder = join(root, 'test/compat')

let programs: string

beforeAll(() => {
  // Only a program within the checkout imports its sources and its packages.
  mkdirSync(join(root, 'build'), { recursive: true })
  programs = mkdtempSync(join(root, 'build/frozen-'))
  copyUpgraded(folder, 'programs', programs, stepsUpTo())
})
afterAll(() => rmSync(programs, { recursive: true, force: true }))

// The data of each release was written by its own program `keep.ts`, and by those of all earlier releases.
test.for(releases.map((release, at) => ({ release, format: at + 1 })))(
  'a directory of a killed process, a backup and documents of format $format, made by $release, open whole',
  async ({ format }) => {
    const directory = mkdtempSync(join(tmpdir(), 'nitrostate-stored-'))
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
    execFileSync('tar', ['-xzf', join(folder, `stored/release-${format}.tar.gz`), '-C', directory])
    let printed = ''
    for (const release of releases.slice(0, format)) {
      const read = [
        '--import',
        'tsx',
        '--import=./test/support/from-sources.js',
        join(programs, release, 'keep.ts'),
        'read',
        directory,
      ]
      printed += (await promisify(execFile)(process.execPath, read, { cwd: root })).stdout
    }
    const expected = readFileSync(join(folder, `stored/release-${format}.txt`), 'utf8')
    expect(unintended(lineDifferences(expected.split('\n'), printed.split('\n')))).toEqual([])
  },
)
