import { describe, expect, it } from 'vitest'
import { hex, utf8 } from '../../../base/index.ts'
import {
  decodeAuthRevision,
  decodeAuthStatus,
  decodeNames,
  decodePermissions,
  decodeUserInfo,
  encodeAuthArgs,
} from '../../../execution/index.ts'
import { MachineHarness, call, codeOf, payloadOf } from '../harness.ts'
import { AuthHarness, command, noArgs, signingKey } from './harness.ts'

const status = (harness: AuthHarness) => decodeAuthStatus(payloadOf(harness.machine.query('auth', 'status', noArgs)))
const roles = (harness: AuthHarness, user: string) =>
  decodeUserInfo(payloadOf(harness.machine.query('auth', 'userGet', encodeAuthArgs([user])))).roles
const permissions = (harness: AuthHarness, role: string) =>
  decodePermissions(payloadOf(harness.machine.query('auth', 'roleGet', encodeAuthArgs([role])))).map(
    ({ access, key, rangeEnd }) => [access, hex(key), rangeEnd === undefined ? '' : hex(rangeEnd)].join(' '),
  )

describe('users', () => {
  it('have a name that nobody else has, and are listed in byte order', () => {
    const harness = new AuthHarness()
    expect(harness.manage('userAdd', '', noArgs)).toBe('UserEmpty')
    expect(['b', 'a', 'ä'].map((name) => harness.manage('userAdd', name, noArgs))).toEqual(['ok', 'ok', 'ok'])
    expect(harness.manage('userAdd', 'a', utf8('x'))).toBe('UserExists')
    expect(decodeNames(payloadOf(harness.machine.query('auth', 'userList', noArgs)))).toEqual(['a', 'b', 'ä'])
    expect(harness.manage('userAdd', 'x'.repeat(257), noArgs)).toBe('KeyTooLarge')
  })

  it('that do not exist are not found, whatever is asked of them', () => {
    const harness = new AuthHarness()
    harness.manage('roleAdd', 'r')
    expect([
      harness.manage('userDelete', 'u'),
      harness.manage('userChangePassword', 'u', utf8('x')),
      harness.manage('userGrantRole', 'u', 'r'),
      harness.manage('userRevokeRole', 'u', 'r'),
      harness.ask('owner', 'auth', 'userGet', encodeAuthArgs(['u'])),
    ]).toEqual(Array(5).fill('UserNotFound'))
  })

  it('without a password do not get one later', () => {
    const harness = new AuthHarness()
    harness.manage('userAdd', 'u', noArgs)
    const before = harness.machine.auth.revision
    expect(harness.manage('userChangePassword', 'u', utf8('secret'))).toBe('ok')
    expect(decodeUserInfo(payloadOf(harness.machine.query('auth', 'userGet', encodeAuthArgs(['u'])))).noPassword).toBe(
      true,
    )
    expect(harness.machine.auth.revision).toBe(before + 1)
  })

  it('get roles that exist, and the role root in any case; getting one again changes nothing', () => {
    const harness = new AuthHarness()
    harness.manage('userAdd', 'u', noArgs)
    expect(harness.manage('userGrantRole', 'u', 'r')).toBe('RoleNotFound')
    harness.manage('roleAdd', 'r')
    expect([harness.manage('userGrantRole', 'u', 'root'), harness.manage('userGrantRole', 'u', 'r')]).toEqual([
      'ok',
      'ok',
    ])
    const { revision } = harness.machine.auth
    expect(harness.manage('userGrantRole', 'u', 'r')).toBe('ok')
    expect([harness.machine.auth.revision, roles(harness, 'u')]).toEqual([revision, ['r', 'root']])
    expect(harness.manage('userRevokeRole', 'u', 'root')).toBe('ok')
    expect(harness.manage('userRevokeRole', 'u', 'root')).toBe('RoleNotGranted')
  })
})

