/** The rules of "The manual" in CONTRIBUTING.md that a pattern can check. */
import { expect, test } from 'vitest'
import { headingsOf } from '../scripts/api/outline.ts'
import type { Source } from './sources.ts'
import { at, findings, lineAt, markdown, proseAndCode, readSource } from './sources.ts'

const pages = markdown()
const manual = pages.filter(({ path }) => /^docs\/(?!adr\/|reference\/api\/)/.test(path) || path === 'README.md')
const guides = manual.filter(({ path }) => /^docs\/(?:coding|concepts|operating)\//.test(path))

function except(sources: readonly Source[], ...endings: string[]): Source[] {
  return sources.filter(({ path }) => !endings.some((ending) => path.endsWith(ending)))
}

test('old releases and numbered flags appear only on the pages about compatibility', () => {
  const others = except(manual, '/upgrading.md', '/flags.md', '/protocol.md', 'internals/compatibility.md')
  const advice = 'move this to docs/operating/upgrading.md or docs/reference/flags.md'
  expect(findings(others, /(?<![\d.])0\.[1-9]\.\d(?!\.?\d)|\bflags? \d/i, advice)).toEqual([])
})

test('decision records and the pages of folders name no release before the previous one, and no flag of the baseline', () => {
  const others = pages.filter((page) => !manual.includes(page) && !/^(?:test|docs\/reference\/api)\//.test(page.path))
  // These pages list releases, compare with one, or define the baseline.
  const current = except(others, 'CHANGELOG.md', 'SECURITY.md', 'bench/README.md', '-with-the-baseline.md')
  expect(findings(current, /(?<![\d.])0\.[1-4]\.0(?!\.?\d)/, 'describe what holds today')).toEqual([])
  // Flags decide how the machine replays a log.
  const aboveMachine = current.filter(({ path }) => !/^(?:execution|src\/node\/containment)\//.test(path))
  const advice = 'leave the flag out, since it is on wherever applications are served'
  expect(findings(aboveMachine, /\bflags? (?:1?\d|2[0-6])\b/i, advice)).toEqual([])
})

test('only the pages about compatibility have rules for the programs of older releases', () => {
  const written = pages.filter(({ path }) => /^(?:docs\/(?!reference\/api\/)|src\/)/.test(path))
  const others = except(written, '/upgrading.md', '/flags.md', '/compatibility.md', 'but-never-data.md')
  const older = /\b(?:older|released) (?:release|member|peer|client|app|runner|device|consumer|worker)s?\b/i
  expect(findings(others, older, 'only the previous release runs beside this one')).toEqual([])
})

test('the changelog has a few lines and the commit of each release before the previous one', () => {
  const [, , , ...earlier] = readSource('CHANGELOG.md').text.split(/^## (?=Unreleased|\d)/m)
  const releases = earlier.map((section) => section.split(/^## /m)[0].trim())
  expect(releases.length).toBeGreaterThan(0)
  expect(releases.filter((text) => text.split('\n').length > 6 || !/Commit `[\da-f]{7,}`/.test(text))).toEqual([])
})

test('the newest release takes five minutes to read in the changelog', () => {
  const [, newest] = readSource('CHANGELOG.md').text.split(/^## (?=\d)/m)
  const tokens = newest.split(/^## /m)[0].split(/\s+/)
  // The bars of tables and the dashes of lists are not words.
  const words = tokens.filter((token) => /\w/.test(token))
  expect(words.length, 'move the rarer breaks and changes to the details of the release').toBeLessThanOrEqual(1_250)
})

test('the steps of an upgrade name the file of the package, since an operator keeps that of the previous release too', () => {
  const advice = 'name the version, because npm installs only one of several files, and may take the older one'
  expect(findings([readSource('docs/operating/upgrading.md')], /\*\.tgz/, advice)).toEqual([])
})

test('the manual names no aims', () => {
  expect(findings(manual, /\baims?\b/i, 'give the measured figure, and leave its target to bench/')).toEqual([])
})

test('a guide has no list of limitations', () => {
  const advice = 'move trade-offs to docs/known-limitations.md, and details to the reference'
  expect(findings(guides, /^#+ Limitations/, advice)).toEqual([])
})

test('the guides for coding leave BFT and draws to their own pages', () => {
  const coding = guides.filter(({ path }) => path.startsWith('docs/coding/'))
  const others = except(coding, '/README.md', '/draws.md', '/receipts.md')
  expect(findings(others, /\bBFT\b|\bdraws\b/, 'move this to the page on BFT or draws')).toEqual([])
})

test('links to the API reference name a symbol, except in tables of contents', () => {
  expect(findings(except(manual, 'README.md'), /\bapi\/[\w-]+\.md\)/, 'link to the symbol')).toEqual([])
})

test('each page and section of the manual that code or configuration names exists', () => {
  const places = new Set(pages.flatMap(placesOf))
  // The test of the API reference invents a page.
  const sources = except(proseAndCode(), '.md', 'test/api-reference.test.ts')
  // Messages and comments name an anchor. Scenarios name a heading, in a string that ends with it.
  const named = /\bdocs\/[\w/-]+\.md(?:#[a-z\d][\w-]*|#[A-Z][^'\n]*)?/g
  const missing = sources.flatMap((source) =>
    [...source.text.matchAll(named)]
      .filter(([place]) => !places.has(place))
      .map(({ 0: place, index }) => `${at(source, lineAt(source.text, index))} ${place} does not exist`),
  )
  expect(missing).toEqual([])
})

/** The path of a page, alone and with each of its headings and their anchors. */
function placesOf({ path, text }: Source): string[] {
  const headingOf = headingsOf(path)
  const headings = [...text.replaceAll(/^```.*?^```$/gms, '').matchAll(/^#+ (.*)$/gm)]
  return [path, ...headings.flatMap(([, title = '']) => [`${path}#${title}`, `${path}#${headingOf(title).anchor}`])]
}
