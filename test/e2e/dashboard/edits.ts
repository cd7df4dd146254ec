/** Tests that an edit in the dashboard overwrites nothing that its author has not seen, and that it knows its own writes. */
import { bytesOf, releaseKey, wantedKey } from '../../../src/platform/runner/codec.ts'
import { readService } from '../../../src/platform/runner/deploy/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, fillIn, submitDialog } from './actions.ts'
import { faultyLinkOf, openSession } from './faulty-link.ts'
import type { Fixture } from './fixture.ts'
import type { Site } from './sites.ts'

export async function edits(report: Report, fixture: Fixture): Promise<void> {
  report.section('edits')
  const site = await fixture.dev()
  await checkKeys(report, fixture, site)
  await checkDocuments(report, fixture, site)
  await checkSettings(report, fixture, site)
}

async function checkKeys(report: Report, fixture: Fixture, site: Site): Promise<void> {
  const { store, leases } = site.client
  const edit = async (key: string) => {
    const tab = await fixture.open(site, `#/data?key=${key}`)
    const link = await faultyLinkOf(tab)
    await openSession(tab, key)
    await button(tab.page, 'Edit').click()
    await tab.page.getByRole('textbox', { name: 'Value' }).fill('mine')
    return { tab, link, save: button(tab.page, /^Save/) }
  }
  const isSaved = (key: string) => until('it is saved', async () => (await store.get(key))?.text() === 'mine')

  await report.check('an edited key keeps its time to live', async () => {
    await store.put('edits/code', 'old', { ttlMs: 3_600_000 })
    const { lease } = await store.get('edits/code')
    await (await edit('edits/code')).save.click()
    await isSaved('edits/code')
    expect((await store.get('edits/code')).lease === lease, 'it has lost its lease')
  })

  await report.check("a key can be deleted at once after a save, which is not taken for somebody else's", async () => {
    const tab = await fixture.open(site)
    for (const key of ['edits/brief-1', 'edits/brief-2', 'edits/brief-3', 'edits/brief-4']) {
      await tab.go('#/data?prefix=edits/')
      await submitDialog(tab, 'New key', { Key: key, Value: 'old' })
      await button(tab.page, 'Edit').click()
      await tab.page.getByRole('textbox', { name: 'Value' }).fill('mine')
      await button(tab.page, /^Save/).click()
      await submitDialog(tab, 'Delete')
      expect((await store.get(key)) === undefined, 'it is still there')
    }
  })

  await report.check('a key that expires in the editor is gone, and returns only with a warning', async () => {
    const lease = await leases.grant({ ttlMs: 3_600_000 })
    await store.put('edits/token', 'old', { lease: lease.id })
    const { tab, save } = await edit('edits/token')
    await leases.revoke(lease.id)
    await button(tab.page, /^Go on/).waitFor()
    await tab.shows(/This key is gone[^]*expired[^]*never expire/, 5000)
    expect(await save.isDisabled(), 'it can be saved')
    await tab.audit('an expired key')
    await button(tab.page, 'Go on, to create it without expiry').click()
    await tab.shows('It will never expire.')
  })

  for (const [length, ms] of [
    ['15 seconds', 15_000],
    ['an hour', 3_600_000],
  ] as const) {
    await report.check(`a save whose answer is lost for ${length} is recognized as the page's own`, async () => {
      const key = `edits/late-${ms}`
      await store.put(key, 'old')
      const { tab, link, save } = await edit(key)
      link.loseAnswers()
      await save.click()
      await isSaved(key)
      await link.mendAfter(ms)
      await tab.shows(/Somebody else|Version\s+2/)
      expect(!/Somebody else|Timeout|not saved/.test(await tab.text()), await tab.text())
      expect((await store.get(key)).version === 2, 'it was written twice')
    })
  }

  await report.check('a new key whose answer is late opens, and is not called a conflict', async () => {
    const tab = await fixture.open(site, '#/data?prefix=edits/')
    const link = await faultyLinkOf(tab)
    await openSession(tab, 'edits/code')
    const dialog = await fillIn(tab, 'New key', { Key: 'edits/newer', Value: 'mine' })
    link.loseAnswers()
    await button(dialog, 'Create').click()
    await isSaved('edits/newer')
    await link.mendAfter(15_000)
    await tab.page.getByRole('heading', { name: 'edits/newer' }).waitFor({ timeout: 20_000 })
  })
}

