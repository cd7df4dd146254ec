/** The runner's instance logs, in real files of a few lines each. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { LogLine, LogsQuery } from '../../../src/platform/runner/index.ts'
import { Layout } from '../../../src/platform/runner/system/layout.ts'
import { LogCopy } from '../../../src/platform/runner/system/log-copy.ts'
import type { LogLimits } from '../../../src/platform/runner/system/log-format.ts'
import { readLogs } from '../../../src/platform/runner/system/log-reading.ts'
import { Logs } from '../../../src/platform/runner/system/logs.ts'
import { RawOutput, punchHole } from '../../../src/platform/runner/system/raw-output.ts'
import type { Punch } from '../../../src/platform/runner/system/raw-output.ts'
import { folderWith } from '../folders.ts'

const shop = { namespace: 'default', name: 'shop' }
const first = { ...shop, instance: 1 }
const small: LogLimits = { fileBytesMax: 200, filesMax: 3, lineBytesMax: 8, blockBytes: 11, punchBytes: 1 << 30 }

const atOnce: Scheduler = {
  after(_ms, run) {
    const immediate = setImmediate(run)
    return { cancel: () => clearImmediate(immediate) }
  },
  endOfTurn: (run) => run(),
}

function stage(changes: Partial<LogLimits> = {}, punch: Punch = () => Promise.resolve('impossible')) {
  const layout = new Layout(folderWith())
  mkdirSync(layout.instances)
  const time = { nowMs: 1 }
  const options = { layout, limits: { ...small, ...changes }, clock: { wallMs: () => time.nowMs }, punch }
  const ask = (question: Partial<LogsQuery>, signal = new AbortController().signal) =>
    readLogs({ ...shop, tail: 1e6, follow: false, ...question }, { ...options, scheduler: atOnce }, signal)
  const write = (text: string | Uint8Array, stream: 'out' | 'err' = 'out', place = first): void =>
    appendFileSync(layout.raw(place, stream), text)
  return {
    layout,
    options,
    time,
    ask,
    write,
    /** Acts as a runner that starts, copies all output, and is killed. */
    copy(place = first): void {
      const copy = new LogCopy(place, options)
      while (copy.step());
      copy.close(false)
    },
    async read(question: Partial<LogsQuery> = {}): Promise<string[]> {
      const lines: LogLine[] = []
      for await (const some of ask(question)) lines.push(...some)
      return lines.map(({ text }) => text)
    },
  }
}

test('a copy that is killed at any byte of a write is continued without gap or double', async () => {
  const round = fc.record({ out: fc.nat(4), err: fc.nat(2), lostBytes: fc.nat(200) })
  const property = fc.property(fc.array(round, { minLength: 1, maxLength: 6 }), async (rounds) => {
    const { layout, write, copy, read } = stage({ filesMax: 30 })
    const written = { out: [] as string[], err: [] as string[] }
    for (const one of rounds) {
      for (const stream of ['out', 'err'] as const) {
        for (let count = 0; count < one[stream]; count++)
          write(`${stream}${written[stream].push(`${stream}${written[stream].length + 1}`)}\n`, stream)
      }
      copy()
      const path = layout.log(first, 0)
      if (existsSync(path)) truncateSync(path, Math.max(0, statSync(path).size - one.lostBytes))
    }
    copy()
    const lines = await read()
    expect({ out: lines.filter((line) => line[0] === 'o'), err: lines.filter((line) => line[0] === 'e') }).toEqual(
      written,
    )
  })
  await fc.assert(property, { numRuns: 25 })
})

test('long lines are broken between characters, wrong bytes are replaced, and an unfinished line waits for the end', async () => {
  const { options, write, copy, read } = stage({ filesMax: 10 })
  write('12345678\n€€€€\na\r\n\n')
  write(Uint8Array.of(0x61, 0xff, 0x0a))
  write('last')
  copy()
  expect(await read()).toEqual(['12345678', '€€', '€€', 'a', '', 'a\uFFFD'])
  const ended = new LogCopy(first, options)
  ended.endLines()
  ended.step()
  expect(ended.lastLines().slice(-2)).toEqual(['a\uFFFD', 'last'])
  ended.close(false)
})

