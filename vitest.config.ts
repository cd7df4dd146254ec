import module from 'node:module'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { exportedSources } from './scripts/entries.ts'

/** The engines are held to more than the rest: a wrong branch there is a wrong answer everywhere. */
const engine = { lines: 95, branches: 90 }

/** `npm run test:long`: whole simulated runs, long random histories, clusters that sign, and programs in processes of their own. */
const long = [
  'test/sim/{cluster,activation,byzantine,gray}.test.ts',
  'test/sim/mesh/*.test.ts',
  'test/sim/receipts/runs.test.ts',
  'test/sim/replicas/runs.test.ts',
  'test/consensus/simplex/simplex.test.ts',
  'test/replica/watch/guarantees.test.ts',
  'test/{model,execution}/**/*model.test.ts',
  'test/execution/hostile/*.test.ts',
  'test/storage/{damage,separated,window}.test.ts',
  'test/store/collections/types.test.ts',
  'test/node/bft*.test.ts',
  'test/node/verify/*.test.ts',
  'test/node/trust/bft-*.test.ts',
  'test/node/disk-room.test.ts',
  'test/replica/catching-up.test.ts',
  'test/sim/replay/*.test.ts',
  'test/sim/scrubbing.test.ts',
  'test/node/draws/*.test.ts',
  'test/node/replicas/healing.test.ts',
  'test/node/replicas/interruptions.test.ts',
  'test/node/replicas/voters.test.ts',
  'test/examples/{recipes,replicated-service}.test.ts',
  'test/node/loaded.test.ts',
  'test/node/recovery/endless-work.test.ts',
  'test/node/thread/{lifetime,process}.test.ts',
  'test/cli/dev.test.ts',
  'test/cli/bft-draws.test.ts',
  'test/reports/steps.test.ts',
  'test/compat/stored.test.ts',
  'test/documents/forged-folds.test.ts',
  'test/crdt/many-items.test.ts',
  'test/draws/large.test.ts',
  'test/wasm/hostile.test.ts',
  'test/guest/clang.test.ts',
  'test/guest/libraries.test.ts',
]

/**
 * Sources run as Node's own modules, which is quicker. Coverage needs Vite's runner. So does Node 20, whose hooks have
 * a thread of their own: virtual time would run away during every `import()`.
 */
const isNative = 'registerHooks' in module && !process.argv.includes('--coverage')
const native = {
  execArgv: ['loader.js', 'from-sources.js'].flatMap((name) => [
    '--import',
    new URL(`test/support/${name}`, import.meta.url).href,
  ]),
  experimental: { viteModuleRunner: false, nodeLoader: false },
}

const all = ['test/**/*.test.ts', 'examples/**/*.test.ts']
const part = process.env['NITROSTATE_TESTS']

export default defineConfig({
  resolve: {
    alias: Object.entries(exportedSources(import.meta.dirname, 'node')).map(([specifier, source]) => ({
      find: new RegExp(`^${specifier}$`),
      replacement: join(import.meta.dirname, source),
    })),
  },
  test: {
    include: part === 'long' ? long : all,
    exclude: ['test/e2e/**', ...(part === 'short' ? long : [])],
    ...(isNative ? native : {}),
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
