/**
 * Tests the connections that the gateway proxies from dashboard pages to members, without authentication. Node clients
 * stand in for the pages, except for the cross-origin page.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { messageOf, systemScheduler } from '../../../base/index.ts'
import { reactions } from '../../../bench/budgets/limits.ts'
import { clientHello, connectSession, wsTransport } from '../../../net/node.ts'
import type { Session } from '../../../net/node.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { encodeCall, frameKinds } from '../../../src/wire/index.ts'
import { expect, recordFigure, sleep, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { peakMemory } from '../run/daemon.ts'
import type { Daemon } from '../run/daemon.ts'
import type { RunnerFixture } from '../run/fixture.ts'
import type { Fixture } from './fixture.ts'

const linksMax = 1_000
const megabyte = 1_000_000
const dialing = { scheduler: systemScheduler, timeoutMs: 20_000, verify: () => undefined }
const transport = wsTransport(dialing)

export interface Port {
  readonly daemon: Daemon
  /** `host:port` of the dashboard, and of the metrics. */
  readonly address: string
  readonly metrics: string
}

/** Starts a gateway on free ports. */
export async function dashboardOn(commands: RunnerFixture, args: readonly string[] = []): Promise<Port> {
  const free = ['--listen', '--dashboard-listen', '--metrics-listen'].flatMap((flag) => [flag, '127.0.0.1:0'])
  const daemon = commands.start('links', ['gateway', 'http', '--exit-with-parent', ...free, ...args])
  const line = await daemon.wrote(/^.*"msg":"listening".*$/m)
  const { dashboard, metrics } = JSON.parse(line)
  return { daemon, address: dashboard, metrics }
}

/** The code and message with which a promise rejects. */
export const refusalOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'it was done',
    (error: { code?: string }) => `${error.code}: ${messageOf(error)}`,
  )

const urlOf = ({ address }: Port, member?: string): string =>
  `ws://${address}/v1/link${member === undefined ? '' : `?member=${member}`}`

const pageAt = (port: Port, member?: string): Promise<Client> => connect({ endpoints: [urlOf(port, member)] })

/** Opens a link without retrying. Nothing is read from it until the session is started. */
async function linkTo(port: Port, member?: string): Promise<Session> {
  return connectSession(
    await transport.dial(urlOf(port, member), dialing),
    clientHello('page', new Uint8Array(16)),
    dialing,
  )
}

async function metric({ metrics }: Port, name: string): Promise<number> {
  const lines = (await (await fetch(`http://${metrics}/metrics`)).text()).split('\n')
  return Number(lines.find((line) => line.startsWith(`${name} `))?.split(' ')[1])
}

const openLinks = (port: Port, count: number): Promise<unknown> =>
  until(`${count} links are open`, async () => (await metric(port, 'nitrostate_gateway_links')) === count)