test('the oldest file goes when all are full, and output that all of them could not hold is left out', async () => {
  const { layout, write, copy, read } = stage()
  for (let count = 10; count < 40; count++) write(`${count}\n`)
  copy()
  expect(readdirSync(layout.logsOf(shop))).toEqual(['1.1.jsonl', '1.2.jsonl', '1.jsonl'])
  expect(await read()).toEqual(['31', '32', '33', '34', '35', '36', '37', '38', '39'])
  const roomy = stage({ lineBytesMax: 99, blockBytes: 100, fileBytesMax: 1_000 })
  roomy.write(`${'x'.repeat(99)}\n`.repeat(31))
  roomy.copy()
  expect(await roomy.read()).toEqual([
    expect.stringMatching(/^2100 bytes of output are left out/),
    ...Array(10).fill('x'.repeat(99)),
  ])
})

test('without holes the raw file is emptied, and the next copy knows that', async () => {
  const { layout, options, write, copy, read } = stage({ punchBytes: 4 })
  const before = new LogCopy(first, options)
  write('one\n')
  before.step()
  await Promise.resolve()
  before.step()
  before.close(false)
  expect(statSync(layout.raw(first, 'out')).size).toBe(0)
  write('second\n')
  copy()
  expect(await read()).toEqual(['one', 'second'])
})

test('a file that its writer has emptied is read from its beginning', async () => {
  const { layout, options, write, read } = stage()
  const copy = new LogCopy(first, options)
  write('before\n')
  copy.step()
  writeFileSync(layout.raw(first, 'out'), 'new\n')
  copy.step()
  copy.close(false)
  expect(await read()).toEqual(['before', 'new'])
})

test.runIf(process.platform === 'linux')('a hole frees the disk of what was copied, and of nothing else', async () => {
  const { layout, write } = stage()
  const path = layout.raw(first, 'out')
  write(`${'x'.repeat(1 << 20)}\nrest\n`)
  const raw = new RawOutput(path, (1 << 20) + 1, { ...small, punchBytes: 1 << 20 }, punchHole)
  onTestFinished(() => raw.close(false))
  raw.free()
  await raw.punching
  expect(statSync(path).blocks * 512).toBeLessThan(100_000)
  expect(raw.read(raw.size).map(({ text }) => text)).toEqual(['rest'])
})

test('readers get the tail of each instance, merged by time, from a time on, or of one instance', async () => {
  const { time, write, copy, read } = stage()
  for (time.nowMs = 1; time.nowMs <= 14; time.nowMs++) {
    const place = { ...shop, instance: 1 + (time.nowMs % 2) }
    write(`${time.nowMs}\n`, 'out', place)
    copy(place)
  }
  expect(await read({ tail: 4 })).toEqual(['7', '8', '9', '10', '11', '12', '13', '14'])
  expect(await read({ since: 12 })).toEqual(['12', '13', '14'])
  expect(await read({ instance: 2, tail: 2 })).toEqual(['11', '13'])
  expect([await read({ tail: 0 }), await read({ name: 'other' })]).toEqual([[], []])
})

test('a follower goes on over rotations and with new instances', async () => {
  const { write, copy, ask } = stage()
  write('old\n')
  copy()
  const answers = ask({ tail: 0, follow: true })
  const next = async (): Promise<string | undefined> => (await answers.next()).value?.map(({ text }) => text).join()
  expect(await next()).toBe('')
  write('a\nb\nc\nd\ne\nf\n')
  copy()
  expect(await next()).toBe('a,b,c,d,e,f')
  write('new\n', 'err', { ...shop, instance: 2 })
  copy({ ...shop, instance: 2 })
  expect(await next()).toBe('new')
  await answers.return()
})

