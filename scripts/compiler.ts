/** Runs the project's TypeScript compiler. */
import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

const compiler = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin/tsc')

/** Throws if the compiler fails. Its messages go to standard error, because callers of `npm pack` read standard output. */
export function tsc(...args: readonly string[]): void {
  const { status, error } = spawnSync(process.execPath, [compiler, ...args], { stdio: ['ignore', 2, 2] })
  if (status !== 0) throw error ?? new Error(`tsc ${args.join(' ')} failed`)
}
