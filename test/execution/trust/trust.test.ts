/**
 * The trust program in the state machine: the certificate authority, invites, service roles, certificates and
 * permissions.
 */
import { describe, expect, test } from 'vitest'
import { decodeValue, emptyBytes, utf8 } from '../../../base/index.ts'
import { decodeResult, encodePutArgs, encodeTrustArgs } from '../../../execution/index.ts'
import type { InviteArgs } from '../../../execution/index.ts'
import { activateCommand } from '../../support/activation.ts'
import { AuthHarness, command, signingKey } from '../auth/harness.ts'
import type { Disk } from '../harness.ts'

const hash = new Uint8Array(32).fill(5)
const keysOf = (fill: number): Uint8Array => new Uint8Array(64).fill(fill)
const found = { epoch: 1, certificate: utf8('ca'), key: utf8('key'), required: true, signingKey: emptyBytes, seals: [] }
const admit = { number: 1, hash, taker: utf8('a'), endMs: 1_000, device: emptyBytes }
const ada: InviteArgs = { kind: 'user', name: 'ada', hash, uses: 1, ttlMs: 3_600_000, role: '', learner: false }

class TrustHarness extends AuthHarness {
  constructor(disk: Disk = new Map()) {
    super({}, disk)
    if (!this.machine.activation.flagOn(3)) this.run(activateCommand({ programs: [], flags: [1, 2, 3] }))
  }

  /** Runs a trust method as `caller`. Returns its result, or the code and reason of its error. */
  trust(method: string, args: object, caller = 'owner'): unknown {
    const by = caller === 'owner' ? caller : this.user(caller)
    const answer = decodeResult(this.run(command(by, 'nitro trust', method, encodeTrustArgs(args as InviteArgs))))
    if (answer.ok) return decodeValue(answer.payload)
    const { reason } = answer.error.details
    return reason === undefined ? answer.error.code : `${answer.error.code}: ${String(reason)}`
  }
}

function foundedHarness(more: object = {}): TrustHarness {
  const harness = new TrustHarness()
  expect(harness.trust('found', { ...found, ...more })).toEqual({ epoch: 1 })
  return harness
}

describe('the authority', () => {
  test('comes once: a second one of the same epoch changes nothing', () => {
    const harness = foundedHarness()
    expect(harness.trust('found', { ...found, certificate: utf8('other') })).toEqual({ epoch: 1 })
    expect(harness.machine.trust.authority?.certificate).toEqual(utf8('ca'))
  })

  test('can put permissions in force, with a user root', () => {
    const harness = foundedHarness({ signingKey })
    expect(harness.machine.auth).toMatchObject({ enabled: true })
    expect(harness.machine.auth.user('root')).toMatchObject({ roles: ['root'], credential: emptyBytes })
  })

  test('makes void what came before it', () => {
    const harness = foundedHarness({ seals: [{ keys: keysOf(1), secret: utf8('s') }] })
    harness.trust('invite', ada)
    expect(harness.trust('admit', admit)).toMatchObject({ serial: 2 })
    harness.trust('found', { ...found, epoch: 2, seals: [{ keys: keysOf(2), secret: utf8('t') }] })
    const { trust } = harness.machine
    expect([trust.invites.size, trust.holders.size, trust.sealedFor]).toEqual([0, 0, [keysOf(2)]])
    harness.trust('seal', { epoch: 1, seals: [{ keys: keysOf(1), secret: utf8('old') }] })
    expect(trust.sealedFor).toEqual([keysOf(2)])
  })

  test('is there before anything else is', () => {
    expect(new TrustHarness().trust('invite', ada)).toBe('NotFound')
  })
})

