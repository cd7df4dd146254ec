import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { expect, test } from 'vitest'
import { helpOf, usageErrorOf } from '../../bench/harness/usage.ts'

test('the help of a script is its first comment, without the marks', () => {
  const source = '/**\n * Does it:\n *\n * ```\n *   npm run it\n * ```\n */\n/** Another. */\n'
  expect(helpOf(source)).toBe('Does it:\n\n  npm run it\n')
})

test('an unknown option is told in one line; any other error is none of the command line', () => {
  const thrown = (args: string[]): unknown => {
    try {
      return parseArgs({ args, options: { runs: { type: 'string' } } })
    } catch (error) {
      return error
    }
  }
  expect(usageErrorOf(thrown(['--nonsense']))).toBe("Unknown option '--nonsense'")
  expect(usageErrorOf(thrown(['--runs']))).toContain("'--runs <value>' argument missing")
  expect(usageErrorOf(new Error('ERR_PARSE_ARGS'))).toBeUndefined()
})

test('a misspelt protocol is refused, and not taken for Raft', () => {
  const script = `import { consensusOf } from './bench/harness/usage.ts'
    for (const word of ['raft', 'bft', 'btf']) console.log(consensusOf(word))`
  const run = spawnSync(process.execPath, ['--import=tsx', '--input-type=module', '-e', script], { encoding: 'utf8' })
  expect([run.status, run.stdout]).toEqual([2, 'raft\nbft\n'])
  expect(run.stderr).toContain("--consensus takes raft or bft, not 'btf'")
})
