/** Leases in the state machine: the result of each operation, and the effects of restarts, snapshots and corruption. */
import { describe, expect, it } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import {
  decodeKeepAliveResult,
  decodeLeaseGrantResult,
  decodeLeaseListResult,
  decodeLeaseRevokeResult,
  decodeTimeToLiveResult,
  encodeKeepAliveArgs,
  encodeLeaseGrantArgs,
  encodeLeaseRevokeArgs,
  encodeTimeToLiveArgs,
  encodeWriteArgs,
} from '../../execution/index.ts'
import type { LeaseStatus } from '../../execution/index.ts'
import { leaseKey } from '../../execution/leases/lease-record.ts'
import { MachineHarness, call, codeOf, del, errorOf, payloadOf, put } from './harness.ts'

const grant = (id: number, ttlMs: number) => call('lease', 'grant', encodeLeaseGrantArgs(id, ttlMs))
const revoke = (id: number) => call('lease', 'revoke', encodeLeaseRevokeArgs(id))
const keepAlive = (...ids: number[]) => call('lease', 'keepAlive', encodeKeepAliveArgs(ids))
const attach = (key: string, lease: number, value = 'v') =>
  call(
    'kv',
    'write',
    encodeWriteArgs({
      key: utf8(key),
      value: utf8(value),
      lease,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    }),
  )

/** Runs the commands in one entry at this log time, and returns their results. */
const at = (harness: MachineHarness, logTime: number, ...commands: Uint8Array[]): Uint8Array[] =>
  harness.apply(commands, logTime)
const ids = (harness: MachineHarness): readonly number[] =>
  decodeLeaseListResult(payloadOf(harness.machine.query('lease', 'list', new Uint8Array())))
const keys = (harness: MachineHarness): string[] =>
  harness.range({ start: utf8(''), fromKey: true }).records.map(({ key }) => latin1(key))
const statusOf = (harness: MachineHarness, id: number, withKeys = true): LeaseStatus | string => {
  const result = harness.machine.query('lease', 'timeToLive', encodeTimeToLiveArgs(id, withKeys))
  return codeOf(result) === 'ok' ? decodeTimeToLiveResult(payloadOf(result)) : codeOf(result)
}
const granted = (result: Uint8Array | undefined) => decodeLeaseGrantResult(payloadOf(result as Uint8Array))
const kept = (result: Uint8Array | undefined) => decodeKeepAliveResult(payloadOf(result as Uint8Array))

