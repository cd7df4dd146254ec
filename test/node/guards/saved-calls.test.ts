import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { encodeValue, silentLogger } from '../../../base/index.ts'
import { ProgramError, encodeLeaseGrantArgs } from '../../../execution/index.ts'
import type { Method } from '../../../execution/index.ts'
import { readSavedCalls } from '../../../src/node/containment/leftovers/saved-calls-file.ts'
import { SavedCalls } from '../../../src/node/containment/leftovers/saved-calls.ts'
import type { KeptCall } from '../../../src/node/containment/leftovers/saved-calls.ts'
import { Interruption } from '../../../src/replica/index.ts'
import { MachineHarness, call, put } from '../../execution/harness.ts'

let dataDir: string
beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'saved-calls-'))))
afterEach(() => rmSync(dataDir, { recursive: true }))

const changeAll: Method = (tx, args) => {
  tx.put('z', tx.randomBytes(4), { lease: tx.leases.grant(7000) })
  tx.put(Uint8Array.of(200), '')
  if (args === 'fail') throw new ProgramError('Refused')
  tx.delete('old')
  tx.emit('event', 'value')
  tx.leases.revoke(1)
  tx.leases.keepAlive(2)
  return args
}

/** Applies the same log as each start of a member would, with a method whose calls all leave work behind. */
function start({ old = 'value', argument = 'pass', logger = silentLogger } = {}) {
  const outcomes = new SavedCalls(dataDir, 1000, logger)
  const kept: KeptCall[] = []
  const change: Method = (tx, args) => {
    kept.push(outcomes.keep('user.change', tx.index)!)
    return changeAll(tx, args)
  }
  const harness = new MachineHarness({
    programs: [{ name: 'user', version: 1, methods: { change } }],
    guard: { enter() {}, leave: () => undefined, outcomes },
  })
  harness.apply([put('old', old), ...[1, 2].map((id) => call('lease', 'grant', encodeLeaseGrantArgs(id, 5000)))])
  const results = harness.apply(
    ['fail', argument].map((one) => call('user', 'change', encodeValue(one))),
    100,
  )
  return { runs: kept.length, save: () => outcomes.save(kept[0]!), state: [results, harness.machine.stateHash()] }
}

test('a saved call and the other pending calls of its method have the same outcomes without running', () => {
  const first = start()
  first.save()
  const second = start()
  expect([first.runs, second.runs]).toEqual([2, 0])
  expect(second.state).toEqual(first.state)
})

test('an outcome is not used after another history, or for other arguments', () => {
  start().save()
  expect(start({ old: 'other' }).runs).toBe(2)
  expect(start({ argument: 'other' }).runs).toBe(1)
})

test('with a damaged file the calls run again, and the node says so', () => {
  start().save()
  writeFileSync(join(dataDir, 'saved-calls'), 'x', { flag: 'a' })
  const warn = vi.fn<() => void>()
  expect(start({ logger: { ...silentLogger, warn } }).runs).toBe(2)
  expect(warn).toHaveBeenCalledOnce()
})

test('a call that was itself interrupted runs again only with a higher limit', () => {
  const first = new SavedCalls(dataDir, 1000, silentLogger)
  first.find(7, () => 'id')
  first.save(first.keep('user.spin', 7)!)
  const findWith = (limitMs: number) => new SavedCalls(dataDir, limitMs, silentLogger).find(7, () => 'id')
  expect(() => findWith(1000)).toThrow(Interruption)
  expect([findWith(1001), findWith(0)]).toEqual([undefined, undefined])
})

test('the file keeps earlier calls for as long as a start replays them', () => {
  const endAfter = (...indexes: number[]): number[] => {
    const calls = new SavedCalls(dataDir, 1000, silentLogger)
    for (const index of indexes) calls.find(index, () => `id ${index}`)
    const kept = calls.keep('user.change', indexes.at(-1)!)!
    calls.offer(() => Uint8Array.of(1))
    calls.save(kept)
    return readSavedCalls(dataDir).map(({ index }) => index)
  }
  expect([endAfter(1), endAfter(1, 2), endAfter(2, 3)]).toEqual([[1], [1, 2], [2, 3]])
})
