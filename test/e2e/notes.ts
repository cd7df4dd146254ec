/** Tests `examples/notes` in two browsers, with and without its server. Needs Debian's `chromium`. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { atExit, expect, freePorts, main, nitrostate, root, sleep, until } from './harness/index.ts'
import { Browser } from './notes/tab.ts'
import type { Tab } from './notes/tab.ts'

const textOf = (tab: Tab): Promise<unknown> => tab.see(`document.querySelector('textarea').value`)
const stateOf = async (tab: Tab): Promise<string> =>
  String(await tab.see(`document.querySelector('#state').textContent`))

async function reads(tab: Tab, text: string): Promise<void> {
  let seen: unknown
  await until(`the page to show ${JSON.stringify(text)}`, async () => (seen = await textOf(tab)) === text).catch(() => {
    throw new Error(`the page shows ${JSON.stringify(seen)}, not ${JSON.stringify(text)}`)
  })
}

/** The page changes notes in its handler of `hashchange`, which runs later than the assignment. Until then, typing goes to the old note. */
async function openNote(tab: Tab, name: string): Promise<void> {
  await tab.see(`new Promise((resolve) => {
    addEventListener('hashchange', () => resolve(), { once: true })
    location.hash = ${JSON.stringify(encodeURIComponent(name))}
  })`)
}

await main('notes', async ({ report, directory }) => {
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}/`
  const pictures = process.env['NITROSTATE_PICTURES']
  const picture = async (tab: Tab, name: string): Promise<void> => {
    if (pictures !== undefined) await tab.picture(join(pictures, `${name}.png`))
  }

  async function serve(): Promise<ChildProcess> {
    const environment = { ...process.env, PORT: String(port), DATA_DIR: join(directory, 'data') }
    const child = spawn(process.execPath, ['--import', 'tsx', join(root, 'examples/notes/server.ts')], {
      cwd: root,
      env: environment,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    atExit(() => void child.kill('SIGKILL'))
    await once(child.stdout, 'data')
    return child
  }
  const stop = async (child: ChildProcess): Promise<void> => {
    const ended = once(child, 'exit')
    child.kill('SIGTERM')
    await ended
  }

  let server = await serve()
  const browsers = await Promise.all(['ann', 'ben'].map((name) => Browser.start(directory, name)))
  const [ann, ben] = (await Promise.all(browsers.map((browser) => browser.open(url)))) as [Tab, Tab]
  for (const tab of [ann, ben]) {
    await until('the page to be online', async () => (await stateOf(tab)).startsWith('Online'))
    await tab.see(`document.querySelector('textarea').focus()`)
  }

  await report.check('two people write at once, and nobody loses the cursor', async () => {
    await ann.type('milk eggs')
    await reads(ben, 'milk eggs')
    await ben.see(`document.querySelector('textarea').setSelectionRange(4, 4)`)
    await Promise.all([ann.type(' 🥚 tea'), ben.type(', bread')])
    for (const tab of [ann, ben]) await reads(tab, 'milk, bread eggs 🥚 tea')
    await ann.see(`document.querySelector('textarea').setSelectionRange(0, 0)`)
    await ann.type('<b>')
    await reads(ben, '<b>milk, bread eggs 🥚 tea')
    const cursor = await ben.see(`document.querySelector('textarea').selectionStart`)
    expect(cursor === '<b>milk, bread'.length, () => `the cursor is at ${String(cursor)}`)
    const before = `document.querySelector('#cursors span').previousSibling.data`
    await until('the cursor of the other to be drawn', async () => (await ann.see(before)) === '<b>milk, bread')
    await picture(ann, 'together')
  })

  await report.check('undo takes back what one has written, and nothing of others', async () => {
    await ann.press('z', 90, 2)
    await ann.press('z', 90, 2)
    await ann.press('z', 90, 2)
    for (const tab of [ann, ben]) await reads(tab, 'milk, bread eggs 🥚 tea')
  })

  await report.check('a word that is being composed stays whole while others write', async () => {
    await ann.see(`document.querySelector('textarea').setSelectionRange(99, 99)`)
    await ann.ask('Input.imeSetComposition', { text: 'にほ', selectionStart: 2, selectionEnd: 2 })
    await ben.type(' or rolls')
    await reads(ben, 'milk, bread or rolls eggs 🥚 tea')
    await sleep(1_000)
    expect((await textOf(ann)) === 'milk, bread eggs 🥚 teaにほ', 'the text area was touched')
    await ann.ask('Input.insertText', { text: '日本' })
    for (const tab of [ann, ben]) await reads(tab, 'milk, bread or rolls eggs 🥚 tea日本')
  })

  await report.check(
    'without the server both go on, also after a reload, and all is there when it is back',
    async () => {
      await stop(server)
      for (const tab of [ann, ben]) {
        await until('the page to be offline', async () => (await stateOf(tab)).startsWith('Offline'))
      }
      await ben.type(' and butter')
      await ann.see(`document.querySelector('textarea').setSelectionRange(0, 0)`)
      await ann.type('* ')
      await picture(ben, 'offline')
      await ben.ask('Page.reload')
      await reads(ben, 'milk, bread or rolls and butter eggs 🥚 tea日本')
      await ben.see(`document.querySelector('textarea').focus()`)
      server = await serve()
      for (const tab of [ann, ben]) await reads(tab, '* milk, bread or rolls and butter eggs 🥚 tea日本')
    },
  )

  await report.check('a note has any name, which is shown as text', async () => {
    const name = '<img src=x onerror=alert(1)>'
    await openNote(ann, name)
    await ann.type('another')
    await until('the note to be listed', async () => {
      return String(await ben.see(`document.querySelector('nav').textContent`)).includes(name)
    })
    expect((await ben.see(`document.querySelectorAll('nav img').length`)) === 0, 'the name became HTML')
    await reads(ben, '* milk, bread or rolls and butter eggs 🥚 tea日本')
    await ben.ask('Emulation.setDeviceMetricsOverride', { width: 360, height: 640, deviceScaleFactor: 2, mobile: true })
    const width = await ben.see('document.documentElement.scrollWidth')
    expect(width === 360, () => `the page is ${String(width)} wide on a phone`)
    await picture(ben, 'phone')
  })

  await report.check('when somebody deletes the notes, the pages begin anew', async () => {
    const { code, err } = await nitrostate(['doc', 'delete', 'notes', '--endpoints', `127.0.0.1:${port}`])
    expect(code === 0, err)
    for (const tab of [ann, ben]) await reads(tab, '')
    await until(
      'the page to be open',
      () => ben.see(`!document.querySelector('textarea').readOnly`) as Promise<boolean>,
    )
    await ben.see(`document.querySelector('textarea').focus()`)
    await ben.type('new')
    await openNote(ann, '')
    await reads(ann, 'new')
    const said = [...ann.dialogs, ...ben.dialogs]
    expect(said.length === 0, () => `the pages have complained: ${said.join('; ')}`)
  })
  await stop(server)
})
