/** Holds the list of intended breaks to the changelog, and tests what the compatibility checks do with that list. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../sources.ts'
import { breaks } from './breaks.ts'
import { expectIntended, lineDifferences } from './differences.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'

const folder = join(root, 'test/compat')
const sections = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(/^## /m)

/** The cells of the table that comes before the first list of changes of a release. */
function tableOf(version: string): string[][] {
  const section = [`${version} `, 'Unreleased'].flatMap((title) => sections.filter((one) => one.startsWith(title)))[0]
  const lines = section.split(/^### /m)[0].match(/^\|.*\|$/gm) ?? []
  return lines.map((line) => line.split(/ *(?<!\\)\| */).slice(1, -1))
}

test.for(Object.keys(breaks))(
  'the changelog of %s begins with a row for each break, with its gain and its step',
  (version) => {
    const [heading, , ...rows] = tableOf(version)
    expect(heading).toEqual(['Who is affected', 'Gain', 'What to change'])
    expect(rows.filter((cells) => cells.length !== 3 || cells.includes(''))).toEqual([])
    expect(rows.map(([who]) => who)).toEqual(breaks[version].map(({ who }) => who))
  },
)

test('each upgrade step changes the frozen programs that it names', () => {
  const steps = stepsUpTo()
  // The part of the checks that copies a file of the packed release finds a step that does not fit it.
  const own = steps.flatMap(({ files }) => files).filter((file) => !/\.md$|^examples\//.test(file))
  for (const file of own) expect(readUpgraded(folder, file, steps)).not.toBe(readUpgraded(folder, file, []))
})

test('a step that finds nothing to edit fails', () => {
  const steps = [{ files: ['flags.ts'], find: 'no such text', replace: '' }]
  expect(() => readUpgraded(folder, 'flags.ts', steps)).toThrow('which flags.ts lacks')
})

test('a release runs the frozen programs without the steps of later breaks', () => {
  expect(stepsUpTo('0.5.0')).toEqual([])
})

test('a changed, missing or further line that no break covers fails a check', () => {
  expect(lineDifferences(['a', 'b', 'c'], ['a', 'x'])).toEqual(['b => x', 'c => nothing more'])
  expect(() => expectIntended('the output', lineDifferences(['a'], ['a', 'b']))).toThrow('nothing more => b')
  expect(() => expectIntended('the library', ['. openNode: is gone'])).toThrow('. openNode: is gone')
})
