/** Which files of a folder are uploaded, compared with git on the same folder. */
import { execFileSync } from 'node:child_process'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { listFolder } from '../../../src/platform/runner/sources/folder.ts'
import { folderWith } from '../folders.ts'

const names = ['key1', 'keyx', 'KEY2', '...', 'vendor/f', 'vendor/key3', 'vendor/deep/vendor/f']
const files = Object.fromEntries(['', 'a/', '[b]/'].flatMap((base) => names.map((name) => [base + name, ''])))

async function expectSameAsGit(top: string, nested: string) {
  const folder = folderWith({ ...files, '.gitignore': top, 'a/.gitignore': nested, '[b]/.gitignore': nested })
  const git = (...args: string[]) => execFileSync('git', args, { cwd: folder, encoding: 'utf8' })
  git('init', '--quiet')
  const theirs = git('-c', 'core.ignorecase=false', 'ls-files', '-z', '-o', '--exclude-per-directory=.gitignore')
  const ours = (await listFolder(folder)).entries.filter(({ type }) => type === 'file').map(({ path }) => path)
  expect(ours.sort()).toEqual(theirs.split('\0').slice(0, -1).sort())
}

test.each([
  ['a named class of characters', 'key[[:digit:]]', ''],
  ['a name in another letter case', 'key*', '!KEYX'],
  ['a directory that a nested file includes again', '**/vendor/\nkey3', '!/vendor'],
  ['all directories but one', '/*/\n!/a/', ''],
  ['a pattern that is not finished', 'key[\nkey\\\n(\n\\(\n\\\\(', ''],
])('%s is treated as git treats it', (_, top, nested) => expectSameAsGit(top, nested))

test('random rules on two levels select the same files as in git', async () => {
  const part = fc.constantFrom('a', 'vendor', 'deep', 'f', '*', '**', 'key?', '*[[:digit:]]', '[!a]*')
  const rule = fc
    .tuple(
      fc.constantFrom('', '/', '!', '!/'),
      fc.array(part, { minLength: 1, maxLength: 3 }),
      fc.constantFrom('', '/'),
    )
    .map(([start, parts, end]) => start + parts.join('/') + end)
  const rules = fc.array(rule, { maxLength: 4 }).map((lines) => lines.join('\n'))
  await fc.assert(fc.property(rules, rules, expectSameAsGit), { numRuns: 30, seed: 1 })
})
