/** Tests that logging out ends the login on the server, and that the page says when it could not. */
import { join } from 'node:path'
import { startIssuer } from '../../support/issuer.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, openAs } from './actions.ts'
import type { Fixture } from './fixture.ts'
import { logIn } from './logins.ts'
import { startSecure } from './sites.ts'
import type { Site } from './sites.ts'
import type { Tab } from './tab.ts'

const password = 'a long password'
const isOut = 'You are logged out'
const stillValid = 'but the login is still valid'
const noticeMs = 20_000

const tokenOf = ({ page }: Tab): Promise<string> =>
  page.evaluate('sessionStorage.token ?? sessionStorage["device-token"]')
const statusFor = async (url: string, token: string): Promise<number> =>
  (await fetch(`${url}/v1/endpoints?name=missing`, { headers: { authorization: `Bearer ${token}` } })).status

async function loggedIn(
  fixture: Fixture,
  site: Site,
  ...login: [Parameters<typeof logIn>[1], string, string?]
): Promise<Tab> {
  const tab = await fixture.open(site)
  await logIn(tab, ...login)
  await button(tab.page, 'Log out').waitFor()
  return tab
}

/** A browser copies `sessionStorage` into a duplicated tab. */
async function duplicate(fixture: Fixture, site: Site, tab: Tab): Promise<Tab> {
  const copy = await fixture.open(site)
  await button(copy.page, 'Log in').waitFor()
  await copy.page.evaluate(`sessionStorage.token = ${JSON.stringify(await tokenOf(tab))}`)
  await copy.page.reload()
  await button(copy.page, 'Log out').waitFor()
  return copy
}

export async function logout(report: Report, fixture: Fixture): Promise<void> {
  report.section('logging out')
  const site = await fixture.closed()
  const { auth, trust } = site.client
  await auth.userAdd('leah', { password })
  await auth.userGrantRole('leah', 'root')

  await report.check('a logout ends the duplicated tab and its token, and leaves another login alone', async () => {
    const other = await loggedIn(fixture, site, 'Password', password, 'leah')
    const first = await loggedIn(fixture, site, 'Password', password, 'leah')
    const second = await duplicate(fixture, site, first)
    const [token, otherToken] = [await tokenOf(first), await tokenOf(other)]
    await button(first.page, 'Log out').click()
    await second.shows('Your login has ended', noticeMs)
    await first.shows(isOut)
    await first.audit('logged out')
    await until('the gateway refuses the token', async () => (await statusFor(site.url, token)) === 401)
    await site.client.store.put('after-logout', '1')
    await other.go('#/data?key=after-logout')
    await other.shows(/leah\s+Log out[^]*after-logout[^]*Versions/)
    expect((await tokenOf(other)) === otherToken, 'the other login had to show its password again')
  })

  await report.check('the tab that knows the password does not log in again when its duplicate logs out', async () => {
    const first = await loggedIn(fixture, site, 'Password', password, 'leah')
    const second = await duplicate(fixture, site, first)
    await button(second.page, 'Log out').click()
    await first.shows('Your login has ended', noticeMs)
  })

  await report.check('a browser that came by an invite is no device of its user afterwards', async () => {
    const tab = await openAs(fixture, site, (await trust.invite({ user: 'leah' })).invite, '')
    const copy = await duplicate(fixture, site, tab)
    await button(tab.page, 'Log out').click()
    await copy.shows('Your login has ended', noticeMs)
    expect((await trust.devices('leah')).length === 0, 'the device is still listed')
  })
  await fixture.endPart()
  await site.client.store.delete('after-logout')
  if (fixture.isShort) return
  await beforeTheFlag(report, fixture)
  await withoutMajority(report, fixture)
}

async function beforeTheFlag(report: Report, fixture: Fixture): Promise<void> {
  await using issuer = await startIssuer()
  const flags = `--flags-up-to 26 --oidc-issuer ${issuer.url} --oidc-audience nitro`
  const site = await startSecure(join(fixture.directory, 'upgrading'), flags)
  await site.client.auth.userAdd('leah', { password })
  await report.check("the page says that it cannot end a provider's token", async () => {
    const tab = await loggedIn(fixture, site, 'Token', await issuer.token('leah'))
    await button(tab.page, 'Log out').click()
    await tab.shows(new RegExp(`${stillValid}[^]*OIDC provider`), noticeMs)
    expect((await button(tab.page, 'Try again').count()) === 0, 'another attempt is offered')
  })
  await report.check('the page says that the upgrade must be finished first', async () => {
    const tab = await loggedIn(fixture, site, 'Password', password, 'leah')
    await button(tab.page, 'Log out').click()
    await tab.shows(new RegExp(`${stillValid}[^]*finish-upgrade`), noticeMs)
    await tab.audit('logout before the flag', true)
  })
  await fixture.endPart()
  await site.close()
}

async function withoutMajority(report: Report, fixture: Fixture): Promise<void> {
  await report.check('without a majority the page says so, and a read-only one ends the login later', async () => {
    const site = await fixture.servers('logout', ['--dashboard-read-only'])
    const { cluster, client } = site
    await client.auth.userAdd('root', { password })
    await client.auth.userGrantRole('root', 'root')
    await client.auth.enable()
    const first = await loggedIn(fixture, site, 'Password', password, 'root')
    const second = await duplicate(fixture, site, first)
    const stopped = ['n2', 'n3']
    await Promise.all(stopped.map((name) => cluster.server(name).kill()))
    await button(first.page, 'Log out').click()
    await first.shows(/may still be valid[^]*majority/, noticeMs)
    expect((await tokenOf(first)) === undefined, 'the token is kept')
    await first.faults('logout without a majority', true)
    for (const name of stopped) cluster.start(name)
    await until('the login has ended', async () => {
      if (await button(first.page, 'Try again').isVisible()) await button(first.page, 'Try again').click()
      return (await first.text()).includes(isOut)
    })
    await second.shows('Your login has ended')
  })
}
