/**
 * The organiser of a lottery that a browser checks. The order is what makes it fair: first the key, then the list, and
 * only then the draw. It needs a running cluster, such as that of `nitrostate dev`.
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { connect } from 'nitrostate'
import { pick } from 'nitrostate/draws'
import { hex, nameOf, type Lottery } from './rules.ts'

const port = Number(process.env['PORT'] ?? 3000)
const here = (file: string): string => fileURLToPath(new URL(file, import.meta.url))
const lottery: Lottery = { entrants: [], isClosed: false }

// --- the site ---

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

/** Adds an entrant. Returns the reason for a refusal, or an empty string. */
async function enter(request: IncomingMessage): Promise<string> {
  if (!(Number(request.headers['content-length']) <= 160)) return 'This name is too long.'
  const entrant = (await text(request)).trim()
  if (lottery.isClosed || lottery.entrants.length >= 10_000) return 'The list is closed.'
  if (entrant === '' || lottery.entrants.includes(entrant)) return 'Choose another name.'
  lottery.entrants.push(entrant)
  return ''
}

const server = createServer((request, response) => {
  if (request.method === 'POST' && request.url === '/enter') {
    return void enter(request).then(
      (refusal) => response.writeHead(refusal === '' ? 200 : 400, { 'content-type': 'text/plain' }).end(refusal),
      () => response.destroy(),
    )
  }
  const [type, content] =
    request.url === '/lottery.json' ? ['application/json', JSON.stringify(lottery)] : (files.get(request.url) ?? [])
  if (type === undefined) return void response.writeHead(404).end()
  // Whatever people enter, nothing but these files runs in the page.
  response.writeHead(200, { 'content-type': type, 'content-security-policy': "default-src 'self'" }).end(content)
})

// --- the three steps ---

const endpoints = (process.argv[2] ?? '127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403').split(',')
const client = await connect({ endpoints })
const lines = createInterface({ input: process.stdin, terminal: false })[Symbol.asyncIterator]()
async function pressed(what: string): Promise<void> {
  console.log(`Press Enter to ${what}.`)
  if ((await lines.next()).done === true) process.exit(1)
}

// 1. The key goes into the link. Once people have that, the organiser can't swap it for one whose secret it knows.
const key = await client.draws.key()
await once(server.listen(port, '127.0.0.1'), 'listening')
console.log(`Give this link to all who take part:\n\n  http://localhost:${port}/#${key}\n`)

// 2. Close and publish the list, which fixes the name, before anybody knows the value. Entrants must trust that the
//    organiser has not drawn yet; "Fix the name first" in docs/coding/draws.md explains how to avoid that.
do await pressed('close the list, once somebody has entered')
while (lottery.entrants.length === 0)
lottery.isClosed = true
const name = await nameOf(lottery.entrants)
console.log(`The name of the draw is ${name}.`)

// 3. The name has one value, for ever: to draw again changes nothing.
await pressed('draw, once the pages show that name')
const { value, proof } = await client.draws.draw(name)
lottery.draw = { value: hex(value), proof: hex(proof) }
await client.close()
console.log(
  `Number ${1 + pick(value, lottery.entrants.length)} wins. Each page checks that by itself. Ctrl-C ends this.`,
)
