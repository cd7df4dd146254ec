/**
 * `npm run laws:mutants -- [--runs <n>] [--seed <n>] [--only <text>]`: injects each bug of `mutants.ts` into a copy of
 * the CRDT sources and runs the laws there. A mutant fails if no law detects it, or if its patch no longer applies.
 * Ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildSync } from 'esbuild'
import { root } from '../../sources.ts'
import { mutants } from './mutants.ts'
import type { Mutant } from './mutants.ts'
import { scriptArgs } from '../../../bench/harness/usage.ts'

const { values } = scriptArgs('test/crdt/mutants/main.ts', {
  options: {
    runs: { type: 'string', default: '300' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
  },
})
/** A mutant may cause an endless loop. No law has detected it then, so it counts as a failure. */
const patienceMs = 300_000
const copy = mkdtempSync(join(tmpdir(), 'nitrostate-mutants-'))
const chosen = mutants.filter(({ name }) => name.includes(values.only))
let failed = 0

interface Verdict {
  /** The law that failed; undefined when all held. */
  readonly failure: string | undefined
  readonly output: string
}

/** Caches the results of the laws on the unpatched sources. */
const soundness = new Map<string, Verdict>()

try {
  for (const folder of ['base', 'crdt', 'bench', 'test/crdt'])
    cpSync(join(root, folder), join(copy, folder), { recursive: true })
  cpSync(join(root, 'package.json'), join(copy, 'package.json'))
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  for (const mutant of chosen) {
    const verdict = tryMutant(mutant)
    if (!verdict.noticed) failed++
    process.stdout.write(`${verdict.noticed ? 'pass' : 'FAIL'}  ${mutant.name}\n        ${verdict.how}\n`)
  }
} finally {
  rmSync(copy, { recursive: true, force: true })
}
process.stdout.write(`${chosen.length - failed} passed, ${failed} failed\n`)
if (failed > 0 || chosen.length === 0) process.exitCode = 1

function tryMutant({ file, find, replace, among }: Mutant): { readonly noticed: boolean; readonly how: string } {
  const path = join(copy, file)
  const source = readFileSync(path, 'utf8')
  const places = source.split(find).length - 1
  if (places !== 1) return { noticed: false, how: `the patch of ${file} fits ${places} times instead of once` }
  // The same laws must hold without the mutant, or detecting it proves nothing.
  const sound = soundness.get(among) ?? tryLaws(among)
  soundness.set(among, sound)
  if (sound.failure !== undefined) return { noticed: false, how: `without the mistake: ${sound.failure}` }
  writeFileSync(
    path,
    source.replace(find, () => replace),
  )
  try {
    const { failure, output } = tryLaws(among)
    if (failure === undefined) return { noticed: false, how: 'no law noticed it' }
    if (!output.includes('\nFAIL'))
      return { noticed: false, how: `the laws did not get to judge: ${output.slice(-300)}` }
    return { noticed: true, how: failure }
  } finally {
    writeFileSync(path, source)
  }
}

function tryLaws(among: string): Verdict {
  const bundled = join(copy, 'laws.mjs')
  buildSync({
    absWorkingDir: copy,
    entryPoints: ['test/crdt/laws/main.ts'],
    outfile: bundled,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    logLevel: 'silent',
  })
  const args = [bundled, '--bail', '--only', among, '--runs', values.runs, '--seed', values.seed]
  const options = { cwd: copy, encoding: 'utf8', timeout: patienceMs } as const
  const { stdout, stderr, status, signal } = spawnSync(process.execPath, args, options)
  if (status === 0) return { failure: undefined, output: stdout }
  const failure = /^FAIL\s+\S+ s\s+(.*)$/m.exec(stdout)?.[1]
  return { failure: failure ?? `ended with ${signal ?? status}: ${stderr.slice(-300)}`, output: stdout }
}
