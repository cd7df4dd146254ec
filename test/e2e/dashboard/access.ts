/** Tests the dashboard's Access page, logged in as root on an encrypted cluster. */
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { submitDialog, button, expectText, fillIn, hostileMarkup, link, openAs, paste, tabTo } from './actions.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

async function ask(tab: Tab, user: string, wish: string, what: string): Promise<void> {
  const { page } = tab
  await page.getByLabel('User', { exact: true }).fill(user)
  await page.getByLabel('Wants to').selectOption(wish)
  await page.getByLabel(wish === 'call' ? 'Endpoint' : 'Key', { exact: true }).fill(what)
  await page.keyboard.press('Enter')
}

export async function access(report: Report, fixture: Fixture): Promise<void> {
  report.section('access')
  const site = await fixture.closed()
  const { auth, trust } = site.client
  const tab = await openAs(fixture, site, (await trust.invite({ user: 'chief', role: 'root' })).invite, '#/access')
  const { page } = tab
  const audit = async (name: string): Promise<void> => (fixture.isShort ? undefined : tab.audit(name))

  await report.check('a role is made by keyboard alone, gets permissions, and is given to a new user', async () => {
    await tabTo(tab, link(tab, 'Roles'))
    await tabTo(tab, button(page, 'New role'))
    await page.keyboard.type('accountant\n')
    await tab.shows('This role allows nothing.')
    await tabTo(tab, button(page, 'Add a permission'))
    await page.keyboard.press('Tab')
    await page.keyboard.type('books/\n')
    await tab.shows('read keys that begin with books/')
    await submitDialog(tab, 'Add a permission', { For: 'Calls of a service', Service: 'default/billing/refund' })
    await tab.shows('call the endpoint default/billing/refund')
    await audit('a role')
    await link(tab, 'Users').click()
    await submitDialog(tab, 'New user', { Name: 'ida' })
    await submitDialog(tab, 'Give a role', { Role: 'accountant' })
    await page.getByRole('group', { name: 'Role accountant' }).waitFor()
    await audit('a user')
    expect(await auth.allows('ida', 'read', '\0ndefault/calls/billing/refund'), 'she may not call')
  })

  await report.check('"may ida ...?" is answered as the cluster does, with the role that allows it', async () => {
    await link(tab, 'Close').click()
    await ask(tab, 'ida', 'call', 'billing/refund')
    await tab.shows('Yes. ida may call default/billing/refund, by the role accountant')
    await audit('a question')
    await ask(tab, 'ida', 'write', 'books/x')
    await tab.shows('No. None of the roles of ida may write books/x.')
    expect(!(await auth.allows('ida', 'write', 'books/x')), 'the cluster says yes')
    if (fixture.isShort) return
    await auth.roleGrantPermission('accountant', { access: 'write', key: 'books/x' })
    await tab.shows('Yes. ida may write books/x, by the role accountant, which may write the key books/x.')
    await ask(tab, 'nobody', 'read', 'a')
    await tab.shows('There is no user nobody.')
  })

  await report.check('<img onerror> as the name of a user and of a role stays text', async () => {
    await auth.roleAdd(hostileMarkup)
    await auth.roleGrantPermission(hostileMarkup, { access: 'read', key: hostileMarkup })
    await auth.userAdd(hostileMarkup, { noPassword: true })
    await auth.userGrantRole(hostileMarkup, hostileMarkup)
    await link(tab, hostileMarkup).click()
    await tab.shows(`read the key ${hostileMarkup}`)
    await expectText(tab)
  })
  if (!fixture.isShort) await more(report, site, fixture, tab)
}

async function more(report: Report, site: Site, fixture: Fixture, tab: Tab): Promise<void> {
  const { auth, trust } = site.client
  const { page } = tab

  await report.check('search leads to a role; the command lines that are shown grant and revoke', async () => {
    await page.keyboard.press('/')
    await page.keyboard.type('accountant')
    await page
      .getByRole('dialog')
      .getByRole('link', { name: /accountant/ })
      .click()
    await paste(site, await fillIn(tab, 'Add a permission', { Prefix: "-it's $HOME/", Access: 'Read and write' }))
    await page.keyboard.press('Escape')
    expect(await auth.allows('ida', 'write', "-it's $HOME/a"), 'it was not granted')
    await paste(site, await fillIn(tab, button(page.getByRole('row', { name: /^read and write/ }), 'Revoke')))
    await page.keyboard.press('Escape')
    expect(!(await auth.allows('ida', 'write', "-it's $HOME/a")), 'it was not revoked')
  })

  await report.check('a permission, a role and a user are taken away', async () => {
    await submitDialog(tab, button(page.getByRole('row', { name: /^call the endpoint/ }), 'Revoke'))
    const left = (await auth.roleGet('accountant')).permissions.map(({ key }) => Buffer.from(key).toString())
    expect(left.join() === 'books/,books/x', left.join())
    await tab.go('#/access?user=ida')
    await submitDialog(tab, 'Take away')
    await tab.shows('Without a role')
    await submitDialog(tab, 'Delete')
    await tab.go('#/access/roles?role=accountant')
    await submitDialog(tab, 'Delete')
    expect(
      ![...(await auth.userList()), ...(await auth.roleList())].some((name) => /^(?:ida|accountant)$/.test(name)),
      'one is left',
    )
  })

  await report.check('an invite that the page makes lets its user in; another is revoked', async () => {
    await tab.go('#/access/invites')
    await submitDialog(tab, 'New invite', { User: 'joan', 'Single use, expires after': 'One day' })
    const line = await page.getByRole('status').locator('code').innerText()
    await tab.audit('an invite')
    await (await openAs(fixture, site, line, '#/access')).shows('The roles of joan')
    await tab.shows(/joan\s+1 of 1\s+used up/)
    await submitDialog(tab, 'New invite', { For: 'A service', Service: 'default/ledger' })
    await tab.shows('NITROSTATE_INVITE=nsi1')
    await submitDialog(tab, button(page.getByRole('row', { name: /default\/ledger/ }), 'Revoke'))
    expect((await trust.invites()).at(-1)?.state === 'revoked', 'it still counts')
  })

  await report.check('root sees the watches of an encrypted cluster, with their users', async () => {
    await tab.go('#/data/watches')
    await tab.page.getByLabel('Show internal watches').check()
    await tab.shows(/dashboard, 127\.0\.0\.1\s+chief\s+n1/)
    tab.expectQuiet()
  })
}
