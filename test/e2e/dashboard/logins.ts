/** Tests logging in to and out of the dashboard when authentication is enabled. */
import { join } from 'node:path'
import { allowCalls } from '../../../src/platform/service/codec.ts'
import { startIssuer } from '../../support/issuer.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { helloworld } from './programs.ts'
import { startSecure } from './sites.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

export async function logIn(
  { page }: Tab,
  way: 'Password' | 'Invite' | 'Token',
  secret: string,
  user?: string,
): Promise<void> {
  await page.getByRole('button', { name: way }).click()
  if (user !== undefined) await page.getByLabel('User').fill(user)
  await page.getByLabel(way, { exact: true }).fill(secret)
  await page.getByRole('button', { name: 'Log in' }).click()
}

const isIn = (tab: Tab, user: string): Promise<number> => tab.shows(new RegExp(`${user}\\s+Log out`))
const stored = ({ page }: Tab): Promise<string> =>
  page.evaluate('JSON.stringify([sessionStorage, localStorage, document.cookie])')
const nothing = '[{},{},""]'

export async function logins(report: Report, fixture: Fixture): Promise<void> {
  report.section('logins')
  const site = await fixture.closed()
  const { auth, trust } = site.client
  await auth.userAdd('grace', { password: 'a first password' })
  const tab = await fixture.open(site, '#/services')
  const { page } = tab

  await report.check('a wrong password is told, and the right one leads to the page that was asked for', async () => {
    await logIn(tab, 'Password', 'a wrong one', 'grace')
    await tab.shows('AuthFailed')
    await tab.audit('login', !fixture.isShort)
    await logIn(tab, 'Password', 'a first password', 'grace')
    await tab.shows(/grace\s+Log out[^]*none that you may see/)
  })

  await report.check('the tab keeps a token and no password, and stays logged in over a reload', async () => {
    const kept = await stored(tab)
    expect(/^\[{"token":"[\w.-]+"},{},""\]$/.test(kept), kept)
    await page.reload()
    await isIn(tab, 'grace')
  })
  if (!fixture.isShort) await rights(report, site, tab)

  await report.check('a login that has ended is told, and forgotten', async () => {
    await auth.userChangePassword('grace', 'a second password')
    await tab.shows('Your login has ended')
    expect((await stored(tab)) === nothing, 'something is kept')
    tab.expectQuiet(/status of 401/)
  })

  await report.check(
    'an invite lets the browser in, also in another tab; logging out ends both, and leaves no key',
    async () => {
      const { invite } = await trust.invite({ user: 'linus', role: 'root' })
      await logIn(tab, 'Invite', `nitrostate login ${invite}`)
      await isIn(tab, 'linus')
      const other = await page.context().newPage()
      await other.goto(site.url)
      await other.getByRole('button', { name: 'Log out' }).click()
      await page.getByRole('heading', { name: 'Log in' }).waitFor()
      await other.close()
      expect((await stored(tab)) === nothing, 'something is kept')
      expect((await page.evaluate('indexedDB.databases().then((all) => all.length)')) === 0, 'the key is kept')
      await logIn(tab, 'Invite', invite)
      await tab.shows('InviteInvalid')
      tab.expectQuiet()
    },
  )
  if (!fixture.isShort) await checkOidc(report, fixture)
}

async function rights(report: Report, { client: { auth }, commands, url, servicesUrl }: Site, tab: Tab): Promise<void> {
  const { page } = tab
  const offered = async (): Promise<string> =>
    (await page.locator('main').locator('button, .tabs a, option').allInnerTexts()).join()
  await commands.ok(['run', commands.folder('helloworld', helloworld)])
  await report.check('who is given the right to call one endpoint gets its form, and nothing else', async () => {
    await auth.roleAdd('callers')
    await allowCalls(auth, 'callers', 'default/helloworld/call')
    await auth.userGrantRole('grace', 'callers')
    await page.getByRole('link', { name: 'helloworld' }).click()
    await page.getByRole('link', { name: 'Try' }).click()
    await page.getByLabel('name', { exact: true }).fill('Grace')
    await page.getByRole('button', { name: 'Call' }).click()
    await tab.shows(/Hello Grace[^]*Bearer TOKEN/)
    const all = await offered()
    expect(all === 'Instances,Try,call,Call,Edit as JSON,JSON,Text,Bytes,Copy value,Download,Copy', all)
    await tab.audit('a caller', true)
  })
  await report.check(
    'the gateway tells her of its requests, and tells nobody without a login of them or of endpoints',
    async () => {
      const headers = { authorization: `Bearer ${await page.evaluate<string>('sessionStorage.token')}` }
      await (await fetch(`${servicesUrl}/helloworld/call?name=A`, { headers })).text()
      const isTold = async (asking: RequestInit): Promise<boolean> =>
        (await (await fetch(`${url}/v1/traffic`, asking)).text()).includes('helloworld')
      await until('she is told', () => isTold({ headers }))
      const { status } = await fetch(`${url}/v1/endpoints?name=helloworld`)
      expect(!(await isTold({})) && status === 401, `a stranger is told; endpoints answer ${status}`)
    },
  )
  await report.check('as a developer she gets the log and the actions, without another login', async () => {
    await commands.ok('service namespace add default')
    await auth.userGrantRole('grace', 'default/developer')
    await page.getByRole('link', { name: 'Log' }).click()
    await tab.shows('greeted Grace')
    await page.getByRole('button', { name: 'Restart' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Restart' }).click()
    await page.getByRole('link', { name: 'Releases' }).click()
    await tab.shows(/2 wanted\s+\d+ s ago by grace/)
    await tab.go('#/services?tab=hosts')
    await tab.shows('1 host')
    expect((await offered()) === 'Services,Hosts', 'she is offered to drain a host')
    tab.expectQuiet()
  })
}

async function checkOidc(report: Report, fixture: Fixture): Promise<void> {
  await using issuer = await startIssuer()
  const site = await startSecure(
    join(fixture.directory, 'company'),
    `--oidc-issuer ${issuer.url} --oidc-audience nitro`,
  )
  await report.check(
    "a token of the company's login service counts until it ends, and a stranger's does not",
    async () => {
      await site.client.auth.userAdd('ada', { noPassword: true })
      const tab = await fixture.open(site)
      await logIn(tab, 'Token', await issuer.token('ada', { by: 'a stranger' }))
      await tab.shows('InvalidAuthToken')
      await logIn(tab, 'Token', `Bearer ${await issuer.token('ada', { endsIn: 8 })}`)
      await isIn(tab, 'ada')
      await tab.shows('Your login has ended', 60_000)
      tab.expectQuiet(/status of 401/)
      await tab.audit('an ended login', true)
    },
  )
  await fixture.endPart()
  await site.close()
}
