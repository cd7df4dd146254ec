/** Tests that open pages follow a change of their user's roles, without a reload. */
import { join } from 'node:path'
import { allowCalls } from '../../../src/platform/service/codec.ts'
import { until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, createSampleData, link, openAs } from './actions.ts'
import { appDataPlaces, createAppData } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import { helloworld } from './programs.ts'
import { startSecure } from './sites.ts'
import type { Site } from './sites.ts'
import type { Tab } from './tab.ts'

const followMs = 20_000

/** Routes, each with a text that only a privileged user sees there. */
const places: Readonly<Record<string, RegExp>> = {
  ...appDataPlaces('roles'),
  '#/data?key=roles/price': /the price of roles/,
  '#/data/locks': /roles-worker/,
  '#/access/roles': /greeters/,
  '#/services?tab=hosts': /1 host/,
}

async function hides(tab: Tab, text: RegExp): Promise<void> {
  await until(`the page no longer shows ${text}`, async () => !text.test(await tab.text()), { timeoutMs: followMs })
}

export async function roles(report: Report, fixture: Fixture): Promise<void> {
  report.section('changes of roles')
  const site = await startSecure(join(fixture.directory, 'roles'))
  try {
    await changeRoles(report, fixture, site)
  } finally {
    await fixture.endPart()
    await site.close()
  }
}

async function changeRoles(report: Report, fixture: Fixture, site: Site): Promise<void> {
  const { client, commands } = site
  const { auth } = client
  await commands.ok(['run', commands.folder('helloworld', helloworld)])
  await auth.roleAdd('greeters')
  await allowCalls(auth, 'greeters', 'default/helloworld/call')
  const tab = await openAs(fixture, site, (await client.trust.invite({ user: 'rosa' })).invite, '#/services/helloworld')
  const endpoints = async (): Promise<string> =>
    (await tab.page.getByLabel('Endpoint').locator('option').allInnerTexts()).join()

  await report.check('a user without roles who becomes root can try the service that is open', async () => {
    await tab.shows('no service helloworld that you may see')
    await auth.userGrantRole('rosa', 'root')
    await link(tab, 'Try').click({ timeout: followMs })
    await until('all endpoints are offered', async () => (await endpoints()) === 'call,forget', { timeoutMs: followMs })
  })

  await report.check('with a smaller role she is offered only what that allows', async () => {
    await auth.userGrantRole('rosa', 'greeters')
    await auth.userRevokeRole('rosa', 'root')
    await until('one endpoint is offered', async () => (await endpoints()) === 'call', { timeoutMs: followMs })
    await button(tab.page, 'Restart').waitFor({ state: 'hidden' })
    await auth.userRevokeRole('rosa', 'greeters')
    await tab.shows('no service helloworld that you may see', followMs)
  })
  if (fixture.isShort) return

  await createAppData(client, 'roles')
  await createSampleData(site, 'roles')
  for (const [hash, text] of Object.entries(places)) {
    await report.check(`${hash} shows its data when she becomes root, and hides it afterwards`, async () => {
      await tab.go(hash)
      await auth.userGrantRole('rosa', 'root')
      await tab.shows(text, followMs)
      await auth.userRevokeRole('rosa', 'root')
      await hides(tab, text)
    })
  }
}
