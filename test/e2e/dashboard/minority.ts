/** Tests the dashboard's pages of data and access while the cluster has no majority and cannot write. */
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { createSampleData } from './actions.ts'
import { appDataPlaces, createAppData } from './app-data.ts'
import type { Fixture } from './fixture.ts'

const places = {
  ...appDataPlaces('kept'),
  '#/data?key=kept/price': /1 key in all[^]*the price of kept[^]*Versions/,
  '#/data/locks': 'kept-worker',
  '#/data/leases': /\d+ s of/,
  '#/data/watches': /The watches of n2 are missing[^]*n1\s+keeps up/,
  '#/access/roles?role=kept': /Close\s+May[^]*read the key kept/,
  '#/access/invites': 'There are no invites.',
  '#/data/documents?key=kept/plan': /Revision\s+kept\/plan[^]*nitrostate doc get/,
}

export async function minority(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('data without a majority')
  const site = await fixture.servers('minority')
  const { cluster, client } = site
  await createSampleData(site, 'kept')
  await createAppData(client, 'kept')
  await (await cluster.only('n1')).store.watch({ prefix: 'watched/' }).opened
  await client.auth.roleAdd('kept')
  await client.auth.roleGrantPermission('kept', { access: 'read', key: 'kept' })
  await cluster.hashesAgree(cluster.running)
  const stopped = ['n2', 'n3']
  await Promise.all(stopped.map((name) => cluster.server(name).kill()))
  const tab = await fixture.open(site)

  await report.check(
    'every part of Data, Streams, Records and Access opens while two of three nodes are stopped',
    async () => {
      for (const [hash, wanted] of Object.entries(places)) {
        await tab.go(hash)
        await tab.shows(wanted)
      }
      tab.expectQuiet()
    },
  )

  await report.check('what is typed into a document meanwhile is called unsaved, and is saved afterwards', async () => {
    await tab.page.getByLabel('body').fill('kept on')
    await tab.shows('1 change not saved yet')
    for (const name of stopped) cluster.start(name)
    await cluster.whole(cluster.running)
    await tab.shows(/^saved/m, 60_000)
    const read = (): Promise<string> => site.commands.ok('doc get kept/plan body')
    expect((await until('it can be read', read)) === 'kept on', 'it has another text')
  })
}