async function checkDocuments(report: Report, fixture: Fixture, site: Site): Promise<void> {
  await using doc = await site.client.store.doc('edits/plan')
  await doc
    .change((changes) => {
      changes.register('title').set('old')
      changes.counter('likes').add(1)
    })
    .anchored()
  const change = async (name: string, Value: string) => {
    const tab = await fixture.open(site, '#/data/documents?key=edits/plan')
    return { tab, dialog: await fillIn(tab, button(tab.page.getByRole('group', { name }), 'Change'), { Value }) }
  }

  await report.check(
    "somebody else's change of a document's value is shown, and replaced only on request",
    async () => {
      const { tab, dialog } = await change('title', '"mine"')
      await doc.change((changes) => changes.register('title').set('theirs')).anchored()
      await tab.shows('"theirs"')
      await tab.page.evaluate("document.querySelector('dialog form').requestSubmit()")
      await tab.shows(/Somebody else has changed this value[^]*− "old"\s+\+ "theirs"/, 5000)
      await tab.audit('a conflict in a document')
      expect(doc.register('title').get() === 'theirs', 'their change was overwritten')
      await button(dialog, /^Go on/).click()
      await button(dialog, 'Change').click()
      await until('it is replaced', () => doc.register('title').get() === 'mine')
    },
  )

  await report.check('the names of a document and of its values show their invisible characters', async () => {
    const name = 'edits/\u202etxt.exe'
    await using odd = await site.client.store.doc(name)
    await odd.change((changes) => changes.register('a\u200bb').set(1)).anchored()
    const tab = await fixture.open(site, `#/data/documents?key=${encodeURIComponent(name)}`)
    await tab.shows(String.raw`a\xe2\x80\x8bb`, 20_000)
    await tab.page.getByRole('heading', { name: String.raw`edits/\xe2\x80\xaetxt.exe` }).waitFor()
  })

  await report.check("somebody else's change of a counter is shown, and both changes count", async () => {
    const { tab, dialog } = await change('likes', '3')
    await doc.change((changes) => changes.counter('likes').add(10)).anchored()
    await tab.shows(/merged[^]*− 1\s+\+ 11/, 5000)
    await button(dialog, 'Change').click()
    await until('both count', () => doc.counter('likes').value === 13n)
  })
}

async function checkSettings(report: Report, fixture: Fixture, site: Site): Promise<void> {
  const { store, auth } = site.client

  await report.check(
    'Scale does not overwrite a number of instances that was set while its dialog was open',
    async () => {
      const place = { namespace: 'default', name: 'scaled' }
      // No host has this label, so nothing runs.
      const wanted = { release: 1, instances: 1, running: true, single: false, on: { zone: 'none' }, memoryMb: 0 }
      const source = { npm: 'scaled', integrity: 'sha512-x' }
      await store.put(releaseKey(place, 1), bytesOf({ kind: 'app', source, env: {}, by: '', at: 1 }))
      await store.put(wantedKey(place), bytesOf(wanted))
      try {
        const tab = await fixture.open(site, '#/services/scaled')
        const dialog = await fillIn(tab, 'Scale', { Instances: '2' })
        await store.put(wantedKey(place), bytesOf({ ...wanted, instances: 5 }))
        await tab.shows('0 of 5 ready')
        await button(dialog, 'Scale').click()
        await tab.shows(/has changed meanwhile|0 of 2 ready/)
        expect((await readService(store, place)).wanted.instances === 5, 'their number was overwritten')
      } finally {
        await site.commands.ok('service remove scaled')
      }
    },
  )

  await report.check('a new permission says which one it replaces', async () => {
    await auth.roleAdd('editors')
    await auth.roleGrantPermission('editors', { access: 'readwrite', key: 'edits/one' })
    const tab = await fixture.open(site, '#/access/roles?role=editors')
    await fillIn(tab, 'Add a permission', { For: 'One key', Key: 'edits/one' })
    await tab.shows(/This replaces the permission to read and write/, 5000)
    await auth.roleDelete('editors')
  })
}
