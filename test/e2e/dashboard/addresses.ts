/** Tests that the address of a page reopens it, and that an address of something that does not exist says so. */
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { expectText, hostileMarkup, link, openAs } from './actions.ts'
import { appOn, createFailedJobs } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

const hashOf = ({ page }: Tab): string => new URL(page.url()).hash

export async function addresses(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('addresses')
  const site = await fixture.closed()
  const { auth, trust } = site.client
  const open = async (user: string, role: string, hash: string): Promise<Tab> =>
    openAs(fixture, site, (await trust.invite({ user, role })).invite, hash)
  await using app = appOn(site.client, 'harbour')
  await createFailedJobs(app, 'cranes', ['first'], 'no power')
  await app.stream('ships').append('Aurora')
  await app.stream('tides').append('high')
  await app.records('berths').put('north', { depth: 12 })
  const tab = await open('alma', 'root', '#/queues')
  const other = await open('bert', 'root', '')
  const reopen = async (wanted: string | RegExp): Promise<void> => {
    await tab.shows(wanted)
    await other.page.goto('about:blank')
    await other.page.goto(tab.page.url())
    await other.shows(wanted)
  }

  await report.check('a queue, a stream and a record of another namespace reopen in another browser', async () => {
    await tab.page.getByLabel('Namespace').selectOption('harbour')
    await link(tab, 'cranes').click()
    await reopen('no power')
    await link(tab, 'Streams').click()
    await link(tab, 'ships').click()
    await reopen('Aurora')
    await link(tab, 'Data').click()
    await link(tab, 'Records').click()
    await link(tab, 'berths').click()
    await link(tab, 'north').click()
    await reopen(/Expires\s+never/)
  })

  await report.check('so does a filtered list, and Back returns to the namespace before', async () => {
    await link(tab, 'Streams').click()
    await tab.page.getByLabel('Names that begin with').pressSequentially('tid')
    await reopen(/tides[^]*1 stream in all/)
    await tab.page.getByLabel('Namespace').selectOption('default')
    await tab.shows('No stream has such a name')
    await tab.page.goBack()
    await tab.shows('tides')
  })

  await report.check('an address outlasts the login, and means the same to a user of other namespaces', async () => {
    await auth.roleAdd('pilots')
    await auth.roleGrantPermission('pilots', { key: '\0nharbour/', rangeEnd: '\0nharbour0', access: 'read' })
    await other.go('#/streams?stream=ships')
    await other.shows('The namespace default has no such stream')
    const pilot = await open('cleo', 'pilots', hashOf(other))
    await pilot.shows('None of your roles allows you to see the namespace default')
    await link(pilot, 'Open the namespace harbour').click()
    await pilot.shows('2 streams in all')
    pilot.expectQuiet()
  })

  const missing = {
    '#/streems': 'There is no such page',
    '#/streams?namespace=harbor': 'There is no namespace harbor',
    '#/streams/ships?namespace=harbour': 'There is no such page',
    '#/streams?namespace=harbour&stream=shups': 'The namespace harbour has no such stream',
    '#/data/lokcs': 'There is no such page',
    '#/streams?namespace=harbour&stream=ships&dead=nobody': 'The stream has no group nobody',
    '#/services?tab=hots': 'There is no such page',
    '#/services/tug?namespace=harbour': 'The namespace harbour has no service tug',
    '#/records?namespace=harbour&table=births': 'The namespace harbour has no such table',
    '#/records?namespace=harbour&table=berths&id=south': 'There is no such record',
    '#/records?namespace=harbour&table=no/name': 'The namespace harbour has no such table',
    '#/data/documents?key=harbour/none': 'There is no such document',
    '#/data?key=harbour/none': 'There is no such key',
    '#/access?user=nobody': /no user|UserNotFound/,
    '#/access/roles?role=nothing': /no role|RoleNotFound/,
  }
  for (const [hash, wanted] of Object.entries(missing)) {
    await report.check(`${hash} says that it does not exist`, async () => {
      await tab.go('#/overview')
      await tab.shows('Longest pause')
      await tab.go(hash)
      await tab.shows(wanted)
      expect((await tab.page.locator('h1').count()) === 1, 'the page has not one heading')
      tab.expectQuiet()
    })
  }

  await report.check('the name of a missing namespace stays text, and a namespace opens once it has data', async () => {
    await tab.go(`#/services?namespace=${encodeURIComponent(`${hostileMarkup}/€`)}`)
    await expectText(tab)
    await tab.go('#/streams?namespace=airport')
    await tab.shows('There is no namespace airport')
    await tab.audit('missing namespace')
    await site.client.streams.append('airport/planes', [{ value: 'one' }])
    await tab.shows('planes')
  })
  await app.queue('cranes').remove()
}
