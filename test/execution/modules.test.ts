import { describe, expect, test } from 'vitest'
import { encodeValue } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { defineProgram, flagsUpTo, moduleLimits } from '../../execution/index.ts'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { counterModule, engine, guestModule, wat } from '../support/wasm.ts'
import { call, codeOf, numbered, open, put } from './harness.ts'
import { ModulesBox, command, deploy, outcomeOf } from './modules-box.ts'

const [first, second, third] = [1, 2, 3].map(counterModule) as [Uint8Array, Uint8Array, Uint8Array]
const change = (box: ModulesBox, method: string, name = 'counter'): unknown =>
  box.call('nitro modules', method, { name })

describe('a version', () => {
  test('takes force at its log time and not before, for calls and queries, also after a restart', () => {
    const box = new ModulesBox()
    expect(outcomeOf(box.run(deploy('counter', first, 100)))).toMatchObject({ version: 1, origin: 1, inMs: 100 })
    box.nowMs = 99
    expect(box.call('counter', 'step')).toBe('!UnknownProgram')
    expect(box.ask('nitro modules', 'list')).toEqual({ programs: [] })
    box.nowMs = 100
    expect(box.call('counter', 'step')).toBe(1)
    box.run(deploy('counter', second, 50))
    box.flush()
    const hash = box.hash()
    box.restart()
    expect([box.hash(), box.machine.nextDeadline]).toEqual([hash, 150])
    expect(outcomeOf(box.apply([command('counter', 'step')], 149, 9_000_000)[0])).toBe(1)
    expect(box.ask('nitro modules', 'awaits', { name: 'counter', version: 2 })).toEqual({ isAwaited: true })
    box.apply([], 150, 0)
    expect([box.ask('counter', 'step'), box.machine.nextDeadline]).toEqual([2, undefined])
    expect(box.ask('nitro modules', 'awaits', { name: 'counter', version: 2 })).toEqual({ isAwaited: false })
  })

  test('that is awaited keeps other deploys and rollbacks of its program out, but no removal', () => {
    const box = new ModulesBox()
    box.install('counter', first)
    box.run(deploy('counter', second, 100))
    expect([outcomeOf(box.run(deploy('counter', third))), change(box, 'rollback')]).toEqual(['!Conflict', '!Conflict'])
    expect(box.install('other', third)).toMatchObject({ version: 1 })
    expect(change(box, 'remove')).toEqual({})
    expect(box.stored()).toEqual(['cother 1', 'hother'])
  })

  test('stays until the one after the next, and a rollback takes its module at once', () => {
    const box = new ModulesBox()
    expect(change(box, 'rollback')).toBe('!UnknownProgram')
    box.install('counter', first)
    expect(change(box, 'rollback')).toBe('!NotFound')
    box.install('counter', second)
    const [rolled, step] = box.apply([
      command('nitro modules', 'rollback', { name: 'counter' }),
      command('counter', 'step'),
    ])
    expect([outcomeOf(rolled), outcomeOf(step)]).toMatchObject([{ version: 3, origin: 1 }, 1])
    expect(box.stored()).toEqual(['ccounter 1', 'ccounter 2', 'hcounter'])
    box.install('counter', third)
    expect(box.stored()).toEqual(['ccounter 1', 'ccounter 4', 'hcounter'])
    box.flush()
    box.restart()
    expect([box.call('counter', 'step'), change(box, 'rollback'), box.call('counter', 'step')]).toMatchObject([
      3,
      { version: 5, origin: 1 },
      1,
    ])
  })

  test('of a program that was removed leaves its keys, and nothing of itself for a later one of the same number', () => {
    const box = new ModulesBox()
    box.install('counter', first)
    box.call('counter', 'add', { key: 'visits', by: 7 })
    change(box, 'remove')
    expect([box.stored(), box.call('counter', 'step'), change(box, 'remove')]).toEqual([
      [],
      '!UnknownProgram',
      '!UnknownProgram',
    ])
    expect(box.install('counter', second)).toMatchObject({ version: 1 })
    expect([box.call('counter', 'step'), box.ask('counter', 'count', { key: 'visits' })]).toEqual([2, 7])
  })
})

