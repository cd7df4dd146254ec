import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { decodeValue, emptyBytes, encodeValue, utf8 } from '../../base/index.ts'
import {
  encodeDocumentKey,
  encodeShortageReport,
  flagsUpTo,
  shortageTtlMs,
  withoutMessage,
} from '../../execution/index.ts'
import * as runner from '../../src/platform/runner/state/keys.ts'
import { servicePrefix } from '../../src/platform/service/discovery/entry.ts'
import { del as remove, put as write } from '../../src/store/index.ts'
import { activateCommand } from '../support/activation.ts'
import { DocumentHarness, Writer, merge } from './documents-harness.ts'
import { call, codeOf, del, errorOf, payloadOf, put } from './harness.ts'
import { StreamHarness } from './streams-harness.ts'
import { acquire, door, grantLease, proclaim, revoke, tokenOf } from './sync-harness.ts'

const configure = (changes) => call('nitro cluster', 'configure', encodeValue(changes))
const report = (fields) => call('nitro cluster', 'report', encodeShortageReport({ member: 'n2', ...fields }))
const diskIsShort = report({ resource: 'disk', blocksGrowth: true })
const activateAll = activateCommand({ programs: [], flags: flagsUpTo() })
const sized = (bytes) => new Uint8Array(bytes)

function configured(changes = {}, options = {}) {
  const harness = new StreamHarness(options, [...flagsUpTo()])
  payloadOf(harness.run(configure(changes)))
  return harness
}

/** Applies the empty entries that a leader would propose for the machine's deadlines. */
function idleUntil(harness, logTime) {
  while (harness.machine.nextDeadline <= logTime) harness.apply([], harness.machine.nextDeadline)
}

describe('settings', () => {
  test('a new cluster bounds its history by bytes, and an upgraded one does not', () => {
    expect(configured().machine.settings.values.historyBytes).toBe(256 << 20)
    const upgraded = new StreamHarness()
    upgraded.run(activateAll)
    expect(upgraded.machine.settings.values.historyBytes).toBe(0)
    expect(configured({}, { limits: { historyRevisions: 1e9 } }).machine.settings.values.historyBytes).toBe(0)
  })

  test("a new cluster without limits takes values of etcd's size, also if its revisions begin at the clock", () => {
    const defaultsAt = (revision, options = {}) => {
      const harness = new StreamHarness(options, [])
      harness.machine.raiseRevision(revision)
      harness.run(activateAll)
      const { valueBytes, historyBytes } = harness.machine.settings.values
      return [valueBytes, historyBytes]
    }
    for (const revision of [0, 1.8e15]) expect(defaultsAt(revision)).toEqual([1_564_672, 256 << 20])
    expect(defaultsAt(0, { limits: { leases: 5 } })).toEqual([1 << 20, 256 << 20])
    expect(defaultsAt(5_000)).toEqual([1 << 20, 0])
  })

  test('a setting overrides its limit until it is reset, takes no revision and survives a restart', () => {
    const harness = configured({ valueBytes: 10 }, { limits: { valueBytes: 20 } })
    harness.flush()
    harness.restart()
    expect(harness.machine.revision).toBe(0)
    expect(errorOf(harness.run(put('a', sized(11)))).details).toEqual({ bytes: 11, limit: 10 })
    harness.run(configure({ valueBytes: null }))
    expect([20, 21].map((bytes) => codeOf(harness.run(put('a', sized(bytes)))))).toEqual(['ok', 'ValueTooLarge'])
  })

  test('initial values change no setting that was set or reset', () => {
    const harness = configured({ quotaBytes: 5, quotaKeys: null })
    const initialize = call('nitro cluster', 'initialize', encodeValue({ quotaBytes: 9, quotaKeys: 9, historyMs: 9 }))
    expect(decodeValue(payloadOf(harness.run(initialize)))).toMatchObject({ quotaBytes: 5, quotaKeys: 0, historyMs: 9 })
  })

  test('settings and shortages are part of the state hash', () => {
    const hashes = [configure({ quotaKeys: 1 }), configure({ quotaKeys: 2 }), configure({}), diskIsShort].map(
      (command) => {
        const harness = configured()
        harness.run(command)
        return harness.hash()
      },
    )
    expect(new Set(hashes).size).toBe(4)
  })

  test.each([
    [{ quotaByte: 1 }],
    [{ quotaKeys: 1, historyMs: -1 }],
    [{ quotaBytes: '1' }],
    [{ valueBytes: 0 }],
    [{ valueBytes: 2 << 20 }],
    [[]],
    [null],
  ])('%j is refused and changes nothing', (changes) => {
    const harness = configured()
    const before = harness.machine.settings.values
    expect(codeOf(harness.run(configure(changes)))).toBe('InvalidArgument')
    expect(harness.machine.settings.values).toEqual(before)
  })
})

