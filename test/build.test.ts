import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { emptyProject } from './empty-project.ts'

function build(project: string): void {
  execFileSync(process.execPath, ['--import', 'tsx', 'scripts/build.ts'], { cwd: project })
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
