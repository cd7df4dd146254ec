/**
 * Tests that the dashboard offers only permitted actions: to a user who may only read `shop/`, and to all users of a
 * read-only dashboard.
 */
import { bytesOf, wantedKey } from '../../../src/platform/runner/codec.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, submitDialog, createSampleData, openAs } from './actions.ts'
import { gatewayOn } from './sites.ts'
import { appDataPlaces, createAppData } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

/** Buttons that change nothing in the cluster. */
const harmless = /^(?:Copy|Download|Find|Text|Bytes|JSON|Revision \d+|Older|Queue|Ask|Show more)\b/

/** Visits each route, and expects its text, no error, no button that writes, and nothing that matches `hidden`. */
async function visit(tab: Tab, places: Readonly<Record<string, string | RegExp>>, hidden?: RegExp): Promise<void> {
  const main = tab.page.locator('main')
  for (const [hash, wanted] of Object.entries(places)) {
    await tab.go(hash)
    await tab.shows(wanted)
    const offered = (await main.getByRole('button').allInnerTexts()).filter((name) => !harmless.test(name))
    const typed = await main.locator('textarea:not([readonly])').count()
    expect(offered.length === 0 && typed === 0, `${hash} offers ${offered.join(', ') || 'a text to type in'}`)
    const [text, errors] = [await tab.text(), await main.getByRole('alert').allInnerTexts()]
    expect(errors.length === 0 && hidden?.test(text) !== true, `${hash} shows:\n${text}`)
  }
  tab.expectQuiet()
}

export async function limited(report: Report, fixture: Fixture): Promise<void> {
  report.section('few rights')
  const site = await fixture.closed()
  const { auth, trust, store } = site.client
  await Promise.all([createSampleData(site, 'shop'), createSampleData(site, 'secret')])
  await Promise.all([
    auth.roleAdd('shoppers'),
    auth.roleAdd('secret-role'),
    auth.userAdd('secret-user', { noPassword: true }),
  ])
  await Promise.all([createAppData(site.client, 'shop'), createAppData(site.client, 'secret')])
  const stopped = bytesOf({ release: 1, instances: 1, running: false, single: false, on: {}, memoryMb: 0 })
  const service = wantedKey({ namespace: 'default', name: 'secret-service' })
  await store.put(service, stopped)
  const shop = { key: 'shop/', rangeEnd: 'shop0' }
  await auth.roleGrantPermission('shoppers', { ...shop, access: 'read' })
  const tab = await openAs(fixture, site, (await trust.invite({ user: 'sam', role: 'shoppers' })).invite, '#/data')

  await report.check(
    'who may read only shop/ sees that at once, on all pages nothing else, and no button that writes',
    () =>
      visit(
        tab,
        {
          '#/data': /Keys\s+Documents\s+Locks\s+Jobs\s+All keys[^]*the price of shop/,
          '#/data?prefix=': /shop\/\s+1 key\s+1 key in all/,
          '#/data?key=shop/price': 'nitrostate get shop/price',
          '#/data/documents?key=shop/plan': /Revision\s+shop\/plan[^]*nitrostate doc get/,
          '#/data/locks': /shop\/stock\s+lock\s+shop-worker/,
          '#/data/leases': 'none of your roles allows you to see it',
          '#/overview': /n1\s+leader/,
          '#/streams': 'no streams that you may see',
          '#/records': 'no tables that you may see',
          '#/services': 'none that you may see',
          '#/access': /The roles of sam\s+shoppers\s+read keys that begin with shop\//,
        },
        /secret/,
      ),
  )
  await report.check('the search finds her keys and documents by their first letter, and nothing else', async () => {
    await tab.page.keyboard.press('/')
    await tab.page.getByRole('dialog').getByRole('textbox').fill('s')
    await tab.shows(/shop\/price\s+key\s+shop\/plan\s+document/)
    expect(!(await tab.text()).includes('secret'), 'it finds more')
    await tab.page.getByRole('dialog').getByRole('link', { name: 'shop/plan' }).click()
    await tab.shows('nitrostate doc get shop/plan')
    tab.expectQuiet()
  })
  await store.delete(service)
  if (fixture.isShort) return

  await report.check('a link to what she may not read says so', async () => {
    await tab.audit('own roles')
    const places = {
      '#/data?key=secret/price': 'None of your roles allows you to read this key',
      '#/data/documents?key=secret/plan': 'None of your roles allows you to read this document',
      '#/streams?stream=secret-orders': 'None of your roles allows you to read this stream',
      '#/records?table=secret-users&id=ada': 'None of your roles allows you to read this table',
    }
    return visit(tab, places, /price of secret/)
  })

  await report.check('she sees the streams and tables that she is given, and retries once she may append', async () => {
    const [orders, users] = ['\0ndefault/streams/shop-orders', '\0ndefault/records/shop-users']
    for (const keys of [
      { key: orders },
      { key: `${orders}.dead.billing` },
      { key: `${users}/`, rangeEnd: `${users}0` },
    ])
      await auth.roleGrantPermission('shoppers', { ...keys, access: 'read' })
    await visit(tab, appDataPlaces('shop'), /secret/)
    await auth.roleGrantPermission('shoppers', { key: orders, access: 'readwrite' })
    await submitDialog(tab, button(tab.page.getByRole('table', { name: 'Groups' }), 'Retry'))
    await tab.shows(/billing\s+no access\s+2\s+event 3\s+0/)
  })

  await report.check(
    'a right to write brings its buttons without another login, and losing all empties the page',
    async () => {
      await tab.go('#/data')
      await auth.roleGrantPermission('shoppers', { ...shop, access: 'readwrite' })
      await submitDialog(tab, 'New key', { Key: 'shop/offer', Value: 'two for one' })
      expect((await store.get('shop/offer'))?.text() === 'two for one', 'it is not stored')
      await auth.userRevokeRole('sam', 'shoppers')
      return visit(tab, { '#/data': 'None of your roles allows you to read keys here' }, /two for one/)
    },
  )

  await report.check('a read-only dashboard shows all, and has no button that writes', async () => {
    const open = await fixture.dev()
    await createSampleData(open, 'fixed')
    await createAppData(open.client, 'fixed')
    await open.client.store.watch({ prefix: 'fixed/' }).opened
    await open.client.auth.roleAdd('fixed')
    await open.client.auth.roleGrantPermission('fixed', { access: 'read', key: 'fixed/price' })
    await open.client.trust.invite({ user: 'fixed', role: 'fixed' })
    return visit(await fixture.open(await gatewayOn(open.commands, ['--dashboard-read-only'])), {
      ...appDataPlaces('fixed'),
      '#/data?key=fixed/price': /1 key in all[^]*nitrostate get/,
      '#/data/documents?key=fixed/plan': 'nitrostate doc get',
      '#/data/locks': 'fixed-worker',
      '#/data/leases': /\d+ s of/,
      '#/data/watches': 'keeps up',
      '#/access?user=fixed': 'Has no password',
      '#/access/roles?role=fixed': /Close\s+May[^]*read the key/,
      '#/access/invites': /fixed\s+0 of 1/,
    })
  })
}
