/** Tests the dashboard's Records page. */
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, expectText, fillIn, hostileMarkup, link, submitDialog } from './actions.ts'
import { appOn } from './app-data.ts'
import type { Fixture } from './fixture.ts'

export async function records(report: Report, fixture: Fixture): Promise<void> {
  report.section('records')
  const site = await fixture.dev()
  await using app = appOn(site.client)
  const people = app.records<Record<string, unknown>>('people', { indexes: ['email', 'age'] })
  const count = fixture.isShort ? 60 : 5000
  const ids = Array.from({ length: count }, (_, at) => `u${String(at).padStart(4, '0')}`)
  await Promise.all(ids.map((id, age) => people.put(id, { email: `${id}@example.org`, age })))
  const unusual = { note: hostileMarkup, cents: 12n, born: new Date(0), photo: new Uint8Array(400_000) }
  await people.put(hostileMarkup, unusual, { ttlMs: 3_600_000 })
  const tab = await fixture.open(site, '#/records')
  const { page } = tab
  const audit = async (name: string): Promise<void> => (fixture.isShort ? tab.expectQuiet() : tab.audit(name, true))

  await report.check('a record shows markup as text, and bigints, dates and bytes as what they are', async () => {
    await tab.shows(new RegExp(String.raw`people\s+email, age\s+${(count + 1).toLocaleString('en-US')}`))
    await audit('tables')
    await link(tab, 'people').click()
    await link(tab, hostileMarkup).click()
    await tab.shows(
      /Expires\s+\d[^]*"cents": 12n,\s+"born": 1970-01-01T00:00:00.000Z,\s+"photo": Bytes\(00[^]*Show more/,
    )
    await expectText(tab)
    await audit('record')
    await link(tab, 'Close').click()
  })

  await report.check('records come in pages, and are sorted and found by their indexes', async () => {
    await link(tab, 'Next page').click()
    await tab.shows(/Value\s+u0049/)
    await page.getByLabel('Sort by').selectOption('age')
    await tab.shows(/Value\s+<img/)
    await page.getByLabel('Descending').click()
    await tab.shows(new RegExp(String.raw`Value\s+${ids.at(-1)}`))
    await audit('records')
    await page.getByLabel('Find by').selectOption('email')
    await page.getByLabel('Equal to').pressSequentially('u0007@example.org')
    await tab.shows(/Value\s+u0007\s+\{.*\}\s*Show exact times$/)
  })
  if (fixture.isShort) return

  await report.check('a record is deleted, but not if it has changed since the dialog opened', async () => {
    await link(tab, 'u0007').click()
    const dialog = await fillIn(tab, 'Delete')
    await tab.shows((await people.put('u0007', { email: 'u0007@example.org' })).version)
    await button(dialog, 'Delete').click()
    await tab.shows('the record has changed meanwhile')
    await button(dialog, 'Cancel').click()
    await submitDialog(tab, 'Delete')
    await tab.shows('No record has "u0007@example.org" as its email.')
    expect((await people.get('u0007')) === undefined, 'it is still there')
    tab.expectQuiet()
  })
}
