import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { parseCLI } from 'vitest/node'
import { exportedSources } from './scripts/entries.ts'
import { patternsOf } from './test/support/tiers.ts'

/** The engines are held to more than the rest: a wrong branch there is a wrong answer everywhere. */
const engine = { lines: 95, branches: 90 }

/** Sources run as Node's own modules, which is quicker. Coverage needs Vite's runner. */
const isNative = !process.argv.includes('--coverage')
const native = {
  execArgv: ['loader.js', 'from-sources.js'].flatMap((name) => [
    '--import',
    new URL(`test/support/${name}`, import.meta.url).href,
  ]),
  experimental: { viteModuleRunner: false, nodeLoader: false },
}

/** The npm scripts choose a tier or BFT with `--mode`, because each shell has its own way to set a variable. */
const commandLine = process.argv.includes('--mode') ? parseCLI(['vitest', ...process.argv.slice(2)]) : undefined
const mode = commandLine?.options.mode
const tier = mode === 'bft' ? undefined : mode
const namesFiles = commandLine !== undefined && commandLine.filter.length > 0

export default defineConfig({
  resolve: {
    alias: Object.entries(exportedSources(import.meta.dirname, 'node')).map(([specifier, source]) => ({
      find: new RegExp(`^${specifier}$`),
      replacement: join(import.meta.dirname, source),
    })),
  },
  test: {
    ...patternsOf(tier, namesFiles),
    ...(isNative ? native : {}),
    env: mode === 'bft' ? { NITROSTATE_CONSENSUS: 'bft' } : {},
    setupFiles: ['test/support/setup.ts'],
    // This only ends a test that hangs. The slowest tests take half a minute on a busy machine.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // The default of one second would make every poll a test of speed.
    expect: { poll: { timeout: 20_000 } },
    // Not threads, which share their descriptors: a child that one test starts would hold the sockets of another test from its fork
    // until its exec, and a listener that is closed in that moment would go on accepting connections.
    pool: 'forks',
    // Modules are loaded once for all files of a process, which saves a third of the time. A test must leave shared state as it was.
    isolate: false,
    // By default one core is left to others: of two, that is half.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    coverage: {
      provider: 'v8',
      include: ['base/**/*.ts', 'consensus/**/*.ts', 'crdt/**/*.ts', 'execution/**/*.ts', 'net/**/*.ts', 'src/**/*.ts'],
      exclude: ['src/cli/**', 'src/platform/dashboard/**', '**/index.ts'],
      reporter: ['text-summary', 'json-summary', 'html'],
      thresholds: {
        lines: 85,
        branches: 75,
        'consensus/**/*.ts': engine,
        'execution/**/*.ts': engine,
      },
    },
  },
})
