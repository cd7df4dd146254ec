/**
 * Bundles the JavaScript of the package, once for Node and once for browsers. The entry points of each share their
 * chunks, so each class exists once (ADR 0074).
 */
import { dirname, relative } from 'node:path'
import { build } from 'rolldown'
import type { CodeSplittingGroup, OutputChunk, Plugin, PreRenderedChunk } from 'rolldown'
import { exportedSources, keptTogether, programSources, releaseSources, usedAlone } from './entries.ts'
import { withSlashes } from './files.ts'
import { guardImports } from './release.ts'

/** The chunks for Node that are not left to the bundler. Each takes the sources whose paths match, and what those import. */
const namedChunks = {
  // The bundler would split the lowest layers into dozens of files, whose imports take Node longer than their code.
  base: /^(?:base\/(?!sha256|index)|src\/(?:waiting|tracing)\/)/,
  format: /^execution\/format\/(?!trust-review-codec)/,
  link: /^net\/(?:link|session)\//,
  // This file recognizes a user's bundle by no longer having its own name.
  'protobuf-library': /\/protobuf-library\.ts$/,
}

/** Bundles the project at `root` into `folder`. Tests pass `plugins` that add faults. */
export function bundleForNode(root: string, folder: string, plugins: Plugin[] = []): Promise<OutputChunk[]> {
  const sources = [
    ...Object.values(exportedSources(root, 'node')),
    ...programSources,
    ...releaseSources,
    ...keptTogether,
  ]
  const groups = Object.entries(namedChunks).map(([name, paths]): CodeSplittingGroup => ({
    name,
    test: (path) => paths.test(withSlashes(relative(root, path))),
  }))
  return bundle(root, sources, folder, groups, [...plugins, guardImports, nameThreadScripts])
}

/**
 * For its standalone output, Next.js copies only the files to which imports lead. A node starts its threads by their paths, so the entry
 * point for Next.js gets a function that imports their scripts, and that nothing calls.
 */
const nameThreadScripts: Plugin = {
  name: 'name thread scripts',
  renderChunk(code, { fileName }) {
    if (fileName !== 'src/next/public.js') return null
    const scripts = programSources.filter((path) => path.endsWith('worker.ts') && !path.includes('/platform/'))
    const imports = scripts.map((path) => `import(${JSON.stringify(path.replace(/^\.\/src(.*)ts$/, '..$1js'))})`)
    return `${code}\nconst threadScripts = () => [${imports.join(', ')}];\n`
  },
}

/** A page's own bundler leaves out whole files best, so here no layer is kept together. */
export function bundleForBrowsers(root: string, folder: string): Promise<OutputChunk[]> {
  return bundle(root, Object.values(exportedSources(root, 'browser')), folder, [], [])
}

async function bundle(
  root: string,
  sources: readonly string[],
  folder: string,
  groups: CodeSplittingGroup[],
  plugins: Plugin[],
): Promise<OutputChunk[]> {
  const { output } = await build({
    cwd: root,
    plugins,
    input: Object.fromEntries([...sources, ...usedAlone].map((path) => [path.slice('./'.length, -'.ts'.length), path])),
    // Every package stays a dependency. The compiler's helper for `await using` only looks like one, and so does `C:\`.
    external: /^(?!@oxc-project\/|\w:)[\w@]/,
    // No package is resolved, so this matters only to `polyfillRequire`, which other platforms ignore.
    platform: 'node',
    tsconfig: 'tsconfig.base.json',
    transform: { target: 'es2023' },
    // An import from an `index.ts` then loads only the files that declare the imported names.
    treeshake: { moduleSideEffects: false },
    checks: { pluginTimings: false },
    onLog: (level, log, handle) => handle(level === 'warn' ? 'error' : level, log),
    output: {
      dir: folder,
      codeSplitting: { groups },
      chunkFileNames: (chunk) => `chunks/${nameOf(root, chunk)}-[hash].js`,
      minify: false,
      minifyInternalExports: false,
      // Users' bundlers must see the plain calls of `require` that load Protocol Buffers.
      polyfillRequire: false,
      // Doc comments are in the declarations. Here they would take time to parse, and stay in memory.
      comments: { jsdoc: false },
    },
  })
  return output.filter((file) => file.type === 'chunk')
}

/** A shared chunk is named after the folder with most of its sources. The name of any one source would mislead in stack traces. */
function nameOf(root: string, { name, moduleIds, isDynamicEntry }: PreRenderedChunk): string {
  if (isDynamicEntry || name in namedChunks || moduleIds.length < 2) return name
  const folders = moduleIds
    .filter((id) => id.startsWith(root))
    .map((id) =>
      withSlashes(dirname(relative(root, id)))
        .replace(/^src\/(?:platform\/)?/, '')
        .replace(/\/.*/, ''),
    )
  const count = (folder: string): number => folders.filter((one) => one === folder).length
  return folders.toSorted((a, b) => count(b) - count(a))[0] ?? name
}
