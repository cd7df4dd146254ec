/** Tests the views of locks, leases and watches on the dashboard's Data page. */
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { submitDialog, button, expectText, hostileMarkup } from './actions.ts'
import type { Fixture } from './fixture.ts'

export async function held(report: Report, fixture: Fixture): Promise<void> {
  report.section('locks, leases and watches')
  const site = await fixture.dev()
  const { sync, leases, store } = site.client
  const lock = await sync.lock('nightly', { label: 'worker-3' })
  const next = sync.lock('nightly', { label: hostileMarkup })
  await using _leader = await sync.leader('mailer', { namespace: 'shop', label: 'mailer-1', value: '10.0.0.7' })
  const tab = await fixture.open(site, '#/data/locks')
  const row = (text: string): ReturnType<typeof button> => tab.page.getByRole('row').filter({ hasText: text })

  await report.check('a lock says who holds it, since when and who waits, and follows a release', async () => {
    await tab.shows(/nightly\s+lock\s+worker-3\s+\d+ s\s+1/)
    await tab.shows(/shop\/mailer\s+election\s+mailer-1: 10\.0\.0\.7/)
    if (!fixture.isShort) await tab.audit('locks')
    await button(row('nightly'), 'Queue').click()
    await tab.shows(/worker-3\s+holds[^]*>\s+waits/)
    await expectText(tab)
    await lock.unlock()
    if (!fixture.isShort) await tab.shows(/>\s+holds/)
    await tab.page.keyboard.press('Escape')
  })
  await (await next).unlock()

  if (fixture.isShort) return
  await report.check(
    'a job is shown with its schedule, runner, error and next time, also when it is retired',
    async () => {
      const options = { name: 'invoices', cron: '* * * * * *', label: 'web-1', onError() {} }
      await using job = sync.once(options, () => Promise.reject(new Error(`no paper ${hostileMarkup}`)))
      await tab.go('#/data/jobs')
      await tab.shows(/invoices\s+[* ]+\(UTC\)\s+web-1/)
      await tab.shows(/failed\s+no paper/)
      await job.stop()
      await tab.shows(/nobody\s+\d+ s ago\s+failed\s+no paper[^]*\d\d:\d\d/)
      await expectText(tab)
      await tab.audit('jobs')
      await tab.go('#/')
      await tab.shows(/A scheduled job is failing or overdue/)
      await sync.removeJob('invoices')
    },
  )

  await report.check('a lease is shown with its keys, and revoked', async () => {
    const { id } = await leases.grant({ ttlMs: 600_000 })
    await store.put('seen/host-a', 'yes', { lease: id })
    await tab.go('#/data/leases')
    await tab.shows(/of 10 min\s+seen\/host-a/)
    await tab.audit('leases')
    await submitDialog(tab, button(row('seen/host-a'), 'Revoke'))
    expect((await store.get('seen/host-a')) === undefined, 'its key is still there')
  })

  await report.check('the watches of all members are listed, and one that nobody reads is slow', async () => {
    const readers = await Promise.all(['n1', 'n2', 'n3'].map((name) => site.cluster.only(name)))
    const watches = readers.map((reader, at) => reader.store.watch({ prefix: `unread-${at + 1}/` }))
    await Promise.all(watches.map((watch) => watch.opened))
    for (let at = 0; at < 4; at++) await store.put('unread-2/large', new Uint8Array(600_000))
    await tab.go('#/data/watches')
    await tab.shows(/unread-2\/…[^…]*n2\s+slow/)
    for (const at of [1, 3]) await tab.shows(new RegExp(`unread-${at}/…[^…]*n${at}\\s+keeps up`))
    await tab.audit('watches')
    for (const watch of watches) watch.close()
    tab.expectQuiet()
  })

  await report.check('internal keys, locks, leases and watches appear only when they are asked for', async () => {
    const parts = { keys: 'unread-2/', locks: 'shop/mailer', leases: 'shop/mailer', watches: 'are hidden' }
    for (const [part, own] of Object.entries(parts)) {
      await tab.go(`#/data/${part}`)
      const choice = tab.page.getByLabel(`Show internal ${part}`)
      await choice.waitFor()
      await tab.shows(own)
      expect(!(await tab.text()).includes('nitro/'), await tab.text())
      await choice.check()
      await tab.shows('nitro/')
      await tab.audit(`internal ${part}`)
      await choice.uncheck()
    }
  })
}
