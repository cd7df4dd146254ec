/** Tests the page audits that the dashboard tests rely on: they must find every fault in a deliberately faulty page. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Fixture } from './fixture.ts'

const pageOn = (port: number): string => `<!doctype html><html lang="en"><title>Faults</title>
<link rel="icon" href="data:,"><meta name="viewport" content="width=device-width">
<style>@media (prefers-color-scheme: dark) { h1 { color: #eee } }</style>
<main><h1>Faults</h1><p style="width: 400px">wide</p><img alt="" src="http://localhost:${port}/"></main>
<script nonce="a">throw new Error('thrown')</script><script>console.log('never')</script>`

export async function checks(report: Report, fixture: Fixture): Promise<void> {
  report.section('the checks themselves')
  const server = createServer((_request, response) => {
    response.writeHead(200, { 'content-type': 'text/html', 'content-security-policy': "script-src 'nonce-a'" })
    response.end(pageOn(port))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const { port } = server.address() as AddressInfo
  const tab = await fixture.open({ url: `http://127.0.0.1:${port}` })

  await report.check(
    'an uncaught error, a violation of the policy and a request to another origin are seen',
    async () => {
      for (const wanted of ['uncaught: Error: thrown', 'console: policy violation', 'request to http://localhost']) {
        await until(wanted, () => tab.problems.some((one) => one.startsWith(wanted)), {
          why: () => tab.problems.join('\n'),
        })
      }
    },
  )
  await report.check('so are sideways scrolling, and a contrast that is too low in the dark only', async () => {
    const found = (await tab.faults('faults'))
      .map((fault) => /^.*?: \S+ [\w-]+/.exec(fault)?.[0].split('px, ')[1])
      .join('; ')
    expect(found === 'dark: scrolls sideways; dark: axe color-contrast; light: scrolls sideways', found)
  })
  server.close()
}
