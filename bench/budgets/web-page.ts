/** The client as bundlers build it for a web page, and what a page loads of it when. */
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import type { Metafile, OutputFile } from 'esbuild'

type Outputs = Metafile['outputs']

export interface WebPage {
  readonly outputs: Outputs
  /** Outputs that are loaded before anything runs, and those that come with the first document. */
  readonly first: readonly string[]
  readonly withDocument: readonly string[]
  /** The output that a source is the entry of; empty if there is none. */
  readonly entryOf: (source: string) => string
  /** Bytes of outputs, each gzipped. */
  readonly sizeOf: (paths: readonly string[]) => number
}

/** Whatever is of Node alone ends this, as it would end the builds of users. `root` is the project's top folder. */
export async function buildPage(root: string): Promise<WebPage> {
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
    conditions: ['source'],
  })
  const { outputs } = metafile
  const sizeOf = (paths: readonly string[]): number => {
    const files = paths.map((path) => outputFiles.find((file) => file.path.endsWith(path)))
    return files.reduce((sum, file) => sum + gzipSync((file as OutputFile).contents).length, 0)
  }
  const entryOf = (source: string): string =>
    Object.keys(outputs).find((path) => outputs[path]?.entryPoint === source) ?? ''
  const first = loadedWith('dist/stdin.js', outputs)
  const withDocument = loadedWith(entryOf('src/documents/index.ts'), outputs, new Set(first))
  return { outputs, first, withDocument, entryOf, sizeOf }
}

/** An output, and all that is loaded before it runs. */
function loadedWith(path: string, outputs: Outputs, seen: Set<string> = new Set()): string[] {
  if (seen.has(path)) return []
  seen.add(path)
  const now = (outputs[path]?.imports ?? []).filter(({ kind }) => kind === 'import-statement')
  return [path, ...now.flatMap((one) => loadedWith(one.path, outputs, seen))]
}
