/** Runs a WebAssembly check in a child process, on other releases of Node and with other V8 compilers. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'

/** Flags of V8. By default a function begins with Liftoff, and TurboFan takes it when it is hot. */
export const compilers = {
  default: [],
  Liftoff: ['--liftoff', '--no-wasm-dynamic-tiering', '--no-wasm-tier-up'],
  TurboFan: ['--no-liftoff'],
} as const

/** Parses a comma-separated list of Node executables, or of their directories. */
export function nodesOf(paths: string): string[] {
  return paths.split(',').map((path) => (statSync(path).isDirectory() ? join(path, 'node') : path))
}

export class Child {
  /** A temporary directory that is removed with the child. */
  readonly directory = mkdtempSync(join(tmpdir(), 'nitrostate-wasm-'))
  private readonly bundle = join(this.directory, 'child.mjs')

  constructor(script: string) {
    const entryPoints = [fileURLToPath(new URL(script, import.meta.url))]
    buildSync({
      entryPoints,
      outfile: this.bundle,
      bundle: true,
      format: 'esm',
      platform: 'node',
    })
  }

  /** Gives the lines that it prints. */
  run(node: string, flags: readonly string[], args: readonly string[]): string[] {
    const options = { encoding: 'utf8', maxBuffer: 2 ** 30, timeout: 600_000 } as const
    return execFileSync(node, [...flags, this.bundle, ...args], options)
      .trimEnd()
      .split('\n')
  }

  close(): void {
    rmSync(this.directory, { recursive: true })
  }
}
