/** Random users, roles, permissions and requests, against a model that looks every key up one by one. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { emptyBytes, utf8 } from '../../../base/index.ts'
import {
  anonymous,
  authFlag,
  encodeAuthArgs,
  encodeDeleteArgs,
  encodeGrantPermissionArgs,
  encodePutArgs,
  encodeRangeArgs,
  encodeTxnArgs,
} from '../../../execution/index.ts'
import type { Access, Caller, Operation } from '../../../execution/index.ts'
import { activateCommand } from '../../support/activation.ts'
import { MachineHarness, codeOf } from '../harness.ts'
import { command, noArgs } from './harness.ts'

const letters = ['a', 'b', 'c', 'd', 'e'] as const
/** Product keys. Only permissions whose range starts among them apply. */
const product = ['\0nA', '\0nB', '\0nC'] as const
const users = ['root', 'u', 'v'] as const
const roles = ['r', 's', 'root'] as const

const groundFlag = 2

type Range = readonly [key: string, rangeEnd: string]
type Action =
  | { readonly do: 'manage'; readonly method: string; readonly names: readonly string[] }
  | { readonly do: 'grant'; readonly role: string; readonly access: Access; readonly range: Range }
  | { readonly do: 'revoke'; readonly role: string; readonly range: Range }
  | { readonly do: 'put'; readonly by: string; readonly lag: number; readonly key: string }
  | { readonly do: 'delete' | 'read'; readonly by: string; readonly lag: number; readonly range: Range }
  | { readonly do: 'txn'; readonly by: string; readonly lag: number; readonly ops: readonly (Range | string)[] }
  | { readonly do: 'flush' | 'restart' }

const letter = fc.oneof({ weight: 3, arbitrary: fc.constantFrom(...letters) }, fc.constantFrom(...product))
/** A requested range never spans both product keys and ordinary keys. */
const range: fc.Arbitrary<Range> = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(fc.constantFrom(...letters), fc.constantFrom('', '\0', ...letters)) },
  fc.tuple(fc.constantFrom(...product), fc.constantFrom('', ...product)),
)
const granted: fc.Arbitrary<Range> = fc.oneof(
  { weight: 3, arbitrary: range },
  fc.tuple(letter, fc.constantFrom('\0', ...letters)),
  fc.constant(['\0', '\0'] as const),
)
const user = fc.constantFrom(...users)
const role = fc.constantFrom(...roles)
const who = { by: fc.constantFrom('owner', '', 'stranger', ...users), lag: fc.constantFrom(0, 0, 0, 1) }
const manage = (method: string, ...names: fc.Arbitrary<string>[]): fc.Arbitrary<Action> =>
  fc.tuple(...names).map((all) => ({ do: 'manage', method, names: all }))

const action: fc.Arbitrary<Action> = fc.oneof(
  manage('enable'),
  manage('disable'),
  manage('userAdd', user),
  manage('userDelete', user),
  manage('userGrantRole', user, role),
  manage('userRevokeRole', user, role),
  manage('roleAdd', role),
  manage('roleDelete', role),
  fc.record({
    do: fc.constant('grant' as const),
    role,
    access: fc.constantFrom('read', 'write', 'readwrite'),
    range: granted,
  }),
  fc.record({ do: fc.constant('revoke' as const), role, range: granted }),
  fc.record({ do: fc.constant('put' as const), ...who, key: letter }),
  fc.record({ do: fc.constantFrom('delete' as const, 'read' as const), ...who, range }),
  fc.record({ do: fc.constant('txn' as const), ...who, ops: fc.array(fc.oneof(letter, range), { maxLength: 3 }) }),
  fc.record({ do: fc.constantFrom('flush' as const, 'restart' as const) }),
)

/** Keys that distinguish all ranges over the letters: each letter, keys just after it, and one after all of them. */
const points = [...[...product, ...letters].flatMap((one) => [one, `${one}\0`, `${one}x`]), 'z']
const isIn = (at: string, [key, end]: Range): boolean =>
  end === '' ? at === key : at >= key && (end === '\0' || at < end)
