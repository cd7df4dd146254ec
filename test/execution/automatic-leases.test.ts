/** Puts with a time to live and counters in the state machine, and the tables that hold their leases. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import * as codec from '../../execution/index.ts'
import { LeaseTable } from '../../execution/leases/lease-table.ts'
import { MachineHarness, call, codeOf, del, errorOf, payloadOf, put } from './harness.ts'

const dayMs = 86_400_000
const cache = {
  name: 'cache',
  version: 1,
  methods: {
    set(tx, { keys, ttlMs, fails }) {
      for (const key of keys) tx.put(key, 'v', { ttlMs })
      if (fails) throw new codec.ProgramError('Refused')
    },
    grant: (tx) => tx.leases.grant(1000),
  },
}
const machineWith = (limits = {}, more = {}) =>
  new MachineHarness({ programs: [cache], limits, checkPrograms: true, ...more })
const operation = (key, options) => ({ kind: 'put', key: utf8(key), value: utf8('v'), lease: 0, ...options })
const write = (key, options) => call('kv', 'write', codec.encodeWriteArgs(operation(key, options)))
const txn = (success, failure = []) => call('kv', 'txn', codec.encodeTxnArgs({ conditions: [], success, failure }))
const add = (key, by, ttlMs) => call('kv', 'write', codec.encodeAddArgs({ key: utf8(key), by, ttlMs }))
const set = (args) => call('cache', 'set', codec.encodeValue(args))
const grant = (ttlMs) => call('lease', 'grant', codec.encodeLeaseGrantArgs(0, ttlMs))
const keepAlive = (id) => call('lease', 'keepAlive', codec.encodeKeepAliveArgs([id]))
const configure = (changes) => call('nitro cluster', 'configure', codec.encodeValue(changes))
const report = (fields) =>
  call(
    'nitro cluster',
    'report',
    codec.encodeValue({ member: 'n2', resource: 'memory', blocksGrowth: false, ...fields }),
  )
const sumOf = ([result]) => codec.decodeAddResult(payloadOf(result))
const ids = ({ machine }, args = new Uint8Array()) =>
  codec.decodeLeaseListResult(payloadOf(machine.query('lease', 'list', args)))
const times = (length, make) => Array.from({ length }, (_, n) => make(n))

describe('an automatic lease', () => {
  test('ends at the deadline of the last write, and earlier ones ten seconds after their rewrite', () => {
    const harness = machineWith()
    harness.apply([write('k', { ttlMs: dayMs }), write('k', { ttlMs: 20_000 })])
    harness.apply([], 9_999)
    expect(ids(harness)).toEqual([1, 2])
    expect(harness.machine.space.kinds.leases.count).toBe(1)
    harness.apply([], 10_000)
    expect(ids(harness)).toEqual([2])
    harness.apply([], 19_999)
    expect(harness.get('k')).toBe('v')
    harness.apply([], 20_000)
    expect([harness.get('k'), harness.machine.leaseCount]).toEqual([undefined, 0])
  })

  test.each([
    ['a plain put', put('k', 'v'), []],
    ['a put that keeps the lease', write('k', { ignoreLease: true }), [1]],
    ['a delete', del({ start: utf8('k') }), [1]],
    ['a program that writes twice', set({ keys: ['k', 'k'], ttlMs: dayMs }), [3]],
    ['a program that fails', set({ keys: ['k'], ttlMs: dayMs, fails: true }), [1]],
    ['a branch that does not run', txn([], [operation('k', { ttlMs: dayMs })]), [1]],
    ['a refused transaction', txn([operation('k', { ttlMs: dayMs }), operation('x', { ttlMs: 0 })]), [1]],
  ])('after %s, the right ones are left', (_what, command, left) => {
    const harness = machineWith()
    harness.apply([write('k', { ttlMs: dayMs }), command])
    harness.apply([], 10_000)
    expect(ids(harness)).toEqual(left)
  })

  test('gets its deadline back when a key is attached, also after a restart', () => {
    const harness = machineWith()
    harness.apply([write('k', { ttlMs: dayMs }), put('k', 'v')])
    harness.flush()
    harness.restart()
    harness.apply([write('other', { lease: 1 })], 9_000)
    harness.apply([], dayMs - 1)
    expect(harness.get('other')).toBe('v')
    harness.apply([], dayMs)
    expect([harness.get('other'), harness.get('k')]).toEqual([undefined, 'v'])
  })

  test('once emptied, lives as long as a renewal has promised', () => {
    const harness = machineWith()
    harness.apply([write('k', { ttlMs: dayMs }), put('k', 'v')])
    expect(codec.decodeKeepAliveResult(payloadOf(harness.apply([keepAlive(1)], 9_000)[0]))).toEqual([10_000])
    expect(harness.machine.nextDeadline).toBe(19_000)
  })

  test('that several keys share lets each of them get a new deadline at the quota, but admits no new key', () => {
    const shared = [configure({ quotaKeys: 3 }), write('a', { ttlMs: dayMs }), write('b', { lease: 1 })]
    const commands = [...shared, write('a', { ttlMs: dayMs }), write('c', { lease: 1 })]
    const codes = (more) => machineWith({}, more).apply(commands).slice(3).map(codeOf)
    expect(codes({})).toEqual(['ok', 'NoSpace'])
    expect(codes({ flags: codec.flagsUpTo(23) })).toEqual(['NoSpace', 'NoSpace'])
  })

  test('is the only kind that a rewrite ends', () => {
    const harness = machineWith()
    harness.apply([grant(dayMs), write('k', { lease: 1 }), put('k', 'v')])
    expect(harness.machine.nextDeadline).toBe(dayMs)
  })

  test('takes no place of the limit, beyond which short leases have a reserve', () => {
    const harness = machineWith({ leases: 10 })
    const codes = (commands) => harness.apply(commands).map(codeOf)
    const data = [...times(20, (n) => write(`k${n}`, { ttlMs: dayMs })), set({ keys: times(20, String), ttlMs: dayMs })]
    const ordinary = [call('cache', 'grant', codec.encodeValue(null)), ...times(9, () => grant(dayMs))]
    expect(new Set(codes([...data, ...ordinary]))).toEqual(new Set(['ok']))
    expect(codes([grant(60_001), grant(60_000), grant(60_000)])).toEqual(['LimitExceeded', 'ok', 'LimitExceeded'])
  })

  test('does not hold up the end of an ordinary lease', () => {
    const harness = machineWith({ leaseExpiriesPerEntry: 2 })
    harness.apply([grant(2000), write('lock', { lease: 1 }), ...times(9, (n) => write(`k${n}`, { ttlMs: 1000 }))])
    harness.apply([], 2000)
    expect([harness.get('lock'), harness.machine.keyCount]).toEqual([undefined, 8])
  })

  test.each([(n) => `k${n}`, () => 'k'])('is swept as fast as entries grant new ones (%#)', (keyOf) => {
    const harness = machineWith({ leaseExpiriesPerEntry: 2 })
    for (let round = 0; round < 20; round++)
      harness.apply(
        times(10, (n) => write(keyOf(10 * round + n), { ttlMs: 1000 })),
        1000 * round,
      )
    expect(harness.machine.leaseCount).toBe(10)
  })

  test('gives the same answers and hash on a machine that restarts after every entry', async () => {
    const [key, lease, ttlMs] = [
      fc.constantFrom('a', 'b', 'c'),
      fc.integer({ min: 1, max: 8 }),
      fc.constantFrom(1, 30_000),
    ]
    const command = fc.oneof(
      fc
        .tuple(key, fc.oneof(fc.record({ ttlMs }), fc.record({ lease }), fc.constant({})))
        .map((args) => write(...args)),
      fc.tuple(key, fc.integer(), ttlMs).map((args) => add(...args)),
      fc.record({ keys: fc.array(key, { maxLength: 3 }), ttlMs }).map((args) => set({ ...args })),
      key.map((name) => del({ start: utf8(name) })),
      lease.map(keepAlive),
      fc.constantFrom(0, 3, 4).map((quotaKeys) => configure({ quotaKeys })),
      fc.constantFrom({}, { reclaims: 'leases' }).map(report),
      lease.map((id) => call('lease', 'revoke', codec.encodeLeaseRevokeArgs(id))),
    )
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.array(command), fc.nat(8000))), (entries) => {
        const [steady, restarting] = times(2, () => machineWith({ leaseExpiriesPerEntry: 1 }, { capacity: 3 }))
        let nowMs = 0
        for (const [commands, stepMs] of entries) {
          nowMs += stepMs
          expect(restarting.apply(commands, nowMs)).toEqual(steady.apply(commands, nowMs))
          restarting.flush()
          restarting.restart()
          expect(restarting.hash()).toBe(steady.hash())
          expect(restarting.machine.space.kinds).toEqual(steady.machine.space.kinds)
        }
      }),
    )
  })
})

describe('the lease of a deleted key', () => {
  const orphan = (key, ttlMs = dayMs) => [write(key, { ttlMs }), del({ start: utf8(key) })]
  const heldBack = { flags: codec.flagsUpTo(23) }

  test('counts in no quota until a key is attached, and keeps its deadline across a restart', () => {
    const harness = machineWith()
    harness.apply([configure({ quotaKeys: 2 }), ...orphan('a'), ...orphan('b'), put('c', 'v')])
    harness.flush()
    harness.restart()
    const results = harness.apply([write('a', { lease: 1 }), write('c', { lease: 1 })], dayMs - 1)
    expect([results.map(codeOf), ids(harness)]).toEqual([
      ['NoSpace', 'ok'],
      [1, 2],
    ])
    harness.apply([], dayMs)
    expect([harness.get('c'), harness.machine.leaseCount]).toEqual([undefined, 0])
  })

  test('makes room within the transaction that deletes the key', () => {
    const replace = txn([
      { kind: 'delete', range: { start: utf8('a') }, prevKv: false },
      operation('b', { ttlMs: dayMs }),
    ])
    const commands = [configure({ quotaKeys: 2 }), write('a', { ttlMs: dayMs }), replace]
    expect([{}, heldBack].map((more) => codeOf(machineWith({}, more).apply(commands)[2]))).toEqual(['ok', 'NoSpace'])
  })

  test('is named by a refusal while the flag is off', () => {
    const harness = machineWith({}, heldBack)
    harness.apply([configure({ quotaKeys: 3 }), ...orphan('a'), ...orphan('b'), put('c', 'v')])
    for (const command of [put('d', 'v'), set({ keys: ['d'], ttlMs: dayMs })]) {
      const { message } = errorOf(harness.machine.explained(harness.run(command)))
      expect(message).toContain('The quota counts 2 for leases of deleted keys, 1 for keys')
    }
  })

  test.each([
    [{}, {}, 5],
    [{ reclaims: 'history' }, {}, 5],
    [{ reclaims: 'leases' }, {}, 2],
    [{ resource: 'disk', blocksGrowth: true }, {}, 2],
    [{ reclaims: 'unknown', blocksGrowth: true }, heldBack, 5],
  ])('ends early, in steps, only if a shortage needs its room (%j)', (fields, more, left) => {
    const harness = machineWith({ leaseExpiriesPerEntry: 2 }, more)
    harness.apply([grant(dayMs), write('kept', { ttlMs: dayMs }), ...['a', 'b', 'c'].flatMap((key) => orphan(key))])
    payloadOf(harness.run(report(fields)))
    let entries = 0
    for (; harness.machine.needsEntry(0, 0); entries++) harness.apply([])
    expect([ids(harness).length, entries, harness.get('kept')]).toEqual([left, left === 5 ? 0 : 2, 'v'])
  })

  test('expires in one order with the leases that have keys, as on older members', () => {
    const harness = machineWith({ leaseExpiriesPerEntry: 1 }, heldBack)
    harness.apply([...orphan('a'), write('b', { ttlMs: dayMs }), ...orphan('c'), write('d', { ttlMs: dayMs - 1 })])
    const keysLeft = times(4, () => harness.apply([], dayMs) && harness.machine.keyCount)
    expect(keysLeft).toEqual([1, 1, 0, 0])
  })
})

describe('a counter', () => {
  test('keeps the expiry of its first add, and begins anew once that has passed, swept or not', () => {
    const harness = machineWith({ leaseExpiriesPerEntry: 1 })
    harness.apply([write('first', { ttlMs: 5000 }), add('n', 2, 5000)])
    expect(sumOf(harness.apply([add('n', -5, dayMs)], 4000))).toMatchObject({ value: -3, remainingMs: 1000 })
    expect(sumOf(harness.apply([add('n', 1, 5000)], 5000))).toMatchObject({ value: 1, remainingMs: 5000 })
    harness.apply([], 6000)
    expect(harness.get('n')).toBe('1')
  })

  test.each(['', 'ten', '1.5', '1e3', '0x10', '1 2', '9007199254740991', '-9007199254740992'])(
    '%j is refused',
    (value) => {
      const harness = machineWith()
      const [, result] = harness.apply([put('n', value), add('n', 1)])
      expect(errorOf(result)).toMatchObject({
        code: 'InvalidArgument',
        message: expect.stringMatching(/integer|2\^53/),
      })
      expect(harness.get('n')).toBe(value)
    },
  )

  test.each(['41', '041', '+41', ' 41\r\n'])('%j is read as people type it', (value) => {
    const results = machineWith().apply([put('n', value), add('n', 1, 5000)])
    expect(sumOf(results.slice(1))).toEqual({ revision: 2, value: 42, remainingMs: undefined })
  })
})

test('without the flag, the new forms are refused as older members refuse them', () => {
  const harness = machineWith({ leases: 10 }, { flags: codec.flagsUpTo(18) })
  const commands = [write('k', { ttlMs: 1 }), txn([], [operation('k', { ttlMs: 1 })]), add('k', 1)]
  expect(harness.apply(commands).map(codeOf)).toEqual(times(3, () => 'MalformedFrame'))
  expect(codeOf(harness.machine.query('lease', 'list', codec.encodeLeasePageArgs(0, 1)))).toBe('MalformedFrame')
  expect(codeOf(harness.run(set({ keys: ['k'], ttlMs: 1 })))).toBe('ProgramError')
  expect(codeOf(harness.apply(times(11, () => grant(1000))).at(-1))).toBe('LimitExceeded')
})

test('a page of the list has the next ids of all kinds', () => {
  const harness = machineWith()
  harness.apply(times(30, (n) => (n % 4 === 0 ? grant(1000) : write(`k${n % 7}`, { ttlMs: 1000 }))))
  for (let after = 0; after <= 30; after++)
    expect(ids(harness, codec.encodeLeasePageArgs(after, 3))).toEqual(times(30, (n) => n + 1).slice(after, after + 3))
})

test('a table of leases agrees with a map while it grows and shrinks', async () => {
  const id = fc.oneof(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }))
  const fields = fc.record({
    id,
    deadline: fc.nat(9),
    ttlMs: fc.nat(),
    fullDeadline: fc.nat(),
    isImported: fc.boolean(),
    owner: fc.constantFrom('', 'a', 'b'),
  })
  await fc.assert(
    fc.property(fc.array(fields, { maxLength: 150, size: 'max' }), (leases) => {
      const [table, model] = [new LeaseTable('emptied'), new Map()]
      const emptyBytes = table.bytes
      for (const lease of leases.map((one) => ({ kind: 'emptied', ...one }))) {
        expect(table.get(lease.id)).toEqual(model.get(lease.id))
        if (model.delete(lease.id)) table.remove(lease.id)
        else table.add(model.set(lease.id, lease).get(lease.id))
      }
      for (const lease of [...model.values()].sort((a, b) => a.deadline - b.deadline || a.id - b.id)) {
        expect(table.first).toEqual(lease)
        table.remove(lease.id)
      }
      expect([table.size, table.bytes]).toEqual([0, emptyBytes])
    }),
  )
})