describe('an invite', () => {
  test('counts for its uses, and once for each who takes it', () => {
    const harness = foundedHarness()
    harness.trust('invite', ada)
    expect(harness.trust('admit', admit)).toEqual({ kind: 'user', name: 'ada', learner: false, serial: 2 })
    expect(harness.trust('admit', admit)).toMatchObject({ serial: 3 })
    expect(harness.trust('admit', { ...admit, taker: utf8('b') })).toBe('InviteInvalid: used up')
  })

  test('for a service counts any number of times', () => {
    const harness = foundedHarness()
    harness.trust('invite', { ...ada, kind: 'service', name: 'shop/billing', uses: 0 })
    for (const taker of ['a', 'b', 'c'])
      expect(harness.trust('admit', { ...admit, taker: utf8(taker) })).toHaveProperty('serial')
    expect(harness.machine.auth.user('shop/billing').roles).toEqual(['shop/billing', 'shop/service'])
  })

  test('ends, can be revoked, and is for whoever has its secret', () => {
    const harness = foundedHarness()
    harness.trust('invite', { ...ada, ttlMs: 10 })
    harness.trust('invite', ada)
    expect(harness.trust('admit', { ...admit, hash: keysOf(1) })).toBe('InviteInvalid: unknown')
    expect(harness.trust('admit', { ...admit, number: 9 })).toBe('InviteInvalid: unknown')
    harness.apply([], 11)
    expect(harness.trust('admit', admit)).toBe('InviteInvalid: expired')
    harness.trust('revoke', { invite: 2 })
    expect(harness.trust('admit', { ...admit, number: 2 })).toBe('InviteInvalid: revoked')
    expect(harness.trust('revoke', { invite: 7 })).toBe('NotFound')
  })

  test('makes the user and gives it a role that exists, or changes nothing', () => {
    const harness = foundedHarness()
    expect(harness.trust('invite', { ...ada, role: 'app' })).toBe('RoleNotFound')
    expect([harness.machine.auth.users.size, harness.machine.trust.invites.size]).toEqual([0, 0])
    harness.manage('roleAdd', 'app')
    harness.trust('invite', { ...ada, role: 'app' })
    expect(harness.machine.auth.user('ada').roles).toEqual(['app'])
  })

  test.each([
    ['user', 'shop/billing'],
    ['service', 'billing'],
    ['service', 'Shop/billing'],
    ['service', 'shop/service'],
  ])('for a %s cannot be for %s', (kind, name) => {
    expect(foundedHarness().trust('invite', { ...ada, kind, name })).toBe('InvalidArgument')
  })
})

describe('the roles of a service', () => {
  const invite = (harness: TrustHarness, name: string): unknown =>
    harness.trust('invite', { ...ada, kind: 'service', name, uses: 0 })
  const product = [
    { access: 'read', key: '\0nshop/', rangeEnd: '\0nshop0' },
    { access: 'write', key: '\0nshop/once/', rangeEnd: '\0nshop/once0' },
    { access: 'write', key: '\0nshop/records/', rangeEnd: '\0nshop/records0' },
    { access: 'write', key: '\0nshop/services/topics/', rangeEnd: '\0nshop/services/topics0' },
    { access: 'write', key: '\0nshop/streams/', rangeEnd: '\0nshop/streams0' },
  ]
  const own = [{ access: 'write', key: '\0nshop/services/billing/', rangeEnd: '\0nshop/services/billing0' }]

  test('are one that its namespace shares, and one by which it alone can be found under its name', () => {
    const harness = foundedHarness({ signingKey })
    for (const name of ['shop/billing', 'shop/stock', 'bank/billing']) invite(harness, name)
    const { auth } = harness.machine
    expect(auth.role('shop/service').permissions).toEqual([
      ...product,
      { access: 'readwrite', key: 'shop/', rangeEnd: 'shop0' },
    ])
    expect(auth.role('shop/billing').permissions).toEqual(own)
    const put = (user: string, key: string): string =>
      harness.for(user, 'kv', 'put', encodePutArgs(utf8(key), utf8('v')))
    const entry = '\0nshop/services/billing/1'
    expect(['shop/billing', 'shop/stock', 'bank/billing'].map((user) => put(user, entry))).toEqual([
      ...['ok', 'PermissionDenied', 'PermissionDenied'],
    ])
    expect(
      ['once/x', 'records/x', 'streams/x', 'calls/x', 'settings/x'].map((key) => put('shop/stock', `\0nshop/${key}`)),
    ).toEqual([...['ok', 'ok', 'ok', 'PermissionDenied', 'PermissionDenied']])
    const get = (user: string): string => harness.ask(user, 'kv', 'get', utf8(entry))
    expect([get('shop/stock'), get('bank/billing')]).toEqual(['ok', 'PermissionDenied'])
  })

  test('get what they lack of the product at the next invite, and keep what an operator has changed', () => {
    const harness = foundedHarness()
    harness.manage('roleAdd', 'shop/service')
    harness.grant('shop/service', 'read', 'shop/public/', 'shop/public0')
    harness.grant('shop/service', 'readwrite', '\0nshop/', '\0nshop0')
    invite(harness, 'shop/billing')
    const { permissions } = harness.machine.auth.role('shop/service')
    expect(permissions).toEqual([
      { access: 'readwrite', key: '\0nshop/', rangeEnd: '\0nshop0' },
      ...product.slice(1),
      { access: 'read', key: 'shop/public/', rangeEnd: 'shop/public0' },
    ])
    const { revision } = harness.machine.auth
    invite(harness, 'shop/billing')
    expect(harness.machine.auth.revision).toBe(revision)
  })
})

