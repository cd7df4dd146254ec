/**
 * The child process of the embedding benchmark: `embedder.js ENTRY [files]`. It opens an in-memory node, uses it, and
 * prints an {@link EmbedderResult}. Without an entry it measures bare Node. It imports nothing else from the project,
 * so every loaded file is due to the package.
 */
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type * as Package from '../../src/index.ts'

export interface EmbedderResult {
  readonly importMs: number
  readonly openMs: number
  /** Private memory of the idle process. Excludes the Node binary, which processes share. */
  readonly ownBytes: number
  /** With `files`: every script that V8 has parsed. */
  readonly loaded: readonly string[]
}

const restMs = 2_000
const [entry, wanted] = process.argv.slice(2)
const loaded: string[] = []
if (wanted === 'files') {
  const { Session } = await import('node:inspector')
  const session = new Session()
  session.connect()
  session.on('Debugger.scriptParsed', ({ params }) => loaded.push(params.url))
  session.post('Debugger.enable')
}

const startMs = performance.now()
const embedded = entry === undefined ? undefined : ((await import(pathToFileURL(entry).href)) as typeof Package)
const importedMs = performance.now()
const node = await embedded?.openNode()
await node?.store.put('key', 'value')
const openMs = performance.now() - importedMs
await node?.store.get('key')
process.stdout.write('\n')

await new Promise((resolve) => setTimeout(resolve, restMs))
const fields = readFileSync('/proc/self/status', 'latin1').matchAll(/^(?:RssAnon|VmSwap):\s+(\d+) kB$/gm)
const ownBytes = [...fields].reduce((sum, [, kilobytes]) => sum + Number(kilobytes) * 1024, 0)
await node?.close()
const result: EmbedderResult = { importMs: importedMs - startMs, openMs, ownBytes, loaded }
process.stdout.write(JSON.stringify(result))
