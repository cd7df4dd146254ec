/** Tests that the dashboard shows times with seconds and a zone. */
import type { Report } from '../harness/index.ts'
import { appOn } from './app-data.ts'
import type { Fixture } from './fixture.ts'

/** Kathmandu has no summer time, and no other zone has its offset. */
const offsetMs = (5 * 60 + 45) * 60_000

export async function times(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('times')
  const site = await fixture.dev()
  await using app = appOn(site.client)
  await app.stream('chimes').append('noon')
  const { events } = await site.client.streams.read('default/chimes', { from: 1 })
  const local = new Date((events[0]?.atMs ?? 0) + offsetMs).toISOString()
  const exact = String.raw`${Number(local.slice(8, 10))} \w+ ${local.slice(0, 4)}, ${local.slice(11, 19)} UTC\+5:45`
  const tab = await fixture.open(site, '#/streams?stream=chimes&event=1')
  const browser = await tab.page.context().newCDPSession(tab.page)
  await browser.send('Emulation.setTimezoneOverride', { timezoneId: 'Asia/Kathmandu' })
  await tab.page.reload()

  await report.check("the time of an event has seconds and the offset of the reader's zone", async () => {
    await tab.shows(new RegExp(String.raw`Appended\s+${exact}`))
  })

  await report.check('relative times become exact on request, and stay so after a reload', async () => {
    await tab.shows(/^1\s+\d+ \w+ ago/m)
    await tab.page.getByLabel('Show exact times').check()
    const row = new RegExp(String.raw`^1\s+${exact}`, 'm')
    await tab.shows(row)
    await tab.page.reload()
    await tab.shows(row)
    await tab.audit('exact times', true)
  })
  await site.client.streams.remove('default/chimes')
}
