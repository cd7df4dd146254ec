/**
 * Tests that a dashboard page reconnects when its gateway restarts, as happens during an upgrade or when authentication
 * is enabled.
 */
import { expect, freePorts, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Daemon } from '../run/daemon.ts'
import type { Fixture } from './fixture.ts'

export async function returning(report: Report, fixture: Fixture): Promise<void> {
  report.section('a gateway that comes back')
  const { commands } = await fixture.dev()
  const [services = 0, dashboard = 0] = await freePorts(2)
  const url = `http://127.0.0.1:${dashboard}`
  const start = async (): Promise<Daemon> => {
    const listen = `--listen 127.0.0.1:${services} --dashboard-listen 127.0.0.1:${dashboard}`
    const gateway = commands.start('returning', `gateway http ${listen} --exit-with-parent`.split(' '))
    await until(`${url} answers`, async () => (await fetch(`${url}/settings.json`)).ok, { timeoutMs: 60_000 })
    return gateway
  }
  let gateway = await start()
  const tab = await fixture.open({ url })
  await tab.shows('leader')

  await report.check('the page opens few WebSockets meanwhile, so that the browser lets it back in', async () => {
    let sockets = 0
    tab.page.on('websocket', () => void sockets++)
    await gateway.kill()
    await tab.shows('No member answers this page')
    await until('the page has tried often', () => tab.problems.length >= 40, { timeoutMs: 60_000 })
    // One for each of the page's four links, which may all be connecting before the first has failed.
    expect(sockets <= 4, `it opened ${sockets}`)
    gateway = await start()
    await tab.shows(/^(?=[^]*leader)(?![^]*(?:No member answers|does not answer|last heard))/)
    tab.expectQuiet(/ERR_CONNECTION|WebSocket/)
  })
  await gateway.stop()
}
