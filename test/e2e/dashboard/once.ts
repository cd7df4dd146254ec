/** Tests that an action of the dashboard happens once and as its dialog said, and that the page says what became of it. */
import type { Locator } from 'playwright-core'
import { bytesOf, drainedPrefix, releaseKey, wantedKey } from '../../../src/platform/runner/codec.ts'
import { readService } from '../../../src/platform/runner/deploy/index.ts'
import { pendingDeadLetters } from '../../../src/platform/service/codec.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, fillIn, link } from './actions.ts'
import { appOn, createDeadLetters } from './app-data.ts'
import { faultyLinkOf, openSession } from './faulty-link.ts'
import type { Fixture } from './fixture.ts'
import type { Site } from './sites.ts'

const till = {
  'package.json': JSON.stringify({ name: 'till', type: 'module', main: 'main.js' }),
  'main.js': `
    import { createApp } from 'nitrostate/service'
    let rung = 0
    await createApp().handle({ ring: () => ({ rung: ++rung }) }).run()`,
}

export async function once(report: Report, fixture: Fixture): Promise<void> {
  report.section('actions happen once, and as their dialogs said')
  const site = await fixture.dev()
  await checkRepeats(report, fixture, site)
  await checkMeaning(report, fixture, site)
  await checkBulk(report, fixture, site)
}

async function checkRepeats(report: Report, fixture: Fixture, site: Site): Promise<void> {
  await site.commands.ok(['run', site.commands.folder('till', till)])
  const tab = await fixture.open(site, '#/services/till?tab=try')
  const { page } = tab
  const call = button(page, 'Call')
  await page.evaluate(`{
    const send = fetch
    globalThis.calls = 0
    globalThis.fetch = (path, options) => ((calls += String(path).startsWith('call/')), send(path, options))
  }`)
  const countCalls = (): Promise<number> =>
    page.evaluate('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(calls))))')
  const expectOneCall = async (act: (answer: string) => Promise<void>): Promise<void> => {
    const before = await countCalls()
    await act(`"rung": ${before + 1}`)
    const sent = (await countCalls()) - before
    expect(sent === 1, `${sent} requests were sent`)
  }

  await report.check('a double click on Call sends one request, also if the answer comes between the clicks', () =>
    expectOneCall(async (answer) => {
      await call.hover()
      for (const clickCount of [1, 2]) {
        await page.mouse.down({ clickCount })
        await page.mouse.up({ clickCount })
        if (clickCount === 1) await tab.shows(answer)
      }
    }),
  )

  await report.check('a held Enter key sends one request', () =>
    expectOneCall(async (answer) => {
      await call.focus()
      await page.keyboard.down('Enter')
      await tab.shows(answer)
      await page.keyboard.down('Enter')
      await page.keyboard.up('Enter')
    }),
  )

  await site.commands.ok('service remove till')

  await report.check('two submissions before the page is painted again make one change', async () => {
    await using doc = await site.client.store.doc('once/doc')
    await doc.change((changes) => changes.counter('likes').add(1)).anchored()
    await tab.go('#/data/documents?key=once/doc')
    await fillIn(tab, 'Change', { Value: '2' })
    await page.evaluate(
      "{ const form = document.querySelector('dialog form'); form.requestSubmit(); form.requestSubmit() }",
    )
    await until('it arrives', () => doc.counter('likes').value > 1n)
    await tab.shows(/^saved[^]*Change\s+[23]/m)
    expect(doc.counter('likes').value === 2n, `the counter is ${doc.counter('likes').value}`)
  })
}

async function checkMeaning(report: Report, fixture: Fixture, site: Site): Promise<void> {
  const { store } = site.client

  await report.check('the dialog Drain does not turn into Resume when somebody else drains the host', async () => {
    const tab = await fixture.open(site, '#/services?tab=hosts')
    const dialog = await fillIn(tab, 'Drain')
    const title = await dialog.getByRole('heading').innerText()
    const key = drainedPrefix + title.replace('Drain ', '')
    try {
      await store.put(key, '')
      await tab.shows('drained')
      expect(!(await dialog.innerText()).includes('Resume'), await dialog.innerText())
      await button(dialog, 'Drain').click()
      await dialog.waitFor({ state: 'detached' })
      expect((await store.get(key)) !== undefined, 'the host was resumed')
    } finally {
      await store.delete(key)
    }
  })

  await report.check('a dialog whose subject is gone closes, and the page says that nothing was done', async () => {
    await store.put('once/gone', 'here')
    const tab = await fixture.open(site, '#/data?key=once/gone')
    await fillIn(tab, 'Delete')
    await store.delete('once/gone')
    await tab.shows(/Delete the key once.gone[^]*Nothing was done/, 5000)
    await button(tab.page, 'Dismiss').click()
    expect(!(await tab.text()).includes('Nothing was done'), 'the notice stays')
  })
}

