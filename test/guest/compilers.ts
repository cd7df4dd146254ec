/** Compiles WebAssembly programs with the commands of the manual, in a temporary copy of `guest/`. */
import { execFile, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from '../sources.ts'

export interface Language {
  readonly name: string
  readonly ending: 'c' | 'rs' | 'ts'
  /** The compiler's executable; undefined if it is not installed. */
  readonly compiler: string | undefined
  readonly needs: string
  /** The command of the manual. */
  readonly counter: string
  /** Without optimization, with the strictest warnings, and with messages of failed checks. */
  readonly tour: string
  readonly editions?: readonly number[]
}

function outputOf(program: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : undefined
}

const rustTarget = ['--target', 'wasm32-unknown-unknown']
const hasTarget = (rustc: string): boolean =>
  existsSync(outputOf(rustc, ...rustTarget, '--print', 'target-libdir') ?? '')
const rustc = ['rustc', '/usr/bin/rustc'].find(hasTarget)
const rustMinor = Number(outputOf(rustc ?? 'rustc', '--version')?.split('.')[1])
const linker = outputOf('clang', '--target=wasm32', '-print-prog-name=wasm-ld')

export const languages: readonly Language[] = [
  {
    name: 'C',
    ending: 'c',
    compiler: linker !== undefined && outputOf(linker, '--version') !== undefined ? 'clang' : undefined,
    needs: 'clang and lld',
    counter: 'clang --target=wasm32 -Os -nostdlib -Wl,--no-entry,--stack-first counter.c -o counter.wasm',
    tour: 'clang --target=wasm32 -O0 -Wall -Wextra -Werror -nostdlib -Wl,--no-entry,--stack-first tour.c -o tour.wasm',
  },
  {
    name: 'Rust',
    ending: 'rs',
    compiler: rustc,
    editions: [2015, 2018, 2021, ...(rustMinor >= 85 ? [2024] : [])],
    needs: 'a rustc with the target wasm32-unknown-unknown',
    counter: 'rustc --target wasm32-unknown-unknown -O --crate-type cdylib counter.rs',
    tour: 'rustc --target wasm32-unknown-unknown --edition 2021 -D warnings --crate-type cdylib tour.rs',
  },
  {
    name: 'AssemblyScript',
    ending: 'ts',
    compiler: join(root, 'node_modules/.bin/asc'),
    needs: 'assemblyscript',
    counter: 'asc counter.ts -O3 --runtime stub --use abort= -o counter.wasm',
    tour: 'asc tour.ts --runtime stub --use abort=nitro/printAbort -o tour.wasm',
  },
]

/** A new folder with the libraries and all programs, which the caller removes. */
export function createBuildFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'nitrostate-guest-'))
  for (const from of ['guest', 'test/guest/programs']) cpSync(join(root, from), folder, { recursive: true })
  return folder
}

/** Runs a command with the language's compiler in place of its first word, and gives its warnings. */
export async function compile({ compiler, needs }: Language, folder: string, command: string): Promise<string> {
  if (compiler === undefined) throw new Error(`install ${needs}`)
  return (await promisify(execFile)(compiler, command.split(' ').slice(1), { cwd: folder })).stderr
}

export async function build(language: Language, folder: string, program: 'counter' | 'tour'): Promise<Uint8Array> {
  await compile(language, folder, language[program])
  return readFileSync(join(folder, `${program}.wasm`))
}
