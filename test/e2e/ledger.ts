/**
 * Runs the lines of `examples/ledger/README.md` in a project of its own, and checks the receipts in the example's page.
 * Needs Debian's `chromium`, and a Node that runs TypeScript. `NITROSTATE_PICTURES` names a folder for screenshots.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Section } from './day/manual.ts'
import { atExit, expect, freePorts, freePortsInRow, main, mainPath, root, until } from './harness/index.ts'
import { Browser } from './notes/tab.ts'
import type { Tab } from './notes/tab.ts'

const markup = '<img src=x onerror=alert(1)> größte 🧾'

/** A line that runs in a shell of the project. */
interface Typed {
  readonly output: () => string
  readonly ended: Promise<unknown>
  readonly interrupt: () => void
}

function makeProject(directory: string): void {
  cpSync(join(root, 'examples/ledger'), join(directory, 'examples/ledger'), { recursive: true })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }')
  mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true })
  symlinkSync(root, join(directory, 'node_modules/nitrostate'))
  symlinkSync(join(root, 'node_modules/esbuild'), join(directory, 'node_modules/esbuild'))
  writeFileSync(join(directory, 'node_modules/.bin/nitrostate'), `#!/bin/sh\nexec node '${mainPath}' "$@"\n`, {
    mode: 0o755,
  })
}

/** Chooses files in the page, and resolves with the class and the text of each verdict. */
async function choose(tab: Tab, files: readonly string[]): Promise<string[]> {
  const found = await tab.ask('Runtime.evaluate', { expression: `document.querySelector('#files')` })
  await tab.see(`document.querySelector('#verdicts').replaceChildren()`)
  await tab.ask('DOM.setFileInputFiles', {
    objectId: (found as { result: { objectId: string } }).result.objectId,
    files,
  })
  return verdictsOf(tab, files.length)
}

async function verdictsOf(tab: Tab, count: number): Promise<string[]> {
  const look = `[...document.querySelectorAll('article')].map((one) => one.className + ': ' + one.innerText)`
  return until(`the page shows ${count} verdicts`, async () => {
    const verdicts = (await tab.see(look)) as string[]
    return verdicts.length === count && verdicts
  })
}

function expectStarts(verdicts: readonly string[], starts: readonly string[]): void {
  const isRight = starts.every((start, at) => verdicts[at]?.startsWith(start))
  expect(isRight, () => `the page shows:\n${verdicts.join('\n')}`)
}

