import { parseArgs } from 'node:util'
import { expect, test } from 'vitest'
import { helpOf, wrongUsage } from '../../bench/harness/usage.ts'
import { readSource } from '../sources.ts'

test('the help of a script is its first comment, without the marks', () => {
  const source = '/**\n * Does it:\n *\n * ```\n *   npm run it\n * ```\n */\n/** Another. */\n'
  expect(helpOf(source)).toBe('Does it:\n\n  npm run it\n')
})

test('what a script says for --help has its command line', () => {
  const scripts = {
    'bench/cluster.ts': 'bench -- cluster',
    'test/sim/run/main.ts': 'sim',
    'test/model/run.ts': 'model',
    'test/crdt/laws/main.ts': 'laws',
    'test/crdt/mutants/main.ts': 'laws:mutants',
    'test/compat/main.ts': 'compat',
    'test/sim/mutants/run.ts': 'sim:mutants',
    'test/transcripts/main.ts': 'transcripts',
    'test/reports/main.ts': 'test:judge',
    'bench/trace.ts': 'trace',
  }
  for (const [path, name] of Object.entries(scripts))
    expect(helpOf(readSource(path).text), path).toContain(`npm run ${name} `)
})

test('an unknown option is told in one line; any other error is none of the command line', () => {
  const thrown = (args: string[]): unknown => {
    try {
      return parseArgs({ args, options: { runs: { type: 'string' } } })
    } catch (error) {
      return error
    }
  }
  expect(wrongUsage(thrown(['--nonsense']))).toBe("Unknown option '--nonsense'")
  expect(wrongUsage(thrown(['--runs']))).toContain("'--runs <value>' argument missing")
  expect(wrongUsage(new Error('ERR_PARSE_ARGS'))).toBeUndefined()
})
