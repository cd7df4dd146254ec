/** Tests the dashboard's Streams page. */
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, expectText, fillIn, hostileMarkup, link, paste, submitDialog } from './actions.ts'
import { appOn, createDeadLetters } from './app-data.ts'
import type { Fixture } from './fixture.ts'

export async function streams(report: Report, fixture: Fixture): Promise<void> {
  report.section('streams')
  const site = await fixture.dev()
  const { client } = site
  await using app = appOn(client)
  await createDeadLetters(app, 'orders', 30, `no account ${hostileMarkup}`)
  await app.stream('orders').append({ order: 31 }, { delayMs: 3_600_000 })
  await client.streams.begin('default/orders', 'mail', 11)
  const tab = await fixture.open(site, '#/streams')
  const audit = async (name: string): Promise<void> => (fixture.isShort ? tab.expectQuiet() : tab.audit(name, true))

  await report.check('a stream shows the lag of its groups, and their dead letters with reason and value', async () => {
    await tab.shows(/^orders\s+30\s+1\s+[\d.,]+ \w+\s+2\s+20\s+30/m)
    await audit('streams')
    await link(tab, 'orders').click()
    await tab.shows(/billing\s+none\s+0[^]*mail\s+none\s+20\s+event 11\s+0[^]*customer-\d+\s+\{"order": \d+\}/)
    await tab.shows('1 not due yet')
    await audit('stream')
    await link(tab, '30 dead letters').click()
    await expectText(tab)
    expect(await tab.page.evaluate<boolean>('scrollY > 0'), 'the dead letters are not scrolled into view')
    await tab.shows(/Number\s+Given up[^]*Event \d+: no account/)
    await link(tab, 'Older').click()
    await link(tab, '1').click()
    await tab.shows(/Attempts\s+1[^]*no account <img[^]*"order": \d/)
    await audit('dead letters')
  })

  await report.check(
    'a single dead letter is discarded, and a retry delivers each other one once after a double click',
    async () => {
      const letter = tab.page.getByRole('region', { name: 'Dead letter', exact: true })
      await button(letter, 'Discard').click()
      await button(tab.page.getByRole('dialog'), 'Discard').click()
      await tab.shows('29 dead letters')
      const handled = new Set<number>()
      app
        .stream<{ order: number }>('orders')
        .consume('billing', ({ value }) => handled.add(value.order), { from: 'earliest' })
      const dialog = await fillIn(tab, 'Retry')
      await tab.shows('to this group again, and to no other')
      await audit('retry')
      await button(dialog, 'Retry').dblclick()
      await tab.shows(/Events\s+59[^]*billing\s+1\s+0\s+–\s+0[^]*No dead letter waits/)
      expect(handled.size === 29, `${handled.size} were handled`)
    },
  )
  if (fixture.isShort) return

  await report.check('the command line of a retry does the same', async () => {
    await createDeadLetters(app, 'refunds', 1000, 'the database is away')
    await tab.go('#/streams?stream=refunds')
    await tab.shows('1,000 dead letters')
    await paste(site, await fillIn(tab, 'Retry'))
    await tab.shows(/billing\s+none\s+1,000\s+event 1001\s+0/)
  })

  await report.check('markup in names stays text, and binary and large events open', async () => {
    const name = `default/${hostileMarkup}/?#${'w'.repeat(200)}`
    await client.streams.append(name, [{ value: new Uint8Array(1 << 20).fill(0xc1), key: new Uint8Array(300) }])
    await client.streams.begin(name, '<img src=y>', 1)
    for (const event of (await client.streams.read(name, { from: 1 })).events)
      await client.streams.bury(name, '<img src=y>', event, { attempts: 1, reason: 'r'.repeat(4000) })
    await tab.go('#/streams')
    await tab.page.getByRole('link', { name: hostileMarkup }).click()
    await link(tab, '1').click()
    await tab.shows(/c1 c1[^]*The first 1 KiB of 1 MiB/)
    await expectText(tab)
    await audit('stream with markup')
    await submitDialog(tab, 'Retry')
    await tab.shows(/Events\s+2/)
  })

  await report.check('5,000 streams and 300 groups come in pages, in a namespace that nobody has added', async () => {
    const numbers = Array.from({ length: 5000 }, (_, at) => String(at).padStart(4, '0'))
    await Promise.all(numbers.map((one) => client.streams.append(`depot/s${one}`, [{ value: one }])))
    await Promise.all(numbers.slice(0, 300).map((one) => client.streams.begin('depot/s4999', `g${one}`, 1)))
    const other = await fixture.open(site, '#/streams')
    await other.page.getByLabel('Namespace').selectOption('depot')
    const tookMs = await other.shows('5,000 streams in all')
    await link(other, 'Next page').click()
    await other.shows(/Dead letters\s+s0050/)
    await other.page.keyboard.press('/')
    await other.page.getByRole('dialog').getByRole('textbox').fill('s4999')
    await link(other, 's4999 stream').click()
    await link(other, 'Next groups').click()
    await other.shows(/g0020\s+none\s+1/)
    await Promise.all(numbers.map((one) => client.streams.remove(`depot/s${one}`)))
    await other.shows('has no such stream')
    other.expectQuiet()
    return `the first page after ${tookMs} ms`
  })
}
