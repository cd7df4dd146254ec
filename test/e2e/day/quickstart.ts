/** The first chapter of the `day` scenario: follows the quickstart on a laptop with `nitrostate dev`. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '../harness/index.ts'
import type { Day } from './day.ts'
import type { Line } from './manual.ts'
import { printedLine, reworded, withFlags, type Terminal } from './terminal.ts'

export const page = 'docs/coding/quickstart.md'
const firstHeading = 'A key, a watch, a lock, an election'

export async function quickstart(day: Day): Promise<void> {
  const laptop = day.laptop('first-laptop', { PATH: day.path() })
  const dev = await day.step('npx nitrostate dev', async () => {
    const line = day.read(`${page}#Quickstart`).line('nitrostate dev')
    const started = laptop.start(withFlags(line, day.places.devFlags))
    await started.prints(/Services answer at.*readyz/s)
    await laptop.type(printedLine(started.printed, 'export NITROSTATE_ENDPOINTS'))
    return started
  })
  await day.step('a first key, watch, lock and election', () => firstCommands(day, laptop))
  await day.step('a client, a lock in a program, embedded nodes', () => programs(day, laptop))
  await day.step('new, run, a call, and an update', () => service(day, laptop))
  await day.step('Ctrl-C ends dev', async () => {
    await dev.stop()
    const curls = [day.read(`${page}#A service`).line('curl'), printedLine(dev.printed, 'readyz')]
    await day.verify(...curls.map((line) => () => laptop.refused(line, /Failed to connect/)))
  })
}

export async function firstCommands(day: Day, laptop: Terminal): Promise<void> {
  const section = day.read(`${page}#${firstHeading}`)
  await laptop.type(section.line(' put '))
  const lasting = [' watch ', ' observe '].map((word) => laptop.start(section.line(word)))
  const leader = laptop.start(section.line(' elect '))
  await laptop.type(section.line(' get '))
  await laptop.type(section.line(' lock '))
  for (const command of [...lasting, leader]) await command.prints()
  const next = laptop.start(reworded(section.line(' elect '), 'ada', 'bob'))
  await leader.stop()
  await lasting[1]?.prints(/^bob /m)
  await Promise.all([next, ...lasting].map((command) => command.stop()))
}

async function programs(day: Day, laptop: Terminal): Promise<void> {
  const section = day.read(`${page}#A client`)
  await runProgram(laptop, section.program('connect('), section.line('node hello.js'))

  const locks = day.read('docs/coding/sync.md#Locks and elections').program('sync.lock(')
  await runProgram(laptop, locks, section.line('node hello.ts'))
  const get = day.read(`${page}#${firstHeading}`).line(' get ')
  await day.verify(() => laptop.type({ ...reworded(get, 'greeting', 'report'), shown: 'done' }))

  const embedding = day.read('docs/coding/embedding.md#A node in your process')
  await runProgram(laptop, embedding.program('openNode('), embedding.line('node hello.mjs'))
  const examples = day.read('examples/README.md#Examples')
  for (const words of ['cp -r', 'embedded.ts']) await laptop.type(examples.line(words))
}

export async function service(day: Day, laptop: Terminal): Promise<void> {
  const section = day.read(`${page}#A service`)
  for (const words of [' new ', ' run ', ' call ', 'curl']) await laptop.type(section.line(words))
  const file = join(laptop.folder, sourceOf(laptop, section.line('service.ts')))
  writeFileSync(file, readFileSync(file, 'utf8').replace('Hello', 'Welcome'))
  const { text, from } = section.line(' run ')
  await laptop.type({ text, from })
  await laptop.type({ ...section.line('curl'), shown: '{"msg":"Welcome Jane"}' })
}

/** Saves a program under the name that `line` ends with, and types the line. */
export function runProgram(terminal: Terminal, program: Line, line: Line): Promise<string> {
  terminal.save(line.text.split(' ').at(-1) ?? '', program)
  return terminal.type({ ...program, text: line.text })
}

/** Finds a file that `nitrostate new` has written. It is JavaScript if this Node cannot run TypeScript. */
export function sourceOf({ folder }: Terminal, { text, from }: Line): string {
  const file = [text, text.replace(/\.ts$/, '.js')].find((one) => existsSync(join(folder, one)))
  expect(file !== undefined, `${from}: there is no ${text}`)
  return file
}
