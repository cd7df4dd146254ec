import { describe, expect, test } from 'vitest'
import { concatBytes, encodeValue } from '../../../base/index.ts'
import {
  EntryBuilder,
  answerBytes,
  callsUserProgram,
  defineProgram,
  encodeAuthArgs,
  encodeKeepAliveArgs,
  encodeLeaseGrantArgs,
  encodePutArgs,
  encodeShortageReport,
  flagsUpTo,
  signedEntry,
} from '../../../execution/index.ts'
import { activateCommand } from '../../support/activation.ts'
import { counterModule, guestModule } from '../../support/wasm.ts'
import { command } from '../auth/harness.ts'
import { BftHarness, anySignature, setFuel } from '../bft-harness.ts'
import { bytesOf, call, codeOf, errorOf, numbered, put } from '../harness.ts'
import { outcomeOf } from '../modules-harness.ts'
import { SignedHarness, frame, keyOf, openAt, read, resultsOf } from './harness.ts'

const tally = defineProgram({
  name: 'tally',
  version: 1,
  methods: { add: (tx) => tx.put(`tally/${tx.random()}`, '') },
  queries: { size: (view) => view.range({ start: 'tally/', end: 'tally0' }).length },
})
const nothing = encodeValue(null)
const add = (seq) => call('tally', 'add', nothing, numbered(200, seq))
const codesOf = (answer) => resultsOf(answer).map(({ result }) => codeOf(result))

function entryOf(...commands) {
  const builder = new EntryBuilder()
  for (const one of commands) builder.add(one)
  return signedEntry(builder.finish(0, 0), 1, anySignature)
}

describe('a frame', () => {
  test('takes a step for each command, and is answered once, at its position in the entry', () => {
    const harness = new SignedHarness()
    const { machine } = harness
    const puts = [1, 2, 3].map((seq) => put('a', `${seq}`, numbered(200, seq)))
    machine.startEntry(machine.appliedIndex + 1, 1, entryOf(put('b', ''), frame('ada', puts), put('b', '')))
    const seen = []
    while (machine.step((position) => seen.push(`answer ${position}`))) seen.push(harness.get('a'))
    expect(seen).toEqual(['answer 0', undefined, '1', '2', 'answer 1', '3', 'answer 2', '3'])
  })

  test("runs with its user's permissions, whatever has changed since it was signed", () => {
    const harness = new SignedHarness()
    const compact = call('kv', 'compact', Uint8Array.of(1), numbered(200, 2))
    harness.order('auth', 'userChangePassword', encodeAuthArgs(['bob', 'new']))
    expect(harness.codes('ada', put('a', '1', numbered(200, 1)), compact)).toEqual(['ok!', 'PermissionDenied!'])
  })

  test("does nothing with a key that is not its user's, and uses up no number", () => {
    const harness = new SignedHarness()
    const commands = [put('a', '1', numbered(200, 1)), openAt(1), read('kv', 'get', bytesOf('a'))]
    for (const forged of [
      frame('ada', commands, keyOf('bob')),
      frame('eve', commands),
      frame('', commands, keyOf('ada')),
    ])
      expect(codesOf(harness.run(forged))).toEqual(Array(3).fill('AuthFailed'))
    expect(harness.codes('ada', put('a', '2', numbered(200, 1)))).toEqual(['ok!'])
  })

  test('stops at the command that removes its key', () => {
    const harness = new SignedHarness()
    const remove = call('nitro trust', 'removeKey', encodeValue({ user: 'ada', key: keyOf('ada') }), numbered(200, 1))
    expect(harness.codes('ada', remove, put('a', '1', numbered(200, 2)))).toEqual(['ok!', 'AuthFailed'])
  })

  test('carries no frame, no command of members, no caller, and nothing that a replay would repeat', () => {
    const harness = new SignedHarness()
    const header = numbered(200, 1)
    const reasons = harness
      .signed(
        'root',
        frame('ada', [put('a', '1', header)]),
        activateCommand({ programs: [], flags: [999] }),
        call('nitro cluster', 'setFuel', setFuel(1, 0).subarray(3), header),
        call('nitro cluster', 'report', encodeShortageReport({ member: 'n1' }), header),
        command('owner', 'kv', 'put', encodePutArgs(bytesOf('a'), bytesOf('1')), header),
        put('a', '1'),
        call('session', 'close', header.session, header),
      )
      .map(({ result }) => errorOf(result).details.reason)
    expect(reasons).toEqual([...Array(4).fill('notForFrames'), 'namesCaller', 'needsSession', 'takesNoSession'])
    expect([harness.get('a'), harness.fuel.orders]).toEqual([undefined, 0])
  })

  test('goes on after a malformed command', () => {
    const harness = new SignedHarness()
    expect(harness.codes('ada', Uint8Array.of(1), put('a', '1', numbered(200, 1)))).toEqual(['MalformedFrame', 'ok!'])
  })

  test('with a command of a later release stops the node before its entry has any effect', () => {
    const harness = new SignedHarness()
    const later = frame('ada', [put('a', '1', numbered(200, 1)), Uint8Array.of(0, 99, 1)])
    expect(() => harness.run(later)).toThrow(expect.objectContaining({ code: 'UnsupportedFormat' }))
    expect(harness.get('a')).toBeUndefined()
  })

  test('is refused as a whole if it is malformed, before its flag, and on Raft', () => {
    const whole = frame('ada', [openAt(1)])
    expect(codeOf(new BftHarness().run(concatBytes([whole, Uint8Array.of(0)])))).toBe('InvalidArgument')
    expect(codeOf(new BftHarness({ flags: flagsUpTo(14, 'bft') }).run(whole))).toBe('UnknownProgram')
    expect(codeOf(new BftHarness({ flags: flagsUpTo(), membersOf: undefined }).run(whole))).toBe('UnknownProgram')
  })

  test('runs no more commands once its answer is full, and those can be sent again', () => {
    const harness = new SignedHarness()
    harness.signed('ada', put('big', new Uint8Array(600_000), numbered(200, 1)))
    const [get, write] = [read('kv', 'get', bytesOf('big')), put('a', '1', numbered(200, 2))]
    expect(harness.codes('ada', get, get, get, write)).toEqual(['ok', 'ok', 'Overloaded', 'Overloaded'])
    expect(harness.codes('ada', write)).toEqual(['ok!'])
  })
})

