/** Tests browsing and editing keys on the dashboard's Data page. */
import { readFileSync } from 'node:fs'
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { submitDialog, button, expectText, fillIn, hostileMarkup, link, paste, tabTo } from './actions.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

export async function keys(report: Report, fixture: Fixture): Promise<void> {
  report.section('keys')
  const site = await fixture.dev()
  const tab = await fixture.open(site, '#/data?prefix=config/')
  await tab.shows('There are no keys here.')
  await changes(report, site, tab, fixture.isShort)
  await odd(report, site, tab, fixture.isShort)
  if (!fixture.isShort) await more(report, site, tab)
}

const stored = async ({ client }: Site, key: string | Uint8Array): Promise<string | undefined> =>
  (await client.store.get(key))?.text()

async function changes(report: Report, site: Site, tab: Tab, isShort: boolean): Promise<void> {
  const { page } = tab
  const { store, leases } = site.client
  const value = page.getByRole('textbox', { name: 'Value' })

  await report.check('a key that the command line puts appears', async () => {
    await using watch = store.watch({ key: 'config/mode' })
    await watch.opened
    const put = site.commands.ok('put config/mode blue')
    await watch.next()
    const tookMs = await tab.shows(/mode\s+blue/)
    await put
    return recordFigure(reactions.shownKey, tookMs)
  })

  await report.check('an edit by keyboard alone arrives at a watch, and the key keeps its lease', async () => {
    const lease = await leases.grant({ ttlMs: 3_600_000 })
    const { revision } = await store.put('config/mode', 'blue', { lease: lease.id })
    await using watch = store.watch({ key: 'config/mode' })
    await watch.opened
    await tabTo(tab, link(tab, 'mode'))
    await tab.shows(`Lease ${lease.id}`)
    await tabTo(tab, button(page, 'Edit'))
    await page.keyboard.press('Control+a')
    await page.keyboard.type('green')
    await tabTo(tab, button(page, `Save if still revision ${revision}`))
    const seen = (await watch.next()).value.events[0].entry
    expect(seen.text() === 'green' && seen.lease === lease.id, `the watch got ${seen.text()} on lease ${seen.lease}`)
    await tab.shows(`Revision ${seen.modRevision}`)
  })

  await report.check("somebody else's change in between is shown, and replaced only on request", async () => {
    await button(page, 'Edit').click()
    await value.fill('mine')
    const { revision } = await store.put('config/mode', 'theirs')
    await tab.shows(`Somebody else has changed this key, at revision ${revision}`)
    await tab.shows(/− green\s+\+ theirs/)
    if (!isShort) await tab.audit('a change in between')
    // Submit as if the page had not received the change yet.
    await page.evaluate("document.querySelector('.detail form').requestSubmit()")
    await button(page, `Go on, to replace revision ${revision}`).waitFor()
    expect((await stored(site, 'config/mode')) === 'theirs', 'their change was overwritten')
    expect((await value.inputValue()) === 'mine', 'what was typed is lost')
    await button(page, `Go on, to replace revision ${revision}`).click()
    await button(page, `Save if still revision ${revision}`).click()
    await until('it is saved', async () => (await stored(site, 'config/mode')) === 'mine')
  })

  if (isShort) return
  await report.check('a key that changes while its deletion is confirmed stays', async () => {
    await tab.shows(/mode\s+mine/)
    const dialog = await fillIn(tab, 'Delete')
    await store.put('config/mode', 'newer')
    await tab.shows(/mode\s+newer/)
    await button(dialog, 'Delete').click()
    await tab.shows('so it was not deleted')
    await page.keyboard.press('Escape')
    expect((await stored(site, 'config/mode')) === 'newer', 'it is gone')
    await submitDialog(tab, 'Delete')
    await tab.shows('This key was deleted.')
  })
}