describe('quotas', () => {
  test('a full quota refuses growth but no rewrite, and a delete makes room at once', () => {
    const harness = configured({ quotaBytes: 157 })
    expect(codeOf(harness.run(put('a', sized(100))))).toBe('ok')
    expect(errorOf(harness.run(put('a', sized(101))))).toMatchObject({
      code: 'NoSpace',
      executed: 'no',
      details: { resource: 'quotaBytes', limit: 157, used: 157, needed: 1 },
    })
    const results = harness.apply([put('a', sized(100)), put('b', ''), del({ start: utf8('a') }), put('b', '')])
    expect(results.map(codeOf)).toEqual(['ok', 'NoSpace', 'ok', 'ok'])
  })

  test('a transaction counts its deletes, each key once, and is refused as a whole', async () => {
    const harness = configured({ quotaKeys: 1 })
    const transact = (...operations) =>
      harness.store
        .txn()
        .then(...operations)
        .commit()
    await transact(write('a', ''))
    await expect(transact(remove('a'), remove('a'), write('b', ''), write('c', ''))).rejects.toMatchObject({
      code: 'NoSpace',
    })
    expect(harness.get('a')).toBe('')
    await transact(remove('a'), write('b', '1'))
    expect(harness.get('b')).toBe('1')
  })

  test('expired events make room for an append that they would otherwise block for ever', async () => {
    const harness = configured({ quotaBytes: 1500 })
    await harness.streams.set('shop/old', { retainMs: 5000 })
    await harness.streams.append('shop/old', [{ value: sized(1000) }])
    await expect(harness.streams.append('shop/new', [{ value: sized(1000) }])).rejects.toMatchObject({
      code: 'NoSpace',
    })
    harness.logTime = 6000
    await harness.streams.append('shop/new', [{ value: sized(1000) }])
    expect(await harness.values('shop/old')).toEqual([])
  })

  test('no append passes the quota, with whatever blocks and duplicates', async () => {
    const event = fc.record({
      id: fc.constantFrom(undefined, 'a', 'b'),
      value: fc.constantFrom(0, 1, 40_000).map(sized),
    })
    await fc.assert(
      fc.property(fc.array(event, { minLength: 1, maxLength: 20, size: 'max' }), async (events) => {
        const free = configured()
        await free.streams.append('shop/s', events)
        const tight = configured({ quotaBytes: free.machine.space.bytes - 1 })
        await expect(tight.streams.append('shop/s', events)).rejects.toMatchObject({ code: 'NoSpace' })
      }),
      { numRuns: 30 },
    )
  })

  test('an edit of a document needs exactly what it stores', () => {
    const edit = merge('a', new Writer(2).type('x'))
    const free = configured()
    payloadOf(free.run(edit))
    expect(errorOf(configured({ quotaBytes: 1 }).run(edit)).details.needed).toBe(free.machine.space.bytes)
  })

  test('an older client gets a code for which it keeps the edits of its documents', () => {
    const result = configured({ quotaBytes: 1 }).run(put('a', ''))
    expect(errorOf(withoutMessage(result))).toMatchObject({ code: 'DiskFull', executed: 'no' })
  })
})

describe('history', () => {
  test('one rewritten key stays within the bound, but the last second is kept for watches', () => {
    const harness = configured({ historyBytes: 3000 })
    for (let count = 0; count < 10; count++) harness.run(put('a', sized(943)))
    expect([harness.machine.space.historyBytes, harness.machine.compactRevision]).toEqual([9000, 0])
    idleUntil(harness, 2000)
    expect([harness.machine.space.historyBytes, harness.machine.compactRevision]).toEqual([3000, 7])
    expect(harness.machine.nextDeadline).toBeUndefined()
  })

  test.each([
    [9, true],
    [10, false],
  ])('with flags up to %i, deleted documents outlast a compaction: %s', (last, isKept) => {
    const harness = new StreamHarness({}, [...flagsUpTo(last)])
    payloadOf(harness.run(merge('a', new Writer(2).type('x'.repeat(5000)))))
    payloadOf(harness.run(call('nitro documents', 'delete', encodeDocumentKey(utf8('a')))))
    harness.run(put('marker', ''))
    expect(harness.machine.space.historyBytes).toBeGreaterThan(0)
    payloadOf(harness.run(call('kv', 'compact', Uint8Array.of(harness.machine.revision))))
    expect(harness.machine.space.historyBytes > 0).toBe(isKept)
  })

  test('bounds by revisions and by time change while the machine runs', () => {
    const harness = configured({ historyRevisions: 0 }, { limits: { historyRevisions: 1 } })
    for (let count = 0; count < 10; count++) harness.run(put('a', ''))
    expect(harness.machine.compactRevision).toBe(0)
    harness.run(configure({ historyRevisions: 4, historyMs: 1000 }))
    expect(harness.machine.compactRevision).toBe(6)
    harness.apply([], 1000)
    expect(harness.machine.compactRevision).toBe(10)
  })
})

