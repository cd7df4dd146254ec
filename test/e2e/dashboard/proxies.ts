/** Tests the dashboards of members and gateways behind nginx with TLS, and through a tunnel with another local port. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { openNode } from '../../../src/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, link, submitDialog } from './actions.ts'
import { startDashboard } from './embedded.ts'
import type { Fixture } from './fixture.ts'
import { nginxPath, startNginx, startTunnel } from './forwarders.ts'
import type { Forwarder } from './forwarders.ts'
import { logIn } from './logins.ts'
import { helloworld } from './programs.ts'
import { gatewayOn, startSecure } from './sites.ts'
import type { Site } from './sites.ts'
import type { Tab } from './tab.ts'

type Forward = (dashboardUrl: string) => Promise<Forwarder>

const password = 'a long password'
const run = promisify(execFile)

export async function proxies(report: Report, fixture: Fixture): Promise<void> {
  report.section('behind nginx and through a tunnel')
  const ways: Record<string, Forward> = { 'through a tunnel': startTunnel }
  if (nginxPath !== undefined) ways['behind nginx'] = (url) => startNginx(fixture.directory, url)
  else if (process.env['CI']) expect(false, 'nginx is not installed')
  else process.stdout.write('skipped: the dashboard behind nginx, which is not installed\n')

  const member = await startSecure(join(fixture.directory, 'proxied'))
  try {
    const { client, commands } = member
    await client.auth.userAdd('olga', { password })
    await client.auth.userGrantRole('olga', 'root')
    await commands.ok(['run', commands.folder('helloworld', helloworld)])
    const { invite } = await client.trust.invite({ service: 'nitro/gateway' })
    const gateway = await gatewayOn(commands, ['--invite', invite, '--identity', 'gateway.json'])
    for (const [way, forward] of Object.entries(ways)) {
      await operate(report, fixture, `a member ${way}`, member, forward)
      await operate(report, fixture, `a gateway ${way}`, gateway, forward)
      await besideNode(report, fixture, way, forward)
    }
    if (nginxPath !== undefined) await refusals(report, fixture, member)
  } finally {
    await fixture.endPart()
    await member.close()
  }
}

async function operate(report: Report, fixture: Fixture, name: string, site: Site, forward: Forward): Promise<void> {
  await using forwarder = await forward(site.url)
  const tab = await fixture.open(forwarder, '#/data')
  await report.check(`${name}: a password logs in, keys are live, and one is deleted`, async () => {
    await logIn(tab, 'Password', password, 'olga')
    await tab.shows('New key')
    await followAndDelete(tab, site.client.store)
  })
  await report.check(`${name}: a call is answered, and its command line works from here`, async () => {
    await tab.go('#/services/helloworld')
    await link(tab, 'Try').click()
    await tab.page.getByLabel('name', { exact: true }).fill('Olga')
    await button(tab.page, 'Call').click()
    await tab.shows('Hello Olga')
    const line = await tab.page.locator('.command code').last().innerText()
    expect(line.includes(forwarder.url), `only the dashboard's port is forwarded: ${line}`)
    const token = await tab.page.evaluate<string>('sessionStorage.token')
    const { stdout } = await run('bash', ['-c', `${line.replace('TOKEN', token)} --insecure --noproxy '*'`])
    expect(stdout.includes('Hello Olga'), stdout)
  })
  await report.check(`${name}: new lines of a log arrive`, async () => {
    await tab.go('#/services/helloworld')
    await link(tab, 'Log').click()
    await site.commands.ok(['call', 'helloworld', 'call', '--name', name])
    await tab.shows(`greeted ${name}`, 20_000)
  })
  await report.check(`${name}: after a logout, an invite logs in, also over a reload`, async () => {
    await button(tab.page, 'Log out').click()
    await tab.shows('You are logged out', 20_000)
    await logIn(tab, 'Invite', (await site.client.trust.invite({ user: 'olga' })).invite)
    await button(tab.page, 'Log out').waitFor()
    await tab.page.reload()
    await tab.go('#/')
    await tab.shows(/olga\s+Log out[^]*n1\s+leader/)
    tab.expectQuiet(/status of 401/)
  })
  await tab.close()
}

async function followAndDelete(tab: Tab, store: Site['client']['store']): Promise<void> {
  await store.put('teapot', 'full')
  await link(tab, 'teapot').click()
  await submitDialog(tab, 'Delete')
  await until('the key is deleted', async () => (await store.get('teapot')) === undefined)
}

async function besideNode(report: Report, fixture: Fixture, way: string, forward: Forward): Promise<void> {
  await report.check(`gateway dashboard ${way}: its link logs in, keys are live, and one is deleted`, async () => {
    const dataDir = join(fixture.directory, way.replaceAll(' ', '-'))
    await using node = await openNode({ dataDir, tls: 'on' })
    await node.ready()
    await using site = await startDashboard(dataDir)
    await using forwarder = await forward(site.url)
    const tab = await fixture.open(forwarder, site.hash)
    await tab.shows(/root\s+Log out/)
    await tab.go('#/data')
    await tab.shows('New key')
    await followAndDelete(tab, node.store)
    tab.expectQuiet()
    await tab.close()
  })
}

async function refusals(report: Report, fixture: Fixture, site: Site): Promise<void> {
  await report.check('nginx lets no page of another origin in', async () => {
    await using nginx = await startNginx(fixture.directory, site.url)
    const asking = ['--insecure', '--noproxy', '*', '--header', 'Origin: https://other.example']
    const { stdout } = await run('curl', [...asking, `${nginx.url}/settings.json`])
    expect(stdout.includes('refused by the rule Origin'), stdout)
  })
  for (const header of ['Upgrade', 'Origin']) {
    await report.check(`without the line for ${header}, the page names the proxy as a cause`, async () => {
      const without = (configuration: string): string => configuration.replace(new RegExp(`.*header ${header}.*`), '')
      await using nginx = await startNginx(fixture.directory, site.url, without)
      const tab = await fixture.open(nginx)
      await tab.shows('If there is a proxy', 15_000)
      await tab.close()
    })
  }
  await report.check('without authentication, nginx serves no data, and the page says why', async () => {
    const dataDir = join(fixture.directory, 'unguarded')
    await using _node = await openNode({ dataDir, listen: '127.0.0.1:0' })
    await using open = await startDashboard(dataDir)
    const fromAfar = (configuration: string): string => configuration.replace('$remote_addr', '192.0.2.1')
    await using nginx = await startNginx(fixture.directory, open.url, fromAfar)
    const tab = await fixture.open(nginx)
    await tab.shows('AuthNotEnabled', 15_000)
    await tab.close()
  })
}
