/** Tests that the overview covers all that the user may see, and says what it could not check. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, fillIn, link, openAs, submitDialog } from './actions.ts'
import { appOn, createDeadLetters, createFailedJobs } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import { mailer } from './programs.ts'

const failing = (): Promise<never> => Promise.reject(new Error('fetch failed', { cause: new Error('no route') }))

export async function overview(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('the overview')
  await allNamespaces(report, fixture)
  await fewRights(report, fixture)
}

async function allNamespaces(report: Report, fixture: Fixture): Promise<void> {
  const site = await fixture.servers('overview')
  const { client, commands } = site
  const tab = await fixture.open(site)

  await report.check('what the page cannot read is a problem, until it can', async () => {
    // The member does not know the method that this proxy puts into the page's requests for the list of queues.
    let isBroken = true
    await tab.page.routeWebSocket(/v1\/link/, (socket) => {
      const server = socket.connectToServer()
      socket.onMessage((message) => {
        const bytes = Buffer.from(message)
        const at = isBroken ? bytes.indexOf('nitro queues') : -1
        if (at >= 0) bytes.write('lost', bytes.indexOf('list', at))
        server.send(bytes)
      })
    })
    await tab.page.reload()
    await tab.shows('Queues could not be checked')
    expect(!(await tab.text()).includes('All is well'), 'all is said to be well')
    isBroken = false
    await tab.shows(/^(?![^]*could not be checked)[^]*last checked/)
  })

  await report.check('dead letters of another namespace are named, and go once they are discarded', async () => {
    await using app = appOn(client, 'depot')
    await createDeadLetters(app, 'parcels', 3, 'no address')
    await tab.shows('The group billing of the stream depot/parcels has 3 dead letters')
    await link(tab, 'Open depot/parcels').click()
    await tab.shows(/Dead letters of billing[^]*no address/)
    await submitDialog(tab, button(tab.page, /^Discard/))
    await tab.go('#/overview')
    await tab.shows(/^(?![^]*depot\/parcels)[^]*last checked/)
  })

  await report.check('a job that keeps failing is named with its cause before its last attempt', async () => {
    await using app = appOn(client, 'depot')
    const queue = app.queue('invoices')
    queue.work(failing, { backoff: { initialMs: 100 } })
    await queue.add(1, { id: 'march' })
    await tab.shows(/depot\/invoices has a job that keeps failing[^]*Last failure: fetch failed: no route/)
    await link(tab, 'Open depot/invoices').click()
    await tab.shows(/march[^]*Failed attempts/)
    await queue.remove()
    await tab.go('#/overview')
  })

  await report.check('so is a group that keeps failing, until it has handled the event', async () => {
    await using app = appOn(client, 'depot')
    const stream = app.stream('returns')
    await stream.append(1, { key: 'ada' })
    let isBroken = true
    stream.consume('refunds', () => (isBroken ? failing() : undefined), { from: 'earliest' })
    await tab.shows('The group refunds of the stream depot/returns keeps failing')
    await link(tab, 'Open depot/returns').click()
    await tab.shows(/event 1 tried \d+ times/)
    await tab.audit('a failing group')
    isBroken = false
    await tab.go('#/overview')
    await tab.shows(/^(?![^]*keeps failing)[^]*last checked/)
  })

  await report.check('a service that crashes in another namespace is named, and leads to its log', async () => {
    const broken = join(commands.directory, 'broken')
    await commands.runner('m1')
    await commands.ok('service namespace add post')
    const run = ['run', commands.folder('mailer', mailer), '--kind', 'worker', '--namespace', 'post']
    await commands.ok([...run, '--env', `BROKEN=${broken}`])
    // Crashes of an instance that is older than the service's last change do not fail its release.
    await commands.ok('service update mailer --namespace post --instances each')
    writeFileSync(broken, '')
    await tab.shows('post/mailer is crashing')
    await link(tab, 'Log of post/mailer').click()
    await tab.shows('no mail server')
    await commands.ok([...run, '--env', `BROKEN=${broken}.not`])
    await commands.ok([...run, '--env', `BROKEN=${broken}`, '--no-wait'])
    await tab.go('#/overview')
    await tab.shows('Release 3 of post/mailer failed')
  })

  await report.check('its rollback acts in its own namespace, and failed jobs lead to their queue', async () => {
    await using app = appOn(client, 'depot')
    await createFailedJobs(app, 'labels', ['first'], 'no paper')
    await tab.shows('The queue depot/labels has 1 failed job')
    await tab.audit('problems of other namespaces', true)
    const dialog = await fillIn(tab, 'Back to release 2')
    await dialog.getByText('--namespace post').waitFor()
    await dialog.locator('[type=submit]').click()
    await tab.shows(/^(?![^]*post\/mailer)/)
    await link(tab, 'Open depot/labels').click()
    await tab.shows('no paper')
  })
}

async function fewRights(report: Report, fixture: Fixture): Promise<void> {
  const site = await fixture.closed()
  const { auth, trust } = site.client
  await auth.roleAdd('farmers')
  for (const name of ['barn', 'field'])
    await auth.roleGrantPermission('farmers', { key: `\0n${name}/`, rangeEnd: `\0n${name}0`, access: 'read' })
  await using field = appOn(site.client, 'field')
  await using forest = appOn(site.client, 'forest')
  await createFailedJobs(forest, 'felling', ['oak'], 'no saw')
  const tab = await openAs(fixture, site, (await trust.invite({ user: 'finn', role: 'farmers' })).invite, '')

  await report.check('a user of two namespaces is told of both, and of no other', async () => {
    await createFailedJobs(field, 'sowing', ['rye'], 'no seed')
    await tab.shows('The queue field/sowing has 1 failed job')
    expect(!/forest|could not be checked/.test(await tab.text()), await tab.text())
    await field.queue('sowing').remove()
    await tab.shows(/^(?![^]*failed job)/)
    expect(!(await tab.text()).includes('All is well'), 'all is said to be well beside a failed job that he cannot see')
    tab.expectQuiet()
  })
  await forest.queue('felling').remove()
}
