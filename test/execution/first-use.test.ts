/** The machine activates an included program at its first call, and then keeps all other writers away from its keys. */
import { describe, expect, test } from 'vitest'
import { decodeValue, encodeValue, utf8 } from '../../base/index.ts'
import {
  bullmqKeyPrefix,
  bullmqProgramName,
  defineProgram,
  deployedName,
  encodeAddArgs,
  encodeRemoveArgs,
  encodeTxnArgs,
  flagsUpTo,
  lacking,
  namesOf,
} from '../../execution/index.ts'
import { activateAll, activateCommand } from '../support/activation.ts'
import { counterKey, includedCounter } from '../support/included-program.ts'
import { MachineHarness, call, codeOf, del, deletedOf, errorOf, payloadOf, put } from './harness.ts'

const nothing = encodeValue(null)
const add = call(bullmqProgramName, 'add', nothing)
const own = {
  name: 'own',
  version: 1,
  methods: {
    put: (tx, key) => tx.put(key, 'x'),
    emit: (tx, key) => tx.emit(key, 'x'),
    delete: (tx, key) => tx.delete(key),
  },
}

function started(options = {}) {
  const harness = new MachineHarness({ includedPrograms: [includedCounter], activate: false, ...options })
  activateAll(harness.machine)
  return harness
}

const isActive = ({ machine }) => namesOf(machine.activation.active).includes('nitro bullmq 1')
const read = ({ machine }) => machine.query(bullmqProgramName, 'read', nothing)

test('the first call activates the program and runs, and a restart keeps both', () => {
  const harness = started()
  expect(isActive(harness)).toBe(false)
  expect(harness.machine.activation.offersMore).toBe(false)
  expect(harness.apply([add, add]).map((result) => decodeValue(payloadOf(result)))).toEqual([1, 2])
  const hash = harness.hash()
  harness.flush()
  harness.restart()
  expect([isActive(harness), harness.hash()]).toEqual([true, hash])
  expect(codeOf(harness.run(put(counterKey, '0')))).toBe('InvalidArgument')
  expect(decodeValue(payloadOf(harness.run(add)))).toBe(3)
})

test('without the flag, a call has the result and the hash that a release without the program gives', () => {
  const flags = flagsUpTo(26)
  const [harness, older] = [started({ flags }), started({ flags, includedPrograms: [] })]
  const unknown = older.run(call('nitro bullmr', 'add', nothing))
  const result = harness.run(add)
  expect(result).toEqual(unknown.with(unknown.length - 1, 'q'.charCodeAt(0)))
  expect(isActive(harness)).toBe(false)
})

test('a query and an unknown method activate nothing', () => {
  const harness = started()
  expect(decodeValue(payloadOf(read(harness)))).toBe(0)
  expect(codeOf(harness.run(call(bullmqProgramName, 'toString', nothing)))).toBe('UnknownMethod')
  expect(isActive(harness)).toBe(false)
})

test('a key under the prefix refuses the first call, even if it comes in the same entry', () => {
  const harness = started()
  const [, refused] = harness.apply([put(`${bullmqKeyPrefix}mine`, 'x'), add])
  const message = 'the program "nitro bullmq" needs the prefix nitro/bullmq/ for itself: move or delete the keys there'
  expect(errorOf(refused)).toMatchObject({ code: 'Conflict', message })
  expect(codeOf(read(harness))).toBe('Conflict')
  expect(isActive(harness)).toBe(false)
  const results = harness.apply([del({ start: utf8(`${bullmqKeyPrefix}mine`) }), put('nitro/bullmq0', 'x'), add])
  expect(results.map(codeOf)).toEqual(['ok', 'ok', 'ok'])
})

test('a command that activates the program directly is ignored', () => {
  const harness = started()
  harness.run(activateCommand({ programs: [{ name: bullmqProgramName, version: 1, hash: '' }], flags: [] }))
  expect(isActive(harness)).toBe(false)
})