export async function links(report: Report, fixture: Fixture): Promise<void> {
  report.section('links that are passed on')
  const site = await fixture.dev()
  const port = await dashboardOn(site.commands, ['--dashboard-read-only'])

  await report.check('a link goes to the member that it names, and an unknown member is 404', async () => {
    for (const name of ['n1', 'n2', 'n3']) {
      await using page = await pageAt(port, name)
      expect((await page.admin.status()).name === name, `another member than ${name} answers`)
    }
    for (const member of ['n4', site.cluster.at('n1').address]) {
      const told = await refusalOf(linkTo(port, member))
      expect(told.endsWith('status 404'), told)
    }
  })

  await report.check(
    'with --dashboard-read-only, a client that ignores the settings reads and changes nothing',
    async () => {
      await site.client.store.put('links/mode', 'blue')
      await using page = await pageAt(port)
      const changes = [page.store.put('links/mode', 'red'), page.auth.roleAdd('links'), page.admin.removeMember('n3')]
      for (const told of await Promise.all(changes.map(refusalOf))) expect(told.startsWith('PermissionDenied'), told)
      expect((await page.store.get('links/mode'))?.text() === 'blue', 'the key has changed')
      expect((await site.client.admin.members()).length === 3, 'a member is gone')
    },
  )

  await report.check(
    "in Chromium the dashboard's own page opens a link, and a page of another origin none",
    async () => {
      const server = createServer((_request, response) =>
        response.writeHead(200, { 'content-type': 'text/html' }).end(),
      )
      await once(server.listen(0, '127.0.0.1').unref(), 'listening')
      const opens = `new Promise((resolve) => {
      const socket = new WebSocket('${urlOf(port)}')
      socket.onopen = () => resolve(true)
      socket.onclose = () => resolve(false)
    })`
      const own = await fixture.open({ url: `http://${port.address}` })
      const foreign = await fixture.open({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
      server.close()
      expect(await own.page.evaluate<boolean>(opens), () => own.problems.join('\n'))
      expect(!(await foreign.page.evaluate<boolean>(opens)), 'the foreign page gets a link')
      await until('the refusal is 403', () => foreign.problems.some((one) => one.includes('403')))
      await foreign.page.evaluate(`void (location.href = 'http://${port.address}/settings.json')`)
      await foreign.shows('this port answers its own pages alone')
    },
  )

  await report.check('a gateway that is stopped does not wait for links', async () => {
    await using page = await pageAt(port)
    const beganMs = performance.now()
    const { code } = await port.daemon.stop()
    const tookMs = Math.round(performance.now() - beganMs)
    expect(code === 0, `exit code ${code}`)
    await until('the link has ended', () => page.endpoint === '')
    return recordFigure(reactions.gatewayStop, tookMs)
  })

  if (!fixture.isShort) await underStrain(report, fixture)
}

async function underStrain(report: Report, fixture: Fixture): Promise<void> {
  const { cluster, client, commands } = await fixture.servers('links')
  const port = await dashboardOn(commands)

  await report.check('1,000 links work, the next one is Overloaded, and one that ends makes room', async () => {
    const sessions: Session[] = []
    let answers = 0
    while (sessions.length < linksMax)
      sessions.push(...(await Promise.all(Array.from({ length: 10 }, () => linkTo(port)))))
    for (const session of sessions) {
      session.start({ message: (kind) => void (kind === frameKinds.reply && answers++), close: () => undefined })
      session.send(frameKinds.call, encodeCall({ id: 1, method: 'status', params: {} }))
    }
    await until('each link has its answer', () => answers === linksMax)
    const told = await refusalOf(linkTo(port))
    expect(told === 'Overloaded: the gateway already proxies 1000 links', told)
    expect((await metric(port, 'nitrostate_gateway_links_total{outcome="Overloaded"}')) === 1, 'it is not counted')
    expect((await fetch(`http://${port.address}/`)).ok, 'the page is not served')
    sessions.pop()?.close()
    await openLinks(port, linksMax - 1)
    for (const session of [await linkTo(port), ...sessions]) session.close()
    await openLinks(port, 0)
    return peakMemory(port.daemon)
  })

  /** Resolves with the megabytes that the gateway has read since `begin`, once it reads no more. */
  const taken = async (begin: () => void): Promise<number> => {
    const read = (): number => Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${port.daemon.pid}/io`, 'utf8'))?.[1])
    const before = read()
    begin()
    await until('bytes flow', () => read() - before > megabyte)
    for (let last = 0; read() - last > 100_000; await sleep(1_000)) last = read()
    return (read() - before) / megabyte
  }

  await report.check('of 40 MB for a page that does not read, the gateway takes what fits its sockets', async () => {
    for (let at = 0; at < 40; at++) {
      await client.store.put(
        `large/${at}`,
        Buffer.concat(Array.from({ length: 20 }, () => crypto.getRandomValues(new Uint8Array(50_000)))),
      )
    }
    const session = await linkTo(port)
    const megabytes = await taken(() =>
      session.send(frameKinds.call, encodeCall({ id: 1, method: 'snapshot', params: {} })),
    )
    expect(megabytes < 12, `it has read ${megabytes} MB`)
    let bytes = 0
    session.start({ message: (_kind, payload) => void (bytes += payload.length), close: () => undefined })
    await until('the page gets all when it reads', () => bytes > 40 * megabyte)
    session.close()
    return `${megabytes.toFixed(1)} MB`
  })

  await report.check('so it does of 30 MB for a member that hangs, while other links go on', async () => {
    const leader = await cluster.whole(['n1', 'n2', 'n3'])
    const session = await linkTo(port, leader)
    const call = encodeCall({ id: 1, method: 'status', params: { filler: new Uint8Array(megabyte) } })
    cluster.server(leader).pause()
    try {
      const megabytes = await taken(() => Array.from({ length: 30 }, () => session.send(frameKinds.call, call)))
      expect(megabytes < 12, `it has read ${megabytes} MB`)
      const other = await linkTo(port)
      expect(other.remote.name !== leader, 'the member that hangs has answered')
      other.close()
      return `${megabytes.toFixed(1)} MB`
    } finally {
      cluster.server(leader).resume()
      session.close()
    }
  })

  await report.check('a gateway passes 100 MB to a page and 40 MB from it', async () => {
    await cluster.whole(['n1', 'n2', 'n3'])
    const fresh = await dashboardOn(commands)
    await using page = await pageAt(fresh)
    for (let at = 0; at < 100; at++) await page.store.get('large/0')
    for (let at = 0; at < 40; at++) await page.store.put('large/1', new Uint8Array(megabyte))
    const peak = peakMemory(fresh.daemon)
    await fresh.daemon.stop()
    return peak
  })

  await report.check('without a majority, links reach the last member and tell why not the others', async () => {
    await cluster.whole(['n1', 'n2', 'n3'])
    await Promise.all(['n1', 'n2'].map((name) => cluster.server(name).kill()))
    for (const one of [port, await dashboardOn(commands)]) {
      for (const member of [undefined, 'n3']) {
        await using page = await pageAt(one, member)
        expect((await page.store.get('large/0', { consistency: 'committed' })) !== undefined, 'the key is not read')
      }
      const told = await refusalOf(linkTo(one, 'n1'))
      expect(/^Unavailable: .*ECONNREFUSED/.test(told), told)
    }
  })
}
