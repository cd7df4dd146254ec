/**
 * The code sources that `nitrostate run` accepts. Registry packages are tested in `npm run e2e -- run`, because npm
 * starts slowly.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { fetchGit } from '../../../src/platform/runner/sources/git.ts'
import { openCode } from '../../../src/platform/runner/sources/index.ts'
import { packageOf } from '../../../src/platform/runner/sources/npm.ts'
import { folderWith, writeInto } from '../folders.ts'

test('a tag, the first digits of a commit and the default branch are pinned to their commits', async () => {
  const repository = folderWith({ 'api/service.js': 'one', 'api/.gitattributes': '*.js export-ignore' })
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
      cwd: repository,
      encoding: 'utf8',
    }).trim()
  git('init', '--quiet')
  git('add', '.')
  git('commit', '-m', 'one')
  git('tag', '-a', 'v1', '-m', 'v1')
  writeInto(repository, { 'api/service.js': 'two' })
  git('commit', '-am', 'two')
  const [first, second] = [git('rev-parse', 'v1^{commit}'), git('rev-parse', 'HEAD')]
  const address = `file://${repository}`
  for (const [ref, commit, text] of [
    ['v1', first, 'one'],
    [first.slice(0, 8), first, 'one'],
    ['', second, 'two'],
  ]) {
    const code = await openCode(`${address}#${ref}:api/`)
    expect(code).toMatchObject({ source: { git: address, commit, path: 'api' }, name: 'api' })
    expect(readFileSync(join(code.directory, 'service.js'), 'utf8')).toBe(text)
    await code.close()
    expect(existsSync(code.directory)).toBe(false)
  }
  const lines = [expect.stringContaining('v9')]
  await expect(openCode(`${address}#v9`)).rejects.toMatchObject({
    code: 'BuildFailed',
    details: { lines: expect.arrayContaining(lines) },
  })
})

test.each([
  { git: '--version' },
  { git: 'other::place' },
  { git: 'ssh://-v/repository' },
  { git: 'https://ada:lovelace@127.0.0.1/repository' },
  { git: '../repository' },
  { ref: '--all' },
  { ref: 'one:other' },
  { path: 'a/../..' },
  { path: '/a' },
])('git is not started for %o', async (wrong) => {
  const directory = folderWith()
  const place = { git: `file://${directory}`, ref: 'main', path: '', ...wrong }
  await expect(fetchGit(place, join(directory, 'code'), { directory })).rejects.toMatchObject({
    code: 'InvalidArgument',
  })
  expect(readdirSync(directory)).toEqual([])
})

test('npm gets names and versions, and nothing that it would take for an option, a path or an address', () => {
  expect(['a', '@b/c@1.2.3', 'd@^2'].map(packageOf)).toEqual([
    { name: 'a', version: 'latest' },
    { name: '@b/c', version: '1.2.3' },
    { name: 'd', version: '^2' },
  ])
  for (const spec of ['--help', './a', 'a/b', 'a@..', 'a@file:b', 'a@b.tgz', 'a@npm:b', 'a@b/c', 'a@~/b', '']) {
    expect(() => packageOf(spec), spec).toThrow(/is no package/)
  }
})
