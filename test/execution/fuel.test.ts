import { describe, expect, test } from 'vitest'
import { encodeValue, fromLatin1, utf8 } from '../../base/index.ts'
import { Machine, encodeCompactArgs, encodeTxnArgs, flagsUpTo } from '../../execution/index.ts'
import { countRareTypes } from '../../execution/modules/rare-types.ts'
import { activateAll, activateCommand } from '../support/activation.ts'
import { counterModule, wat } from '../support/wasm.ts'
import { BftHarness, bftOptions, setFuel } from './bft-harness.ts'
import { MachineHarness, call, codeOf, del, errorOf, numbered, open, put } from './harness.ts'
import { command, deploy, outcomeOf } from './modules-harness.ts'
import { grantLease, keepAlive } from './sync-harness.ts'

const rate = 1_000_000
const times = (length, make) => Array.from({ length }, (_, at) => make(at))
const everything = { start: utf8('k'), fromKey: true }
const txn = (success, conditions = []) => call('kv', 'txn', encodeTxnArgs({ conditions, success, failure: [] }))
const read = (more = {}) => ({ kind: 'range', request: { ...everything, ...more } })
const endless = wat('(module (memory 1 1) (func (export "run") (loop $again (br $again))))')

function limited() {
  const harness = new BftHarness()
  harness.from(2, open(1), grantLease(1), ...times(100, (at) => put(`k${at}`, 'v'.repeat(100))), setFuel(1, rate))
  return harness
}

/** Leaves member 1 with a debt of two seconds. */
const exhaust = (harness) => harness.run(put('a', new Uint8Array(500_000)))

function priceOf(harness, bytes) {
  harness.nowMs += 3_000
  harness.run(bytes)
  return harness.fuel.rate - harness.machine.buckets.leftOf(1)
}

describe('the maker of an entry', () => {
  test('must be a member once the flag is on, and the same command can be sent again', () => {
    const harness = limited()
    const write = put('a', '1', numbered(1, 1))
    harness.setMembers(5)
    expect(codeOf(harness.from(5, put('b', '1'))[0])).toBe('ok')
    harness.setMembers(4)
    for (const [result] of [harness.apply([write]), harness.from(5, write), harness.from(0, write)])
      expect(errorOf(result)).toMatchObject({ code: 'Unavailable', executed: 'no', retryable: true })
    expect([harness.get('a'), codeOf(harness.run(write))]).toEqual([undefined, 'ok'])
  })

  test('is needed from the command after the activation', () => {
    const harness = new BftHarness({ activate: false })
    const results = harness.apply([put('a', '1'), activateCommand(harness.machine.activation.offer), put('a', '2')])
    expect(results.map(codeOf)).toEqual(['ok', 'ok', 'Unavailable'])
  })

  test("can't stop growth in another member's name", () => {
    const report = (member) =>
      call('nitro cluster', 'report', encodeValue({ member, resource: 'disk', blocksGrowth: true }))
    const harness = limited()
    harness.from(1, report('n1'), report('n2'))
    expect(harness.machine.space.shortages.all).toMatchObject([
      { member: 'n1', blocksGrowth: true },
      { member: 'n2', blocksGrowth: false },
    ])
  })
})

describe('an empty bucket', () => {
  test('refuses only its own member, uses up no number, and is refilled by log time', () => {
    const harness = limited()
    exhaust(harness)
    const write = put('b', '1', numbered(1, 1))
    expect(errorOf(harness.run(write))).toMatchObject({ code: 'Overloaded', executed: 'no' })
    expect(codeOf(harness.from(3, put('c', '1'))[0])).toBe('ok')
    harness.nowMs = 1_900
    expect(codeOf(harness.run(write))).toBe('Overloaded')
    harness.nowMs = 2_100
    expect(codeOf(harness.run(write))).toBe('ok')
  })

  test('lets a limited number of keep-alives through, whatever the debt', () => {
    const harness = limited()
    exhaust(harness)
    const codes = harness.from(1, ...times(100, () => keepAlive(1))).map(codeOf)
    expect([codes[20], codes[99]]).toEqual(['ok', 'Overloaded'])
    harness.nowMs = 50
    expect(codeOf(harness.run(keepAlive(1)))).toBe('ok')
  })

  test('is part of the hash, and stays empty after a restart', () => {
    const [one, other] = [limited(), limited()]
    exhaust(one)
    other.from(3, put('a', new Uint8Array(500_000)))
    const hash = one.hash()
    expect(other.hash()).not.toBe(hash)
    one.flush()
    one.restart()
    expect([one.hash(), codeOf(one.run(put('b', '1')))]).toEqual([hash, 'Overloaded'])
  })

  test('recovers within a second of the end of a flood', () => {
    const harness = limited()
    for (let left = 5; left > 0; left--) harness.from(1, ...times(1000, () => put('a', '')))
    expect(harness.machine.buckets.leftOf(1)).toBeLessThanOrEqual(-rate)
    harness.nowMs = 1_010
    expect(codeOf(harness.run(put('a', '')))).toBe('ok')
  })
})

