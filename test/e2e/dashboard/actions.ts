/**
 * User actions that the tests of the dashboard's Data and Access pages share, such as filling in dialogs and logging
 * in.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Locator } from 'playwright-core'
import { expect, mainPath } from '../harness/index.ts'
import type { Site } from './sites.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

/** Text that would run a script if it were rendered as HTML. */
export const hostileMarkup = '<img src=x onerror=alert(1)>'

export const button = (within: Pick<Locator, 'getByRole'>, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true })

export const link = ({ page }: Tab, name: string): Locator => page.getByRole('link', { name, exact: true })

/** Opens a dialog by its button, and fills its fields by their labels. */
export async function fillIn(
  tab: Tab,
  opener: string | Locator,
  fields: Readonly<Record<string, string>> = {},
): Promise<Locator> {
  await (typeof opener === 'string' ? button(tab.page, opener) : opener).click()
  const dialog = tab.page.getByRole('dialog')
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(label, { exact: true })
    if (await field.evaluate((one: { readonly tagName: string }) => one.tagName === 'SELECT'))
      await field.selectOption({ label: value })
    else await field.fill(value)
  }
  return dialog
}

/** Like `fillIn`, then confirms and waits for the dialog to close. */
export async function submitDialog(
  tab: Tab,
  opener: string | Locator,
  fields?: Readonly<Record<string, string>>,
): Promise<void> {
  const dialog = await fillIn(tab, opener, fields)
  await dialog.locator('[type=submit]').click()
  const refusal = dialog.getByRole('alert')
  await Promise.race([dialog.waitFor({ state: 'hidden' }), refusal.waitFor().catch(() => undefined)])
  if (await refusal.isVisible()) expect(false, await refusal.innerText())
}

/** Runs the command line that is shown, in a shell. */
export async function paste({ commands }: Site, within: Locator): Promise<void> {
  const line = await within.locator('.command code').last().innerText()
  const script = `node=$0 main=$1; nitrostate() { "$node" "$main" "$@"; }\n${line}`
  await promisify(execFile)('bash', ['-c', script, process.execPath, mainPath], {
    env: commands.environment,
    cwd: commands.directory,
  })
}

export async function expectText(tab: Tab): Promise<void> {
  await tab.shows(hostileMarkup)
  expect((await tab.page.locator('main img, dialog img').count()) === 0, 'text has become an image')
  tab.expectQuiet()
}

/** Presses Tab until `target` has the focus, and then presses `key`. */
export async function tabTo({ page }: Tab, target: Locator, key = 'Enter'): Promise<void> {
  await target.waitFor()
  const focused = target.and(page.locator(':focus'))
  for (let presses = 0; (await focused.count()) === 0; presses++) {
    expect(presses < 40, `Tab does not reach ${String(target)}`)
    await page.keyboard.press('Tab')
  }
  await page.keyboard.press(key)
}

/** Opens a route of a dashboard with authentication enabled, and logs in with an invite. */
export async function openAs(fixture: Fixture, site: Site, invite: string, hash: string): Promise<Tab> {
  const tab = await fixture.open(site, hash)
  await button(tab.page, 'Invite').click()
  await tab.page.getByLabel('Invite', { exact: true }).fill(invite)
  await button(tab.page, 'Log in').click()
  await button(tab.page, 'Log out').waitFor()
  return tab
}

/** Creates a key, a document and a lock with this prefix. */
export async function createSampleData({ client: { store, sync } }: Site, prefix: string): Promise<void> {
  await store.put(`${prefix}/price`, `the price of ${prefix}`)
  await using doc = await store.doc(`${prefix}/plan`)
  await doc.change((changes) => changes.text('body').insert(0, prefix)).anchored()
  await sync.lock('stock', { namespace: prefix, label: `${prefix}-worker` })
}
