/** The nondeterministic APIs that the real method guard blocks while a program's method runs. */
import childProcess, { execFileSync } from 'node:child_process'
import crypto from 'node:crypto'
import fs from 'node:fs'
import os from 'node:os'
import { pino } from 'pino'
import { describe, expect, test, vi } from 'vitest'
import { encodeValue, isNitroError, silentLogger, systemClock } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { defineProgram, flagsUpTo } from '../../execution/index.ts'
import type { Method } from '../../execution/index.ts'
import { openNode } from '../../src/node/index.ts'
import { guardOf, methodGuard, strictMethodGuard } from '../../src/node/containment/method-guard.ts'
import { MachineHarness, call, codeOf, errorOf } from '../execution/harness.ts'
import { runtimeNames } from './runtime-names.ts'
import { World } from './world.ts'

const run = (method: Method, guard = methodGuard, flags = flagsUpTo(10)): Uint8Array => {
  const box = new MachineHarness({ guard, flags, programs: [{ name: 'user', version: 1, methods: { method } }] })
  return box.run(call('user', 'method', encodeValue(null)))
}

const RealDate = Date
const mark = performance.mark('before')
/** These are blocked in the mode that runs every method twice. */
const rarelyMeant = /^(?:fs|os|child_process|Event|File|PerformanceEntry)\.|uptime|toJSON|cwd|cpuUsage|mark|timeOrigin/

/** Clocks that only the newest releases of Node have. */
const { Temporal } = globalThis as { Temporal?: { readonly Now: Readonly<Record<string, () => unknown>> } }
const { randomUUIDv7 } = crypto as { randomUUIDv7?: () => string }

describe('without flag 11, a method can not use', () => {
  test.each<[string, () => unknown]>([
    ['Date', () => new Date()],
    ['Date', () => Date()],
    ['Date.now', () => Date.now()],
    ['Date.now', () => RealDate.now()],
    ['Math.random', () => Math.random()],
    ['performance.now', () => performance.now()],
    ['setTimeout', () => setTimeout(() => undefined, 0)],
    ['setInterval', () => setInterval(() => undefined, 1)],
    ['setImmediate', () => setImmediate(() => undefined)],
    ['queueMicrotask', () => queueMicrotask(() => undefined)],
    ['process.nextTick', () => process.nextTick(() => undefined)],
    ['process.hrtime', () => process.hrtime()],
    ['process.hrtime.bigint', () => process.hrtime.bigint()],
    ['crypto.getRandomValues', () => globalThis.crypto.getRandomValues(new Uint8Array(1))],
    ['crypto.randomUUID', () => globalThis.crypto.randomUUID()],
    ['crypto.randomBytes', () => crypto.randomBytes(1)],
    ['crypto.randomInt', () => crypto.randomInt(5)],
    ['fetch', () => fetch('http://127.0.0.1:1/')],
    ['crypto.randomFillSync', () => crypto.randomFillSync(new Uint8Array(1))],
    ['os.uptime', () => os.uptime()],
    ['process.cpuUsage', () => process.cpuUsage()],
    ['performance.mark', () => performance.mark('m')],
    ['performance.timeOrigin', () => performance.timeOrigin],
    ['Event.timeStamp', () => new Event('e').timeStamp],
    ['PerformanceEntry.startTime', () => mark.startTime],
    ['fs.readFileSync', () => fs.readFileSync('/dev/null')],
    ['fs.existsSync', () => fs.existsSync('/dev/null')],
    ['process.cwd', () => process.cwd()],
    ['process.uptime', () => process.uptime()],
    ['performance.toJSON', () => performance.toJSON()],
    ['File.lastModified', () => new File([], 'f', { lastModified: 0 }).lastModified],
    ['fs.openSync', () => fs.openSync('/dev/null', 'r')],
    ['fs.writeFileSync', () => fs.writeFileSync('/dev/null', '')],
    ['fs.statSync', () => fs.statSync('/dev/null')],
    ['fs.readdirSync', () => fs.readdirSync('.')],
    ['child_process.execSync', () => childProcess.execSync('true')],
    ['child_process.spawnSync', () => childProcess.spawnSync('true')],
  ])('%s: %s', (what, use) => {
    const guard = rarelyMeant.test(what) ? strictMethodGuard : methodGuard
    const result = run((tx) => {
      tx.put('k', 'v')
      use()
    }, guard)
    expect(errorOf(result)).toMatchObject({
      code: 'NonDeterministic',
      executed: 'yes',
      details: { program: 'user', method: 'method', what },
    })
  })

  // If this Node lacks the API, the test is omitted rather than skipped, because a skipped test means missing test
  // data.
  const clocks = Temporal === undefined ? [] : [Temporal.Now ?? {}]
  test.each(clocks)('any clock of Temporal', (Now) => {
    const names = Object.getOwnPropertyNames(Now)
    expect(names.length).toBeGreaterThan(5)
    for (const name of names) {
      const result = run(() => void Now[name]?.())
      expect(errorOf(result)).toMatchObject({ code: 'NonDeterministic', details: { what: `Temporal.Now.${name}` } })
      expect(Now[name]?.()).toBeDefined()
    }
  })

  const identifiers =
    randomUUIDv7 === undefined ? [] : [() => (crypto as unknown as { randomUUIDv7(): string }).randomUUIDv7()]
  test.each(identifiers)('an identifier made of time and chance', (make) => {
    const result = run(make)
    expect(errorOf(result)).toMatchObject({ code: 'NonDeterministic', details: { what: 'crypto.randomUUIDv7' } })
  })

  test('any of that and hide it by catching the error', () => {
    const result = run(() => {
      try {
        return Date.now()
      } catch {
        return 0
      }
    })
    expect(errorOf(result)).toMatchObject({ code: 'NonDeterministic', details: { what: 'Date.now' } })
  })
})