describe('the price', () => {
  test('is paid by failed and repeated commands too', () => {
    const harness = limited()
    const write = put('a', '1', numbered(1, 1))
    for (const bytes of [write, write, put('', ''), put('a', '1', numbered(9, 1))])
      expect(priceOf(harness, bytes)).toBeGreaterThan(1000)
  })

  test('follows the keys that are read or deleted', () => {
    const harness = limited()
    const small = priceOf(harness, txn([read({ limit: 1 })]))
    const values = { target: 'value', range: everything, relation: '!=', value: utf8('') }
    for (const bytes of [txn([read()]), txn([read({ limit: 1, sort: 'mod' })]), txn([], [values]), del(everything)])
      expect(priceOf(harness, bytes)).toBeGreaterThan(10 * small)
  })

  test('of reads beyond a full bucket refuses the whole transaction', () => {
    const harness = limited()
    const error = errorOf(
      harness.run(txn([{ kind: 'delete', range: { start: utf8('k0') } }, ...times(10, () => read())])),
    )
    expect(error).toMatchObject({ code: 'LimitExceeded', details: { name: 'memberFuel', limit: rate } })
    expect(error.message).toContain('nitrostate member fuel')
    expect(harness.get('k0')).toBeDefined()
  })

  test('and the answer of a past read do not depend on how much compacted history a member has freed', () => {
    const outcomes = [true, false].map((flushes) => {
      const harness = new BftHarness({ limits: { rangeScanKeys: 5 }, capacity: undefined })
      harness.from(2, ...times(10, (at) => put(`k${at}`, '')), del(everything), put('k', ''))
      if (flushes) harness.flush()
      harness.from(2, call('kv', 'compact', encodeCompactArgs(12)))
      return [codeOf(harness.run(txn([read({ revision: 12, sort: 'mod' })]))), harness.hash()]
    })
    expect(outcomes[1]).toEqual(outcomes[0])
  })
})

describe('the rate', () => {
  test('gives all who may lie a quarter of a second together, and does not limit a lone member', () => {
    const harness = new BftHarness()
    const rates = [1, 4, 7].map((members) => {
      harness.setMembers(members)
      return harness.fuel.rate
    })
    expect(rates).toEqual([0, 250_000_000, 125_000_000])
  })

  test('is changed by each order once, even through a member in debt', () => {
    const harness = limited()
    exhaust(harness)
    const results = harness.from(1, setFuel(2, 0), setFuel(3, null), setFuel(2, 0), setFuel(5, 0))
    expect(results.map(codeOf)).toEqual(['ok', 'ok', 'Conflict', 'Conflict'])
    expect(harness.fuel).toMatchObject({ rate: 250_000_000, orders: 3 })
  })

  test('of an upgraded cluster limits only modules, until the operator sets one', () => {
    const harness = new BftHarness({ activate: false })
    harness.apply([activateCommand({ programs: [], flags: [2, 5] })])
    activateAll(harness.machine)
    expect(priceOf(harness, put('a', '1'))).toBe(0)
    expect(priceOf(harness, deploy('endless', endless))).toBeGreaterThan(10_000_000)
    expect(priceOf(harness, command('endless', 'run'))).toBeGreaterThan(10_000_000)
    harness.run(setFuel(1, null))
    expect(priceOf(harness, put('a', '1'))).toBeGreaterThan(0)
  })
})

describe('a deploy that no member has checked', () => {
  test('leaves the members time to compile, and an invalid module only fails its calls', () => {
    const harness = new BftHarness()
    expect(outcomeOf(harness.run(deploy('junk', utf8('no module'), 1)))).toMatchObject({ inMs: 1000 })
    harness.nowMs = 1000
    expect(codeOf(harness.run(command('junk', 'run')))).toBe('InvalidModule')
  })

  test("can't fill the engine's table of function types, nor keep others from deploying", () => {
    const rare = wat(`(module ${'(type (func (result i32 i64)))'.repeat(200)})`)
    expect([rare, counterModule(), utf8('junk')].map(countRareTypes)).toEqual([200, 1, 200])
    const harness = new BftHarness()
    harness.run(setFuel(1, 0))
    const results = harness.from(1, ...times(51, (at) => deploy(`p${at}`, rare)))
    expect(results.slice(49).map(codeOf)).toEqual(['ok', 'LimitExceeded'])
    expect(codeOf(harness.from(2, deploy('other', rare))[0])).toBe('ok')
    harness.nowMs = 24 * 3_600_000
    expect(codeOf(harness.run(deploy('later', rare)))).toBe('ok')
  })
})

describe('a backup', () => {
  function restored(harness, options) {
    harness.flush()
    const machine = new Machine({ ...options, readBlock: () => undefined })
    for (const key of [...harness.disk.keys()].sort()) machine.load(fromLatin1(key), harness.disk.get(key))
    machine.finishLoad([])
    return [machine.activation.active.flags, machine.buckets.stored]
  }
  const asNew = [bftOptions.flags, { chosenRate: null, limitsAll: true, orders: 0, buckets: [] }]

  test('of BFT loses signatures and fuel on Raft, and gets the default rate on BFT', () => {
    expect(restored(limited(), {})).toEqual([flagsUpTo(), undefined])
    expect(restored(limited(), bftOptions)).toEqual(asNew)
  })

  test('of Raft has signatures and fuel on BFT from the start', () => {
    const harness = new MachineHarness()
    activateAll(harness.machine)
    const laterFlags = flagsUpTo().filter((flag) => flag > 14)
    expect(restored(harness, bftOptions)).toEqual([[...flagsUpTo(14, 'bft'), ...laterFlags], asNew[1]])
  })
})
