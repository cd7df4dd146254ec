/**
 * etcd's Auth service. It translates between etcd's messages and the store's own users, roles, permissions and tokens.
 */
import { hex } from '../../../../../base/index.ts'
import type { Access, Auth, Permission, RequestOptions } from '../../../../api/index.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import { addressOf } from '../node/backend.ts'
import type { Backend } from '../node/backend.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { service, unary } from '../rpc/methods.ts'
import type { Method, Row } from '../rpc/methods.ts'
import type { Decoded, Encodable, MessageName } from '../schema/index.ts'

const accesses: readonly Access[] = ['read', 'write', 'readwrite']

export function authService(backend: Backend): readonly Method[] {
  const make = new AuthRows(backend)
  return service('etcdserverpb.Auth', [...make.whole(), ...make.users(), ...make.roles()])
}

/** Names of requests whose response has only a header. */
type PlainRequest =
  | 'AuthEnableRequest'
  | 'AuthDisableRequest'
  | 'AuthUserAddRequest'
  | 'AuthUserDeleteRequest'
  | 'AuthUserChangePasswordRequest'
  | 'AuthUserGrantRoleRequest'
  | 'AuthUserRevokeRoleRequest'
  | 'AuthRoleAddRequest'
  | 'AuthRoleDeleteRequest'
  | 'AuthRoleGrantPermissionRequest'
  | 'AuthRoleRevokePermissionRequest'

class AuthRows {
  private readonly backend: Backend

  constructor(backend: Backend) {
    this.backend = backend
  }

  whole(): Row[] {
    const { backend } = this
    return [
      this.change('AuthEnable', 'AuthEnableRequest', 'enable', (auth, _request, options) => auth.enable(options)),
      this.change('AuthDisable', 'AuthDisableRequest', 'disable', (auth, _request, options) => auth.disable(options)),
      this.query('AuthStatus', ['AuthStatusRequest', 'AuthStatusResponse'], 'status', (auth, _request, options) =>
        auth.status(options),
      ),
      unary(
        'Authenticate',
        ['AuthenticateRequest', 'AuthenticateResponse'],
        ['/v3/auth/authenticate'],
        async ({ name, password }, { signal, peer }) => {
          // Logins are queued when many arrive at once. A caller without a deadline waits indefinitely.
          const { token } = await backend.auth.authenticate(name, password, { signal, address: addressOf(peer) })
          return { header: backend.header(), token }
        },
      ),
    ]
  }

  users(): Row[] {
    return [
      this.change('UserAdd', 'AuthUserAddRequest', 'user/add', (auth, request, options) => {
        const { name, password, hashedPassword } = request
        if (hashedPassword !== '') throw noHashes()
        const noPassword = request.options?.no_password === true
        return auth.userAdd(name, { ...options, ...(noPassword ? { noPassword } : { password }) })
      }),
      this.query(
        'UserGet',
        ['AuthUserGetRequest', 'AuthUserGetResponse'],
        'user/get',
        async (auth, { name }, options) => {
          const { roles } = await auth.userGet(name, options)
          return { roles }
        },
      ),
      this.query(
        'UserList',
        ['AuthUserListRequest', 'AuthUserListResponse'],
        'user/list',
        async (auth, _, options) => ({
          users: await auth.userList(options),
        }),
      ),
      this.change('UserDelete', 'AuthUserDeleteRequest', 'user/delete', (auth, { name }, options) =>
        auth.userDelete(name, options),
      ),
      this.change('UserChangePassword', 'AuthUserChangePasswordRequest', 'user/changepw', (auth, request, options) => {
        if (request.hashedPassword !== '') throw noHashes()
        // In etcd, no password is right after a change to the empty one. Members of release 0.5.0 would accept its hash.
        const password = request.password === '' ? hex(this.backend.random.bytes(32)) : request.password
        return auth.userChangePassword(request.name, password, options)
      }),
      this.change('UserGrantRole', 'AuthUserGrantRoleRequest', 'user/grant', (auth, { user, role }, options) =>
        auth.userGrantRole(user, role, options),
      ),
      this.change('UserRevokeRole', 'AuthUserRevokeRoleRequest', 'user/revoke', (auth, { name, role }, options) =>
        auth.userRevokeRole(name, role, options),
      ),
    ]
  }

