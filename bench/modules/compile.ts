/**
 * Compiles WebAssembly modules for benchmarks, with the compiler commands from the manual. Paths are relative to the
 * project's top folder.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { languages } from '../../test/guest/compilers.ts'

export const counters = { c: 'guest/counter.c', rust: 'guest/counter.rs', assemblyScript: 'guest/counter.ts' }

/** Extra flags by language. Rust modules are stripped, so that they have the size that a cluster stores. */
const extraFlags = { c: ['-I', 'guest'], rs: ['-C', 'strip=symbols'], ts: [] }

/** Returns the compiled module. Throws if the compiler is missing or fails. `flags` come after the usual ones. */
export function compiled(source: string, directory: string, ...flags: string[]): Uint8Array<ArrayBuffer> {
  const language = languages.find(({ ending }) => source.endsWith(`.${ending}`))
  if (language?.compiler === undefined) throw new Error(`${source} needs ${language?.needs ?? 'another ending'}`)
  const usual = language.counter.split(' ').filter((word, at) => at > 0 && !/^(?:-o$|counter\.)/.test(word))
  const output = join(directory, `${basename(source)}.wasm`)
  const args = [...usual, ...extraFlags[language.ending], ...flags, source, '-o', output]
  const { error, status, stderr } = spawnSync(language.compiler, args, { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${source} was not compiled: ${error?.message ?? stderr}`)
  return Uint8Array.from(readFileSync(output))
}
