/** User input is quoted in the CLI's messages and hints, so that they are safe to paste into a shell. */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { shellLine } from '../../src/server/index.ts'
import { runInHarness } from './harness.ts'

const odd = 'a b\'"$(echo ran)\\\u001b[31m\u202e\nz'

test('a shell reads each word of a line as it was', () => {
  const words = ['', 'plain', "it's $HOME", odd]
  const line = shellLine(['printf', '%s|', ...words])
  expect(line).toMatch(/^[ -~]+$/)
  expect(execFileSync('bash', ['-c', line], { encoding: 'utf8' })).toBe(`${words.join('|')}|`)
})

test('a key that looks like advice is not given as a hint', async () => {
  const { err } = await runInHarness(['get', 'x; "nitrostate del --all"'], { invocation: 'npx nitrostate' })
  expect(err.split('\n')).toEqual([
    'error: NotFound: there is no key "x; "nitrostate del --all""',
    'hint: see "npx nitrostate range --keys-only"',
    '',
  ])
})

test.each([[odd], ['rm', odd], ['member', 'rm', odd], ['get', 'k', '--timeout', odd]])(
  'no control character of a wrong command line reaches the terminal (%#)',
  async (...args) => {
    const { code, err } = await runInHarness(args)
    expect(code).toBe(2)
    expect(err).toMatch(/^error: [ -~\n]+\nhint: [ -~]+\n$/)
  },
)
