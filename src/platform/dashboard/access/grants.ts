/**
 * Converts permissions between key ranges and the forms that the dashboard shows and accepts, and finds the roles that
 * allow an operation.
 */
import { NitroError, fromLatin1, latin1, prefixEnd } from '../../../../base/index.ts'
import { isProductKey, programPermissionKey } from '../../../../execution/codec.ts'
import type { Access, AuthRole, Permission } from '../../../api/index.ts'
import { callPermission, callTargetOf } from '../../service/codec.ts'
import { cliCommand } from '../data/changes.ts'
import { keyText, keyArgument } from '../data/keys.ts'
import { rightsOf } from '../session/rights.ts'

/** The target of a permission, in the terms of `nitrostate role grant-permission`. */
export interface Scope {
  readonly kind: 'prefix' | 'key' | 'range' | 'from' | 'all' | 'service' | 'program'
  /** As latin1: a key, or the name of a service or program. */
  readonly key: string
  /** The exclusive end, if `kind` is `range`. */
  readonly end?: string | undefined
}

const programs = programPermissionKey('')

export function scopeOf(permission: Pick<Permission, 'key' | 'rangeEnd'>): Scope {
  const key = latin1(permission.key)
  const end = latin1(permission.rangeEnd ?? new Uint8Array())
  const called = callTargetOf(permission.key, permission.rangeEnd)
  if (called !== undefined) return { kind: 'service', key: called }
  if (end === '')
    return key.startsWith(programs) ? { kind: 'program', key: key.slice(programs.length) } : { kind: 'key', key }
  if (end === '\0') return key <= '\0' ? { kind: 'all', key: '' } : { kind: 'from', key }
  return end === prefixEnd(key) ? { kind: 'prefix', key } : { kind: 'range', key, end }
}

/** The inverse of {@link scopeOf}. Throws `InvalidArgument`. */
export function keysOf({ kind, key, end = '' }: Scope): Pick<Permission, 'key' | 'rangeEnd'> {
  if (kind === 'all') return { key: fromLatin1('\0'), rangeEnd: fromLatin1('\0') }
  if (key === '') throw new NitroError('InvalidArgument', 'say what the permission is for')
  if (kind === 'service') return callPermission(key)
  if (kind === 'key' || kind === 'program') return { key: fromLatin1(kind === 'key' ? key : programPermissionKey(key)) }
  if (kind === 'range' && end <= key) throw new NitroError('InvalidArgument', 'the end must come after the first key')
  return {
    key: fromLatin1(key),
    rangeEnd: fromLatin1(kind === 'range' ? end : ((kind === 'prefix' ? prefixEnd(key) : undefined) ?? '\0')),
  }
}

/** Whether two scopes are the same. Fields that a kind does not use are ignored. */
export function isSameScope(one: Scope, other: Scope): boolean {
  if (one.kind !== other.kind) return false
  return one.kind === 'all' || (one.key === other.key && (one.kind !== 'range' || one.end === other.end))
}

const verbs = { read: 'read', write: 'write', readwrite: 'read and write' } satisfies Record<Access, string>

/** Describes a permission in words, such as `read` and `keys that begin with shop/`. */
export function permissionText(permission: Permission): { readonly verb: string; readonly what: string } {
  const { kind, key, end = '' } = scopeOf(permission)
  // Internal keys are shown without their two-byte prefix.
  const isOwn = isProductKey(key) && (kind === 'prefix' || kind === 'key')
  const [name, own] = isOwn ? [keyText(key.slice(2)), 'internal '] : [keyText(key), '']
  const called = ['all services of', 'the service', 'the endpoint'][key.split('/').length - 1]
  const what = {
    prefix: name === '' ? 'all internal keys' : `${own}keys that begin with ${name}`,
    key: `the ${own}key ${name}`,
    range: `keys from ${name} to before ${keyText(end)}`,
    from: `all keys from ${name} on`,
    all: 'all keys',
    service: `${called} ${name}`,
    program: `the program ${name}`,
  }
  return {
    verb: kind === 'service' && permission.access !== 'write' ? 'call' : verbs[permission.access],
    what: what[kind],
  }
}

const flags = { prefix: '--prefix', from: '--from-key', all: '--prefix', service: '--service', program: '--program' }

/** Returns the CLI command that grants this access or, without `access`, revokes the permission. */
export function commandOf(role: string, { kind, key, end }: Scope, access?: Access): readonly string[] | undefined {
  const keys = [kind === 'all' ? '' : key, ...(kind === 'range' ? [end ?? ''] : [])].map(keyArgument)
  const flag = kind === 'key' || kind === 'range' ? [] : [flags[kind]]
  if (access === undefined) return cliCommand('role revoke-permission', [role, ...keys], flag)
  return cliCommand('role grant-permission', [role, access, ...keys], flag)
}

export interface Question {
  readonly wish: 'read' | 'write'
  /** As latin1. */
  readonly key: string
}

/**
 * Returns the permission needed to call `SERVICE/ENDPOINT` or `NAMESPACE/SERVICE/ENDPOINT`, and the endpoint's full
 * name. Throws `InvalidArgument`.
 */
export function callOf(typed: string, namespace: string): Question & { readonly name: string } {
  const parts = typed.trim().split('/')
  if (parts.length !== 2 && parts.length !== 3)
    throw new NitroError('InvalidArgument', 'write SERVICE/ENDPOINT, or NAMESPACE/SERVICE/ENDPOINT')
  const { key } = callPermission([namespace, ...parts].slice(-3).join('/'))
  return { wish: 'read', key: latin1(key), name: callTargetOf(key, undefined) ?? typed }
}

export interface Reason {
  readonly role: string
  /** Undefined for the role root. */
  readonly permission: Permission | undefined
}

/** Returns the roles that allow the operation, each with one permission that covers it. */
export function reasonsFor(roles: readonly AuthRole[], { wish, key }: Question): readonly Reason[] {
  const allows = (permission: Permission): boolean =>
    rightsOf({ user: 'asked', roles: [], permissions: [permission] }, false).may(wish, fromLatin1(key))
  return roles.flatMap(({ name, permissions }): Reason[] => {
    if (name === 'root') return [{ role: name, permission: undefined }]
    const permission = permissions.find(allows)
    return permission === undefined ? [] : [{ role: name, permission }]
  })
}