describe('roles', () => {
  it('have a name that no other has', () => {
    const harness = new AuthHarness()
    expect([harness.manage('roleAdd', ''), harness.manage('roleAdd', 'r'), harness.manage('roleAdd', 'r')]).toEqual([
      ...['RoleEmpty', 'ok', 'RoleExists'],
    ])
    expect(harness.manage('roleDelete', 'q')).toBe('RoleNotFound')
    expect(harness.grant('q', 'read', 'a')).toBe('RoleNotFound')
    expect(harness.manage('roleRevokePermission', 'q', 'a', '')).toBe('RoleNotFound')
    expect(harness.ask('owner', 'auth', 'roleGet', encodeAuthArgs(['q']))).toBe('RoleNotFound')
  })

  it('have at most one permission of a range, which the last grant says', () => {
    const harness = new AuthHarness()
    harness.manage('roleAdd', 'r')
    for (const end of ['c', '', '\0', 'b']) expect(harness.grant('r', 'read', 'a', end)).toBe('ok')
    expect(harness.grant('r', 'write', 'a', '')).toBe('ok')
    expect(permissions(harness, 'r')).toEqual(['write 61 ', 'read 61 00', 'read 61 62', 'read 61 63'])
    expect(harness.manage('roleRevokePermission', 'r', 'a', 'd')).toBe('PermissionNotGranted')
    expect(harness.manage('roleRevokePermission', 'r', 'a', 'b')).toBe('ok')
    expect(permissions(harness, 'r')).toEqual(['write 61 ', 'read 61 00', 'read 61 63'])
  })

  it('refuse permissions without keys', () => {
    const harness = new AuthHarness()
    harness.manage('roleAdd', 'r')
    expect([
      harness.grant('r', 'read', '', 'a'),
      harness.grant('r', 'read', 'b', 'b'),
      harness.grant('r', 'read', 'b', 'a'),
    ]).toEqual(Array(3).fill('InvalidAuthManagement'))
    expect(harness.grant('r', 'read', 'x'.repeat(10_000))).toBe('KeyTooLarge')
  })

  it('that are deleted are taken from their users', () => {
    const harness = new AuthHarness()
    for (const name of ['u', 'v']) harness.addUser(name)
    harness.manage('userGrantRole', 'v', 'u')
    expect(harness.manage('roleDelete', 'u')).toBe('ok')
    expect([roles(harness, 'u'), roles(harness, 'v')]).toEqual([[], ['v']])
  })

  it('show root as what it is: all keys', () => {
    const harness = new AuthHarness()
    harness.manage('roleAdd', 'root')
    harness.grant('root', 'read', 'a')
    expect(permissions(harness, 'root')).toEqual(['readwrite  00'])
  })
})

describe('permissions', () => {
  it('come in force only with a root that keeps its role', () => {
    const harness = new AuthHarness()
    expect(harness.manage('enable', signingKey)).toBe('RootUserNotFound')
    harness.manage('userAdd', 'root', noArgs)
    expect(harness.manage('enable', signingKey)).toBe('RootRoleNotGranted')
    harness.manage('userGrantRole', 'root', 'root')
    harness.manage('roleAdd', 'root')
    const { revision } = harness.machine.auth
    expect(harness.manage('enable', signingKey)).toBe('ok')
    expect(status(harness)).toEqual({ enabled: true, authRevision: revision })
    expect([
      harness.manage('userDelete', 'root'),
      harness.manage('userRevokeRole', 'root', 'root'),
      harness.manage('roleDelete', 'root'),
    ]).toEqual(Array(3).fill('InvalidAuthManagement'))
    expect(harness.manage('userChangePassword', 'root', utf8('new'))).toBe('ok')
  })

  it('put in force again change nothing, not even the key of tokens; taken out of force they do', () => {
    const harness = new AuthHarness()
    harness.enable()
    const { revision } = harness.machine.auth
    expect(harness.manage('enable', new Uint8Array(32))).toBe('ok')
    expect(harness.machine.auth.signingKey).toEqual(signingKey)
    expect(harness.manage('disable')).toBe('ok')
    expect(harness.manage('disable')).toBe('ok')
    expect([harness.machine.auth.revision, harness.machine.auth.signingKey.length]).toEqual([revision + 1, 0])
    expect([harness.manage('userRevokeRole', 'root', 'root'), harness.manage('userDelete', 'root')]).toEqual([
      'ok',
      'ok',
    ])
  })

  it('are managed without a revision of the store', () => {
    const harness = new AuthHarness()
    harness.enable()
    expect(harness.machine.revision).toBe(0)
    const result = harness.run(command('owner', 'auth', 'roleAdd', encodeAuthArgs(['r'])))
    expect(decodeAuthRevision(payloadOf(result))).toBe(harness.machine.auth.revision)
  })

  it('do not exist for the log before the flag is on', () => {
    const harness = new MachineHarness()
    expect(codeOf(harness.run(call('auth', 'roleAdd', encodeAuthArgs(['r']))))).toBe('UnknownProgram')
    expect(harness.machine.auth.roles.size).toBe(0)
  })

  it('of malformed arguments change nothing', () => {
    const harness = new AuthHarness()
    for (const method of ['enable', 'userAdd', 'userGrantRole', 'roleGrantPermission', 'roleRevokePermission']) {
      expect(harness.for('owner', 'auth', method, Uint8Array.of(5, 1))).toBe('MalformedFrame')
    }
    expect(harness.for('owner', 'auth', 'roleAdd', Uint8Array.of(1, 97, 0))).toBe('MalformedFrame')
    expect(harness.machine.auth.revision).toBe(1)
  })
})