async function checkBulk(report: Report, fixture: Fixture, site: Site): Promise<void> {
  const { store, streams } = site.client

  await report.check('Delete all leaves the keys that were written after it had counted', async () => {
    await Promise.all(['a', 'c', 'e'].map((name) => store.put(`bulk/${name}`, 'old')))
    const tab = await fixture.open(site, '#/data?prefix=bulk/')
    await tab.shows('3 keys in all')
    const dialog = await fillIn(tab, 'Delete all')
    await Promise.all(['b', 'e'].map((name) => store.put(`bulk/${name}`, 'new')))
    await tab.shows('4 keys in all')
    const said = await dialog.innerText()
    await button(dialog, 'Delete all').click()
    await dialog.waitFor({ state: 'detached' })
    const left = (await store.range({ prefix: 'bulk/' })).entries.map((one) => one.keyText()).join()
    expect(left === 'bulk/b,bulk/e' && said.includes('3 keys'), `${said}\nleft: ${left}`)
  })

  for (const verb of ['Retry', 'Discard']) {
    await report.check(`${verb} leaves the dead letters that came after it had counted`, async () => {
      const name = `bulk-${verb.toLowerCase()}`
      const stream = `default/${name}`
      await using app = appOn(site.client)
      await createDeadLetters(app, name, 2, 'no account')
      const tab = await fixture.open(site, `#/streams?stream=${name}`)
      const dialog = await fillIn(tab, verb)
      await streams.append(stream, [{ value: 'later' }])
      const [event] = (await streams.read(stream, { from: 3 })).events
      await streams.bury(stream, 'billing', event, { attempts: 1, reason: 'unseen' })
      await link(tab, '3 dead letters').waitFor()
      const said = await dialog.innerText()
      await button(dialog, verb).click()
      await dialog.waitFor({ state: 'detached' })
      const { first, count } = await pendingDeadLetters(streams, `${stream}.dead.billing`, {})
      await Promise.all([stream, `${stream}.dead.billing`].map((one) => streams.remove(one)))
      expect(first === 3 && count === 1 && said.includes('2 dead letters'), `${said}\n${count} are left`)
    })
  }
}

async function expectNoCancel(within: Locator): Promise<void> {
  await within.locator('[aria-busy=true]').waitFor()
  expect((await button(within, 'Cancel').count()) === 0, 'Cancel is still offered')
  await within.getByText('can no longer be cancelled').waitFor()
}

export async function outcomes(report: Report, fixture: Fixture): Promise<void> {
  report.section('what becomes of a request')
  const dev = await fixture.dev()

  await report.check(
    'a request without an answer may still take effect, and is offered neither again nor to cancel',
    async () => {
      await dev.client.store.put('once/doubt', '')
      const tab = await fixture.open(dev, '#/data')
      const faulty = await faultyLinkOf(tab)
      await openSession(tab, 'once/doubt')
      await using doc = await dev.client.store.doc('once/doubt')
      await doc.change((changes) => changes.counter('likes').add(1)).anchored()
      await tab.go('#/data/documents?key=once/doubt')
      const dialog = await fillIn(tab, 'Delete')
      faulty.loseAnswers()
      await button(dialog, 'Delete').click()
      await tab.page.clock.fastForward(15_000)
      await dialog.getByText('Timeout').waitFor()
      await tab.shows('may have taken effect, or may still', 5000)
      expect((await button(dialog, /^(?:Cancel|Delete)$/).count()) === 0, await dialog.innerText())
    },
  )

  if (fixture.isShort) return
  const site = await fixture.servers('outcomes')
  const { cluster, client } = site
  const place = { namespace: 'default', name: 'mailer' }
  const source = { npm: 'mailer', integrity: 'sha512-x' }
  await client.store.put(releaseKey(place, 1), bytesOf({ kind: 'app', source, env: {}, by: '', at: 1 }))
  await client.store.put(
    wantedKey(place),
    bytesOf({ release: 1, instances: 1, running: true, single: false, on: {}, memoryMb: 0 }),
  )
  await Promise.all(['deleted', 'saved'].map((key) => client.store.put(key, 'old')))
  await cluster.hashesAgree(cluster.running)
  const stopped = ['n2', 'n3']
  await Promise.all(stopped.map((name) => cluster.server(name).kill()))
  const [deleting, saving, stopping] = await Promise.all(
    ['#/data?key=deleted', '#/data?key=saved', '#/services/mailer'].map((hash) => fixture.open(site, hash)),
  )

  await report.check('without a majority, Delete, Save and Stop say that they can no longer be cancelled', async () => {
    const dialog = await fillIn(deleting, 'Delete')
    await button(dialog, 'Delete').click()
    await expectNoCancel(dialog)
    await deleting.audit('a request that waits')
    await deleting.page.keyboard.press('Escape')
    await deleting.shows(/Delete the key deleted[^]*can no longer be cancelled/)

    await button(saving.page, 'Edit').click()
    await saving.page.getByRole('textbox', { name: 'Value' }).fill('new')
    await button(saving.page, /^Save/).click()
    await expectNoCancel(saving.page.locator('.detail'))
    await saving.go('#/streams')

    const stop = await fillIn(stopping, 'Stop')
    await button(stop, 'Stop').click()
    await expectNoCancel(stop)
    await stopping.page.keyboard.press('Escape')
  })

  await report.check('when the majority is back, each page says what became of its request', async () => {
    for (const name of stopped) cluster.start(name)
    await cluster.whole(cluster.running)
    await deleting.shows(/Delete the key deleted[^]*This was done/, 30_000)
    await deleting.audit('the outcome of a request')
    await saving.shows(/Save the key saved\s+This was done/)
    expect(!(await saving.text()).includes('keeps a copy'), 'a saved edit is called unsaved')
    const { entries } = await client.store.range({ start: 'deleted', end: 'savee' })
    expect(entries.map((one) => one.text()).join() === 'new', 'the keys are not as the pages say')
    // Stop reads before it writes, and gives up if the majority takes too long.
    await stopping.shows(/Stop mailer\s+(?:This was done|This failed|No answer came)/)
    const said = await stopping.text()
    const { running } = (await readService(client.store, place)).wanted
    expect(!said.includes(running ? 'This was done' : 'This failed'), said)
  })
}
