/** Bundles the client for a browser as a user's bundler would, and reports which chunks a page loads at which point. */
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import type { Metafile, OutputFile } from 'esbuild'

type Outputs = Metafile['outputs']

export interface WebPage {
  readonly outputs: Outputs
  /** The chunks that load at startup, and the additional ones that load with the first document. */
  readonly first: readonly string[]
  readonly withDocument: readonly string[]
  /** The total size of the chunks in bytes, each gzipped separately. */
  readonly sizeOf: (paths: readonly string[]) => number
}

/** Fails on any Node-only import, as a user's build would. `root` is the folder of a built package, unless `alias` leads to its sources. */
export async function buildPage(root: string, alias: Record<string, string> = {}): Promise<WebPage> {
  const { metafile, outputFiles } = await build({
    stdin: { contents: "export { connect, key, put } from 'nitrostate'", resolveDir: root },
    absWorkingDir: root,
    outdir: 'dist',
    logLevel: 'silent',
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    splitting: true,
    format: 'esm',
    platform: 'browser',
    alias,
  })
  const { outputs } = metafile
  const sizeOf = (paths: readonly string[]): number => {
    const files = paths.map((path) => outputFiles.find((file) => file.path.endsWith(path)))
    return files.reduce((sum, file) => sum + gzipSync((file as OutputFile).contents).length, 0)
  }
  const documents = Object.keys(outputs).find((path) =>
    /\/documents(?:\/index|-[\w-]{8})\.[jt]s$/.test(outputs[path]?.entryPoint ?? ''),
  )
  if (documents === undefined) throw new Error('the page has no chunk for documents')
  const first = loadedWith('dist/stdin.js', outputs)
  const withDocument = loadedWith(documents, outputs, new Set(first))
  return { outputs, first, withDocument, sizeOf }
}

/** Returns a chunk and its transitive static imports. */
function loadedWith(path: string, outputs: Outputs, seen: Set<string> = new Set()): string[] {
  if (seen.has(path)) return []
  seen.add(path)
  const now = (outputs[path]?.imports ?? []).filter(({ kind }) => kind === 'import-statement')
  return [path, ...now.flatMap((one) => loadedWith(one.path, outputs, seen))]
}
