/** The lists of slow and long test files stay current, and leave tests of every part and feature to `npm test`. */
import { matchesGlob, posix } from 'node:path'
import { expect, test } from 'vitest'
import { listFiles, readSource } from './sources.ts'
import { long, patternsOf, slow } from './support/tiers.ts'

const files = [...listFiles('examples'), ...listFiles('test')].filter((path) =>
  /^(?!test\/e2e\/).*\.test\.ts$/.test(path),
)

function matching(pattern: string): string[] {
  // `matchesGlob` compiles its pattern at every call.
  const [prefix = ''] = pattern.split(/[*{]/)
  return files.filter((path) => path.startsWith(prefix) && matchesGlob(path, pattern))
}

function filesOf(tier: string, namesFiles = false): string[] {
  const { include, exclude } = patternsOf(tier, namesFiles)
  const excluded = new Set(exclude.flatMap(matching))
  return include.flatMap(matching).filter((path) => !excluded.has(path))
}

function alternativesOf(pattern: string): string[] {
  const [braces, names] = /\{(.*?)\}/.exec(pattern) ?? []
  return braces === undefined
    ? [pattern]
    : names.split(',').flatMap((name) => alternativesOf(pattern.replace(braces, name)))
}

const quick = filesOf('quick')

test('every entry of the lists matches a file, and so does every name in braces', () => {
  expect([...slow, ...long].flatMap(alternativesOf).filter((pattern) => matching(pattern).length === 0)).toEqual([])
})

test('every test file is in exactly one tier', () => {
  expect([...quick, ...filesOf('slow'), ...filesOf('long')].toSorted()).toEqual(files)
})

test('files that are named after npm test may be quick or slow', () => {
  expect(filesOf('quick', true).toSorted()).toEqual([...quick, ...filesOf('slow')].toSorted())
})

test('an unknown tier is refused', () => {
  expect(() => patternsOf('fast')).toThrow('must be quick, slow or long')
})

test('every part has tests in npm test', () => {
  const partOf = (path: string) =>
    /^test\/(?:(?:client|consensus|disk|gateway|node|runner|service|store)\/)?[^/]+\//.exec(path)?.[0]
  // These folders are no parts of the product: they compare it with its releases and with a model, and put it under load.
  const covered = new Set([...quick.map(partOf), 'test/compat/', 'test/model/', 'test/node/load/'])
  expect(files.filter((path) => !covered.has(partOf(path)))).toEqual([])
})

test('npm test uses every function that a guide imports', () => {
  const texts = new Map(quick.map((path) => [path, readSource(path).text]))
  // The loop also visits the fixtures that it adds.
  for (const [path, text] of texts) {
    for (const [, specifier] of text.matchAll(/^(?:import|\}) .*from '(\..*\.ts)'$/gm)) {
      const fixture = posix.join(posix.dirname(path), specifier)
      if (fixture.startsWith('test/') && !texts.has(fixture)) texts.set(fixture, readSource(fixture).text)
    }
  }
  const used = new Set([...texts.values()].flatMap((text) => text.match(/\w+/g) ?? []))
  const imported = ['docs/coding', 'docs/operating']
    .flatMap((folder) => listFiles(folder))
    .flatMap((path) => [...readSource(path).text.matchAll(/import \{([^}]*)\} from 'nitrostate\b/g)])
    .flatMap(([, names]) => names.split(',').map((name) => name.trim().split(' ')[0]))
  expect(imported).toContain('openNode')
  expect(imported.filter((name) => name !== '' && !used.has(name))).toEqual([])
})

test.each([
  ...['base', 'consensus', 'crdt', 'execution', 'net', 'disk'].map(
    (part) => ['property tests', part, /\bfc\.assert\(/] as const,
  ),
  ['a simulated cluster', 'sim', /\bcluster\(3\b/] as const,
])('npm test has %s in test/%s', (_, part, code) => {
  expect(quick.some((path) => path.startsWith(`test/${part}/`) && code.test(readSource(path).text))).toBe(true)
})
