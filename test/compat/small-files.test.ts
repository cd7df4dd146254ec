/**
 * Checks that this build reads the small files of a member as a release wrote them, and writes the same bytes, so that the
 * release can take over again. `stored/small-files.json` has the files that the code of the packed release 0.3.0 wrote for
 * each sample, in hexadecimal. Those from `origin` on were written by 0.4.0, and `upgrade` by 0.5.0.
 */
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { access } from './small-files/access.ts'
import type { Access } from './small-files/access.ts'
import { samples } from './small-files/samples.ts'

const stored: Record<string, Record<string, string>> = JSON.parse(
  readFileSync(new URL('stored/small-files.json', import.meta.url), 'utf8'),
)

describe.each(Object.entries(samples))('%s', (name, { file, value, read = value }) => {
  const code: Access = access[file]

  test('is read from the bytes of the release', async () => {
    const directory = newDirectory()
    for (const [path, hex] of Object.entries(stored[name])) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), hex, 'hex')
    }
    expect(await code.read(directory)).toEqual(read)
  })

  test('is written with the bytes of the release', async () => {
    const directory = newDirectory()
    await code.write(directory, value)
    expect(filesIn(directory)).toEqual(stored[name])
  })
})

test('all stored bytes have their sample', () => {
  expect(Object.keys(samples)).toEqual(Object.keys(stored))
})

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-small-files-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

function filesIn(directory: string): Record<string, string> {
  const paths = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
  return Object.fromEntries(paths.map((path) => [relative(directory, path), readFileSync(path, 'hex')]))
}