describe('certificates', () => {
  test('are void up to the revocation, and not after it', () => {
    const harness = foundedHarness()
    harness.trust('invite', ada)
    harness.trust('admit', admit)
    expect(harness.trust('issued', { holder: 'user/ada', basis: 2, endMs: 5 })).toEqual({ serial: 3 })
    harness.trust('revoke', { holder: 'user/ada' })
    expect([2, 3, 4].map((serial) => harness.machine.trust.isRevoked('user/ada', serial))).toEqual([true, true, false])
    expect(harness.trust('issued', { holder: 'user/ada', basis: 3, endMs: 5 })).toBe('CertificateRevoked')
  })

  test('of a deleted user do not count for a later user of the same name', () => {
    const harness = foundedHarness()
    harness.trust('invite', ada)
    harness.trust('admit', admit)
    expect(harness.manage('userDelete', 'ada')).toBe('ok')
    expect(harness.machine.trust.isRevoked('user/ada', 2)).toBe(true)
  })
})

describe('rights', () => {
  test('only members speak for members, and only root invites', () => {
    const harness = foundedHarness({ signingKey })
    for (const user of ['ada', 'nitro/runner']) harness.addUser(user)
    const service = { ...ada, kind: 'service', name: 'shop/billing', uses: 0 }
    expect(
      ['found', 'seal', 'admit', 'issued', 'device', 'account'].map((one) => harness.trust(one, {}, 'root')),
    ).toEqual(Array.from({ length: 6 }, () => 'PermissionDenied'))
    expect(harness.trust('invite', service, 'ada')).toBe('PermissionDenied')
    expect(harness.trust('invite', service, 'nitro/runner')).toHaveProperty('number')
    expect(harness.trust('invite', { ...service, name: 'nitro/gateway' }, 'nitro/runner')).toBe('PermissionDenied')
    expect(harness.trust('invite', ada, 'nitro/runner')).toBe('PermissionDenied')
    expect(harness.trust('invite', ada, 'root')).toHaveProperty('number')
  })

  test('a runner gives away no role that root has not meant for the service', () => {
    const harness = foundedHarness({ signingKey })
    const invite = (name: string, by = 'nitro/runner', role = ''): unknown =>
      harness.trust('invite', { ...ada, kind: 'service', name, role }, by)
    invite('nitro/runner', 'root')
    for (const role of ['staff', 'shop/admin']) {
      harness.manage('roleAdd', role)
      harness.grant(role, 'readwrite', 'payroll/', 'payroll0')
    }
    invite('shop/backup', 'root', 'root')
    const refused = [['shop/a', 'root'], ['shop/a', 'staff'], ['shop/admin'], ['shop/backup']] as const
    for (const [name, role] of refused) expect(invite(name, 'nitro/runner', role)).toBe('PermissionDenied')
    expect(invite('shop/developer', 'root')).toBe('InvalidArgument')
    // Neither the rights that root gave the service itself, nor the role left by a deleted service, block the invite.
    invite('shop/admin', 'root')
    invite('shop/gone')
    harness.manage('userDelete', 'shop/gone')
    for (const name of ['shop/admin', 'shop/gone']) expect(invite(name)).toHaveProperty('number')
  })

  test('the runner and the gateway get what they need in all namespaces by their invites', () => {
    const harness = foundedHarness({ signingKey })
    const names = ['nitro/runner', 'nitro/gateway', 'nitro/other']
    for (const name of names) harness.trust('invite', { ...ada, kind: 'service', name })
    const may = (name: string): boolean[] => {
      const { read, write } = harness.machine.auth.accessOf(name)?.product ?? {}
      return [read, write].map((keys) => keys?.covers('\0nshop/reports/', '\0nshop/reports0') === true)
    }
    expect(names.map(may)).toEqual([
      [true, true],
      [true, false],
      [false, false],
    ])
  })

  test('an account of another login service has those of its groups that are roles, and is never root', () => {
    const harness = foundedHarness()
    for (const role of ['app', 'ops']) harness.manage('roleAdd', role)
    harness.trust('account', { user: 'ada', roles: ['app', 'staff', 'root'] })
    expect(harness.machine.auth.user('ada').roles).toEqual(['app'])
    harness.trust('account', { user: 'ada', roles: ['ops'] })
    expect(harness.machine.auth.user('ada').roles).toEqual(['ops'])
  })
})

test('everything is there again after a restart, with the same hash', () => {
  const disk: Disk = new Map()
  const harness = new TrustHarness(disk)
  harness.trust('found', { ...found, seals: [{ keys: keysOf(255), secret: utf8('s') }] })
  harness.trust('invite', ada)
  harness.trust('admit', { ...admit, device: utf8('public') })
  harness.flush()
  const again = new TrustHarness(disk)
  const facts = ({ machine: { trust } }: TrustHarness): unknown => [
    ...[trust.authority, trust.isRequired, trust.serial, trust.seals, trust.invites, trust.holders, trust.devices],
  ]
  expect(facts(again)).toEqual(facts(harness))
  expect(again.machine.stateHash()).toEqual(harness.machine.stateHash())
})
