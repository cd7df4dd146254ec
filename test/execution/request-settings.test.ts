/** The settings `leaseKeys`, `transactionKeys` and `previousBytes`, and permissions on large leases. */
import { expect, test, vi } from 'vitest'
import { decodeValue, encodeValue, flagNumbers, utf8 } from '../../base/index.ts'
import {
  decodeSettings,
  encodeDeleteArgs,
  encodeLeaseGrantArgs,
  encodeLeaseRevokeArgs,
  encodeTxnArgs,
  encodeWriteArgs,
} from '../../execution/index.ts'
import { visitEvents } from '../../execution/keys/events.ts'
import { KeyTable } from '../../execution/keys/key-table.ts'
import { LeaseKeys } from '../../execution/keys/lease-keys.ts'
import { ProgramScope } from '../../execution/wasm/scoped-state.ts'
import { activateCommand } from '../support/activation.ts'
import { AuthHarness } from './auth/harness.ts'
import { call, codeOf, payloadOf } from './harness.ts'

const small = { leaseKeys: 2, transactionKeys: 2, rangeRecords: 2, rangeBytes: 100 }
const raised = { leaseKeys: 20_000, transactionKeys: 20_000, previousBytes: 5 << 20 }

function start(limits, flags = [flagNumbers.expiry], options = {}) {
  const harness = new AuthHarness({ limits, ...options })
  harness.run(activateCommand({ programs: [], flags: [1, 10, ...flags] }))
  harness.for('owner', 'lease', 'grant', encodeLeaseGrantArgs(1, 60_000))
  const configure = (changes) => harness.run(call('nitro cluster', 'configure', encodeValue(changes)))
  const attach = (key, user = 'owner') =>
    harness.for(user, 'kv', 'write', encodeWriteArgs({ kind: 'put', key: utf8(key), value: utf8('v'), lease: 1 }))
  return { harness, configure, attach }
}

test('each setting lifts its limit, also after a restart', () => {
  const { harness, configure, attach } = start(small)
  const range = { start: utf8('a'), end: utf8('z') }
  const conditions = [{ target: 'version', range, relation: '=', number: 1 }]
  const args = encodeTxnArgs({ conditions, success: [{ kind: 'delete', range, prevKv: true }], failure: [] })
  const drop = () => harness.for('owner', 'kv', 'txn', args)
  expect([attach('a'), attach('b'), attach('c')]).toEqual(['ok', 'ok', 'LimitExceeded'])
  configure({ leaseKeys: raised.leaseKeys })
  expect([attach('c'), drop()]).toEqual(['ok', 'LimitExceeded'])
  configure({ transactionKeys: raised.transactionKeys })
  expect(drop()).toBe('RequestTooLarge')
  configure({ previousBytes: raised.previousBytes })
  harness.flush()
  harness.restart()
  expect([attach('d'), drop(), harness.get('d')]).toEqual(['ok', 'ok', undefined])
})

test('a lease above a lowered limit takes no new key, but its keys can be written and it can end', () => {
  const { harness, configure, attach } = start(small)
  configure(raised)
  for (const key of 'abc') attach(key)
  configure({ leaseKeys: null, transactionKeys: null })
  expect([attach('a'), attach('d')]).toEqual(['ok', 'LimitExceeded'])
  expect([harness.for('owner', 'lease', 'revoke', encodeLeaseRevokeArgs(1)), harness.get('a')]).toEqual([
    'ok',
    undefined,
  ])
})

test.each([
  ['lease', 'revoke', encodeLeaseRevokeArgs(1)],
  ['kv', 'delete', encodeDeleteArgs({ start: utf8('p'), end: utf8('q') })],
])('%s.%s deletes long keys in order, without a search for each', (program, method, args) => {
  const { harness, attach } = start(undefined, undefined, { capacity: 128 })
  const names = Array.from({ length: 600 }, (_, at) => `${'p'.repeat(202)}${(at * 77) % 600}`)
  for (const name of names) attach(name)
  const { state } = harness.machine
  const searches = [state.index, state.gone].map((index) => vi.spyOn(index, 'chunkOf'))
  expect(harness.for('owner', program, method, args)).toBe('ok')
  for (const { mock } of searches) expect(mock.calls.length).toBeLessThan(names.length / 10)
  const deleted = []
  visitEvents(state, state.revision, ({ key }) => deleted.push(key) > 0)
  expect(deleted).toEqual(names.toSorted())
})

test('a key that takes the number of a checked key is checked again', () => {
  const keys = new KeyTable()
  const leaseKeys = new LeaseKeys(keys)
  const ids = Array.from({ length: 300 }, (_, at) => keys.add(utf8(`a/${at}`)))
  for (const id of ids) leaseKeys.attach(id, 1)
  const passes = () => leaseKeys.passes(1, 'a', (key) => key.startsWith('a/'))
  expect(passes()).toBe(true)
  leaseKeys.detach(ids[0], 1)
  keys.release(ids[0])
  expect(keys.add(utf8('b'))).toBe(ids[0])
  leaseKeys.attach(ids[0], 1)
  expect(passes()).toBe(false)
})

test('a deployed program that has run already follows the settings', () => {
  const { harness, configure } = start(small)
  const { limits } = new ProgramScope('p', { limits: harness.machine.settings.limits }).base
  configure(raised)
  expect(limits.leaseKeys).toBe(raised.leaseKeys)
  expect(limits.transactionKeys).toBeGreaterThan(small.transactionKeys)
})

test.each(Object.entries(raised))('%s has bounds, and is unknown without its flag', (name, value) => {
  const { configure } = start()
  expect(decodeSettings(payloadOf(configure({ [name]: value })))[name]).toBe(value)
  for (const wrong of [0, 10 * value]) expect(codeOf(configure({ [name]: wrong }))).toBe('InvalidArgument')
  const usual = decodeSettings(payloadOf(configure({ [name]: null })))[name]
  const old = start({}, [])
  expect(codeOf(old.configure({ [name]: value }))).toBe('InvalidArgument')
  const answer = payloadOf(old.configure({}))
  expect(decodeValue(answer)).not.toHaveProperty(name)
  expect(decodeSettings(answer)[name]).toBe(usual)
})

test('the permission for a large lease follows its keys, its caller and their roles', () => {
  const { harness, attach } = start()
  for (const user of ['a', 'b']) {
    harness.addUser(user)
    harness.grant(user, 'write', `${user}/`, `${user}0`)
  }
  harness.enable()
  for (let at = 0; at < 300; at++) expect(attach(`a/${at}`, 'a')).toBe('ok')
  expect(attach('b/1', 'b')).toBe('PermissionDenied')
  for (const more of [0, 300]) {
    attach('b/1')
    for (let at = 0; at < more; at++) attach(`a/more${at}`)
    expect([attach('a/1', 'a'), attach('a/1', 'a')]).toEqual(['PermissionDenied', 'PermissionDenied'])
    harness.for('owner', 'kv', 'delete', encodeDeleteArgs({ start: utf8('b/1') }))
    expect(attach('a/1', 'a')).toBe('ok')
  }
  harness.grant('a', 'read', 'a/', 'a0')
  harness.grant('a', 'write', 'a/1')
  expect(attach('a/1', 'a')).toBe('PermissionDenied')
})
