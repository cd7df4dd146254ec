/**
 * Tests cross-origin protection in a real browser: only pages of listed origins and the address bar may call an app's
 * services. Needs Debian's `chromium`.
 */
import { serve } from '../service/http/fake.ts'
import type { TestServer, TestServerOptions } from '../service/http/fake.ts'
import { expect, main, until } from './harness/index.ts'
import { attempts, listedCall } from './pages/attempts.ts'
import { open } from './pages/browser.ts'
import { Page } from './pages/page.ts'

const victim = (options: TestServerOptions = {}): Promise<TestServer> =>
  serve({ victim: { read: { reads: true, run: (input) => input }, write: { run: (input) => input } } }, options)

await main('pages', async ({ report, directory }) => {
  for (const host of ['evil.example', 'localhost']) {
    await report.check(`no page of ${host} at another port calls a service`, async () => {
      const seen: string[] = []
      await using served = await victim({
        seen: ({ method, url, headers }) => void seen.push(`${headers.host} ${method} ${url}`),
      })
      const hosts = ['127.0.0.1', 'localhost', 'evil.example', '0.0.0.0']
      const servers = hosts.map((name) => `http://${name}:${served.port}`)
      const tried = (await (await Page.serve()).visit<string[]>(host, attempts, servers, directory)).length
      const calls = served.arrivals.map(
        ({ head }) => `${head.endpoint} ${JSON.stringify(Object.fromEntries(head.headers))}`,
      )
      expect(calls.length === 0, () => `these came through:\n${calls.join('\n')}`)
      expect(seen.length > tried / 2, () => `only ${seen.length} of ${tried} attempts reached the server`)
      return `${tried} attempts, ${seen.length} requests`
    })
  }

  await report.check('the address bar does', async () => {
    await using served = await victim()
    const end = open(`http://localhost:${served.port}/victim/read?via=bar`, directory)
    await until('the call', () => served.arrivals.length > 0)
    end()
  })

  await report.check('a listed page calls, and reads the answer', async () => {
    const page = await Page.serve()
    await using served = await victim({ allowOrigin: [`http://evil.example:${page.port}`] })
    const servers = [`http://127.0.0.1:${served.port}`]
    const answer = await page.visit<unknown>('evil.example', listedCall, servers, directory)
    expect(JSON.stringify(answer) === '{"name":"Ada"}', () => `it got ${JSON.stringify(answer)}`)
  })
})
