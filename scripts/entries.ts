/** The entry points of the package, and the sources from which they are built. */
import { readFileSync } from 'node:fs'

interface Conditions {
  readonly default: string
  readonly browser?: Conditions
}

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, string | Conditions>>
}

/** The files that are started by their path: the executable, the first process of a built service, the scripts of worker threads, and the cache handler of Next.js. */
export const programSources: readonly string[] = [
  './src/cli/main.ts',
  './src/documents/fold-worker.ts',
  './src/draws/worker.ts',
  './src/next/cache-handler.ts',
  './src/node/auth/bcrypt-worker.ts',
  './src/node/thread/worker.ts',
  './src/platform/gateway/yjs/worker.ts',
  './src/platform/runner/system/init.ts',
]

/** What lets a process outlast the replacement of the package. Chunks and threads find these by their paths. */
export const releaseSources: readonly string[] = ['./src/release/index.ts', './src/release/hooks.ts']

/** Sources that are often used without the rest of their folder. As further inputs of the bundler they get chunks of their own. */
export const usedAlone: readonly string[] = ['./base/bytes.ts', './crdt/doc/ledger.ts', './crdt/rebase/writer-ids.ts']

/**
 * Indexes that are further inputs of the bundle for Node, and that `package.json` does not export. Otherwise the bundler would
 * split their folders into many small chunks, or add exports to an entry point whose index is loaded by `import()`.
 */
export const keptTogether: readonly string[] = [
  './consensus/index.ts',
  './crdt/index.ts',
  './execution/index.ts',
  './net/index.ts',
  './net/node.ts',
  './src/monitoring/index.ts',
  './src/platform/service/index.ts',
]

/** An entry point has the same path in `dist/` or `dist/browser/` as its source has in the project. */
export function sourceOf(output: string): string {
  return output.replace(/^\.\/dist\/(?:browser\/)?(.*)\.js$/, './$1.ts')
}

/**
 * Maps each specifier that users import, such as `nitrostate/client`, to its source. `root` is the folder with
 * `package.json`, to which the paths are relative.
 */
export function exportedSources(root: string, platform: 'node' | 'browser'): Record<string, string> {
  const { name, exports } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8')) as Manifest
  const pairs = Object.entries(exports).flatMap(([path, conditions]) => {
    if (typeof conditions === 'string') return []
    const chosen = platform === 'browser' ? conditions.browser : conditions
    return chosen === undefined ? [] : [[name + path.slice(1), sourceOf(chosen.default)] as const]
  })
  return Object.fromEntries(pairs)
}
