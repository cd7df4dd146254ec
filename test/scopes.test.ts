/** `npm run build:scopes`. Node and bundlers go by the nearest `package.json`, so the short ones must say the same. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readSource, typescript } from './sources.ts'

const manifest = JSON.parse(readSource('package.json').text)
const sources = typescript().filter(({ path }) => /^(?:base|consensus|crdt|execution|net|src)\//.test(path))
const copy = mkdtempSync(join(tmpdir(), 'scopes-'))

beforeAll(() => {
  for (const { path } of sources) mkdirSync(join(copy, dirname(path)), { recursive: true })
  execFileSync('sh', ['-c', manifest.scripts['build:scopes']], { cwd: copy })
})
afterAll(() => rmSync(copy, { recursive: true }))

/** The short `package.json` that counts for what a source is compiled to, if there is one. */
function scopeOf(path: string): unknown {
  const folder = dirname(path)
  const file = join(copy, 'dist', folder, 'package.json')
  if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8'))
  return folder === '.' ? undefined : scopeOf(folder)
}

test("the engine's folders get the package's type and side effects, and nothing else", () => {
  const { type, sideEffects } = manifest
  for (const path of ['base/bytes.ts', 'execution/keys/state.ts', 'src/node/node.ts', 'src/client/web.ts']) {
    expect(scopeOf(path), path).toEqual({ type, sideEffects })
  }
})

test('files that find the package by its name stay under its own package.json', () => {
  const finding = sources.filter(({ text }) => /(?:require|resolve)\('nitrostate\b|\$\{own\}\/package/.test(text))
  expect(finding.map(({ path }) => path)).toContain('src/server/version.ts')
  expect(finding.map(({ path }) => path).filter((path) => scopeOf(path) !== undefined)).toEqual([])
})
