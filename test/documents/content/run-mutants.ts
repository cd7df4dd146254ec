/**
 * `npm run sim:content:mutants -- [--only <text>]`: builds the content checker with each mistake of `mutants.ts`, and expects it
 * to fail within the seeds that `npm run sim:content` passes. Ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'esbuild'
import { scriptArgs } from '../../../bench/harness/usage.ts'
import { root } from '../../sources.ts'
import { mutants } from './mutants.ts'

const { values } = scriptArgs('test/documents/content/run-mutants.ts', {
  options: { only: { type: 'string', default: '' } },
})
const folder = mkdtempSync(join(tmpdir(), 'nitrostate-content-'))
const chosen = mutants.filter(({ name }) => name.includes(values.only))
let failed = 0
try {
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  for (const { name, given = [], ...patch } of chosen) {
    const outfile = join(folder, 'main.mjs')
    const setup = (builder): void => {
      for (const { file, find, replace } of [patch, ...given]) {
        const contents = readFileSync(join(root, file), 'utf8').replace(find, () => replace)
        builder.onLoad({ filter: new RegExp(`/${file}$`) }, () => ({ contents, loader: 'ts' }))
      }
    }
    await build({
      entryPoints: [join(root, 'test/documents/content/main.ts')],
      outfile,
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'node26',
      packages: 'external',
      logLevel: 'silent',
      plugins: [{ name: 'mutant', setup }],
    })
    const { stdout, stderr } = spawnSync(process.execPath, [outfile, '--bail'], {
      cwd: root,
      encoding: 'utf8',
    })
    // An exception is no verdict of the checker.
    const found = /^FAIL +(seed \d+: (?!\w*Error).*)$/m.exec(stdout)?.[1]
    if (found === undefined) failed++
    process.stdout.write(`${found === undefined ? 'FAIL' : 'pass'}  ${name}\n        ${found ?? stdout + stderr}\n`)
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
process.stdout.write(`${chosen.length - failed} passed, ${failed} failed\n`)
if (failed > 0 || chosen.length === 0) process.exitCode = 1
