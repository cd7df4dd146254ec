/** Tests that the dashboard shows the data of jobs, events, records, keys and answers as it is, and copies all of it. */
import { readFile } from 'node:fs/promises'
import { service } from '../../../src/platform/service/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, link } from './actions.ts'
import { appOn } from './app-data.ts'
import type { Fixture } from './fixture.ts'
import type { Tab } from './tab.ts'

const small = { isPaid: false, items: [], extra: {}, note: '', none: null, zip: '00014', name: ' two  spaces ' }
const odd = { ...small, id: 2n ** 53n + 1n, float: 2 ** 60, zero: -0 }
const oddText = JSON.stringify(small, undefined, 2).replace(
  '\n}',
  ',\n  "id": 9007199254740993n,\n  "float": 1152921504606846976,\n  "zero": -0\n}',
)
/** Much longer than what a page shows at first. */
const large = { ...small, text: 'ä'.repeat(250_000), last: true }
const largeText = JSON.stringify(large, undefined, 2)

async function expectShown({ page }: Tab, wanted: string): Promise<void> {
  let shown = ''
  const look = async (): Promise<boolean> => (shown = await page.locator('main pre').last().innerText()) === wanted
  await until('the value is shown as it is', look, { timeoutMs: 20_000, why: () => shown.slice(0, 500) })
}

async function expectWhole(tab: Tab, wanted: string): Promise<void> {
  const { page } = tab
  await button(page, 'Show more').waitFor()
  await button(page, 'Copy value').click()
  await button(page, 'Copied').waitFor()
  const copied = await page.evaluate<string>('navigator.clipboard.readText()')
  expect(copied === wanted, `${copied.length} of ${wanted.length} characters were copied: ${copied.slice(0, 200)}`)
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()])
  expect((await readFile(await download.path(), 'utf8')) === wanted, 'the file has another content')
}

export async function exactData(report: Report, fixture: Fixture): Promise<void> {
  if (fixture.isShort) return
  report.section('data as it is')
  const site = await fixture.dev()
  await using app = appOn(site.client)
  const tab = await fixture.open(site)
  await tab.page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  for (const [id, data] of Object.entries({ odd, large })) {
    await app.queue('exact').add(data, { id })
    await app.stream('exact').append(data)
    await app.records('exact').put(id, data)
  }
  const places = {
    'a job': ['#/queues?queue=exact&job=odd', '#/queues?queue=exact&job=large'],
    'an event': ['#/streams?stream=exact&event=1', '#/streams?stream=exact&event=2'],
    'a record': ['#/records?table=exact&id=odd', '#/records?table=exact&id=large'],
  } as const
  for (const [what, [oddPlace, largePlace]] of Object.entries(places)) {
    await report.check(`${what} is shown with its empty values, and with every digit of its numbers`, async () => {
      await tab.go(oddPlace)
      await expectShown(tab, oddText)
      await tab.audit(`exact data of ${what}`)
    })
    await report.check(`${what} that is shown in part is copied and downloaded whole`, async () => {
      await tab.go(largePlace)
      await expectWhole(tab, largeText)
    })
  }
  await app.queue('exact').remove()

  await report.check('a key is copied with the spaces and numbers that it has stored', async () => {
    const stored = `{"id":9007199254740993,  "price":1.50,"text":"${large.text}"}\n`
    await site.client.store.put('exact', stored)
    await tab.go('#/data?key=exact')
    await tab.shows(/"id": 9007199254740993,\s+"price": 1\.50,/)
    await expectWhole(tab, stored)
    await site.client.store.delete('exact')
  })

  app.handle(service('exact', { large: { reads: true }, odd: { reads: true } }), {
    large: () => large,
    odd: () => ({ isPaid: false, items: [], id: odd.id }),
  })
  await app.start()
  await tab.go('#/services/exact')
  await link(tab, 'Try').click()
  const call = async (endpoint: string): Promise<void> => {
    await tab.page.getByLabel('Endpoint', { exact: true }).selectOption(endpoint)
    await button(tab.page, 'Call').click()
  }
  await report.check('the answer of a call is indented with every digit of its numbers', async () => {
    await call('odd')
    await expectShown(tab, '{\n  "isPaid": false,\n  "items": [],\n  "id": "9007199254740993"\n}')
    await tab.audit('exact answer')
  })
  await report.check('a long answer is copied whole', async () => {
    await call('large')
    await expectWhole(tab, JSON.stringify(large))
  })
}
