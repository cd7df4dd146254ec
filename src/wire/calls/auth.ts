/** The rows of the calls of `auth`: users, roles and permissions. Passwords are sent to the node, which hashes them. */
import { NitroError, isBytes, keyUtf8 } from '../../../base/index.ts'
import { checkPermission, namespaceKeyRules, userAddRules } from '../../api/codec.ts'
import type { Auth, Shown, UserManagement } from '../../api/index.ts'
import type { CallParams } from '../envelopes.ts'
import { fieldsOf, malformed, noResult, permissionOf, stringsOf } from './results.ts'
import { byName, noParams } from './row.ts'
import type { MethodRows } from './row.ts'

/** Each of these stands for a command or query of the built-in program `auth`, which a node's own process sends directly. */
export const userCalls: MethodRows<UserManagement, 'auth.'> = {
  'auth.enable': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request: noParams,
    result: noResult,
  },
  'auth.disable': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request: noParams,
    result: noResult,
  },
  'auth.status': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result(value) {
      const { enabled, authRevision } = Object(value) as CallParams
      if (typeof enabled !== 'boolean' || typeof authRevision !== 'number') throw malformed('status')
      return { enabled, authRevision }
    },
  },
  'auth.userAdd': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request(name, options) {
      userAddRules.check(options, 'userAdd')
      const { password, noPassword } = options
      return [{ name, password, noPassword }, options]
    },
    result: noResult,
  },
  'auth.userDelete': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request: byName,
    result: noResult,
  },
  'auth.userChangePassword': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request: (name, password, options) => [{ name, password }, options],
    result: noResult,
  },
  'auth.userGrantRole': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'role'],
    onLeader: false,
    request: (name, role, options) => [{ name, role }, options],
    result: noResult,
  },
  'auth.userRevokeRole': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'role'],
    onLeader: false,
    request: (name, role, options) => [{ name, role }, options],
    result: noResult,
  },
  'auth.userGet': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: byName,
    result(value, { name }) {
      const { roles, noPassword } = Object(value) as CallParams
      if (typeof noPassword !== 'boolean') throw malformed('user')
      return { name: name as string, roles: stringsOf(roles), noPassword }
    },
  },
  'auth.userList': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: stringsOf,
  },
  'auth.roleAdd': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request: byName,
    result: noResult,
  },
  'auth.roleDelete': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request: byName,
    result: noResult,
  },
  'auth.roleGet': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: byName,
    result(value, { name }) {
      const { permissions } = Object(value) as CallParams
      if (!Array.isArray(permissions)) throw malformed('role')
      return { name: name as string, permissions: permissions.map(permissionOf) }
    },
  },
  'auth.roleList': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: stringsOf,
  },
  'auth.roleGrantPermission': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'access', 'key', 'rangeEnd'],
    onLeader: false,
    request(name, permission, options) {
      checkPermission(permission)
      const { access, key, rangeEnd } = permission
      return [{ name, access, key: bytesOf(key), rangeEnd: bytesOf(rangeEnd) }, options]
    },
    result: noResult,
  },
  'auth.roleRevokePermission': {
    kind: 'change',
    privilege: 'delegated',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'key', 'rangeEnd'],
    onLeader: false,
    request: (name, key, rangeEnd, options) => [{ name, key: bytesOf(key), rangeEnd: bytesOf(rangeEnd) }, options],
    result: noResult,
  },
}

/** The part of `Auth` that a member answers by itself, without the log. */
export type RightsQueries = Omit<Auth, keyof UserManagement>

export const rightsCalls: MethodRows<RightsQueries, 'auth.'> = {
  'auth.who': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: (shown, options) => [
      typeof shown === 'string' ? { shown } : { certificate: certificateOf(shown) },
      options,
    ],
    result: (value) => ({ user: fieldsOf(value).text('user') }),
  },
  'auth.allows': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: (user, access, key, options) => [{ user, access, key: bytesOf(key) }, options],
    result: (value) => fieldsOf(value).isTrue('allowed'),
  },
  'auth.namespaceKey': {
    kind: 'read',
    privilege: 'delegated',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request(namespace, options) {
      namespaceKeyRules.check(options, 'namespaceKey')
      const { earlier, ...request } = options ?? {}
      return [{ namespace, earlier }, request]
    },
    result: (value) => Uint8Array.from(fieldsOf(value).bytes('key')),
  },
}

/** Returns a copy of a certificate, or of that of a socket's peer. Throws `UserEmpty` if the peer shows none. */
export function certificateOf(shown: Exclude<Shown, string>): Uint8Array {
  const certificate = isBytes(shown) ? shown : shown.getPeerX509Certificate()?.raw
  if (certificate !== undefined) return new Uint8Array(certificate)
  throw new NitroError('UserEmpty', 'the other end of this connection shows no certificate')
}

function bytesOf(input: string | Uint8Array | undefined): Uint8Array {
  return typeof input === 'string' ? keyUtf8(input, 'the key') : (input ?? new Uint8Array())
}