const isProduct = (key: string): boolean => key.startsWith('\0n')
/** Returns the sample keys in a requested range. An end at or before the key selects only the key. */
const pointsOf = (asked: Range): readonly string[] => {
  const [key, end] = asked
  if (end !== '' && end !== '\0' && end <= key) return [key]
  return points.filter((at) => isIn(at, asked))
}

/** A minimal model of the `auth` program. */
class Model {
  enabled = false
  revision = 1
  readonly users = new Map<string, Set<string>>()
  readonly roles = new Map<string, Map<string, readonly [Range, Access]>>()

  /** Applies a management command and returns its result code. */
  manage(method: string, [name = '', other = '']: readonly string[]): string {
    const code = this.refused(method, name, other)
    if (code !== undefined) return code
    const had = this.users.get(name)?.has(other)
    switch (method) {
      case 'enable':
        this.enabled = true
        return 'ok'
      case 'disable':
        if (!this.enabled) return 'ok'
        this.enabled = false
        break
      case 'userAdd':
        this.users.set(name, new Set())
        break
      case 'userDelete':
        this.users.delete(name)
        break
      case 'userGrantRole':
        if (had === true) return 'ok'
        this.users.get(name)?.add(other)
        break
      case 'userRevokeRole':
        this.users.get(name)?.delete(other)
        break
      case 'roleAdd':
        this.roles.set(name, new Map())
        break
      default:
        this.roles.delete(name)
        for (const held of this.users.values()) held.delete(name)
    }
    this.revision++
    return 'ok'
  }

  private refused(method: string, name: string, other: string): string | undefined {
    const held = this.users.get(name)
    const isLocked = this.enabled && name === 'root'
    if (method === 'enable' && !this.enabled) {
      const root = this.users.get('root')
      return root === undefined ? 'RootUserNotFound' : root.has('root') ? undefined : 'RootRoleNotGranted'
    }
    if (method === 'userAdd' && held !== undefined) return 'UserExists'
    if (method === 'roleAdd' && this.roles.has(name)) return 'RoleExists'
    if (isLocked && (method === 'userDelete' || method === 'roleDelete')) return 'InvalidAuthManagement'
    if (isLocked && method === 'userRevokeRole' && other === 'root') return 'InvalidAuthManagement'
    if (method === 'roleDelete' && !this.roles.has(name)) return 'RoleNotFound'
    if (['userDelete', 'userGrantRole', 'userRevokeRole'].includes(method) && held === undefined) return 'UserNotFound'
    if (method === 'userGrantRole' && other !== 'root' && !this.roles.has(other)) return 'RoleNotFound'
    if (method === 'userRevokeRole' && held?.has(other) !== true) return 'RoleNotGranted'
    return undefined
  }

  grant(role: string, access: Access, range: Range): string {
    const [key, end] = range
    if (end !== '' && end !== '\0' && end <= key) return 'InvalidAuthManagement'
    if (!this.roles.has(role)) return 'RoleNotFound'
    this.roles.get(role)?.set(range.join(' '), [range, access])
    this.revision++
    return 'ok'
  }

  revoke(role: string, range: Range): string {
    if (!this.roles.has(role)) return 'RoleNotFound'
    if (this.roles.get(role)?.delete(range.join(' ')) !== true) return 'PermissionNotGranted'
    this.revision++
    return 'ok'
  }

