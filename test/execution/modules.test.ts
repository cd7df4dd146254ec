import { describe, expect, test } from 'vitest'
import { encodeValue } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { defineProgram, flagsUpTo, moduleLimits } from '../../execution/index.ts'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { counterModule, engine, guestModule, wat } from '../support/wasm.ts'
import { call, codeOf, numbered, open, put } from './harness.ts'
import { ModulesHarness, command, deploy, outcomeOf } from './modules-harness.ts'

const [first, second, third] = [1, 2, 3].map(counterModule) as [Uint8Array, Uint8Array, Uint8Array]
const change = (harness: ModulesHarness, method: string, name = 'counter'): unknown =>
  harness.call('nitro modules', method, { name })

describe('a version', () => {
  test('takes force at its log time and not before, for calls and queries, also after a restart', () => {
    const harness = new ModulesHarness()
    expect(outcomeOf(harness.run(deploy('counter', first, 100)))).toMatchObject({ version: 1, origin: 1, inMs: 100 })
    harness.nowMs = 99
    expect(harness.call('counter', 'step')).toBe('!UnknownProgram')
    expect(harness.ask('nitro modules', 'list')).toEqual({ programs: [] })
    harness.nowMs = 100
    expect(harness.call('counter', 'step')).toBe(1)
    harness.run(deploy('counter', second, 50))
    harness.flush()
    const hash = harness.hash()
    harness.restart()
    expect([harness.hash(), harness.machine.nextDeadline]).toEqual([hash, 150])
    expect(outcomeOf(harness.apply([command('counter', 'step')], 149, 9_000_000)[0])).toBe(1)
    expect(harness.ask('nitro modules', 'awaits', { name: 'counter', version: 2 })).toEqual({ isAwaited: true })
    harness.apply([], 150, 0)
    expect([harness.ask('counter', 'step'), harness.machine.nextDeadline]).toEqual([2, undefined])
    expect(harness.ask('nitro modules', 'awaits', { name: 'counter', version: 2 })).toEqual({ isAwaited: false })
  })

  test('that is awaited keeps other deploys and rollbacks of its program out, but no removal', () => {
    const harness = new ModulesHarness()
    harness.install('counter', first)
    harness.run(deploy('counter', second, 100))
    expect([outcomeOf(harness.run(deploy('counter', third))), change(harness, 'rollback')]).toEqual([
      '!Conflict',
      '!Conflict',
    ])
    expect(harness.install('other', third)).toMatchObject({ version: 1 })
    expect(change(harness, 'remove')).toEqual({})
    expect(harness.stored()).toEqual(['cother 1', 'hother'])
  })

  test('stays until the one after the next, and a rollback takes its module at once', () => {
    const harness = new ModulesHarness()
    expect(change(harness, 'rollback')).toBe('!UnknownProgram')
    harness.install('counter', first)
    expect(change(harness, 'rollback')).toBe('!NotFound')
    harness.install('counter', second)
    const [rolled, step] = harness.apply([
      command('nitro modules', 'rollback', { name: 'counter' }),
      command('counter', 'step'),
    ])
    expect([outcomeOf(rolled), outcomeOf(step)]).toMatchObject([{ version: 3, origin: 1 }, 1])
    expect(harness.stored()).toEqual(['ccounter 1', 'ccounter 2', 'hcounter'])
    harness.install('counter', third)
    expect(harness.stored()).toEqual(['ccounter 1', 'ccounter 4', 'hcounter'])
    harness.flush()
    harness.restart()
    expect([
      harness.call('counter', 'step'),
      change(harness, 'rollback'),
      harness.call('counter', 'step'),
    ]).toMatchObject([3, { version: 5, origin: 1 }, 1])
  })

  test('of a program that was removed leaves its keys, and nothing of itself for a later one of the same number', () => {
    const harness = new ModulesHarness()
    harness.install('counter', first)
    harness.call('counter', 'add', { key: 'visits', by: 7 })
    change(harness, 'remove')
    expect([harness.stored(), harness.call('counter', 'step'), change(harness, 'remove')]).toEqual([
      [],
      '!UnknownProgram',
      '!UnknownProgram',
    ])
    expect(harness.install('counter', second)).toMatchObject({ version: 1 })
    expect([harness.call('counter', 'step'), harness.ask('counter', 'count', { key: 'visits' })]).toEqual([2, 7])
  })
})