test('the programs of a node are guarded unless it brings a guard of its own', async () => {
  const world = new World()
  const { time } = world
  const program = defineProgram({ name: 'user', version: 1, methods: { roll: () => Math.floor(Math.random() * 6) } })
  const guard = { enter: () => undefined, leave: () => undefined }
  const codes: unknown[] = []
  for (const ports of [{}, { guard }]) {
    const node = await openNode({ programs: [program], ports: { clock: time, scheduler: time, ...ports } })
    codes.push(await node.programs.user.roll().then(Number.isInteger, (error) => isNitroError(error) && error.code))
    await node.close()
  }
  world.stop()
  expect(codes).toEqual(['NonDeterministic', true])
})

describe('a method can', () => {
  test('make dates from what it was given', () => {
    const seen: unknown[] = []
    const result = run((tx) => {
      const date = new Date(tx.wallTime + 86_400_000)
      seen.push(date.toISOString(), date instanceof Date, Date.UTC(1970, 0, 2), Date.parse('1970-01-02T00:00:00Z'))
    })
    expect(codeOf(result)).toBe('ok')
    expect(seen).toEqual(['1970-01-02T00:00:00.000Z', true, 86_400_000, 86_400_000])
  })
})

describe('with flag 11', () => {
  const runWithFlag = (method: Method): Uint8Array => run(method, methodGuard, flagsUpTo())

  test("clocks show the log's time", () => {
    const times = { index: 1, logTime: 2500, wallTime: 86_400_000 }
    methodGuard.enter({ program: 'user', method: 'method', times, hasProgramsFlag: true })
    const instant = Temporal?.Now['instant']?.() as { epochMilliseconds: number } | undefined
    const wall = [
      Date.now(),
      RealDate.now(),
      new Date().getTime(),
      Date.parse(Date()),
      instant?.epochMilliseconds ?? Date.now(),
    ]
    const monotonic = [performance.now(), process.hrtime(), process.hrtime([1, 6e8]), process.hrtime.bigint()]
    expect(methodGuard.leave()).toBeUndefined()
    expect(new Set(wall)).toEqual(new Set([86_400_000]))
    expect(monotonic).toEqual([2500, [2, 5e8], [0, 9e8], 2_500_000_000n])
  })

  test('a method that writes through its node instead of its transaction is refused, and the node goes on', async () => {
    const program = defineProgram({ name: 'user', version: 1, methods: { put: () => void node.store.put('k', 'v') } })
    await using node = await openNode({ programs: [program] })
    await expect(node.programs.user.put()).rejects.toMatchObject({ details: { what: 'a request to a node or client' } })
    await node.store.put('other', 'v')
    expect(await node.store.get('k')).toBeUndefined()
  })

  test("a formatter without a date shows the log's time, but only in a method", () => {
    const formatter = new Intl.DateTimeFormat('en-US', { year: 'numeric', timeZone: 'UTC' })
    guardOf({ programs: [{ name: 'user', version: 1, methods: {} }] }, silentLogger, systemClock)
    const times = { index: 1, logTime: 0, wallTime: Date.UTC(1980) }
    methodGuard.enter({ program: 'user', method: 'method', times, hasProgramsFlag: true })
    const { format } = formatter
    const years = [format(), formatter.formatToParts()[0].value, format(0)]
    methodGuard.leave()
    expect(years).toEqual(['1980', '1980', '1970'])
    expect(formatter.format).toBe(format)
    expect(format()).not.toBe('1980')
  })

  test('a method that waits for the clock is refused', () => {
    const result = runWithFlag((tx) => {
      while (Date.now() <= tx.wallTime);
    })
    expect(errorOf(result)).toMatchObject({ code: 'NonDeterministic', details: { what: 'Date.now' } })
  })

  test('a member whose logger is enabled gets the same result and random numbers as the others', () => {
    const write = vi.fn(() => {
      for (const schedule of [setTimeout, setImmediate, queueMicrotask, process.nextTick]) schedule(() => {})
      void Promise.resolve()
    })
    const [silent, verbose] = ['silent', 'debug'].map((level) => {
      const logger = pino({ level }, { write })
      return runWithFlag((tx) => (logger.debug('a line'), [tx.random(), Date.now()]))
    })
    expect(write).toHaveBeenCalledOnce()
    expect([codeOf(verbose), verbose]).toEqual(['ok', silent])
  })
})