  /** Decides whether the caller may read or write a range: each sample key must be allowed by at least one role. */
  decide(caller: Caller, wish: 'read' | 'write', range: Range): string {
    if (!this.enabled || caller === 'owner') return 'ok'
    if (caller.user === '') return 'UserEmpty'
    if (caller.authRevision < this.revision) return 'AuthOldRevision'
    const held = this.users.get(caller.user)
    if (held === undefined) return 'PermissionDenied'
    if (held.has('root')) return 'ok'
    const permissions = [...held]
      .flatMap((role) => [...(this.roles.get(role)?.values() ?? [])])
      .filter(([[key]]) => !isProduct(range[0]) || isProduct(key))
    const fits = (at: string): boolean =>
      permissions.some(([of, access]) => (access === wish || access === 'readwrite') && isIn(at, of))
    return pointsOf(range).every(fits) ? 'ok' : 'PermissionDenied'
  }

  caller(by: string, lag: number): Caller {
    if (by === 'owner') return by
    return by === '' ? anonymous : { user: by, authRevision: Math.max(0, this.revision - lag) }
  }
}

const coded = ([key, end]: Range) =>
  end === '\0' ? { start: utf8(key), fromKey: true } : { start: utf8(key), ...(end === '' ? {} : { end: utf8(end) }) }
const putOf = (key: string): Operation => ({
  kind: 'put',
  key: utf8(key),
  value: emptyBytes,
  lease: 0,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
})

/** The command of an action, and the code it must be answered with. */
function expected(model: Model, one: Action): { readonly bytes: Uint8Array; readonly code: string } | undefined {
  switch (one.do) {
    case 'manage': {
      const extra = one.method === 'enable' ? [new Uint8Array(32)] : one.method === 'userAdd' ? [utf8('x')] : []
      const bytes = command('owner', 'auth', one.method, encodeAuthArgs([...one.names, ...extra]))
      return { bytes, code: model.manage(one.method, one.names) }
    }
    case 'grant': {
      const permission = { access: one.access, key: utf8(one.range[0]), rangeEnd: utf8(one.range[1]) }
      const args = encodeGrantPermissionArgs(one.role, permission)
      const bytes = command('owner', 'auth', 'roleGrantPermission', args)
      return { bytes, code: model.grant(one.role, one.access, one.range) }
    }
    case 'revoke': {
      const bytes = command('owner', 'auth', 'roleRevokePermission', encodeAuthArgs([one.role, ...one.range]))
      return { bytes, code: model.revoke(one.role, one.range) }
    }
    case 'put': {
      const caller = model.caller(one.by, one.lag)
      const bytes = command(caller, 'kv', 'put', encodePutArgs(utf8(one.key), emptyBytes))
      return { bytes, code: model.decide(caller, 'write', [one.key, '']) }
    }
    case 'delete': {
      const caller = model.caller(one.by, one.lag)
      const bytes = command(caller, 'kv', 'delete', encodeDeleteArgs(coded(one.range)))
      return { bytes, code: model.decide(caller, 'write', one.range) }
    }
    case 'txn': {
      const caller = model.caller(one.by, one.lag)
      const keys = new Set(one.ops.filter((op) => typeof op === 'string'))
      const ranges = one.ops.filter((op) => typeof op !== 'string')
      const success = [...keys].map(putOf)
      const failure: Operation[] = ranges.map((of) => ({ kind: 'range', request: coded(of) }))
      const bytes = command(caller, 'kv', 'txn', encodeTxnArgs({ conditions: [], success, failure }))
      const codes = [
        ...[...keys].map((key) => model.decide(caller, 'write', [key, ''])),
        ...ranges.map((of) => model.decide(caller, 'read', of)),
      ]
      return { bytes, code: codes.find((code) => code !== 'ok') ?? 'ok' }
    }
    default:
      return undefined
  }
}