describe('a lease', () => {
  it('gets its id from the caller, or from a counter that passes over taken ones', () => {
    const harness = new MachineHarness()
    const results = at(harness, 0, grant(0, 5000), grant(2, 5000), grant(0, 5000), grant(2, 5000), grant(3, 5000))
    expect(results.slice(0, 3).map((result) => granted(result).id)).toEqual([1, 2, 3])
    expect(errorOf(results[3] as Uint8Array)).toMatchObject({ code: 'LeaseExists', details: { lease: 2 } })
    expect(codeOf(results[4] as Uint8Array)).toBe('LeaseExists')
    expect(ids(harness)).toEqual([1, 2, 3])
  })

  it('lives at least the shortest time, and not longer than the longest', () => {
    const harness = new MachineHarness({ limits: { leaseTtlMsMin: 500, leaseTtlMsMax: 9000 } })
    const [short, longest, long, none] = at(harness, 0, grant(0, 1), grant(0, 9000), grant(0, 9001), grant(0, 0))
    expect([granted(short), granted(longest)]).toEqual([
      { id: 1, ttlMs: 500 },
      { id: 2, ttlMs: 9000 },
    ])
    expect([long, none].map((result) => codeOf(result as Uint8Array))).toEqual(['InvalidArgument', 'InvalidArgument'])
  })

  it('takes no revision by itself', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), keepAlive(1), revoke(1), grant(1, 5000))
    at(harness, 5000)
    expect(harness.machine.revision).toBe(0)
    expect(harness.machine.leaseCount).toBe(0)
  })

  it('ends at its deadline, with all its keys in one revision, sorted', () => {
    const harness = new MachineHarness()
    at(harness, 100, grant(1, 5000), attach('b', 1), attach('a', 1), put('c', 'stays'))
    expect(harness.machine.nextDeadline).toBe(5100)
    at(harness, 5099)
    expect(keys(harness)).toEqual(['a', 'b', 'c'])
    at(harness, 5100)
    expect(keys(harness)).toEqual(['c'])
    expect(harness.machine.revision).toBe(4)
    const events: [number, number, string, string][] = []
    harness.machine.visitEvents(4, (event) => events.push([event.revision, event.position, event.kind, event.key]) > 0)
    expect(events).toEqual([
      [4, 0, 'delete', 'a'],
      [4, 1, 'delete', 'b'],
    ])
    expect(harness.machine.nextDeadline).toBeUndefined()
    expect(ids(harness)).toEqual([])
  })

  it('ends before the commands of the entry that brings the time', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), attach('a', 1))
    const [alive, write] = at(harness, 5000, keepAlive(1), attach('a', 1))
    expect(kept(alive)).toEqual([0])
    expect(codeOf(write as Uint8Array)).toBe('LeaseNotFound')
    expect(keys(harness)).toEqual([])
  })

  it('starts anew when it is kept alive, many in one command', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), grant(2, 6000), grant(3, 5000))
    expect(kept(at(harness, 4000, keepAlive(1, 7, 2, 1))[0])).toEqual([5000, 0, 6000, 5000])
    at(harness, 8999)
    expect(ids(harness)).toEqual([1, 2])
    at(harness, 9000)
    expect(ids(harness)).toEqual([2])
    expect(harness.machine.nextDeadline).toBe(10_000)
  })

  it('does not end by an entry whose time runs behind', () => {
    const harness = new MachineHarness()
    at(harness, 4000, grant(1, 5000))
    expect(kept(at(harness, 100, keepAlive(1))[0])).toEqual([5000])
    expect(statusOf(harness, 1)).toMatchObject({ remainingMs: 5000 })
    expect(harness.machine.nextDeadline).toBe(9000)
  })

  it('tells what is left of it, and its keys in order', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(5, 5000), attach('b', 5), attach('a', 5))
    at(harness, 1500)
    const expected = { id: 5, grantedMs: 5000, remainingMs: 3500, keyCount: 2, more: false }
    expect(statusOf(harness, 5)).toEqual({ ...expected, keys: [utf8('a'), utf8('b')] })
    expect(statusOf(harness, 5, false)).toEqual({ ...expected, keys: [] })
    expect(statusOf(harness, 6)).toBe('LeaseNotFound')
  })

  it('tells what is left by a later time, too, when the newest entry is old', () => {
    const harness = new MachineHarness()
    at(harness, 1000, grant(5, 5000))
    const left = (nowMs: number) => {
      const result = harness.machine.query('lease', 'timeToLive', encodeTimeToLiveArgs(5, false), nowMs)
      return decodeTimeToLiveResult(payloadOf(result)).remainingMs
    }
    expect([0, 1000, 4000, 6000, 9000].map(left)).toEqual([5000, 5000, 2000, 0, 0])
  })

  it('tells as many of its keys as one answer holds', () => {
    const harness = new MachineHarness({ limits: { rangeBytes: 3 } })
    at(harness, 0, grant(5, 5000), attach('a', 5), attach('bb', 5), attach('c', 5))
    expect(statusOf(harness, 5)).toMatchObject({ keyCount: 3, keys: [utf8('a'), utf8('bb')], more: true })
  })

  it('is revoked with its keys, once', () => {
    const harness = new MachineHarness()
    const results = at(harness, 0, grant(1, 5000), attach('a', 1), attach('b', 1), revoke(1), revoke(1), grant(1, 5000))
    expect(decodeLeaseRevokeResult(payloadOf(results[3] as Uint8Array))).toEqual({ revision: 3, deleted: 2 })
    expect(codeOf(results[4] as Uint8Array)).toBe('LeaseNotFound')
    expect(granted(results[5])).toEqual({ id: 1, ttlMs: 5000 })
    expect(statusOf(harness, 1)).toMatchObject({ keyCount: 0 })
  })
})