describe('the fuel of a frame', () => {
  test('is paid for each command, and its lack uses up no number and ends no lease', () => {
    const harness = new SignedHarness()
    harness.as('ada', 'lease', 'grant', encodeLeaseGrantArgs(1, 5000))
    harness.run(command('owner', 'nitro cluster', 'setFuel', setFuel(1, 1_000_000).subarray(3)))
    const puts = Array.from({ length: 200 }, (_, at) => put('a', '1', numbered(200, at + 2)))
    const codes = harness.codes(
      'ada',
      ...puts,
      call('lease', 'keepAlive', encodeKeepAliveArgs([1]), numbered(200, 300)),
    )
    expect([codes[0], codes[199], codes[200]]).toEqual(['ok!', 'Overloaded', 'ok!'])
    expect(codesOf(harness.from(2, frame('ada', [puts[199]]))[0])).toEqual(['ok'])
  })

  test('is paid for replays and forgeries, too', () => {
    const harness = new SignedHarness()
    for (const [maker, user] of [
      [2, 'ada'],
      [3, 'eve'],
    ]) {
      harness.from(maker, frame(user, [openAt(200)]))
      expect(harness.machine.billing.spendingOf(maker).fuel).toBeGreaterThan(20_000)
    }
  })
})

describe('calls of programs in a frame', () => {
  test('are found before the entry runs', () => {
    const found = (inner) => callsUserProgram(entryOf(frame('ada', [Uint8Array.of(9), openAt(1), inner])))
    expect([add(1), read('tally', 'size'), read('kv', 'get'), put('a', '1')].map(found)).toEqual([
      true,
      true,
      false,
      false,
    ])
  })

  test('have positions of their own, and so their own random numbers', () => {
    const harness = new SignedHarness({ programs: [tally] })
    const positions = []
    harness.machine.observeCalls([{ began: ({ position }) => positions.push(position) }])
    harness.from(1, frame('ada', [add(1), add(2)]), frame('bob', [add(1)]), command('owner', 'tally', 'add', nothing))
    expect(positions).toEqual([0, 1, 2, 3])
  })

  test.each([
    ['a method', add(2)],
    ['a verified read', read('tally', 'size', nothing)],
  ])('leave the same state and fuel if %s is interrupted and begun anew', (_, second) => {
    const [one, twin] = [0, 1].map(() => new SignedHarness({ programs: [tally] }))
    const entry = entryOf(frame('ada', [add(1), second, add(3)]))
    const { machine } = twin
    let calls = 0
    const limit = (run) => {
      if (++calls === 2) throw new Error('interrupted')
      return run()
    }
    machine.controlCalls({ isSkipped: () => false, limit })
    machine.startEntry(machine.appliedIndex + 1, 1, entry)
    const answers = []
    const finish = () => {
      while (machine.step((_at, answer) => answers.push(answerBytes(answer))));
    }
    expect(finish).toThrow('interrupted')
    expect(machine.interruptedCall.position).toBe(1)
    machine.recover()
    finish()
    machine.finishEntry()
    expect(answers).toEqual(one.applyEntry(entry))
    expect(twin.hash()).toBe(one.hash())
  })

  test('can be skipped one by one', () => {
    const harness = new SignedHarness({ programs: [tally] })
    harness.machine.controlCalls({ isSkipped: ({ position }) => position % 2 === 1, limit: (run) => run() })
    expect(harness.codes('ada', add(1), add(2), add(3), read('tally', 'size', nothing))).toEqual([
      'ok!',
      'CallInterrupted!',
      'ok!',
      'CallInterrupted',
    ])
  })

  test('are deferred without using up their number once a module has had its share of the entry', () => {
    const harness = new SignedHarness()
    const deploy = (name, module) =>
      harness.as('root', 'nitro modules', 'deploy', encodeValue({ name, module, methods: [], delayMs: 1 }))
    deploy('spin', guestModule('(func (export "run") (loop br 0))'))
    deploy('counter', counterModule())
    harness.nowMs += 60_000
    const spins = Array.from({ length: 20 }, () => read('spin', 'run', nothing))
    const last = call('spin', 'run', nothing, numbered(200, 1))
    const results = harness.signed('ada', ...spins, last, read('counter', 'step', nothing))
    expect([0, 19, 20, 21].map((at) => outcomeOf(results[at].result))).toEqual([
      '!OutOfFuel',
      '!Overloaded',
      '!Overloaded',
      1,
    ])
    expect(harness.codes('ada', last)).toEqual(['ProgramError!'])
  })
})
