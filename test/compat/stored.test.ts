/**
 * Checks that this build reads data of earlier releases as they did. The data is checked in, so the test needs no
 * packed release.
 *
 * To make an archive, run the programs with `die DIR` in a project that has the packed release, and pack DIR with tar.
 * The text file beside the archive is their output in that project when they run with `read`, one after the other, on a
 * copy of DIR.
 *
 * Run them with tsx, as this test does. After a crash and a reboot, a member refuses to replay calls of a method whose
 * source text has changed, and another compiler would give another text.
 */
import { execFile, execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../sources.ts'

const folder = join(root, 'test/compat')

const formats = [
  { format: 1, release: '0.1.0', programs: ['keep.ts'] },
  { format: 2, release: '0.2.0', programs: ['keep.ts', '0.2.0/keep.ts'] },
  { format: 3, release: '0.3.0', programs: ['keep.ts', '0.2.0/keep.ts', '0.3.0/keep.ts'] },
  { format: 4, release: '0.4.0', programs: ['keep.ts', '0.2.0/keep.ts', '0.3.0/keep.ts', '0.4.0/keep.ts'] },
]

test.for(formats)(
  'a directory of a killed process, a backup and documents of format $format, made by $release, open whole',
  async ({ format, programs }) => {
    const directory = mkdtempSync(join(tmpdir(), 'nitrostate-stored-'))
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
    execFileSync('tar', ['-xzf', join(folder, `stored/release-${format}.tar.gz`), '-C', directory])
    let printed = ''
    for (const program of programs) {
      const read = [
        '--import',
        'tsx',
        '--import=./test/support/from-sources.js',
        join(folder, 'programs', program),
        'read',
        directory,
      ]
      printed += (await promisify(execFile)(process.execPath, read, { cwd: root })).stdout
    }
    expect(printed).toBe(readFileSync(join(folder, `stored/release-${format}.txt`), 'utf8'))
  },
)