describe('a key', () => {
  it('moves to the lease of its last write, and leaves it with a write without one', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), grant(2, 6000), attach('a', 1), attach('b', 1), attach('a', 2), put('b', 'free'))
    expect(statusOf(harness, 1)).toMatchObject({ keyCount: 0 })
    at(harness, 5000)
    expect(keys(harness)).toEqual(['a', 'b'])
    expect(harness.getRecord('a')?.lease).toBe(2)
    expect(harness.getRecord('b')?.lease).toBe(0)
    at(harness, 6000)
    expect(keys(harness)).toEqual(['b'])
  })

  it('leaves its lease when it is deleted, and is not deleted again when it was made anew', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), attach('a', 1), del({ start: utf8('a') }), put('a', 'new'))
    at(harness, 5000)
    expect(keys(harness)).toEqual(['a'])
    expect(harness.machine.revision).toBe(3)
  })

  it('keeps its lease or its value when a write says so', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000), grant(2, 5000), attach('a', 1, 'one'))
    const change = (options: { value?: string; lease?: number; ignoreValue?: boolean; ignoreLease?: boolean }) => {
      const { value = '', lease = 0, ignoreValue = false, ignoreLease = false } = options
      const args = { key: utf8('a'), value: utf8(value), lease, prevKv: false, ignoreValue, ignoreLease }
      return codeOf(harness.run(call('kv', 'write', encodeWriteArgs(args))))
    }
    expect(change({ value: 'two', ignoreLease: true })).toBe('ok')
    expect([harness.get('a'), harness.getRecord('a')?.lease]).toEqual(['two', 1])
    expect(change({ lease: 2, ignoreValue: true })).toBe('ok')
    expect([harness.get('a'), harness.getRecord('a')?.lease, harness.getRecord('a')?.version]).toEqual(['two', 2, 3])
    expect(change({ value: 'x', lease: 9 })).toBe('LeaseNotFound')
    expect(harness.get('a')).toBe('two')
  })
})

describe('many leases', () => {
  it('are swept in bounded steps, in order of deadline and id, and count as ended at once', () => {
    const harness = new MachineHarness({ limits: { leaseExpiriesPerEntry: 2 } })
    at(harness, 0, grant(3, 5000), grant(1, 5000), grant(2, 4000), grant(4, 5000), grant(9, 9000))
    at(harness, 0, attach('three', 3), attach('one', 1), attach('two', 2), attach('four', 4))
    const [alive, write, gone] = at(harness, 5000, keepAlive(3, 4, 9), attach('x', 4), revoke(3))
    expect(kept(alive)).toEqual([0, 0, 9000])
    expect([write, gone].map((result) => codeOf(result as Uint8Array))).toEqual(['LeaseNotFound', 'LeaseNotFound'])
    expect(ids(harness)).toEqual([9])
    expect(statusOf(harness, 4)).toBe('LeaseNotFound')
    expect(harness.machine.leaseCount).toBe(3)
    expect(keys(harness)).toEqual(['four', 'three'])
    expect(harness.machine.nextDeadline).toBe(5000)
    at(harness, 5000)
    expect(keys(harness)).toEqual([])
    const order: string[] = []
    harness.machine.visitEvents(5, (event) => order.push(`${event.revision} ${event.key}`) > 0)
    expect(order).toEqual(['5 two', '6 one', '7 three', '8 four'])
  })

  it('are swept until as many keys as one transaction may change are deleted', () => {
    const harness = new MachineHarness({ limits: { transactionKeys: 2, leaseKeys: 2 } })
    at(harness, 0, grant(1, 5000), grant(2, 5000), grant(3, 5000))
    at(harness, 0, attach('a', 1), attach('b', 1), attach('c', 2), attach('d', 3))
    at(harness, 5000)
    expect(keys(harness)).toEqual(['c', 'd'])
    at(harness, 5000)
    expect(keys(harness)).toEqual([])
  })

  it('whose id is granted anew before the sweep lose their keys first', () => {
    const harness = new MachineHarness({ limits: { leaseExpiriesPerEntry: 1 } })
    at(harness, 0, grant(1, 5000), grant(2, 5000), attach('a', 2))
    const [again] = at(harness, 5000, grant(2, 7000))
    expect(granted(again)).toEqual({ id: 2, ttlMs: 7000 })
    expect(keys(harness)).toEqual([])
    expect(statusOf(harness, 2)).toMatchObject({ remainingMs: 7000, keyCount: 0 })
  })

  it('are bounded in number, in keys and in one keep-alive', () => {
    const harness = new MachineHarness({ limits: { leases: 2, leaseKeys: 1, leaseBatch: 2 } })
    const results = at(harness, 0, grant(1, 5000), grant(2, 5000), grant(3, 5000))
    expect(errorOf(results[2] as Uint8Array)).toMatchObject({ code: 'LimitExceeded', details: { name: 'leases' } })
    const writes = at(harness, 0, attach('a', 1), attach('b', 1), attach('a', 1))
    expect(writes.map(codeOf)).toEqual(['ok', 'LimitExceeded', 'ok'])
    expect(codeOf(at(harness, 0, keepAlive(1, 2, 1))[0] as Uint8Array)).toBe('LimitExceeded')
  })
})

