/** Holds the list of intended breaks to the changelog, and tests what the compatibility checks do with that list. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { headingsOf } from '../../scripts/api/outline.ts'
import { root } from '../sources.ts'
import { breaks } from './breaks.ts'
import { expectIntended, lineDifferences } from './differences.ts'
import { readUpgraded, stepsUpTo } from './upgrade-steps.ts'

const folder = join(root, 'test/compat')
const sections = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').split(/^## /m)

/** The text of a release before its first list of changes. */
function openingOf(version: string): string {
  const section = [`${version} `, 'Unreleased'].flatMap((title) => sections.filter((one) => one.startsWith(title)))[0]
  return section.split(/^### /m)[0]
}

function detailsOf(version: string): string {
  return sections.find((one) => one.startsWith(`Details of ${version}\n`)) ?? ''
}

/** The cells of the rows of all tables in a text. Each table must be one of breaks. */
function rowsOf(text: string): string[][] {
  return (text.match(/(?:^\|.*\|\n)+/gm) ?? []).flatMap((table) => {
    const lines = table.trimEnd().split('\n')
    const [heading, , ...rows] = lines.map((line) => line.split(/ *(?<!\\)\| */).slice(1, -1))
    expect(heading).toEqual(['Who is affected', 'Gain', 'What to change'])
    return rows
  })
}

/** Whether a step edits this file in the package of the previous release, and not in `test/compat`. */
function isPacked(file: string): boolean {
  return /\.md$|^examples\//.test(file)
}

test.for(Object.keys(breaks))(
  'the changelog of %s has one row for each break, with its gain and its step',
  (version) => {
    const rows = [...rowsOf(openingOf(version)), ...rowsOf(detailsOf(version))]
    expect(rows.filter((cells) => cells.length !== 3 || cells.includes(''))).toEqual([])
    const names = rows.map(([who]) => who)
    expect(names).toEqual(breaks[version].map(({ who }) => who))
    expect(names).toEqual([...new Set(names)])
  },
)

test.for(Object.keys(breaks))('the changelog of %s begins with the breaks of documented programs', (version) => {
  const first = rowsOf(openingOf(version)).map(([who]) => who)
  const documented = breaks[version].filter(({ steps = [] }) => steps.some(({ files }) => files.some(isPacked)))
  expect(first).not.toEqual([])
  expect(documented.map(({ who }) => who).filter((who) => !first.includes(who))).toEqual([])
})

test.for(Object.keys(breaks))('the changelog of %s links to each feature that has further breaks', (version) => {
  // An anchor depends on the equal headings before it, such as those of a later release.
  const headingOf = headingsOf('CHANGELOG.md')
  const unlinked = sections.flatMap((section) =>
    section.split(/^### /m).flatMap((part) => {
      const { anchor } = headingOf(part.split('\n')[0])
      const hasBreaks = section === detailsOf(version) && rowsOf(part).length > 0
      return hasBreaks && !openingOf(version).includes(`](#${anchor})`) ? [anchor] : []
    }),
  )
  expect(unlinked).toEqual([])
})

test('each upgrade step changes the frozen programs that it names', () => {
  const steps = stepsUpTo()
  // The part of the checks that copies a file of the packed release finds a step that does not fit it.
  const own = steps.flatMap(({ files }) => files).filter((file) => !isPacked(file))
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
