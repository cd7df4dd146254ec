/**
 * Logs 1,000 visitors in and out on three replicas behind a round-robin proxy, on Express and on Fastify. Like a browser, each visitor
 * follows a redirect as soon as it has the headers. The site never calls `save`.
 */
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { type Server, createServer, request as forward } from 'node:http'
import { join } from 'node:path'
import { expect, main } from './harness/index.ts'
import { Deployment } from './shop/deployment.ts'

const visitors = 1_000
const concurrentVisitors = 4

await main('sessions', async ({ report, directory }) => {
  process.env['NODE_COMPILE_CACHE'] = join(directory, 'compile-cache')
  for (const framework of ['Express', 'Fastify']) {
    const home = join(directory, framework)
    mkdirSync(home)
    await using site = await Deployment.start(home, { FRAMEWORK: framework }, 'test/e2e/sessions/replica.ts')
    await using proxy = await startProxy(site.serving.map(({ port }) => port))
    const origin = `http://127.0.0.1:${proxy.address().port}`
    const cookies: string[] = []

    await report.check(`${visitors} logins with a redirect arrive on ${framework}`, () =>
      expectAll(async (at) => {
        const visit = await submit(`${origin}/login/user${at}`)
        cookies[at] = visit.cookie
        return { ...visit, wanted: `user${at}` }
      }),
    )
    await report.check(`${visitors} logouts with a redirect arrive on ${framework}`, () =>
      expectAll(async (at) => ({ ...(await submit(`${origin}/logout`, cookies[at])), wanted: 'nobody' })),
    )
  }
})

/** It passes each byte on at once, and names the replica in a header. */
async function startProxy(ports: readonly number[]): Promise<Server> {
  let turn = 0
  const proxy = createServer((request, response) => {
    const { url: path, method, headers } = request
    const port = ports[turn++ % ports.length]
    const sent = forward({ host: '127.0.0.1', port, path, method, headers }, (answer) => {
      response.writeHead(answer.statusCode, { ...answer.headers, replica: port }).flushHeaders()
      answer.pipe(response)
    })
    request.pipe(sent).on('error', (error) => response.destroy(error))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return proxy
}

interface Visit {
  readonly page: string
  readonly cookie: string
  readonly hasChangedReplica: boolean
}

async function submit(url: string, known?: string): Promise<Visit> {
  const redirect = await fetch(url, { method: 'POST', redirect: 'manual', headers: { cookie: known ?? '' } })
  expect(redirect.status === 303, `${url} has the status ${redirect.status}`)
  const cookie = known ?? redirect.headers.getSetCookie()[0].split(';')[0]
  const page = await fetch(new URL(redirect.headers.get('location'), url), { headers: { cookie } })
  await redirect.text()
  const hasChangedReplica = page.headers.get('replica') !== redirect.headers.get('replica')
  return { page: await page.text(), cookie, hasChangedReplica }
}

async function expectAll(visit: (at: number) => Promise<Visit & { readonly wanted: string }>): Promise<string> {
  let [next, lost, moved] = [0, 0, 0]
  const visitInTurn = async (): Promise<void> => {
    while (next < visitors) {
      const { page, wanted, hasChangedReplica } = await visit(next++)
      if (page !== wanted) lost++
      if (hasChangedReplica) moved++
    }
  }
  await Promise.all(Array.from({ length: concurrentVisitors }, visitInTurn))
  expect(lost === 0, `${lost} were lost`)
  expect(moved > visitors / 4, `only ${moved} redirects led to another replica`)
  return `${moved} redirects led to another replica`
}