test('permissions are what a look at every key says, and the same on a member that flushes and restarts at other times', async () => {
  await fc.assert(
    fc.property(fc.array(action, { minLength: 10, maxLength: 80 }), fc.boolean(), (actions, early) => {
      const model = new Model()
      const harness = new MachineHarness({ activate: false })
      const other = new MachineHarness({ activate: false })
      const both = (bytes: Uint8Array): string => {
        const result = harness.run(bytes)
        expect(other.run(bytes)).toEqual(result)
        return codeOf(result)
      }
      both(activateCommand({ programs: [], flags: [authFlag, groundFlag] }))
      // Authentication cannot be enabled without a root user.
      const setUp: Action[] = early
        ? [
            { do: 'manage', method: 'userAdd', names: ['root'] },
            { do: 'manage', method: 'userGrantRole', names: ['root', 'root'] },
            { do: 'manage', method: 'roleAdd', names: ['r'] },
            { do: 'manage', method: 'userAdd', names: ['u'] },
            { do: 'manage', method: 'userGrantRole', names: ['u', 'r'] },
            // A permission for all keys does not cover the product keys.
            { do: 'manage', method: 'roleAdd', names: ['s'] },
            { do: 'grant', role: 's', access: 'readwrite', range: ['\0', '\0'] },
            { do: 'manage', method: 'userAdd', names: ['v'] },
            { do: 'manage', method: 'userGrantRole', names: ['v', 's'] },
            { do: 'manage', method: 'enable', names: [] },
          ]
        : []
      for (const one of [...setUp, ...actions]) {
        if (one.do === 'flush' || one.do === 'restart') {
          harness.flush()
          if (one.do === 'restart') harness.restart()
          expect(harness.hash()).toBe(other.hash())
          continue
        }
        if (one.do === 'read') {
          const caller = model.caller(one.by, one.lag)
          const code = codeOf(harness.machine.query('kv', 'range', encodeRangeArgs(coded(one.range)), 0, caller))
          expect([one, code]).toEqual([one, model.decide(caller, 'read', one.range)])
          continue
        }
        const wanted = expected(model, one)
        if (wanted === undefined) continue
        expect([one, both(wanted.bytes)]).toEqual([one, wanted.code])
        expect([harness.machine.auth.revision, harness.machine.auth.enabled]).toEqual([model.revision, model.enabled])
      }
      expect(harness.hash()).toBe(other.hash())
    }),
    { numRuns: 300 },
  )
})

test('users, roles and permissions are there again after a restart and in a snapshot, or the state is refused', () => {
  const harness = new MachineHarness({ activate: false })
  harness.run(activateCommand({ programs: [], flags: [authFlag] }))
  const owner = (method: string, ...parts: (string | Uint8Array)[]) =>
    codeOf(harness.run(command('owner', 'auth', method, encodeAuthArgs(parts))))
  for (const name of ['root', 'u']) owner('userAdd', name, utf8('x'))
  owner('userGrantRole', 'root', 'root')
  owner('enable', new Uint8Array(32).fill(3))
  harness.flush()
  const older = new Map(harness.disk)
  owner('userDelete', 'u')
  owner('userChangePassword', 'root', utf8('y'))
  harness.flush()
  const { hash, disk } = { hash: harness.hash(), disk: new Map(harness.disk) }
  harness.restart()
  expect(harness.hash()).toBe(hash)
  expect([...harness.machine.auth.users.keys(), harness.machine.auth.signingKey]).toEqual([
    'root',
    new Uint8Array(32).fill(3),
  ])
  expect(codeOf(harness.run(command(undefined, 'kv', 'put', encodePutArgs(utf8('k'), noArgs))))).toBe('UserEmpty')
  for (const key of [...disk.keys()].filter((one) => one.startsWith('a'))) {
    const lost = new Map(disk)
    lost.delete(key)
    expect(() => new MachineHarness({}, lost)).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    const value = Uint8Array.from(disk.get(key) as Uint8Array)
    value[3] = (value[3] as number) ^ 1
    // The record is intact but stale.
    const stale = new Map(disk).set(key, older.get(key) as Uint8Array)
    expect(() => new MachineHarness({}, stale)).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    expect(() => new MachineHarness({}, new Map(disk).set(key, value))).toThrow(
      expect.objectContaining({ code: 'StateDamaged' }),
    )
  }
})
