/**
 * Dispatches clients' `auth.*` calls for managing users and roles. Passwords are hashed on this node; only the hashes
 * enter the log.
 */
import { Fields, NitroError, isBytes } from '../../../base/index.ts'
import type { Access, Auth, RequestOptions } from '../../api/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'

/** Runs a call. Throws what {@link Auth} throws, and `UnknownMethod`. */
export async function callAuth(
  auth: Auth,
  method: string,
  params: CallParams,
  options: RequestOptions,
): Promise<CallValue> {
  const name = (): string => textOf(params, 'name')
  switch (method) {
    case 'enable':
      return done(auth.enable(options))
    case 'disable':
      return done(auth.disable(options))
    case 'status':
      return { ...(await auth.status(options)) }
    case 'userAdd': {
      const noPassword = params['noPassword'] === true
      const password = noPassword ? undefined : textOf(params, 'password')
      return done(auth.userAdd(name(), { ...options, noPassword, password }))
    }
    case 'userDelete':
      return done(auth.userDelete(name(), options))
    case 'userChangePassword':
      return done(auth.userChangePassword(name(), textOf(params, 'password'), options))
    case 'userGrantRole':
      return done(auth.userGrantRole(name(), textOf(params, 'role'), options))
    case 'userRevokeRole':
      return done(auth.userRevokeRole(name(), textOf(params, 'role'), options))
    case 'userGet':
      return { ...(await auth.userGet(name(), options)) }
    case 'userList':
      return auth.userList(options)
    case 'roleAdd':
      return done(auth.roleAdd(name(), options))
    case 'roleDelete':
      return done(auth.roleDelete(name(), options))
    case 'roleGet': {
      const { permissions } = await auth.roleGet(name(), options)
      return { name: name(), permissions: permissions.map((one) => ({ ...one })) }
    }
    case 'roleList':
      return auth.roleList(options)
    case 'roleGrantPermission': {
      const permission = { ...rangeOf(params), access: textOf(params, 'access') as Access }
      return done(auth.roleGrantPermission(name(), permission, options))
    }
    case 'roleRevokePermission': {
      const { key, rangeEnd } = rangeOf(params)
      return done(auth.roleRevokePermission(name(), key, rangeEnd, options))
    }
    case 'who': {
      const { certificate } = params
      return { ...(await auth.who(isBytes(certificate) ? certificate : textOf(params, 'shown'), options)) }
    }
    case 'allows':
      return { allowed: await auth.allows(textOf(params, 'user'), accessOf(params), rangeOf(params).key, options) }
    case 'namespaceKey': {
      const earlier = typeof params['earlier'] === 'number' ? params['earlier'] : 0
      return { key: await auth.namespaceKey(textOf(params, 'namespace'), { ...options, earlier }) }
    }
    default:
      throw new NitroError('UnknownMethod', `there is no call auth.${method}`)
  }
}

async function done(change: Promise<void>): Promise<null> {
  await change
  return null
}

function textOf(params: CallParams, field: string): string {
  const value = params[field]
  if (typeof value === 'string') return value
  throw new NitroError('InvalidArgument', `${field} must be a string`)
}

function accessOf(params: CallParams): Access {
  return new Fields(params, 'a call of auth.allows').oneOf('access', ['read', 'write', 'readwrite'])
}

function rangeOf(params: CallParams): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const { key, rangeEnd } = params
  if (!isBytes(key)) throw new NitroError('InvalidArgument', 'key must be bytes')
  return { key, rangeEnd: isBytes(rangeEnd) ? rangeEnd : new Uint8Array() }
}