describe('leases on disk', () => {
  const scene = (harness: MachineHarness): void => {
    at(harness, 0, grant(0, 5000), grant(0, 6000), grant(7, 7000), attach('a', 1), attach('b', 2), attach('c', 7))
    harness.flush()
    at(harness, 3000, keepAlive(1), revoke(7), grant(0, 9000), attach('b', 3))
  }

  it('are the same after a restart, and go on as without one', () => {
    const harness = new MachineHarness()
    const steady = new MachineHarness()
    scene(harness)
    scene(steady)
    harness.flush()
    const hash = harness.hash()
    harness.restart()
    expect(harness.hash()).toBe(hash)
    expect(harness.hash()).toBe(steady.hash())
    expect(ids(harness)).toEqual([1, 2, 3])
    for (const one of [harness, steady]) {
      at(one, 6000)
      expect(keys(one)).toEqual(['a', 'b'])
      at(one, 8000, grant(0, 5000))
      expect(keys(one)).toEqual(['b'])
      expect(ids(one)).toEqual([3, 4])
      at(one, 12_000)
      expect(keys(one)).toEqual([])
    }
    expect(harness.hash()).toBe(steady.hash())
    harness.flush()
    expect(new MachineHarness({}, new Map(harness.disk)).hash()).toBe(steady.hash())
  })

  it('are written when a keep-alive is all that happened', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(1, 5000))
    harness.flush()
    at(harness, 4000, keepAlive(1))
    harness.flush()
    harness.restart()
    expect(harness.machine.nextDeadline).toBe(9000)
  })

  it('change the hash by every part of them', () => {
    const hashes = [
      [grant(1, 5000)],
      [grant(2, 5000)],
      [grant(1, 6000)],
      [grant(0, 5000)],
      [grant(1, 5000), grant(2, 5000)],
      [],
    ].map((commands) => {
      const harness = new MachineHarness()
      at(harness, 0, ...commands)
      return harness.hash()
    })
    expect(new Set(hashes).size).toBe(hashes.length)
  })

  it('are missed when their record is gone, and refused when it is changed', () => {
    const harness = new MachineHarness()
    scene(harness)
    harness.flush()
    const name = latin1(leaseKey(3))
    const record = harness.disk.get(name) as Uint8Array
    const load = () => new MachineHarness({}, new Map(harness.disk)).machine
    harness.disk.delete(name)
    expect(load).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    for (let i = 0; i < record.length; i++) {
      harness.disk.set(name, record.slice().fill((record[i] as number) ^ 1, i, i + 1))
      expect(load).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    }
    harness.disk.set(name, record)
    expect(load().leaseCount).toBe(3)
  })

  it('give no id out again after the state was restored from a backup', () => {
    const harness = new MachineHarness()
    at(harness, 0, grant(0, 5000))
    harness.machine.raiseRevision(1000)
    expect(granted(at(harness, 0, grant(0, 5000))[0]).id).toBe(1002)
  })
})

describe('lease commands', () => {
  it('that are no commands are answered so and change nothing', () => {
    const harness = new MachineHarness()
    const bad = [grant(1, 5000), revoke(1), keepAlive(1)].flatMap((command) => [
      command.subarray(0, command.length - 1),
      Uint8Array.from([...command, 0]),
    ])
    expect(at(harness, 0, ...bad).map(codeOf)).toEqual(bad.map(() => 'MalformedFrame'))
    expect(harness.machine.leaseCount).toBe(0)
    expect(codeOf(harness.machine.query('lease', 'list', Uint8Array.of(1)))).toBe('MalformedFrame')
    expect(codeOf(harness.machine.query('lease', 'grant', new Uint8Array()))).toBe('UnknownMethod')
  })
})