test('a member has the program exactly if it offers the flag, and lacks a later version', () => {
  const version = (number) => ({ programs: [{ name: bullmqProgramName, version: number, hash: '' }], flags: [] })
  expect(lacking(version(1), { programs: [], flags: flagsUpTo() })).toEqual([])
  expect(lacking(version(1), { programs: [], flags: flagsUpTo(26) })).toEqual(['nitro bullmq 1'])
  expect(lacking(version(2), { programs: [], flags: flagsUpTo() })).toEqual(['nitro bullmq 2'])
})

test('a tool loads and hashes the state without the code', () => {
  const harness = started()
  harness.run(add)
  harness.flush()
  expect(new MachineHarness({}, harness.disk).hash()).toBe(harness.hash())
})

test('it fits beside the most programs that a node may have', () => {
  const harness = started({ programs: Array.from({ length: 128 }, (_, at) => ({ ...own, name: `own${at}` })) })
  harness.run(add)
  harness.flush()
  harness.restart()
  expect(harness.machine.activation.active.programs).toHaveLength(129)
})

test('users can neither define nor deploy a program of that name', () => {
  const invalid = expect.objectContaining({ code: 'InvalidArgument' })
  expect(() => defineProgram({ name: bullmqProgramName, version: 2, methods: {} })).toThrow(invalid)
  expect(() => started({ programs: [includedCounter] })).toThrow(invalid)
  expect(() => deployedName(bullmqProgramName)).toThrow(invalid)
})

describe('the keys of the program', () => {
  const key = utf8(counterKey)
  const all = { start: utf8('a'), fromKey: true }
  const write = { kind: 'put', key, value: utf8('1'), lease: 0, prevKv: false, ignoreValue: false, ignoreLease: false }
  const txn = (...success) => call('kv', 'txn', encodeTxnArgs({ conditions: [], success, failure: [] }))
  const changes = {
    'a put': put(counterKey, '1'),
    'a delete': del({ start: key }),
    'a delete of all keys': del(all),
    'a delete that returns the values': call('kv', 'remove', encodeRemoveArgs({ range: all, prevKv: true })),
    'a counter': call('kv', 'write', encodeAddArgs({ key, by: 1 })),
    'a transaction': txn({ ...write, key: utf8('other') }, write),
  }

  test.each(Object.entries(changes))('are safe from %s once it is active', (_, change) => {
    const harness = started()
    harness.apply([add, put('bystander', 'x')])
    const { revision } = harness.machine
    const message = 'only the program "nitro bullmq" changes the keys under nitro/bullmq/: leave them out'
    expect(errorOf(harness.run(change))).toMatchObject({ code: 'InvalidArgument', message })
    expect(harness.machine.revision).toBe(revision)
    expect(codeOf(started().run(change))).toBe('ok')
  })

  test.each(Object.keys(own.methods))('are safe from the %s of another program', (method) => {
    const harness = started({ programs: [own] })
    harness.run(add)
    expect(codeOf(harness.run(call('own', method, encodeValue(counterKey))))).toBe('ProgramError')
    expect(codeOf(harness.run(call('own', method, encodeValue('nitro/bullmq'))))).toBe('ok')
  })

  test('do not protect their neighbours, nor a prefix that is empty', () => {
    const harness = started()
    harness.apply([add, put('nitro/bullmq', 'x'), put('nitro/bullmq0', 'x'), put('z', 'x')])
    expect(deletedOf(harness.run(del({ start: utf8('a'), end: utf8(bullmqKeyPrefix) })))).toBe(1)
    expect(deletedOf(harness.run(del({ start: utf8('nitro/bullmq0'), end: utf8('y') })))).toBe(1)
    harness.run(call(bullmqProgramName, 'clear', nothing))
    expect(deletedOf(harness.run(del(all)))).toBe(1)
  })
})
