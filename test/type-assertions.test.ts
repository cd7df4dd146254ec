/** Assertions about types do nothing when a test runs. This runs the compiler on all files that have them. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { exportedSources } from '../scripts/entries.ts'
import { root, typescript } from './sources.ts'

/** Shows that the compiler has checked types. After an error in the syntax or the configuration it checks none. */
const wrongAssertion = `import { expectTypeOf } from 'vitest'
expectTypeOf(1).toEqualTypeOf<string>()`

test('every file that asserts types compiles', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-types-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const asserting = typescript().flatMap(({ path, text }) => (/\bexpectTypeOf\b/.test(text) ? [path] : []))
  const entries = Object.entries(exportedSources(root, 'node'))
  const paths = Object.fromEntries(entries.map(([specifier, source]) => [specifier, [join(root, source)]]))
  const config = {
    extends: join(root, 'tsconfig.base.json'),
    compilerOptions: { noEmit: true, allowJs: true, paths },
    files: ['wrong.mts', ...asserting.map((path) => join(root, path))],
  }
  writeFileSync(join(directory, 'wrong.mts'), wrongAssertion)
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config))
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'))

  const args = [join(root, 'node_modules/typescript/bin/tsc'), '--project', directory, '--pretty', 'false']
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' })

  expect(stdout + stderr).toContain('wrong.mts(2,')
  // The other test files that these import need no annotations, so their errors do not count.
  expect(stdout.split('\n').filter((line) => asserting.some((path) => line.includes(`${path}(`)))).toEqual([])
})