  roles(): Row[] {
    return [
      this.change('RoleAdd', 'AuthRoleAddRequest', 'role/add', (auth, { name }, options) =>
        auth.roleAdd(name, options),
      ),
      this.query(
        'RoleGet',
        ['AuthRoleGetRequest', 'AuthRoleGetResponse'],
        'role/get',
        async (auth, { role }, options) => {
          const { permissions } = await auth.roleGet(role, options)
          return { perm: permissions.map(permissionOf) }
        },
      ),
      this.query(
        'RoleList',
        ['AuthRoleListRequest', 'AuthRoleListResponse'],
        'role/list',
        async (auth, _, options) => ({
          roles: await auth.roleList(options),
        }),
      ),
      this.change('RoleDelete', 'AuthRoleDeleteRequest', 'role/delete', (auth, { role }, options) =>
        auth.roleDelete(role, options),
      ),
      this.change('RoleGrantPermission', 'AuthRoleGrantPermissionRequest', 'role/grant', (auth, request, options) => {
        const { name, perm } = request
        const access = accesses[perm?.permType ?? 0]
        if (perm === null || access === undefined) throw refuse('permissionNotGiven')
        return auth.roleGrantPermission(name, { access, key: perm.key, rangeEnd: perm.range_end }, options)
      }),
      this.change('RoleRevokePermission', 'AuthRoleRevokePermissionRequest', 'role/revoke', (auth, request, options) =>
        auth.roleRevokePermission(request.role, request.key, request.range_end, options),
      ),
    ]
  }

  /** A method that changes something and answers with only a header. */
  private change<In extends PlainRequest>(
    name: string,
    request: In,
    path: string,
    run: (auth: Auth, request: Decoded<In>, options: RequestOptions) => Promise<void>,
  ): Row {
    const response = request.replace(/Request$/, 'Response') as 'AuthEnableResponse'
    const [first = '', ...rest] = name.replace(/^Auth/, '')
    const act = `auth.${first.toLowerCase()}${rest.join('')}`
    return unary(name, [request, response], [`/v3/auth/${path}`], (message, call: CallContext) =>
      this.backend.act(call, act, objectOf(message), async () => {
        const { auth } = await this.backend.nodeFor(call)
        await run(auth, message, optionsOf(call))
        return { header: this.backend.header() }
      }),
    )
  }

  /** A method that only reads. */
  private query<In extends MessageName, Out extends MessageName>(
    name: string,
    names: readonly [In, Out],
    path: string,
    run: (auth: Auth, request: Decoded<In>, options: RequestOptions) => Promise<Omit<Encodable<Out>, 'header'>>,
  ): Row {
    return unary(name, names, [`/v3/auth/${path}`], async (message, call: CallContext) => {
      const { auth } = await this.backend.nodeFor(call)
      const answer = await run(auth, message, optionsOf(call))
      return { header: this.backend.header(), ...answer }
    })
  }
}

/** Returns the user and role names in a request, for the audit log. */
function objectOf({ name, user, role }: { name?: string; user?: string; role?: string }): string {
  return [user, name, role].filter((one) => one !== undefined).join(' ')
}

function optionsOf({ timeoutMs, signal }: CallContext): RequestOptions {
  return { timeoutMs, signal }
}

function permissionOf({ access, key, rangeEnd }: Permission): Encodable<'Permission'> {
  return { permType: accesses.indexOf(access), key, ...(rangeEnd === undefined ? {} : { range_end: rangeEnd }) }
}

/** Refuses hashed passwords: the node that gets the call hashes passwords by its own method. */
function noHashes(): RpcError {
  return new RpcError('unimplemented', 'etcdserver: passwords that are hashed already are not taken')
}
