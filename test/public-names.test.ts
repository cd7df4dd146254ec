/**
 * Lists the values and types that each entry point exports, so that adding or removing one is a decision that shows in review.
 * After such a decision, `npx vitest run test/public-names -u` rewrites the list.
 */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { exportedSources } from '../scripts/entries.ts'
import { exportsOf } from './exports.ts'
import { root } from './sources.ts'

const browserSources = exportedSources(root, 'browser')

function linesOf([specifier, source]: readonly [string, string]): string[] {
  const inNode = exportsOf(join(source))
  const inBrowsers = exportsOf(join(browserSources[specifier] ?? source))
  return [...new Set([...inNode.keys(), ...inBrowsers.keys()])].toSorted().map((name) => {
    const only = inNode.has(name) ? 'Node' : 'browsers'
    return `${specifier} ${name}${inNode.has(name) && inBrowsers.has(name) ? '' : ` (only in ${only})`}\n`
  })
}

test('the entry points export the listed names, and no others', async () => {
  const entries = Object.entries(exportedSources(root, 'node'))
  await expect(entries.flatMap(linesOf).join('')).toMatchFileSnapshot('public-names.txt')
})
