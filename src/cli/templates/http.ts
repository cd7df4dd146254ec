/** The `http` template of `nitrostate new`: a server without dependencies that listens on `PORT`. */
import type { Project, Template } from './template.ts'

const server = (): string => `\
import { createServer } from 'node:http'

// Any server that listens on PORT works here: Fastify, Hono, Next.
export const server = createServer((request, response) => {
  const [path, query] = (request.url ?? '/').split('?', 2)
  response.setHeader('content-type', 'text/plain; charset=utf-8')
  // The runner asks this path whether the program is ready; see nitrostate.json.
  if (path === '/health') response.end('ok\\n')
  else response.end(\`Hello \${new URLSearchParams(query).get('name') ?? 'world'}\\n\`)
})

// Node would end every upload after five minutes. The gateway ends those that stall.
server.requestTimeout = 0
`

const main = ({ language }: Project): string => `\
import { server } from './server.${language}'

const port = Number(process.env.PORT ?? 3000)
const host = process.env.HOST ?? '127.0.0.1'
server.listen(port, host, () => console.log(\`listening on port \${port}\`))

// Requests in flight are answered before the program ends.
process.once('SIGTERM', () => server.close())
`

const test = ({ language }: Project): string => `\
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, test } from 'node:test'
import { server } from './server.${language}'

await once(server.listen(0, '127.0.0.1'), 'listening')
const { port } = Object(server.address())
after(() => server.close())

test('greets by name', async () => {
  const response = await fetch(\`http://127.0.0.1:\${port}/?name=Jane\`)
  assert.equal(await response.text(), 'Hello Jane\\n')
})

test('says that it is ready', async () => {
  const response = await fetch(\`http://127.0.0.1:\${port}/health\`)
  assert.deepEqual([response.status, await response.text()], [200, 'ok\\n'])
})
`

export const httpTemplate: Template = {
  settings: { kind: 'port', health: '/health' },
  sources: (project) => ({
    [`src/main.${project.language}`]: main(project),
    [`src/server.${project.language}`]: server(),
    [`src/server.test.${project.language}`]: test(project),
  }),
  next: (name) => `services ${name}`,
}
