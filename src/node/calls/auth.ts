/** The handlers of the calls of `auth`. Passwords are hashed on this node; only the hashes enter the log. */
import { NitroError, isBytes } from '../../../base/index.ts'
import type { Caller } from '../../../execution/index.ts'
import type { Access, RequestOptions, UserManagement } from '../../api/index.ts'
import type { CallParams, CallValue, rightsCalls, userCalls } from '../../wire/index.ts'
import type { LocalAuth } from '../auth/node-auth.ts'
import type { ControlCall, Handlers, ReplyHandler } from './call.ts'
import { paramsOf } from './fields.ts'

export const authHandlers: Handlers<typeof userCalls & typeof rightsCalls> = {
  'auth.enable': asCaller((users, _, options) => users.enable(options)),
  'auth.disable': asCaller((users, _, options) => users.disable(options)),
  'auth.status': asCaller(async (users, _, options) => ({ ...(await users.status(options)) })),
  'auth.userAdd': asCaller((users, params, options) => {
    const noPassword = params['noPassword'] === true
    const password = noPassword ? undefined : textOf(params, 'password')
    return users.userAdd(textOf(params, 'name'), { ...options, noPassword, password })
  }),
  'auth.userDelete': asCaller((users, params, options) => users.userDelete(textOf(params, 'name'), options)),
  'auth.userChangePassword': asCaller((users, params, options) =>
    users.userChangePassword(textOf(params, 'name'), textOf(params, 'password'), options),
  ),
  'auth.userGrantRole': asCaller((users, params, options) =>
    users.userGrantRole(textOf(params, 'name'), textOf(params, 'role'), options),
  ),
  'auth.userRevokeRole': asCaller((users, params, options) =>
    users.userRevokeRole(textOf(params, 'name'), textOf(params, 'role'), options),
  ),
  'auth.userGet': asCaller(async (users, params, options) => ({
    ...(await users.userGet(textOf(params, 'name'), options)),
  })),
  'auth.userList': asCaller((users, _, options) => users.userList(options)),
  'auth.roleAdd': asCaller((users, params, options) => users.roleAdd(textOf(params, 'name'), options)),
  'auth.roleDelete': asCaller((users, params, options) => users.roleDelete(textOf(params, 'name'), options)),
  'auth.roleGet': asCaller(async (users, params, options) => {
    const { name, permissions } = await users.roleGet(textOf(params, 'name'), options)
    return { name, permissions: permissions.map((one) => ({ ...one })) }
  }),
  'auth.roleList': asCaller((users, _, options) => users.roleList(options)),
  'auth.roleGrantPermission': asCaller((users, params, options) => {
    const permission = { ...rangeOf(params), access: textOf(params, 'access') as Access }
    return users.roleGrantPermission(textOf(params, 'name'), permission, options)
  }),
  'auth.roleRevokePermission': asCaller((users, params, options) => {
    const { key, rangeEnd } = rangeOf(params)
    return users.roleRevokePermission(textOf(params, 'name'), key, rangeEnd, options)
  }),
  async 'auth.who'(call, { auth }) {
    const { certificate } = call.params
    const shown = isBytes(certificate) ? certificate : textOf(call.params, 'shown')
    return { ...(await auth.rights.who(currentCaller(call, auth), shown)) }
  },
  'auth.allows'(call, { auth }) {
    const { user, access, key } = paramsOf(call, (fields) => ({
      user: textOf(call.params, 'user'),
      access: fields.oneOf<Access>('access', ['read', 'write', 'readwrite']),
      key: rangeOf(call.params).key,
    }))
    return { allowed: auth.rights.allows(currentCaller(call, auth), user, access, key) }
  },
  'auth.namespaceKey'(call, { auth }) {
    const { connection, params } = call
    if (connection?.login.isInsecure === true) {
      throw new NitroError('EncryptionRequired', 'the key of a namespace travels only over an encrypted connection')
    }
    const { namespace, earlier } = paramsOf(call, () => ({
      namespace: textOf(params, 'namespace'),
      earlier: typeof params['earlier'] === 'number' ? params['earlier'] : undefined,
    }))
    return { key: auth.rights.namespaceKey(currentCaller(call, auth), namespace, earlier) }
  },
}

/** A handler whose commands and queries name the caller, so that the state machine checks them. */
function asCaller(
  run: (users: UserManagement, params: CallParams, options: RequestOptions) => Promise<CallValue | void>,
): ReplyHandler {
  return ({ caller, params, options }, { auth }) => run(auth.for(caller), params, options)
}

function currentCaller({ caller }: ControlCall, auth: LocalAuth): Caller {
  return caller === 'owner' ? caller : auth.renewed(caller)
}

function textOf(params: CallParams, field: string): string {
  const value = params[field]
  if (typeof value === 'string') return value
  throw new NitroError('InvalidArgument', `${field} must be a string`)
}

function rangeOf(params: CallParams): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const { key, rangeEnd } = params
  if (!isBytes(key)) throw new NitroError('InvalidArgument', 'key must be bytes')
  return { key, rangeEnd: isBytes(rangeEnd) ? rangeEnd : new Uint8Array() }
}
