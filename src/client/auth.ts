/**
 * Implements `client.auth` (users, roles, permissions) as control calls. Passwords are sent to the node, which hashes
 * them.
 */
import { Fields, NitroError, isBytes, utf8 } from '../../base/index.ts'
import { checkPermission, namespaceKeyRules, userAddRules } from '../api/codec.ts'
import type { Access, Auth, AuthRole, AuthStatus, AuthUser, Permission, RequestOptions, Shown } from '../api/index.ts'
import type { CallParams, CallValue } from '../wire/index.ts'

/** Calls of one client, made as its logged-in user. */
export interface UserCalls {
  read(method: string, params: CallParams, options: RequestOptions | undefined): Promise<CallValue>
  change(method: string, params: CallParams, options: RequestOptions | undefined): Promise<CallValue>
}

export function createAuth(calls: UserCalls): Auth {
  const change = async (method: string, params: CallParams, options: RequestOptions | undefined): Promise<void> => {
    await calls.change(`auth.${method}`, params, options)
  }
  const read = async (method: string, params: CallParams, options: RequestOptions | undefined): Promise<CallParams> =>
    Object(await calls.read(`auth.${method}`, params, options)) as CallParams
  const names = async (method: string, options: RequestOptions | undefined): Promise<readonly string[]> =>
    stringsOf(await calls.read(`auth.${method}`, {}, options))
  return {
    enable: (options) => change('enable', {}, options),
    disable: (options) => change('disable', {}, options),
    async status(options): Promise<AuthStatus> {
      const { enabled, authRevision } = await read('status', {}, options)
      if (typeof enabled !== 'boolean' || typeof authRevision !== 'number') throw malformed('status')
      return { enabled, authRevision }
    },
    async userAdd(name, options) {
      userAddRules.check(options, 'userAdd')
      const { password, noPassword } = options
      await change('userAdd', { name, password, noPassword }, options)
    },
    userDelete: (name, options) => change('userDelete', { name }, options),
    userChangePassword: (name, password, options) => change('userChangePassword', { name, password }, options),
    userGrantRole: (name, role, options) => change('userGrantRole', { name, role }, options),
    userRevokeRole: (name, role, options) => change('userRevokeRole', { name, role }, options),
    async userGet(name, options): Promise<AuthUser> {
      const { roles, noPassword } = await read('userGet', { name }, options)
      if (typeof noPassword !== 'boolean') throw malformed('user')
      return { name, roles: stringsOf(roles), noPassword }
    },
    userList: (options) => names('userList', options),
    roleAdd: (name, options) => change('roleAdd', { name }, options),
    roleDelete: (name, options) => change('roleDelete', { name }, options),
    async roleGet(name, options): Promise<AuthRole> {
      const { permissions } = await read('roleGet', { name }, options)
      if (!Array.isArray(permissions)) throw malformed('role')
      return { name, permissions: (permissions as readonly CallValue[]).map(permissionOf) }
    },
    roleList: (options) => names('roleList', options),
    async roleGrantPermission(name, permission, options) {
      checkPermission(permission)
      const { access, key, rangeEnd } = permission
      await change('roleGrantPermission', { name, access, key: bytesOf(key), rangeEnd: bytesOf(rangeEnd) }, options)
    },
    async who(shown, options) {
      return { user: new Fields(await read('who', shownParams(shown), options), "the node's answer").text('user') }
    },
    async allows(user, access, key, options) {
      const answer = await read('allows', { user, access, key: bytesOf(key) }, options)
      return new Fields(answer, "the node's answer").isTrue('allowed')
    },
    async namespaceKey(namespace, options) {
      namespaceKeyRules.check(options, 'namespaceKey')
      const { earlier, ...request } = options ?? {}
      const answer = await read('namespaceKey', { namespace, earlier }, request)
      return Uint8Array.from(new Fields(answer, "the node's answer").bytes('key'))
    },
    roleRevokePermission: (name, key, rangeEnd, options) =>
      change('roleRevokePermission', { name, key: bytesOf(key), rangeEnd: bytesOf(rangeEnd) }, options),
  }
}

/** Converts presented credentials (a string, a certificate or a TLS socket) to call parameters. */
function shownParams(shown: Shown): CallParams {
  if (typeof shown === 'string') return { shown }
  const certificate = isBytes(shown) ? shown : shown.getPeerX509Certificate()?.raw
  if (certificate === undefined)
    throw new NitroError('UserEmpty', 'the other end of this connection shows no certificate')
  return { certificate: Uint8Array.from(certificate) }
}

function bytesOf(input: string | Uint8Array | undefined): Uint8Array {
  return typeof input === 'string' ? utf8(input) : (input ?? new Uint8Array())
}

function stringsOf(value: CallValue): readonly string[] {
  if (Array.isArray(value) && value.every((one) => typeof one === 'string')) return value
  throw malformed('list of names')
}

const accesses: readonly string[] = ['read', 'write', 'readwrite'] satisfies Access[]

function permissionOf(value: CallValue): Permission {
  const { access, key, rangeEnd } = Object(value) as CallParams
  if (typeof access !== 'string' || !accesses.includes(access) || !isBytes(key)) {
    throw malformed('permission')
  }
  const end = isBytes(rangeEnd) ? { rangeEnd: new Uint8Array(rangeEnd) } : {}
  return { access: access as Access, key: new Uint8Array(key), ...end }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `the node's answer has no valid ${what}`)
}