describe('everybody else', () => {
  test('keeps a mock that was put on between calls, and is rid of one that was taken off', () => {
    run(() => null)
    const random = vi.spyOn(Math, 'random')
    vi.useFakeTimers({ now: 5 })
    const code = codeOf(run(() => Math.random()))
    const mocked = [code, Math.random === random, Date.now()]
    vi.useRealTimers()
    random.mockRestore()
    methodGuard.leave()
    run(() => null)
    expect(mocked).toEqual(['NonDeterministic', true, 5])
    expect([Math.random === random, Date]).toEqual([false, RealDate])
  })

  test('is unharmed if the guard is entered or left twice', () => {
    const { now } = Date
    methodGuard.enter()
    methodGuard.enter()
    methodGuard.leave()
    expect([methodGuard.leave(), Date, Date.now]).toEqual([undefined, RealDate, now])
  })

  test('finds everything as it was, also after a method that threw', () => {
    const holders = (): unknown[] => [
      ...[Date, Date.now, Math.random, setTimeout, setImmediate, queueMicrotask, fetch],
      ...[performance.now, process.nextTick, process.hrtime, crypto.randomBytes, fs.readFileSync],
    ]
    const before = holders()
    run(() => {
      throw new Error('failed')
    })
    run(() => Date.now())
    run(() => fs.existsSync('/'), strictMethodGuard)
    expect(holders()).toEqual(before)
    expect(holders().every((one, i) => one === before[i])).toBe(true)
    expect(Number.isFinite(Date.now()) && new Date() instanceof RealDate && process.hrtime.bigint() > 0n).toBe(true)
  })

  test('can use what a method carried out of itself', () => {
    const carried: { random?: () => number; Clock?: DateConstructor; hrtime?: () => bigint } = {}
    run(() => {
      carried.random = Math.random
      carried.Clock = Date
      carried.hrtime = process.hrtime.bigint
    })
    expect(carried.random?.()).toBeLessThan(1)
    expect(carried.Clock?.now()).toBeGreaterThan(0)
    expect(carried.Clock === undefined ? undefined : new carried.Clock()).toBeInstanceOf(Date)
    expect(carried.hrtime?.()).toBeGreaterThan(0n)
    expect(isNitroError(carried)).toBe(false)
  })
})

test('this release of Node offers nothing to methods that was not looked at', () => {
  const script = `
    const holders = { globalThis, Date, Math, Atomics, Intl, Temporal: globalThis.Temporal, 'Temporal.Now': globalThis.Temporal?.Now }
    const named = { process, performance, crypto: process.getBuiltinModule('crypto'), os: process.getBuiltinModule('os') }
    const modules = new Set(process.getBuiltinModule('module').builtinModules)   // globals of a script on the command line alone
    const names = (it) => Object.getOwnPropertyNames(it ?? {}).filter((name) => !modules.has(name))
    const all = Object.entries(holders).map(([name, it]) => [name, names(it)])
    for (const [name, it] of Object.entries(named)) all.push([name, [...names(it), ...names(Object.getPrototypeOf(it))]])
    console.log(JSON.stringify(all))`
  const found = JSON.parse(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' }),
  ) as [string, string[]][]
  const usual = new Set(['constructor', 'global', 'globalThis', 'length', 'name', 'prototype', 'undefined'])
  const plain = Object.getOwnPropertyNames(Object.prototype)
  const fresh = found.flatMap(([holder, names]) => {
    const known = new Set([...(runtimeNames[holder] ?? '').split(/\s+/), ...usual, ...plain])
    return names.filter((name) => !known.has(name) && !name.startsWith('_')).map((name) => `${holder}.${name}`)
  })
  expect(fresh, 'a clock or chance? close it in src/node/containment/guards/; then add it to runtime-names.ts').toEqual(
    [],
  )
})

// These are replicated results, so they must stay as they are when the rules for options change.
test.each([
  [{ pendingByteMax: 1 }, false],
  [{ pendingBytesMax: 'many' }, false],
  [{ wall: () => 0 }, false],
  [{ wallSeconds: 1 }, false],
  [{ wall: 1, wallMs: undefined }, true],
  [{ wall: 1, wallMs: () => 0 }, true],
  [{ pendingByteMax: 1, pendingBytesMax: undefined }, true],
  [{ pendingBytesMax: '1000', capacity: undefined, timeout: 5 }, true],
])('a Doc with the options %o is allowed inside a method: %s', (options, isAllowed) => {
  const resultOf = (given) => run(() => new Doc({ replica: 1, ...given }).encode())
  expect(resultOf(options)).toEqual(resultOf(isAllowed ? {} : { replica: -1 }))
})
