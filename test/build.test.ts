import { execFileSync, execSync } from 'node:child_process'
import { readFileSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { emptyProject } from './empty-project.ts'

function build(project: string, ...targets: string[]): void {
  execFileSync(process.execPath, ['--import', 'tsx', 'scripts/build.ts', ...targets], { cwd: project })
}

test('a source that is replaced by an older file is compiled again', () => {
  const project = emptyProject()
  onTestFinished(() => rmSync(project, { recursive: true, force: true }))
  const source = join(project, 'src/cli/main.ts')
  writeFileSync(source, "export const origin = 'experiment'\n")
  build(project)

  writeFileSync(source, "export const origin = 'backup'\n")
  utimesSync(source, 1_000, 1_000)
  build(project)

  expect(readFileSync(join(project, 'dist/src/cli/main.js'), 'utf8')).toContain('backup')
})

test('an output that was cut short or deleted is written again, although no source has changed', () => {
  const project = emptyProject()
  onTestFinished(() => rmSync(project, { recursive: true, force: true }))
  const output = join(project, 'dist/src/cli/main.js')
  writeFileSync(join(project, 'src/cli/main.ts'), "export const origin = 'source'\n")
  build(project)

  for (const damage of [() => writeFileSync(output, ''), () => rmSync(output)]) {
    damage()
    build(project)
    expect(readFileSync(output, 'utf8')).toContain('"source"')
  }
})

test('the chunks of an earlier build are removed', () => {
  const project = emptyProject()
  onTestFinished(() => rmSync(project, { recursive: true, force: true }))
  writeFileSync(join(project, 'src/cli/main.ts'), "export const load = () => import('./later.ts')\n")
  for (const version of [1, 2]) {
    writeFileSync(join(project, 'src/cli/later.ts'), `export const version = ${version}\n`)
    build(project)
  }
  expect(readdirSync(join(project, 'dist/chunks')).filter((name) => name.startsWith('later-'))).toHaveLength(1)
})

test('only the declarations that an entry point leads to are packed', () => {
  const project = emptyProject()
  onTestFinished(() => rmSync(project, { recursive: true, force: true }))
  const sources = {
    index: "import { make } from './inner.ts'\nexport const made = make()\n",
    web: "export type { Page } from './page.ts'\n",
    inner: "import type { Made } from './made.ts'\nexport const make = (): Made => ({ id: 1 })\n",
    made: 'export interface Made { id: number }\n',
    page: 'export interface Page { url: string }\n',
  }
  for (const [name, text] of Object.entries(sources)) writeFileSync(join(project, `src/${name}.ts`), text)
  build(project)

  const output = execSync('npm pack --dry-run --json --ignore-scripts', { cwd: project, encoding: 'utf8' })
  const paths = JSON.parse(output)[0].files.map(({ path }) => path)
  const packed = Object.keys(sources).filter((name) => paths.includes(`dist/src/${name}.d.ts`))
  expect(packed).toEqual(['index', 'web', 'made', 'page'])
})

test('the build for packing makes the archive smaller with the same hash and content, and the next build keeps it', () => {
  const project = emptyProject()
  onTestFinished(() => rmSync(project, { recursive: true, force: true }))
  const path = join(project, 'dist/nitrostate-code.bin')
  const read = () => [readFileSync(path).subarray(0, 32), brotliDecompressSync(readFileSync(path).subarray(32))]
  build(project)
  const [before, { size }] = [read(), statSync(path)]

  build(project, 'packed')
  build(project)

  expect(statSync(path).size).toBeLessThan(size)
  expect(read()).toEqual(before)
})
