import { describe, expect, test } from 'vitest'
import { encodeValue } from '../../../base/index.ts'
import { defineProgram, encodeLeaseGrantArgs, encodeRangeArgs, encodeWriteArgs } from '../../../execution/index.ts'
import { guestModule } from '../../support/wasm.ts'
import { command } from '../auth/harness.ts'
import { setFuel } from '../bft-harness.ts'
import { bytesOf, codeOf, errorOf, put } from '../harness.ts'
import { outcomeOf } from '../modules-harness.ts'
import { SignedHarness, read } from './harness.ts'

const nothing = encodeValue(null)
const getA = read('kv', 'get', bytesOf('a'))
const withQueries = (queries) =>
  new SignedHarness({ programs: [defineProgram({ name: 'p', version: 1, methods: {}, queries })] })

describe('a verified read', () => {
  test('gives the bytes of the query at its place in the frame, and is not stored', () => {
    const harness = new SignedHarness()
    const before = harness.machine.query('kv', 'get', bytesOf('a'))
    const [first, , second] = harness.signed('ada', getA, put('a', '1', harness.next('ada')), getA)
    expect(first).toEqual({ isStored: false, result: before })
    expect(second).toEqual({ isStored: false, result: harness.machine.query('kv', 'get', bytesOf('a')) })
  })

  test('needs the permission of the query', () => {
    const harness = withQueries({ one: () => 1 })
    harness.addRole('few', 'b', 'c')
    harness.addUser('eve', 'few')
    const reads = [read('kv', 'get', bytesOf('b')), getA, read('auth', 'userList'), read('p', 'one', nothing)]
    expect(harness.codes('eve', ...reads)).toEqual(['ok', ...Array(3).fill('PermissionDenied')])
  })

  test('is refused outside a frame, and for a query that members answer by themselves', () => {
    const harness = new SignedHarness()
    expect(codeOf(harness.unsigned('owner', 'nitro signed', 'query', getA.subarray(3)))).toBe('InvalidArgument')
    const [check] = harness.signed('root', read('nitro modules', 'check', encodeValue({ name: 'p' })))
    expect(errorOf(check.result).message).toMatch('cannot be verified')
    expect(harness.codes('root', read('kv', 'toString'), read('missing', 'one'))).toEqual([
      'UnknownMethod',
      'UnknownProgram',
    ])
  })

  test('is priced before it runs', () => {
    const harness = new SignedHarness()
    harness.signed('ada', ...Array.from({ length: 600 }, (_, at) => put(`k${at}`, '', harness.next('ada'))))
    harness.run(command('owner', 'nitro cluster', 'setFuel', setFuel(1, 1_000_000).subarray(3)))
    const range = (limit) => read('kv', 'range', encodeRangeArgs({ start: bytesOf('k'), fromKey: true, limit }))
    const [all, some] = harness.signed('ada', range(0), range(100))
    expect([errorOf(all.result).details.name, codeOf(some.result)]).toEqual(['memberFuel', 'ok'])
  })

  test("of a module pays the module's fuel, also where built-in commands are free", () => {
    const harness = new SignedHarness()
    const module = guestModule('(func (export "run") (loop br 0))')
    harness.as('root', 'nitro modules', 'deploy', encodeValue({ name: 'spin', module, methods: [], delayMs: 1 }))
    harness.machine.buckets.limitsAll = false
    harness.nowMs += 60_000
    harness.signed('ada', read('spin', 'run', nothing))
    expect(harness.fuel.rate - harness.fuel.members[0].left).toBeGreaterThan(harness.machine.settings.values.moduleFuel)
  })

  test('is refused with the same bytes after a restart, when leases are in another order', () => {
    const harness = new SignedHarness()
    harness.addRole('few', 'x', 'y')
    harness.addUser('eve', 'few')
    for (const [lease, key] of [
      [1, 'a'],
      [2, 'b'],
      [1, 'c'],
    ]) {
      harness.as('ada', 'lease', 'grant', encodeLeaseGrantArgs(lease, 5000))
      harness.as('ada', 'kv', 'write', encodeWriteArgs({ key: bytesOf(key), value: nothing, lease }))
    }
    harness.signed('ada', put('a', '', harness.next('ada')))
    const before = harness.signed('eve', read('lease', 'list'))
    harness.flush()
    harness.restart()
    expect(harness.signed('eve', read('lease', 'list'))).toEqual(before)
    expect(codeOf(before[0].result)).toBe('PermissionDenied')
  })
})

describe('a verified read of a program in code', () => {
  test('sees the current revision, and changes nothing even if it tries', () => {
    const harness = withQueries({ meddle: (view) => (view.put('a', '1'), view.revision) })
    const [{ result }] = harness.signed('ada', read('p', 'meddle', nothing))
    expect([outcomeOf(result), harness.get('a')]).toEqual([harness.machine.revision, undefined])
  })

  test('that differs between members leaves their states and their journals equal', () => {
    const outcomes = ['', 'x'.repeat(600_000)].map((local) => {
      const harness = withQueries({ local: () => local })
      const digests = []
      harness.machine.observeCalls([{ ended: (_, { digest }) => digests.push(digest) }])
      const asks = Array(3).fill(read('p', 'local', nothing))
      const codes = harness.codes('ada', ...asks, put('a', '1', harness.next('ada')))
      return { third: codes[2], rest: [codes[3], digests, harness.hash()] }
    })
    expect(outcomes.map(({ third }) => third)).toEqual(['ok', 'Overloaded'])
    expect(outcomes[1].rest).toEqual(outcomes[0].rest)
  })
})