await main('ledger', async ({ report, directory }) => {
  makeProject(directory)
  const [[membersPort], [pagePort]] = [await freePortsInRow(4), await freePorts(1)]
  const PATH = [join(directory, 'node_modules/.bin'), dirname(process.execPath), process.env['PATH']].join(':')
  const start = (line: string): Typed => {
    const env = { PATH, HOME: directory, NO_COLOR: '1', PORT: String(pagePort) }
    const child = spawn('sh', ['-c', `exec ${line} 2>&1`], { cwd: directory, env, stdio: ['ignore', 'pipe', 'ignore'] })
    const interrupt = atExit(() => void child.kill('SIGINT'))
    let output = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text))
    return { output: () => output, ended: once(child, 'close').then(([code]) => code), interrupt }
  }
  const type = async (line: string, code: number, shown: string): Promise<string> => {
    const { ended, output } = start(line)
    expect((await ended) === code && output().includes(shown), () => `${line} says:\n${output()}`)
    return output()
  }
  const readme = new Section(root, 'examples/ledger/README.md#Run it')
  const at = (name: string): string => join(directory, name)

  const members = start(`${readme.line('nitrostate dev').text} --port ${membersPort}`)
  await until('the members run', () => members.output().includes('Ctrl-C'), { why: members.output })
  let clusterId = ''
  await report.check('the founder hands the cluster over to four companies', async () => {
    const said = await type(readme.line('found.sh').text, 0, 'The id of the ledger')
    clusterId = /ledger is (\w+)/.exec(said)?.[1] ?? ''
  })
  await report.check('companies pay, within their credit', async () => {
    await type(readme.line('Invoice 17').text, 0, 'payment-1.receipt, and acme has a balance of -120')
    await type(readme.line('5000').text, 1, 'Refused: OverTheLimit')
    await type(`node examples/ledger/pay.ts birch delta 1120 '${markup}'`, 0, 'birch has a balance of -1000')
  })
  await report.check(
    "nobody pays from another's account or writes the books, neither the founder nor a member",
    async () => {
      const steal = 'nitrostate program call ledger-acme pay to=birch amount=1 note=theft'
      await type(`${steal} --identity birch.json`, 1, 'PermissionDenied')
      await type(`${steal} --identity members/identity.json`, 1, 'revoked')
      await type(`${steal} --data-dir members/n2`, 1, 'SignatureRequired')
      await type(
        'nitrostate put ledger/balance/birch 0 --identity birch.json --receipt put.receipt',
        1,
        'PermissionDenied',
      )
      await type('nitrostate get ledger/balance/acme --identity cobalt.json --receipt read.receipt', 0, '-120')
    },
  )
  members.interrupt()
  await members.ended

  const server = start(readme.line('server.ts').text)
  const link = await until('the page is served', () => /http:\S+(?=\n)/.exec(server.output())?.[0], {
    why: server.output,
  })
  const tab = await (await Browser.start(directory, 'bank')).open(link)
  await until(
    'the page has loaded',
    async () => (await tab.see('document.title && document.readyState')) === 'complete',
  )
  const enterId = async (id: string): Promise<void> => {
    await tab.see(`document.querySelector('#cluster').select()`)
    await tab.ask('Input.insertText', { text: id })
  }
  const picture = async (name: string, width: number): Promise<void> => {
    await tab.ask('Emulation.setDeviceMetricsOverride', { width, height: 1300, deviceScaleFactor: 1, mobile: true })
    expect((await tab.see('document.documentElement.scrollWidth')) === width, `the page is wider than ${width} pixels`)
    const pictures = process.env['NITROSTATE_PICTURES']
    if (pictures !== undefined) await tab.picture(join(pictures, `ledger-${name}.png`))
  }

  await report.check('with no member running, the page proves the payments, and a note stays text', async () => {
    await enterId(clusterId)
    const verdicts = await choose(tab, [at('payment-1.receipt'), at('payment-2.receipt')])
    expectStarts(verdicts, ['paid: acme has paid 120 to birch', 'paid: birch has paid 1120 to delta'])
    expect(verdicts[1]?.includes(markup) === true, `the note is not shown as it was written:\n${verdicts[1]}`)
    expect((await tab.see('document.images.length')) === 0 && tab.dialogs.length === 0, 'the note became HTML')
    await picture('paid', 800)
  })
  await report.check('it counts a payment once, and takes no refusal, read or changed receipt for one', async () => {
    copyFileSync(at('payment-1.receipt'), at('copy.receipt'))
    const changed = readFileSync(at('payment-1.receipt'), 'latin1').replaceAll('Invoice 17', 'Invoice 18')
    writeFileSync(at('changed.receipt'), changed, 'latin1')
    const names = ['payment-1', 'copy', 'refusal', 'read', 'put', 'changed']
    expectStarts(
      await choose(
        tab,
        names.map((name) => at(`${name}.receipt`)),
      ),
      [
        'paid: acme has paid',
        'repeated: This is payment 1 once more',
        'refused: No payment: the ledger has refused it',
        'refused: This receipt proves no payment',
        'refused: No payment: this receipt is for something else',
        'refused: This is no receipt of this ledger',
      ],
    )
    await picture('refused', 360)
  })
  await report.check('under the id of another ledger it proves nothing', async () => {
    await enterId('0'.repeat(64))
    expectStarts(
      await verdictsOf(tab, 6),
      Array.from({ length: 6 }, () => 'refused: This is no receipt of this ledger'),
    )
  })
})