describe('a deploy', () => {
  test('is awaited until an entry reaches its time, whatever the clock of the member says', () => {
    const harness = new ModulesHarness()
    harness.run(deploy('counter', first))
    const args = encodeValue({ name: 'counter', version: 1 })
    const answers = ['awaits', 'list'].map((method) =>
      outcomeOf(harness.machine.query('nitro modules', method, args, 60_000)),
    )
    expect(answers).toEqual([{ isAwaited: true }, { programs: [] }])
  })

  test('is UnknownProgram before flag 8', () => {
    const harness = new ModulesHarness({ flags: flagsUpTo(7) })
    expect([harness.install('counter', first), harness.ask('nitro modules', 'list')]).toEqual([
      '!UnknownProgram',
      '!UnknownProgram',
    ])
  })

  test.each(['', 'a/b', 'kv', 'then', '.x', 'a\0', 'größe', 'x'.repeat(65), 'bank'])(
    'is refused the name %j',
    (name) => {
      const harness = new ModulesHarness({ programs: [defineProgram({ name: 'bank', version: 1, methods: {} })] })
      expect([harness.install(name, first), harness.stored()]).toEqual(['!InvalidArgument', []])
    },
  )

  test('is refused for the 65th program, but not for a new version of one of the 64', () => {
    const harness = new ModulesHarness()
    for (let count = 0; count < 64; count++) expect(harness.install(`p${count}`, first)).toMatchObject({ version: 1 })
    expect([harness.install('p64', first), harness.install('p0', second)]).toMatchObject([
      '!LimitExceeded',
      { version: 2 },
    ])
  })

  test('takes 1 MiB and not a byte more, and needs a delay', () => {
    const harness = new ModulesHarness({ capacity: undefined })
    const sized = (more: number): unknown => harness.install('big', new Uint8Array(moduleLimits.bytes + more))
    expect([sized(1), sized(0)]).toMatchObject(['!InvalidModule', { bytes: 1 << 20 }])
    expect(outcomeOf(harness.run(deploy('counter', first, 0)))).toBe('!InvalidModule')
  })

  test('of a module that breaks a rule, were it in the log, makes each call InvalidModule until a rollback', () => {
    const harness = new ModulesHarness()
    harness.install('counter', first)
    harness.install('counter', wat('(module (func $f unreachable) (start $f) (func (export "step")))'))
    expect([harness.call('counter', 'step'), harness.ask('counter', 'step')]).toEqual([
      '!InvalidModule',
      '!InvalidModule',
    ])
    change(harness, 'rollback')
    expect([harness.call('counter', 'step'), harness.call('counter', 'nothing')]).toEqual([1, '!UnknownMethod'])
  })
})

test('the calls of a program that has had its fuel are put off to a later entry, with their numbers unused', () => {
  const harness = new ModulesHarness()
  harness.install('counter', first)
  harness.install('greedy', guestModule(`(func (export "spin") (loop $l (br $l))) (func (export "cheap"))`))
  harness.run(open(1))
  const cheap = call('greedy', 'cheap', encodeValue(null), numbered(1, 1))
  const spin = command('greedy', 'spin')
  const results = harness.apply(
    [spin, spin, spin, spin, cheap, command('counter', 'step'), put('k', 'v')],
    harness.nowMs,
  )
  expect(results.map(codeOf)).toEqual([...Array(3).fill('ProgramError'), 'Overloaded', 'Overloaded', 'ok', 'ok'])
  expect(codeOf(harness.run(cheap))).toBe('ok')
})

test('a machine whose engine fails answers no command, and tells a query so', () => {
  const broken = Object.create(engine, {
    Instance: {
      value: function () {
        throw new RangeError('out of memory')
      },
    },
  }) as Wasm
  const harness = new ModulesHarness({ modules: moduleMaker(broken) })
  harness.install('counter', first)
  expect(harness.ask('counter', 'step')).toBe('!HostFailed')
  expect(() => harness.call('counter', 'step')).toThrow(expect.objectContaining({ code: 'HostFailed' }))
})

test.each(['deploy', 'rollback', 'remove'])('%s does not decode a megabyte of anything but a module', (method) => {
  const harness = new ModulesHarness()
  const padding = Array.from({ length: 500_000 }, () => null)
  const args = { name: 'p', module: counterModule(), methods: [], delayMs: 1, padding }
  expect(harness.call('nitro modules', method, args)).toBe('!MalformedFrame')
})

test('a module that has run already follows later settings, and counts against the quota', () => {
  const harness = new ModulesHarness()
  const configure = (changes) => harness.call('nitro cluster', 'configure', changes)
  const add = () => harness.call('counter', 'add', { key: 'k', by: 1000 })
  harness.install('counter', first)
  configure({ quotaBytes: harness.machine.space.bytes })
  expect([add(), harness.install('other', second)]).toEqual(['!NoSpace', '!NoSpace'])
  configure({ quotaBytes: null, valueBytes: 1 })
  expect(add()).toBe('!ValueTooLarge')
})