describe('shortages', () => {
  test('only a blocking report refuses writes, until it is withdrawn or lapses', () => {
    const harness = configured()
    const tryPut = () => codeOf(harness.run(put('a', '1')))
    harness.run(report({ resource: 'memory', blocksGrowth: false }))
    expect(tryPut()).toBe('ok')
    harness.run(diskIsShort)
    expect(errorOf(harness.run(put('a', '1'))).message).toMatch(
      /^the member n2 is short of disk space and too few others have room.*delete data/,
    )
    harness.run(report({}))
    expect(tryPut()).toBe('ok')
    harness.run(diskIsShort)
    idleUntil(harness, shortageTtlMs - 1)
    expect(tryPut()).toBe('NoSpace')
    idleUntil(harness, shortageTtlMs)
    expect(tryPut()).toBe('ok')
  })

  test('a rewrite must free twice what it writes', () => {
    const harness = configured()
    harness.apply([put('a', sized(1000 - 57)), diskIsShort])
    const results = harness.apply([999, 501, 500].map((bytes) => put('a', sized(bytes - 57))))
    expect(results.map(codeOf)).toEqual(['NoSpace', 'NoSpace', 'ok'])
  })

  test('rapid proclamations are refused until their history is trimmed', () => {
    const harness = configured()
    harness.apply([diskIsShort, grantLease(1)])
    const again = proclaim(door, tokenOf(harness.run(acquire(door, 1, 1))), 'x'.repeat(1000))
    for (let count = 0; count < 4000; count++) harness.run(again)
    expect(codeOf(harness.run(again))).toBe('NoSpace')
    expect(harness.machine.space.historyBytes).toBeLessThan(3 << 20)
    idleUntil(harness, 3000)
    expect(codeOf(harness.run(again))).toBe('ok')
  })

  test('a backup that was saved during a shortage takes writes as soon as it is restored', () => {
    const harness = configured()
    harness.run(diskIsShort)
    harness.machine.raiseRevision(1_000)
    expect(codeOf(harness.run(put('a', '1')))).toBe('ok')
  })

  test('a shortage frees the keys of a large delete, although no write can follow it', () => {
    const harness = configured()
    for (let count = 0; count < 300; count++) harness.run(put(`k${count}`.padEnd(4000, '.'), 'v'))
    harness.run(diskIsShort)
    payloadOf(harness.run(del({ start: utf8('k'), end: utf8('l') })))
    idleUntil(harness, 3000)
    harness.flush()
    harness.restart()
    expect([harness.machine.revision, harness.machine.compactRevision]).toEqual([302, 302])
  })

  test('a shortage halves the history every second while it lasts', () => {
    const harness = configured()
    for (let count = 0; count <= 16; count++) harness.run(put('a', sized(500_000 - 57)))
    harness.run(diskIsShort)
    const sizes = [999, 1000, 2000, 3000, 9000].map((logTime) => {
      idleUntil(harness, logTime)
      return harness.machine.space.historyBytes
    })
    expect(sizes).toEqual([8e6, 4e6, 2e6, 1e6, 1e6])
  })
})

