/** Serves the page that checks receipts. These are three static files: neither this server nor the page knows a cluster. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const port = Number(process.env['PORT'] ?? 3000)
const here = (file: string): string => fileURLToPath(new URL(file, import.meta.url))

const { outputFiles } = await build({
  entryPoints: [here('page.ts')],
  bundle: true,
  minify: true,
  write: false,
  format: 'esm',
  target: 'es2022',
  tsconfigRaw: {},
})
const files = new Map<string | undefined, readonly [type: string, content: Uint8Array | undefined]>([
  ['/', ['text/html; charset=utf-8', await readFile(here('index.html'))]],
  ['/page.css', ['text/css', await readFile(here('page.css'))]],
  ['/page.js', ['text/javascript', outputFiles[0]?.contents]],
])

const server = createServer((request, response) => {
  const [type, content] = files.get(request.url) ?? []
  if (type === undefined) return void response.writeHead(404).end()
  // Whatever a receipt says, nothing but these files runs in the page, and the page can send nothing anywhere.
  const policy = "default-src 'none'; script-src 'self'; style-src 'self'"
  response.writeHead(200, { 'content-type': type, 'content-security-policy': policy }).end(content)
})
await once(server.listen(port, '127.0.0.1'), 'listening')
console.log(`Open http://localhost:${port}/`)