function logsOf(scene: ReturnType<typeof stage>) {
  const due: (() => void)[] = []
  const errors: string[] = []
  const logs = new Logs({
    ...scene.options,
    scheduler: { ...atOnce, after: (ms, run) => (ms <= 1_000 && due.push(run), { cancel() {} }) },
    logger: { ...silentLogger, error: (_fields, message) => void errors.push(message) },
  })
  onTestFinished(() => logs.close())
  const pass = (): void => {
    for (let turn = 0; turn < 5; turn++) for (const run of due.splice(0)) run()
  }
  return { logs, errors, pass }
}

test('while a log cannot be written the output waits, and the runner says so once', async () => {
  const scene = stage()
  const { logs, errors, pass } = logsOf(scene)
  const log = logs.open(first)
  pass()
  writeFileSync(scene.layout.logs, 'in the way')
  scene.write('one\ntwo\n')
  pass()
  expect([errors.length, log.lastLines()]).toEqual([1, []])
  log.say('no space')
  expect(log.lastLines()).toEqual(['no space'])
  rmSync(scene.layout.logs)
  pass()
  expect(await scene.read()).toEqual(['one', 'two'])
})

test('the last lines are those of this try, although the log has what earlier releases wrote', () => {
  const scene = stage({ filesMax: 10 })
  scene.write('old\n')
  scene.copy()
  scene.write('uncopied\n')
  const log = logsOf(scene).logs.open(first)
  log.begin()
  expect(log.lastLines()).toEqual([])
  log.say('starting')
  scene.write('new\n', 'err')
  expect(log.lastLines()).toEqual(['starting', 'new'])
})

test("the last lines leave out Node's own frames of a stack", () => {
  const scene = stage({ lineBytesMax: 200, blockBytes: 400, fileBytesMax: 4_000 })
  const log = logsOf(scene).logs.open(first)
  const own = ['SyntaxError: Unexpected token', '    at main (file:///shop/service.ts:3:9)']
  const inner = ['    at load (node:internal/modules/esm/loader:1:2)', '    at node:internal/main/run_main_module:3:4']
  scene.write(`${[...own, ...inner].join('\n')}\n`, 'err')
  expect(log.lastLines()).toEqual(own)
})

test('after the directory was deleted, the output of the next process is copied', async () => {
  const scene = stage()
  const { logs, pass } = logsOf(scene)
  const log = logs.open(first)
  log.say('before')
  for (const folder of [scene.layout.instances, scene.layout.logs]) rmSync(folder, { recursive: true })
  log.begin()
  scene.write('after\n')
  pass()
  expect(await scene.read()).toEqual(['after'])
})

test('of ended instances the last ten logs stay for a week, with what they wrote while no runner ran', async () => {
  const scene = stage()
  const { layout, time, write, copy } = scene
  const dayS = 86_400
  time.nowMs = 100 * dayS * 1_000
  const age = (instance: number, name: string, atS: number): void => {
    const place = { ...shop, name, instance }
    write('a\n', 'out', place)
    copy(place)
    new LogCopy(place, scene.options).close(true)
    utimesSync(layout.log(place, 0), atS, atS)
  }
  for (let instance = 2; instance <= 12; instance++) age(instance, 'shop', 99 * dayS + instance)
  age(1, 'removed', 92 * dayS)
  write('unseen')
  logsOf(scene).pass()
  expect(layout.logged(shop).toSorted((a, b) => a - b)).toEqual([1, 4, 5, 6, 7, 8, 9, 10, 11, 12])
  expect([await scene.read({ instance: 1 }), readdirSync(layout.instances)]).toEqual([['unseen'], []])
  expect(existsSync(layout.logsOf({ ...shop, name: 'removed' }))).toBe(false)
})
