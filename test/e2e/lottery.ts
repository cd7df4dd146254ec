/** Tests `examples/lottery` in a browser, on three real servers. Needs Debian's `chromium`. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { Cluster, atExit, expect, freePorts, main, nitrostate, root, until } from './harness/index.ts'
import { Browser } from './notes/tab.ts'
import type { Tab } from './notes/tab.ts'

const entrants = ['first', '<img src=x onerror=alert(1)>', 'größte 🎲']

const textOf = async (tab: Tab, selector: string): Promise<string> =>
  String(await tab.see(`document.querySelector('${selector}').textContent`))

async function shows(tab: Tab, selector: string, part: string): Promise<void> {
  let seen = ''
  const why = (): string => `it shows: ${seen}`
  await until(`the page shows "${part}"`, async () => (seen = await textOf(tab, selector)).includes(part), { why })
}

/** Emulates a cheating organiser: from now on, `code` modifies `lottery` before the page receives it. */
const mislead = (tab: Tab, code: string): Promise<unknown> =>
  tab.see(`{
    const real = (globalThis.real ??= fetch)
    globalThis.fetch = async (url) => {
      const lottery = await (await real(url)).json()
      ${code}
      return Response.json(lottery)
    }
  }`)

await main('lottery', async ({ report, directory }) => {
  const founders = ['n1', 'n2', 'n3']
  const cluster = await Cluster.make({ directory, founders })
  await cluster.startWhole(founders)
  const endpoints = cluster.endpoints().join(',')
  const [port] = await freePorts(1)
  const organiser = spawn(process.execPath, ['--import', 'tsx', join(root, 'examples/lottery/server.ts'), endpoints], {
    cwd: root,
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, PORT: String(port) },
  })
  atExit(() => void organiser.kill('SIGKILL'))
  let said = ''
  organiser.stdout.setEncoding('utf8').on('data', (text: string) => (said += text))
  const link = await until('the organiser prints the link', () => /http:\S+(?=\n)/.exec(said)?.[0])
  const browser = await Browser.start(directory, 'visitor')
  const tab = await browser.open(link)
  const picture = async (name: string): Promise<void> => {
    const pictures = process.env['NITROSTATE_PICTURES']
    if (pictures !== undefined) await tab.picture(join(pictures, `lottery-${name}.png`))
  }
  const draw = async (word: string): Promise<string> =>
    (await nitrostate(['draw', word, '--endpoints', endpoints])).out.trim()
  const name = `lottery/${createHash('sha256').update(JSON.stringify(entrants)).digest('hex')}`

  await report.check("the link has the cluster's key, and entrants stay text", async () => {
    await shows(tab, '#result', 'The list is open')
    expect((await textOf(tab, '#key')) === (await draw('--key')), 'the page has another key')
    for (const entrant of [...entrants, 'first']) {
      await until('the field is empty', async () => (await tab.see(`document.querySelector('input').value`)) === '')
      await tab.see(`document.querySelector('input').focus()`)
      await tab.type(entrant)
      await tab.see(`document.querySelector('button').click()`)
    }
    await shows(tab, 'output', 'Choose another name')
    await shows(tab, '#entrants', entrants.join(''))
    expect((await tab.see(`document.querySelectorAll('img').length`)) === 0, 'an entrant became HTML')
    await picture('open')
  })

  await report.check('the list is closed, and its hash is shown, before anything is drawn', async () => {
    organiser.stdin.write('\n')
    await shows(tab, '#result', 'The list is closed')
    await shows(tab, '#name', name)
    const late = await fetch(new URL('/enter', link), { method: 'POST', body: 'late' })
    expect(late.status === 400, `a late entrant gets ${late.status}`)
    const asked = (await cluster.client()).engine.query('nitro draws', 'value', Buffer.from(name))
    const code = await asked.catch((error: { readonly code: string }) => error.code)
    expect(code === 'NotFound', 'the cluster has the name already')
  })

  await report.check('the page checks the draw, and picks the winner that the value gives', async () => {
    organiser.stdin.write('\n')
    await shows(tab, '#result', 'It saw this list before')
    const winner = Number(BigInt(`0x${await draw(name)}`) % 3n)
    await shows(tab, '#result', `Number ${winner + 1} wins: ${entrants[winner]}`)
    await shows(tab, '.winner', String(entrants[winner]))
    expect(said.includes(`Number ${winner + 1} wins`), said)
    await tab.ask('Emulation.setDeviceMetricsOverride', { width: 360, height: 900, deviceScaleFactor: 1, mobile: true })
    expect((await tab.see('document.documentElement.scrollWidth')) === 360, 'the page is wider than a phone')
    await picture('drawn')
  })

  await report.check('it refuses a changed value, a changed list, and the draw under another key', async () => {
    const notTheDraw = 'This is not the draw'
    await mislead(tab, `lottery.draw.value = '0'.repeat(64)`)
    await shows(tab, '#result', notTheDraw)
    await mislead(tab, 'lottery.entrants.reverse()')
    await shows(tab, '#result', 'The list has changed')

    const latecomer = await browser.open(link)
    await shows(latecomer, '#result', 'It came too late')
    await mislead(latecomer, 'lottery.entrants.reverse()')
    await shows(latecomer, '#result', notTheDraw)
    const other = await browser.open(link.replace(/#.*/, `#${await draw('--new-key')}`))
    await shows(other, '#result', notTheDraw)
    expect((await other.see(`document.querySelectorAll('.winner').length`)) === 0, 'it names a winner')
    expect(tab.dialogs.length === 0, `an entrant has run: ${tab.dialogs.join()}`)
  })

  await report.check('it tells a link without its whole key from a false draw', async () => {
    for (const cut of [link.replace(/#.*/, ''), link.slice(0, -10)])
      await shows(await browser.open(cut), '#result', 'The key in your link is missing or cut')
  })
  await cluster.close()
})