describe('a deploy', () => {
  test('is awaited until an entry reaches its time, whatever the clock of the member says', () => {
    const box = new ModulesBox()
    box.run(deploy('counter', first))
    const args = encodeValue({ name: 'counter', version: 1 })
    const answers = ['awaits', 'list'].map((method) =>
      outcomeOf(box.machine.query('nitro modules', method, args, 60_000)),
    )
    expect(answers).toEqual([{ isAwaited: true }, { programs: [] }])
  })

  test('is UnknownProgram before flag 8', () => {
    const box = new ModulesBox({ flags: flagsUpTo(7) })
    expect([box.install('counter', first), box.ask('nitro modules', 'list')]).toEqual([
      '!UnknownProgram',
      '!UnknownProgram',
    ])
  })

  test.each(['', 'a/b', 'kv', 'then', '.x', 'a\0', 'größe', 'x'.repeat(65), 'bank'])(
    'is refused the name %j',
    (name) => {
      const box = new ModulesBox({ programs: [defineProgram({ name: 'bank', version: 1, methods: {} })] })
      expect([box.install(name, first), box.stored()]).toEqual(['!InvalidArgument', []])
    },
  )

  test('is refused for the 65th program, but not for a new version of one of the 64', () => {
    const box = new ModulesBox()
    for (let count = 0; count < 64; count++) expect(box.install(`p${count}`, first)).toMatchObject({ version: 1 })
    expect([box.install('p64', first), box.install('p0', second)]).toMatchObject(['!LimitExceeded', { version: 2 }])
  })

  test('takes 1 MiB and not a byte more, and needs a delay', () => {
    const box = new ModulesBox({ capacity: undefined })
    const sized = (more: number): unknown => box.install('big', new Uint8Array(moduleLimits.bytes + more))
    expect([sized(1), sized(0)]).toMatchObject(['!InvalidModule', { bytes: 1 << 20 }])
    expect(outcomeOf(box.run(deploy('counter', first, 0)))).toBe('!InvalidModule')
  })

  test('of a module that breaks a rule, were it in the log, makes each call InvalidModule until a rollback', () => {
    const box = new ModulesBox()
    box.install('counter', first)
    box.install('counter', wat('(module (func $f unreachable) (start $f) (func (export "step")))'))
    expect([box.call('counter', 'step'), box.ask('counter', 'step')]).toEqual(['!InvalidModule', '!InvalidModule'])
    change(box, 'rollback')
    expect([box.call('counter', 'step'), box.call('counter', 'nothing')]).toEqual([1, '!UnknownMethod'])
  })
})

test('the calls of a program that has had its fuel are put off to a later entry, with their numbers unused', () => {
  const box = new ModulesBox()
  box.install('counter', first)
  box.install('greedy', guestModule(`(func (export "spin") (loop $l (br $l))) (func (export "cheap"))`))
  box.run(open(1))
  const cheap = call('greedy', 'cheap', encodeValue(null), numbered(1, 1))
  const spin = command('greedy', 'spin')
  const results = box.apply([spin, spin, spin, spin, cheap, command('counter', 'step'), put('k', 'v')], box.nowMs)
  expect(results.map(codeOf)).toEqual([...Array(3).fill('ProgramError'), 'Overloaded', 'Overloaded', 'ok', 'ok'])
  expect(codeOf(box.run(cheap))).toBe('ok')
})

test('a machine whose engine fails answers no command, and tells a query so', () => {
  const broken = Object.create(engine, {
    Instance: {
      value: function () {
        throw new RangeError('out of memory')
      },
    },
  }) as Wasm
  const box = new ModulesBox({ modules: moduleMaker(broken) })
  box.install('counter', first)
  expect(box.ask('counter', 'step')).toBe('!HostFailed')
  expect(() => box.call('counter', 'step')).toThrow(expect.objectContaining({ code: 'HostFailed' }))
})

test.each(['deploy', 'rollback', 'remove'])('%s does not decode a megabyte of anything but a module', (method) => {
  const box = new ModulesBox()
  const padding = Array.from({ length: 500_000 }, () => null)
  const args = { name: 'p', module: counterModule(), methods: [], delayMs: 1, padding }
  expect(box.call('nitro modules', method, args)).toBe('!MalformedFrame')
})
