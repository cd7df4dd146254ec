/**
 * Tests documents and presence between web pages: through a server, between tabs without a server, and as relay clients
 * of a mesh.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { Site } from '../browser/site.ts'
import { atExit, expect, freePorts, mainPath, nitrostate, ServerProcess, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { Browser } from '../notes/tab.ts'
import { closeAll, waitForReplies, startDevice } from './device-control.ts'
import type { Device } from './device-control.ts'

async function pageOf(browser: Browser, origin: string): Promise<Device> {
  const tab = await browser.open(origin)
  await until('the page to load', async () => (await tab.see('typeof obey')) === 'function')
  return {
    async ask(order) {
      const asked = `obey(${JSON.stringify(order)}).then((value) => ({ value }), (error) => ({ error: String(error) }))`
      const { value, error } = (await tab.see(asked)) as { value?: unknown; error?: string }
      expect(error === undefined, `${order[0]}: ${error}`)
      return value
    },
  }
}

async function seeEachOther(ann: Device, ben: Device): Promise<void> {
  await ann.ask(['type', 'hello'])
  await waitForReplies([ben], ['text'], 'hello ')
  await ann.ask(['point', 1])
  await ben.ask(['point', 3])
  await ben.ask(['type', 'oh'])
  await waitForReplies([ann, ben], ['text'], 'oh hello ')
  await waitForReplies([ann], ['cursors'], '6')
  await waitForReplies([ben], ['cursors'], '4')
}

export async function pages(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('web pages')
  const site = await Site.serve('test/e2e/mesh/page.ts')
  const { origin } = site
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const server = new ServerProcess({
    logPath: join(directory, 'page-server.log'),
    args: ['--name', 'n1', '--data-dir', join(directory, 'page-data'), '--listen', address, '--allow-origin', origin],
  })
  using browser = await Browser.start(directory, 'ann')
  const doomed = await Browser.start(directory, 'ben')
  const [ann, ben] = await Promise.all([pageOf(browser, origin), pageOf(doomed, origin)])
  await server.wrote(/ready/, 60_000)

  await report.check("two pages see each other's cursors through one server", async () => {
    for (const page of [ann, ben]) await page.ask(['open', 'note', { endpoints: [address] }])
    await seeEachOther(ann, ben)
  })
  await report.check("a cursor is gone within 30 s of its page's kill -9", async () => {
    doomed[Symbol.dispose]()
    await waitForReplies([ann], ['cursors'], '')
  })
  await server.stop()
  await report.check("two offline tabs see each other's changes and cursors", async () => {
    const tabs = await Promise.all([pageOf(browser, origin), pageOf(browser, origin)])
    for (const tab of tabs) await tab.ask(['open', 'note', { endpoints: [address], storage: 'tabs' }])
    await seeEachOther(...tabs)
    await tabs[0].ask(['close'])
    await waitForReplies([tabs[1]], ['cursors'], '')
  })
  await relayClients(report, browser, origin, directory)
  site.close()
}

async function relayClients(report: Report, browser: Browser, origin: string, directory: string): Promise<void> {
  const [hub = '', metrics = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
  const flags = ['--listen', hub, '--allow-origin', origin, '--metrics-listen', metrics]
  const standing = spawn(process.execPath, [mainPath, 'mesh', 'run', 'shed', ...flags], { stdio: 'ignore' })
  atExit(() => void standing.kill('SIGKILL'))
  const device = startDevice()
  const address = await device.ask<string>(['mesh', { listen: '127.0.0.1:0', join: [hub], allowOrigin: [origin] }])

  await report.check('loudest runs in Node and in Chromium from one file', async () => {
    const page = await pageOf(browser, origin)
    await device.ask(['shout', 7])
    await page.ask(['mesh', { join: [address] }])
    await waitForReplies([page], ['loudest'], 7)
    await page.ask(['shout', 9])
    await waitForReplies([device], ['loudest'], 9)
  })
  await report.check('a page and a process share a document through "mesh run"', async () => {
    const page = await pageOf(browser, origin)
    await page.ask(['mesh', { join: [hub], label: 'guest' }])
    await page.ask(['open', 'note', { endpoints: [], storage: 'guest' }])
    await device.ask(['open', 'note', { endpoints: [], storage: join(directory, 'host') }])
    await seeEachOther(page, device)
    const { out, err } = await nitrostate(['mesh', 'members', 'shed', '--join', hub])
    expect(out.includes('guest') && out.includes(address), out + err)
    const counted = await (await fetch(`http://${metrics}/metrics`)).text()
    expect(/^nitrostate_mesh_\w+ [1-9]/m.test(counted), counted)
  })
  await report.check('a page of an unlisted origin is refused', async () => {
    const page = await pageOf(browser, origin.replace('127.0.0.1', 'localhost'))
    await page.ask(['mesh', { join: [hub] }])
    const said = await until('an answer', async () => {
      const answer = String(await page.ask(['joined', 500]))
      return !answer.includes('no answer yet') && answer
    })
    expect(said.includes('--allow-origin'), said)
  })
  await report.check('members end while pages are linked with them', async () => {
    standing.kill('SIGTERM')
    await until('"mesh run" to end with 0', () => standing.exitCode === 0)
    return closeAll([device])
  })
}
