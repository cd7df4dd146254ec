/**
 * A chapter of the `day` scenario: runs the examples of the README and the quickstart on `dev --consensus bft --tls`,
 * with the identity that it prints. The first examples of documents, draws and deployed programs follow.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { browserFlags, onPath } from '../dashboard/fixture.ts'
import { logIn } from '../dashboard/logins.ts'
import { Tab } from '../dashboard/tab.ts'
import { expect, root } from '../harness/index.ts'
import type { Day } from './day.ts'
import { nodeLine } from './deployment.ts'
import type { Line } from './manual.ts'
import { firstCommands, page, runProgram, service } from './quickstart.ts'
import { printedLine, reworded, withFlags, type Terminal } from './terminal.ts'

export async function quickstartOnBft(day: Day): Promise<void> {
  const laptop = day.laptop('bft-laptop')
  const dev = await day.step('npx nitrostate dev --consensus bft --tls', async () => {
    const line = day.read(`${page}#With encryption and Byzantine fault tolerance`).line('--consensus bft --tls')
    const started = laptop.start(withFlags(line, day.places.devFlags))
    await started.prints(/Services answer at.*readyz/s)
    await laptop.type(printedLine(started.printed, 'export NITROSTATE_IDENTITY'))
    delete laptop.environment['NITROSTATE_ENDPOINTS']
    const status = await laptop.type(printedLine(started.printed, ' status'))
    expect(status.includes('a quorum is 3 of 4') && !(started.printed + status).includes('leader'), status)
    await laptop.type(printedLine(started.printed, 'readyz'))
    return started
  })
  const client = day.read(`${page}#A client`).program('connect(')
  await day.step('BFT: a first key, watch, lock and election', () => firstCommands(day, laptop))
  await day.step('BFT: a client', () => runProgram(laptop, client, nodeLine(day)))
  await day.step('BFT: new, run, a call, an update, and logs', async () => {
    const visitors = day.read('docs/reference/gateway.md#Who may call')
    for (const words of ['role add', 'grant-permission', 'user add']) await laptop.type(visitors.line(words))
    await service(day, laptop)
    await laptop.type(day.read(`${page}#A service`).line(' logs '))
  })
  await day.step('BFT: the dashboard', () => dashboard(day, laptop, dev.printed))
  await day.step('BFT: no example was left out', async () => expectComplete(day, laptop, client))
  await day.step('BFT: a deployed program', () => deployedProgram(day, laptop))
  await day.step('BFT: a document', () => document(day, laptop))
  await day.step('BFT: a draw', async () => {
    for (const words of ['--key', 'lottery/7']) await laptop.type(day.read('docs/coding/draws.md#Draws').line(words))
  })
}

async function dashboard(day: Day, laptop: Terminal, printed: string): Promise<void> {
  const line = reworded(day.read('docs/operating/dashboard.md#Log in').line(' invite '), ' --data-dir data', '')
  const [invite = ''] = /nsi1\.\S+/.exec(await laptop.type(line)) ?? []
  const [, url = ''] = /The dashboard is at (\S+)\.\n/.exec(printed) ?? []
  await using browser = await chromium.launch({ executablePath: onPath('chromium') ?? 'chromium', args: browserFlags })
  const tab = await Tab.open(browser, url)
  await tab.page.goto(url)
  await logIn(tab, 'Invite', invite)
  await tab.shows(/4 members · 1 service[^]*A quorum is 3 of 4[^]*n4\s+[\d,]+\s+yes, 4 of 4/)
}

/** Fails if the README or the quickstart has got an example for `dev` that this chapter does not run. */
function expectComplete(day: Day, laptop: Terminal, client: Line): void {
  const transcript = readFileSync(day.transcript, 'utf8')
  for (const path of ['README.md', page]) {
    for (const [, code = ''] of readFileSync(join(root, path), 'utf8').matchAll(/^```\w*\n(.*?)^```$/gms)) {
      expect(!/\b(?:connect|createApp)\(/.test(code) || code === client.text, `${path}: this was not run:\n${code}`)
      for (const [line] of code.matchAll(/(?<=^\$ ).*|^(?:npx )?nitrostate (?!dev\b).*/gm)) {
        const typed = `${laptop.folder} $ ${day.places.here(line.replace(/ +# .*/, ''))}\n`
        expect(transcript.includes(typed), `${path}: this was not typed: ${line}`)
      }
    }
  }
}

async function deployedProgram(day: Day, laptop: Terminal): Promise<void> {
  const first = day.read('docs/coding/webassembly.md#A first program')
  for (const words of ['cp ', 'clang --target']) await laptop.type(first.line(words))
  const section = day.read('docs/coding/webassembly.md#Deploy and call')
  await laptop.type(section.line(' deploy '))
  for (const words of ['by=1', ' get ']) await laptop.type({ ...section.line(words), shown: '1' })
}

async function document(day: Day, laptop: Terminal): Promise<void> {
  const program = reworded(day.read('docs/coding/documents.md#Documents').program('openNode('), 'openNode', 'connect')
  await runProgram(laptop, program, day.read(`${page}#A client`).line('node hello.ts'))
  const printed = await laptop.type(day.read('docs/coding/documents.md#On the command line').line(' get '))
  expect(printed.includes('hello'), printed)
}