describe.each([
  ['a shortage', diskIsShort, report({})],
  ['a quota', configure({ quotaBytes: 1, quotaKeys: 1 }), configure({ quotaBytes: 0, quotaKeys: 0 })],
])('the allowance under %s', (_what, refuseData, makeRoom) => {
  const place = { namespace: 'shop', name: 'web', instance: 1, host: 'm1' }
  const accepted = (harness, count, commandOf) =>
    Array.from({ length: count }, (_, at) => harness.run(commandOf(at))).filter((one) => codeOf(one) === 'ok').length

  function full() {
    const harness = configured()
    for (const command of [put('a', sized(1e6)), put('b', sized(1e6)), refuseData]) harness.run(command)
    return harness
  }

  test('takes the records of registry and runner, but no data', async () => {
    const harness = full()
    const { wantedKey, removedKey, progressKey, reportKey, placedKey } = runner
    const control = [
      ...[wantedKey, removedKey, progressKey, reportKey, placedKey].map((keyOf) => keyOf(place)),
      ...[runner.hostsPrefix, runner.drainedPrefix, servicePrefix('shop', 'web')].map((prefix) => `${prefix}m1`),
      runner.runsInKey,
    ]
    const data = ['ks', '\0nshop/records/apps/1', runner.releaseKey(place, 1), runner.pieceKey('shop', 'f', 0)]
    expect([...control, ...data].filter((key) => codeOf(harness.run(put(key, ''))) === 'ok')).toEqual(control)
    expect(codeOf(harness.run(put(wantedKey(place), sized(20_000))))).toBe('NoSpace')
    const mixed = harness.store.txn().then(write('k', ''), write(wantedKey(place), ''))
    await expect(mixed.commit()).rejects.toMatchObject({ code: 'NoSpace' })
  })

  test('is bounded in bytes', () => {
    expect(accepted(full(), 100, (at) => put(runner.hostsPrefix + at, sized(16_000)))).toBe(65)
  })

  test('is bounded for each kind, also across a restart, and is renewed by releases and by room', () => {
    const harness = full()
    expect(accepted(harness, 1100, (at) => grantLease(1 + at, 3_600_000))).toBe(1024)
    harness.flush()
    const hash = harness.hash()
    harness.restart()
    expect(harness.hash()).toEqual(hash)
    expect(accepted(harness, 2100, (at) => grantLease(2000 + at))).toBe(2048)
    const results = harness.apply([acquire(door, 1, 1), revoke(2), acquire(door, 1, 1)])
    expect(results.map(codeOf)).toEqual(['NoSpace', 'ok', 'ok'])
    expect(accepted(harness, 1100, (at) => put(runner.hostsPrefix + at, ''))).toBe(1024)
    harness.run(makeRoom)
    harness.run(refuseData)
    expect(codeOf(harness.run(grantLease(2)))).toBe('ok')
  })
})

test('sizes, refusals and compactions are the same on a machine that flushes and restarts at any time', async () => {
  const kinds = [
    'put',
    'put',
    'delete',
    'edit',
    'edit',
    'fold',
    'deleteDoc',
    'lease',
    'configure',
    'report',
    'wait',
    'flush',
    'restart',
  ]
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    key: fc.constantFrom('a', 'b', 'c'),
    size: fc.integer({ min: 1, max: 300 }),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 30, maxLength: 120 }), (steps) => {
      const [steady, restarted] = [new DocumentHarness(), new DocumentHarness({ capacity: 2, garbageBytes: 0 })]
      const onBoth = (act) => expect(act(restarted)).toEqual(act(steady))
      const run = (command) => onBoth((harness) => harness.run(command))
      run(activateAll)
      steps.forEach(({ kind, key, size }, at) => {
        if (kind === 'put') run(put(key, sized(size)))
        if (kind === 'delete') run(del({ start: utf8(key) }))
        if (kind === 'edit') run(merge(key, new Writer(at + 2).type('x'.repeat(size))))
        if (kind === 'fold') onBoth((harness) => harness.fold(key))
        if (kind === 'deleteDoc') run(call('nitro documents', 'delete', encodeDocumentKey(utf8(key))))
        if (kind === 'lease') run(grantLease(0))
        if (kind === 'configure')
          run(configure({ historyBytes: 3 * size, quotaBytes: 20 * size, historyRevisions: size % 9 }))
        if (kind === 'report') run(report({ resource: 'disk', blocksGrowth: size % 5 === 0 }))
        if (kind === 'wait') onBoth((harness) => harness.apply([], harness.machine.logTime + 10 * size))
        if (kind === 'flush' || kind === 'restart') restarted.flush()
        if (kind === 'restart') restarted.restart()
        onBoth((harness) => [harness.hash(), harness.machine.space.usage])
      })
      for (const key of ['a', 'b', 'c']) steady.delete(key)
      steady.apply([del({ start: emptyBytes, fromKey: true }), configure({ historyBytes: 1 })])
      idleUntil(steady, steady.machine.logTime + shortageTtlMs)
      expect(steady.machine.space.usage).toEqual({ bytes: 0, keys: 0, historyBytes: 0, shortages: [] })
    }),
    { numRuns: 60 },
  )
})
