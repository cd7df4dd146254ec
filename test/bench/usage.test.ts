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
