/**
 * Builds the simulator, the model checker and the benchmarks. Each of their commands builds first, and several may run in
 * one clone at once, so no file is ever written in place.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { build } from 'esbuild'
import { tsc } from './compiler.ts'
import { filesUnder, writeAtomically } from './files.ts'

/** Bundles a tool to `node_modules/.cache/nitrostate-NAME/main.js`, from where it finds the installed packages. */
export async function bundleTool(name: string, entry: string, alias: Record<string, string> = {}): Promise<void> {
  const { outputFiles } = await build({
    absWorkingDir: process.cwd(),
    entryPoints: [entry],
    outfile: `node_modules/.cache/nitrostate-${name}/main.js`,
    alias,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
    sourcemap: 'inline',
    write: false,
    logLevel: 'warning',
  })
  for (const { path, contents } of outputFiles) writeAtomically(path, contents)
}

/** Compiles to `build/`. The benchmarks are not bundled, because they start each other's files, and run on a release's code too. */
export function compileBenchmarks(): void {
  const staging = mkdtempSync(join(tmpdir(), 'nitrostate-bench-'))
  try {
    tsc('--project', 'bench/tsconfig.emit.json', '--outDir', staging)
    for (const path of filesUnder(staging)) writeAtomically(join('build', relative(staging, path)), readFileSync(path))
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}
