/**
 * The features behind flag (feature gate) 2: product keys with separate permissions, and initial passwords set by the
 * owner.
 */
import { describe, expect, test } from 'vitest'
import { emptyBytes, text, utf8 } from '../../../base/index.ts'
import {
  authFlag,
  decodeRangeResult,
  decodeUserInfo,
  encodeAuthArgs,
  encodeDeleteArgs,
  encodePutArgs,
  encodeRangeArgs,
  encodeTxnArgs,
  encodeWriteArgs,
} from '../../../execution/index.ts'
import type { KeyRange, PutOperation } from '../../../execution/index.ts'
import { activateCommand } from '../../support/activation.ts'
import { codeOf, payloadOf } from '../harness.ts'
import { AuthHarness, command } from './harness.ts'

const productKeysFlag = 2
const product = '\0nshop/x'
const everything: KeyRange = { start: Uint8Array.of(0), fromKey: true }

function harnessWith(flags: readonly number[]): AuthHarness {
  const harness = new AuthHarness()
  if (flags.includes(productKeysFlag)) harness.run(activateCommand({ programs: [], flags }))
  return harness
}

const put = (key: string, value = 'v'): Uint8Array => encodePutArgs(utf8(key), utf8(value))
const putOperation = (key: string): PutOperation => ({
  ...({ kind: 'put', key: utf8(key), value: utf8('t'), lease: 0 } as const),
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
})
const txn = (...success: PutOperation[]): Uint8Array => encodeTxnArgs({ conditions: [], success, failure: [] })
const prefix = (start: string): KeyRange => ({ start: utf8(start), end: utf8(`${start.slice(0, -1)}0`) })

function keysIn(harness: AuthHarness, range: KeyRange): string[] {
  const answer = harness.machine.query('kv', 'range', encodeRangeArgs({ ...range, limit: 0 }))
  return decodeRangeResult(payloadOf(answer)).records.map(({ key }) => text(key))
}

describe('keys behind \\0n', () => {
  test.each([
    [[authFlag], 'InvalidArgument'],
    [[authFlag, productKeysFlag], 'ok'],
  ])('with flags %j, put, write, txn and delete answer %s', (flags, code) => {
    const harness = harnessWith(flags)
    const codes = [
      harness.for('owner', 'kv', 'put', put(product)),
      harness.for('owner', 'kv', 'write', encodeWriteArgs(putOperation(product))),
      harness.for('owner', 'kv', 'txn', txn(putOperation(product))),
      harness.for('owner', 'kv', 'delete', encodeDeleteArgs({ start: utf8(product) })),
      harness.for('owner', 'kv', 'delete', encodeDeleteArgs(prefix('\0nshop/'))),
    ]
    expect(codes).toEqual(codes.map(() => code))
  })

  test('are the only reserved keys that can be written', () => {
    const harness = harnessWith([authFlag, productKeysFlag])
    const keys = ['\0', '\0m', '\0o', '\0s1', '\0pshop', '\0d1']
    expect(keys.map((key) => harness.for('owner', 'kv', 'put', put(key)))).toEqual(keys.map(() => 'InvalidArgument'))
    const beyond: KeyRange = { start: utf8('\0n'), end: utf8('\0p') }
    expect(harness.for('owner', 'kv', 'delete', encodeDeleteArgs(beyond))).toBe('InvalidArgument')
  })

  test('are out of reach of ranges over all keys, of reads and deletes alike', () => {
    const harness = harnessWith([authFlag, productKeysFlag])
    for (const key of [product, 'a', 'b']) harness.for('owner', 'kv', 'put', put(key))
    expect(keysIn(harness, everything)).toEqual(['a', 'b'])
    expect(keysIn(harness, prefix('\0nshop/'))).toEqual([product])
    expect(harness.for('owner', 'kv', 'delete', encodeDeleteArgs(everything))).toBe('ok')
    expect([keysIn(harness, everything), keysIn(harness, prefix('\0nshop/'))]).toEqual([[], [product]])
  })

  test('obey only permissions that begin there', () => {
    const harness = harnessWith([authFlag, productKeysFlag])
    for (const user of ['all', 'shop']) harness.addUser(user)
    harness.grant('all', 'readwrite', '\0', '\0')
    harness.grant('shop', 'readwrite', '\0nshop/', '\0nshop0')
    harness.enable()
    const may = (user: string, key: string): string[] => [
      harness.for(user, 'kv', 'put', put(key)),
      harness.ask(user, 'kv', 'get', utf8(key)),
    ]
    const denied = ['PermissionDenied', 'PermissionDenied']
    expect([may('all', 'a'), may('all', product)]).toEqual([['ok', 'ok'], denied])
    expect([may('shop', product), may('shop', '\0nbank/x'), may('shop', 'a')]).toEqual([['ok', 'ok'], denied, denied])
    expect(may('root', product)).toEqual(['ok', 'ok'])
    expect(harness.for('all', 'kv', 'txn', txn(putOperation(product)))).toBe('PermissionDenied')
    expect(harness.machine.gate.watch(harness.user('all'), product, `${product}\0`)?.code).toBe('PermissionDenied')
    expect(harness.machine.gate.watch(harness.user('shop'), product, `${product}\0`)).toBeUndefined()
  })
})

