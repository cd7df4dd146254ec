/**
 * Tests the HTTP gateway's cross-origin protection with pages in Debian's Chromium. The service `victim` counts the
 * calls that get through.
 */
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { attempts } from '../pages/attempts.ts'
import { open } from '../pages/browser.ts'
import { Page } from '../pages/page.ts'
import { expectResponse, responseOf } from './gateways.ts'
import type { RunningGateway } from './gateways.ts'

const refusedMin = 52

/** A page script that calls by `fetch`, `EventSource` and WebSocket, and reports the results. */
const ways = `
const [server] = servers
const json = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":"Jane"}' }
const failed = await fetch(server + '/victin/call', json)
const got = {
  one: await (await fetch(server + '/victim/call', json)).json(),
  lines: await (await fetch(server + '/victim/count?to=2')).text(),
  failed: [failed.status, (await failed.json()).executed],
  events: await new Promise((resolve) => {
    const [source, items] = [new EventSource(server + '/victim/count?to=3'), []]
    source.onmessage = ({ data }) => items.push(data)
    // It comes back after the end, and gives up when it gets 204.
    source.onerror = () => source.readyState === EventSource.CLOSED && resolve(items)
  }),
  socket: await new Promise((resolve) => {
    const [socket, items] = [new WebSocket(server.replace('http', 'ws') + '/victim/chat'), []]
    socket.onopen = () => ['"a"', '"b"', ''].forEach((text) => socket.send(text))
    socket.onmessage = ({ data }) => items.push(JSON.parse(data))
    socket.onclose = () => resolve(items)
  }),
}
fetch('/result', { method: 'POST', body: JSON.stringify(got) })
`

/** The gateway must serve metrics, and must allow the origin of `listed` under the name localhost. */
export async function checkPages(
  report: Report,
  gateway: RunningGateway,
  listed: Page,
  directory: string,
  isShort: boolean,
): Promise<void> {
  const port = gateway.address.split(':')[1]
  const seen = `-X POST ${gateway.address}/victim/seen`
  await report.check(`${refusedMin} and more requests of foreign pages reach no handler`, async () => {
    const servers = ['127.0.0.1', 'localhost', 'evil.example'].map((name) => `http://${name}:${port}`)
    let tried = 0
    for (const host of isShort ? ['evil.example'] : ['evil.example', 'localhost']) {
      tried += (await (await Page.serve()).visit<string[]>(host, attempts, servers, directory)).length
    }
    const counts = (await responseOf(`${gateway.metrics}/metrics`)).matchAll(
      /^nitrostate_gateway_requests_total.*"403"\} (\d+)$/gm,
    )
    const refused = [...counts].reduce((sum, [, count]) => sum + Number(count), 0)
    await expectResponse(seen, '200 0')
    expect(refused >= refusedMin, `only ${refused} of ${tried} attempts have reached the gateway`)
    return `${tried} attempts, ${refused} refusals`
  })
  await report.check('the address bar does', async () => {
    const end = open(`http://localhost:${port}/victim/read?via=bar`, directory)
    await until('the call', async () => (await responseOf(seen)) === '200 1').finally(end)
  })
  await report.check('and a listed page, by fetch, EventSource and WebSocket', async () => {
    const got = JSON.stringify(await listed.visit('localhost', ways, [`http://${gateway.address}`], directory))
    const wanted = {
      one: { msg: 'Hello Jane' },
      lines: '1\n2\n',
      failed: [404, 'no'],
      events: ['1', '2', '3'],
      socket: ['A', 'B'],
    }
    expect(got === JSON.stringify(wanted), `it got ${got}`)
  })
}
