/** The linter's rule against import cycles ignores imports of types. This test counts them, and dynamic imports too. */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { listFiles, readSource } from '../sources.ts'
import type { Source } from '../sources.ts'

function importedPaths({ path, text }: Source): string[] {
  const matches = text.matchAll(/\b(?:from|import)\s*(?:\(\s*)?'(\.[^']*)'/g)
  return [...matches].map(([, target = '']) => posix.join(posix.dirname(path), target))
}

/** Returns one cycle for each back edge of a depth-first search. */
function cyclesIn(sources: readonly Source[]): string[] {
  const imports = new Map(sources.map((source) => [source.path, new Set(importedPaths(source))]))
  const visited = new Set<string>()
  const visit = (path: string, trail: readonly string[]): string[] => {
    if (trail.includes(path)) return [[...trail.slice(trail.indexOf(path)), path].join(' -> ')]
    if (visited.has(path)) return []
    visited.add(path)
    return [...(imports.get(path) ?? [])].flatMap((target) => visit(target, [...trail, path]))
  }
  return sources.flatMap(({ path }) => visit(path, []))
}

test('the files of src/documents do not import each other in a cycle', () => {
  const paths = listFiles('src/documents').filter((path) => path.endsWith('.ts'))
  expect(paths).toContain('src/documents/index.ts')
  expect(cyclesIn(paths.map(readSource))).toEqual([])
})

test.each([
  ['an import of a type', 'import type {\n  A,\n} from PATH'],
  ['a re-export', 'export * from PATH'],
  ['a dynamic import', 'await import(PATH)'],
])('%s closes a cycle', (_, statement) => {
  const sources = [
    { path: 'a.ts', text: "import './sub/b.ts'" },
    { path: 'sub/b.ts', text: statement.replace('PATH', "'../a.ts'") },
  ]
  expect(cyclesIn(sources)).toEqual(['a.ts -> sub/b.ts -> a.ts'])
})