describe('a range of reserved keys that spans those of the product', () => {
  const accessFlag = 18
  const denied = Array(5).fill('PermissionDenied')
  const allowed = Array(5).fill('ok')

  function withReaders(...flags: number[]): AuthHarness {
    const harness = harnessWith([authFlag, productKeysFlag, ...flags])
    for (const user of ['all', 'shop', 'both']) {
      harness.addUser(user)
      harness.grant(user, 'readwrite', '\0', '\0')
    }
    harness.grant('shop', 'read', '\0nshop/', '\0nshop0')
    harness.grant('both', 'read', '\0n', '\0o')
    harness.enable()
    harness.for('owner', 'kv', 'put', put(product))
    return harness
  }

  function reads(harness: AuthHarness, user: string, start = '\0', end = '\x01'): string[] {
    const range = { start: utf8(start), end: utf8(end), limit: 0 }
    const transact = (parts) =>
      harness.for(user, 'kv', 'txn', encodeTxnArgs({ conditions: [], success: [], failure: [], ...parts }))
    return [
      harness.ask(user, 'kv', 'range', encodeRangeArgs(range)),
      harness.ask(user, 'kv', 'range', encodeRangeArgs({ ...range, countOnly: true, revision: 1 })),
      transact({ conditions: [{ target: 'exists', exists: true, range }] }),
      transact({ success: [{ kind: 'range', request: range }] }),
      harness.machine.gate.watch(user === 'owner' ? user : harness.user(user), start, end)?.code ?? 'ok',
    ]
  }

  test('can be read only with a permission on those', () => {
    const harness = withReaders(accessFlag)
    for (const user of ['all', 'shop']) expect(reads(harness, user)).toEqual(denied)
    expect(reads(harness, 'all', '\0m', '\0n\0')).toEqual(denied)
    for (const user of ['both', 'root', 'owner']) expect(reads(harness, user)).toEqual(allowed)
  })

  test('does not keep a role for all keys from the ranges beside it, or from all keys', () => {
    const harness = withReaders(accessFlag)
    expect(reads(harness, 'all', '\0', '\0n')).toEqual(allowed)
    expect(reads(harness, 'all', '\0o', '\x01')).toEqual(allowed)
    expect(reads(harness, 'all', '\0', 'z')).toEqual(allowed)
    expect(harness.ask('all', 'kv', 'range', encodeRangeArgs({ ...everything, limit: 0 }))).toBe('ok')
  })

  test('is answered as before until flag 18, at which open watches are checked again', () => {
    const harness = withReaders()
    expect(reads(harness, 'all')).toEqual(allowed)
    const { version } = harness.machine.gate
    harness.run(activateCommand({ programs: [], flags: [accessFlag] }))
    expect(harness.machine.gate.version).not.toBe(version)
  })
})

describe('the first password of a user', () => {
  const hasNone = (harness: AuthHarness): boolean =>
    decodeUserInfo(payloadOf(harness.machine.query('auth', 'userGet', encodeAuthArgs(['u'])))).noPassword

  test.each([
    ['the owner with flag 2', 'owner', [authFlag, productKeysFlag], false],
    ['the owner without it', 'owner', [authFlag], true],
    ['root', 'root', [authFlag, productKeysFlag], true],
    ['anybody, while permissions are not in force', '', [authFlag, productKeysFlag], true],
  ])('set by %s', (_who, caller, flags, stays) => {
    const harness = harnessWith(flags)
    harness.manage('userAdd', 'u', emptyBytes)
    if (caller !== '') harness.enable()
    const args = encodeAuthArgs(['u', utf8('credential')])
    const by = caller === 'owner' ? 'owner' : harness.user(caller)
    expect(codeOf(harness.run(command(by, 'auth', 'userChangePassword', args)))).toBe('ok')
    expect(hasNone(harness)).toBe(stays)
  })
})