async function odd(report: Report, site: Site, tab: Tab, isShort: boolean): Promise<void> {
  const { page } = tab
  const { store } = site.client

  await report.check('<img onerror> as folder, key and value stays text', async () => {
    const key = `odd/${hostileMarkup}/${hostileMarkup}`
    await submitDialog(tab, 'New key', { Key: key, Value: hostileMarkup })
    await page.getByRole('region', { name: 'Value' }).getByText(hostileMarkup).waitFor()
    await button(page, /^Revision/).click()
    await tab.shows(`+ ${hostileMarkup}`)
    await expectText(tab)
    expect((await stored(site, key)) === hostileMarkup, 'something else was stored')
  })

  if (isShort) return
  await report.check('the command line that is shown does the same, whatever key and value hold', async () => {
    const [key, value] = [`-odd/it's $(touch ran) "é"`, "two\nlines! `ran` \\n 100% '"]
    const dialog = await fillIn(tab, 'New key', { Key: '' })
    await dialog.locator('.command').waitFor({ state: 'detached' })
    await dialog.getByLabel('Key', { exact: true }).fill(key)
    await dialog.getByLabel('Value', { exact: true }).fill(value)
    await paste(site, dialog)
    expect((await stored(site, key)) === value, `it has stored ${await stored(site, key)}`)
    await button(dialog, 'Create').click()
    await tab.shows('already; open it to change it')
    await tab.audit('a new key')
    await page.keyboard.press('Escape')
  })

  await report.check('a key that is no UTF-8, with a binary value, is shown and changed', async () => {
    const key = Buffer.from('odd/\xff\0\xc3\xa9', 'latin1')
    await store.put(key, Uint8Array.of(0, 1, 254, 65))
    await tab.go('#/data?prefix=odd/')
    await link(tab, String.raw`\xff\x00é`).click()
    await tab.shows(/00 01 fe 41\s+\.\.\.A/)
    await button(page, 'Edit').click()
    await page.getByRole('textbox', { name: 'Value' }).fill('00 01 fe 42')
    await button(page, /^Save/).click()
    await tab.shows('00 01 fe 42')
    expect((await store.get(key))?.value.join() === '0,1,254,66', 'other bytes were stored')
  })
}

async function more(report: Report, site: Site, tab: Tab): Promise<void> {
  const { page } = tab
  const { store } = site.client

  await report.check('versions show what changed, also older ones, and a value can be brought back', async () => {
    const settings = (n: number): string => `{"id":12345678901234567890,"limits":{"calls":${n}},"regions":["eu","us"]}`
    const revisions: number[] = []
    for (let n = 0; n < 15; n++) revisions.push((await store.put('config/shop', settings(n))).revision)
    await Promise.all(['flags/search', 'flags/cart', 'motd'].map((name) => store.put(`config/${name}`, 'on')))
    await tab.go('#/data?key=config/shop')
    await tab.shows('"id": 12345678901234567890')
    await tab.audit('a key', true)
    await button(page, 'Older').click()
    await button(page, new RegExp(`^Revision ${revisions[2]}\\b`)).click()
    await tab.shows(/−\s+"calls": 1\s+\+\s+"calls": 2/)
    await tab.audit('a version')
    await button(page, 'Bring this value back').click()
    await button(page, /^Save/).click()
    await until('it is back', async () => (await stored(site, 'config/shop')) === settings(2))
  })

  await report.check('a value of 1 MiB is shown in part, and goes out and in as a file byte for byte', async () => {
    const large = Buffer.from(Uint8Array.from({ length: 1 << 20 }, (_, at) => (at * 7919) % 251))
    await store.put('large/a', large)
    await tab.go('#/data?key=large/a')
    await tab.shows('The first 1 KiB of 1 MiB')
    const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()])
    expect(large.equals(readFileSync(await download.path())), 'the file differs')
    const dialog = await fillIn(tab, 'New key', { Key: 'large/b' })
    await dialog.getByLabel('From a file').setInputFiles(await download.path())
    await tab.shows('Two hexadecimal digits')
    await button(dialog, 'Create').click()
    await until('it is stored', async () => large.equals((await store.get('large/b'))?.value ?? Buffer.of()))
  })

  await report.check('typing narrows the list and leads into folders; a folder is deleted with its keys', async () => {
    await tab.go('#/data')
    await page.getByRole('searchbox', { name: 'Names that begin with' }).pressSequentially('config/fl')
    await tab.shows(/flags\/\s+2 keys\s+2 keys in all/)
    await link(tab, 'flags/').click()
    await tab.shows('cart')
    const dialog = await fillIn(tab, 'Delete all')
    await store.deleteRange({ prefix: 'config/flags/' })
    await tab.shows('There are no keys here.')
    await store.put('config/flags/cart', 'on')
    await tab.shows('1 key in all')
    expect(!(await dialog.isVisible()), 'a dialog has come back by itself')
    await submitDialog(tab, 'Delete all')
    await tab.shows('There are no keys here.')
    const { entries } = await store.range({ prefix: 'config/' })
    expect(entries.map((one) => one.keyText()).join() === 'config/motd,config/shop', 'other keys were deleted')
    tab.expectQuiet()
  })
}
