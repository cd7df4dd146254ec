/** Tests what the dashboard keeps when work is interrupted: unsaved edits, and the lines of a stream that fails. */
import { text } from '../../../base/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { button, fillIn, link } from './actions.ts'
import type { Fixture } from './fixture.ts'
import { logIn } from './logins.ts'
import type { Tab } from './tab.ts'

const oven = {
  'package.json': JSON.stringify({ name: 'oven', type: 'module', main: 'main.js' }),
  'main.js': `
    import { ServiceError, createApp } from 'nitrostate/service'
    await createApp().handle({
      async *bake() {
        for (let loaf = 1; loaf <= 500; loaf++) yield { loaf }
        throw new ServiceError('OutOfFlour', 'the sack is empty')
      },
    }).run()`,
}

/** Reloads the page, and returns whether the browser asked first. */
async function asksAtReload({ page }: Tab): Promise<boolean> {
  let hasAsked = false
  page.once('dialog', () => (hasAsked = true))
  await page.reload()
  return hasAsked
}

async function expectCopy({ page }: Tab, wanted: string): Promise<void> {
  await button(page, 'Show the copy').click()
  const copy = await page.getByLabel('Unsaved copy').inputValue()
  expect(copy.includes(wanted), copy)
}

export async function interrupted(report: Report, fixture: Fixture): Promise<void> {
  report.section('interrupted work')
  const site = await fixture.closed()
  const { auth, store } = site.client
  for (const user of ['typist', 'colleague']) {
    await auth.userAdd(user, { password: 'secret' })
    await auth.userGrantRole(user, 'root')
  }
  await store.put('drafts/key', 'first')
  await using doc = await store.doc('drafts/doc')
  await doc.change((changes) => changes.text('body').insert(0, 'first')).anchored()
  const tab = await fixture.open(site, '#/data?key=drafts/key')
  const { page } = tab
  const sockets = []
  let isCut = false
  await page.routeWebSocket(/v1\/link/, async (socket) => {
    if (isCut) return socket.close()
    const server = socket.connectToServer()
    sockets.push(server)
    socket.onMessage((message) => isCut || server.send(message))
  })
  await page.reload()
  const enter = (user = 'typist') => logIn(tab, 'Password', 'secret', user)
  const endLogin = async (): Promise<void> => {
    await auth.userChangePassword('typist', 'another')
    isCut = false
    await tab.shows('Your login has ended')
    await auth.userChangePassword('typist', 'secret')
  }
  const typeOffline = async (typed: string): Promise<void> => {
    await tab.go('#/data/documents?key=drafts/doc')
    await page.getByLabel('body').click()
    isCut = true
    await Promise.all(sockets.splice(0).map((socket) => socket.close()))
    await page.getByLabel('body').fill(typed)
    await tab.shows('not saved yet')
  }
  await enter()

  await report.check('the edit of a key outlasts another page and the login, for its user alone', async () => {
    await button(page, 'Edit').click()
    await page.getByRole('textbox', { name: 'Value' }).fill('my draft')
    await tab.go('#/streams')
    await expectCopy(tab, 'my draft')
    await tab.audit('an unsaved edit')
    await link(tab, 'Go on editing').click()
    await tab.shows('Save if still')
    await endLogin()
    await store.put('drafts/key', 'second')
    await enter('colleague')
    await button(page, 'Edit').waitFor()
    expect(!/my draft|keeps a copy/.test(await tab.text()), 'another user sees the edit')
    await button(page, 'Log out').click()
    await enter()
    await button(page, /^Go on, to replace/).click()
    await button(page, /^Save if still/).click()
    await button(page, 'Edit').waitFor()
    expect(text((await store.get('drafts/key')).value) === 'my draft', 'another value was saved')
  })
  await report.check('the text of a dialog outlasts the login, but not Cancel', async () => {
    await button(await fillIn(tab, 'New key', { Value: 'given up' }), 'Cancel').click()
    await fillIn(tab, 'New key', { Value: 'a new value' })
    await endLogin()
    await enter()
    await expectCopy(tab, 'a new value')
    await button(page, 'Discard the copy').click()
  })
  await report.check('changes of a document are still sent after its page was left', async () => {
    await typeOffline('sent later')
    await tab.go('#/streams')
    await tab.shows('keeps a copy')
    isCut = false
    await until('they arrive', () => doc.text('body').toString() === 'sent later')
    await button(page, 'Show the copy').waitFor({ state: 'hidden' })
  })
  await report.check(
    'changes of a document that the end of the login keeps from being sent can be copied',
    async () => {
      await typeOffline('never sent')
      await endLogin()
      await enter()
      await expectCopy(tab, 'never sent')
      await button(page, 'Discard the copy').click()
    },
  )
  await report.check('the browser asks before it leaves, but only while something is unsaved', async () => {
    expect(!(await asksAtReload(tab)), 'it asked although all is saved')
    await typeOffline('at risk')
    expect(await asksAtReload(tab), 'it did not ask')
  })
  isCut = false

  await report.check('a stream that fails midway shows all its lines, and its own error', async () => {
    const dev = await fixture.dev()
    await dev.commands.ok(['run', dev.commands.folder('oven', oven)])
    const caller = await fixture.open(dev, '#/services/oven')
    await link(caller, 'Try').click()
    await button(caller.page, 'Call').click()
    await caller.shows(/and then it failed[^{]+(?:{"loaf":\d+}\s+){500}OutOfFlour: the sack is empty/)
    caller.expectQuiet()
    await dev.commands.ok(['service', 'remove', 'oven'])
  })
  await report.check('a list that is cut says so', async () => {
    const names = Array.from({ length: 201 }, (_, at) => `many-${at}`)
    await Promise.all(names.map((name) => auth.roleAdd(name)))
    await tab.go('#/access/roles')
    await tab.shows('These are the first 200')
    await Promise.all(names.map((name) => auth.roleDelete(name)))
  })
}
