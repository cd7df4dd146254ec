/** Tests `nitrostate gateway dashboard` beside embedded nodes. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { openNode } from '../../../src/index.ts'
import { TestProcess, expect, freePorts, mainPath, nitrostate } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { appOn, createFailedJobs } from './app-data.ts'
import type { Fixture } from './fixture.ts'

const asRoot = /root\s+Log out/
const needsLink = 'This dashboard needs its link'
const command = (dataDir: string): string[] => ['gateway', 'dashboard', '--port', '0', '--data-dir', dataDir]

export async function startDashboard(dataDir: string, ...flags: string[]) {
  const environment = { ...process.env, NITROSTATE_IDENTITY: join(dataDir, 'missing/identity.json') }
  const child = new TestProcess(process.execPath, [mainPath, ...command(dataDir), ...flags], { environment })
  await child.wrote(/http:\S+\n/)
  const { origin: url, hash } = new URL(child.out)
  const stop = async (): Promise<void> => expect((await child.stop()).code === 0, () => child.tail())
  return { url, hash, [Symbol.asyncDispose]: stop }
}

async function expectFailure(dataDir: string, advice: string): Promise<void> {
  const { code, err } = await nitrostate(command(dataDir))
  expect(code !== 0 && err.includes(advice), err)
}

export async function embedded(report: Report, fixture: Fixture): Promise<void> {
  report.section('embedded nodes')
  await replicas(report, fixture)
  await report.check('a node in plain text needs no login, and gets no authority', async () => {
    const dataDir = join(fixture.directory, 'plain')
    await using node = await openNode({ dataDir, listen: '127.0.0.1:0' })
    await node.store.put('teapot', '3')
    await using site = await startDashboard(dataDir)
    await (await fixture.open(site, '#/data')).shows('teapot')
    expect(site.hash === '' && (await node.trust.status()).trust === '', 'an invite was made')
  })
  await report.check('a wrong directory is explained, and a node without a port is shown', async () => {
    const dataDir = join(fixture.directory, 'portless')
    await expectFailure(dataDir, 'is not the data directory of a member')
    await using node = await openNode({ dataDir })
    await node.store.put('teapot', '3')
    await using site = await startDashboard(dataDir)
    const tab = await fixture.open(site, site.hash)
    await tab.shows('Overview')
    await tab.go('#/data')
    await tab.shows('teapot')
  })
  await secret(report, fixture)
  await report.check('the overview shows failed jobs, with a command that reaches the node', async () => {
    const dataDir = join(fixture.directory, 'jobs')
    await using node = await openNode({ dataDir })
    await using app = appOn(node)
    await createFailedJobs(app, 'mails', ['a', 'b'], 'no mailbox')
    await using site = await startDashboard(dataDir)
    const tab = await fixture.open(site, site.hash)
    await tab.shows('The queue mails has 2 failed jobs')
    const line = await tab.page.locator('.command code', { hasText: 'queue jobs' }).innerText()
    const { out, err } = await nitrostate(line.split(' ').slice(1))
    expect(out.includes('no mailbox'), `${line}: ${err}`)
  })
  await report.check('a node without a port that requires TLS and logins gives a link for root', async () => {
    const dataDir = join(fixture.directory, 'guarded')
    await using node = await openNode({ dataDir, tls: 'on' })
    await node.ready()
    await node.store.put('teapot', '3')
    await using site = await startDashboard(dataDir)
    const tab = await fixture.open(site, site.hash)
    await tab.shows(asRoot)
    await tab.go('#/data')
    await tab.shows('teapot')
  })
}

async function secret(report: Report, fixture: Fixture): Promise<void> {
  const dataDir = join(fixture.directory, 'secret')
  await using node = await openNode({ dataDir })
  await node.store.put('teapot', '3')
  await report.check('only the browser that opens the link gets in, also after a reload and in more tabs', async () => {
    await using site = await startDashboard(dataDir)
    const stranger = await fixture.open(site, '#/data')
    await stranger.shows(needsLink)
    const faults = await stranger.faults('needs-link')
    expect(faults.length === 0, () => faults.join('\n'))
    const tab = await fixture.open(site, site.hash)
    await tab.shows('Overview')
    const urls: string[] = []
    tab.page.on('request', (request) => urls.push(request.url(), request.headers()['referer'] ?? ''))
    tab.page.on('websocket', (socket) => urls.push(socket.url()))
    await tab.go('#/data')
    await tab.page.reload()
    await tab.shows('teapot')
    tab.expectQuiet()
    const context = tab.page.context()
    for (const hash of ['', site.hash]) {
      const second = await context.newPage()
      await second.goto(`${site.url}/${hash}`)
      await second.getByRole('link', { name: 'Overview' }).waitFor()
      urls.push(second.url())
    }
    expect(!/[\da-f]{32}/.test(urls.join(' ')), `a secret is in ${urls.join(' ')}`)
    expect((await context.cookies()).length === 0, 'there is a cookie')
    await (await fixture.open(site, site.hash)).shows(needsLink)
  })
  await report.check('after a restart, an open tab asks for the new link, and goes on once it is opened', async () => {
    const port = ['--port', String((await freePorts(1))[0])]
    const old = await startDashboard(dataDir, ...port)
    const tab = await fixture.open(old, old.hash)
    await tab.shows('Overview')
    await tab.go('#/data')
    await tab.shows('teapot')
    await old[Symbol.asyncDispose]()
    await using site = await startDashboard(dataDir, ...port)
    await tab.shows(needsLink)
    await (await tab.page.context().newPage()).goto(`${site.url}/${site.hash}`)
    await tab.shows('teapot')
  })
}

/** As in the README, the replicas share one `dataDir`, and each keeps its files in `dataDir/PORT`. */
async function replicas(report: Report, fixture: Fixture): Promise<void> {
  const dataDir = join(fixture.directory, 'replicas')
  const discover = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).sort()
  const options = { discover, joinSecret: randomUUID(), dataDir }
  await using first = await openNode(options)
  await using second = await openNode(options)
  await using third = await openNode(options)
  await Promise.all([first, second, third].map((node) => node.ready({ timeoutMs: 120_000 })))
  await first.store.put('teapot', '3')

  await report.check('the link logs one browser in, leaves the address bar, and outlasts a reload', async () => {
    await using site = await startDashboard(dataDir)
    const tab = await fixture.open(site, site.hash)
    await tab.shows(asRoot)
    for (const node of [first, second, third]) await tab.shows(node.status().name)
    expect(!tab.page.url().includes('nsi1'), 'the invite is in the address bar')
    await tab.audit('embedded')
    await tab.page.reload()
    await tab.go('#/data')
    for (const text of ['teapot', 'New key']) await tab.shows(text)
    tab.expectQuiet()
    await (await fixture.open(site, site.hash)).shows(needsLink)
  })
  await report.check('it starts while the first replica is down, and its link works in an open tab', async () => {
    await first.close()
    await using site = await startDashboard(dataDir, '--read-only')
    const tab = await fixture.open(site)
    await tab.shows(needsLink)
    await tab.go(site.hash)
    await tab.shows(asRoot)
    await tab.go('#/data')
    await tab.shows('teapot')
    expect(!(await tab.text()).includes('New key'), 'it is not read-only')
  })
  await report.check('without a majority, and without a running replica, it says what to do', async () => {
    await second.close({ transfer: false })
    await expectFailure(join(dataDir, third.address.split(':')[1]), 'a login needs a majority')
    await third.close({ transfer: false })
    await expectFailure(dataDir, 'start its application')
  })
}
