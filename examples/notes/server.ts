/** The server of the collaborative notes example: an embedded NitroState node that also serves the web page. */
import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { openNode } from 'nitrostate'

const port = process.env['PORT'] ?? '3000'
const here = (file: string): string => fileURLToPath(new URL(file, import.meta.url))

const { outputFiles } = await build({
  entryPoints: [here('page.ts'), here('worker.ts')],
  bundle: true,
  minify: true,
  write: false,
  outdir: 'site',
  format: 'esm',
  target: 'es2022',
  tsconfigRaw: {},
})
const files = new Map<string | undefined, readonly [type: string, content: Uint8Array]>([
  ['/', ['text/html; charset=utf-8', await readFile(here('index.html'))]],
  ['/page.css', ['text/css', await readFile(here('page.css'))]],
])
for (const { path, contents } of outputFiles) files.set(`/${basename(path)}`, ['text/javascript', contents])

const node = await openNode({
  name: 'notes',
  dataDir: process.env['DATA_DIR'] ?? 'data/notes',
  listen: `127.0.0.1:${port}`,
  allowOrigin: [`http://127.0.0.1:${port}`, `http://localhost:${port}`],
  http(request, response) {
    const [type, content] = files.get(request.url) ?? []
    if (type === undefined) return void response.writeHead(404).end()
    // Whatever people write, nothing but these files runs in the page.
    response.writeHead(200, { 'content-type': type, 'content-security-policy': "default-src 'self'" }).end(content)
  },
})
await node.ready()
console.log(`Open http://localhost:${port} in two windows, and stop this program while you write. Ctrl-C stops it.`)
process.once('SIGINT', () => void node.close())
process.once('SIGTERM', () => void node.close())
