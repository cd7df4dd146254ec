/** The public API for authentication and authorization. Users, roles and permissions follow etcd's model. */
import type { Access, AuthStatus, Permission, Principal } from '../../execution/index.ts'
import type { ReadOptions, RequestOptions } from './engine.ts'

export type { Access, AuthStatus, Permission, Principal }

/** A user, as queries return it. */
export interface AuthUser {
  readonly name: string
  /** In byte order. */
  readonly roles: readonly string[]
  /** The user can't log in with a password. */
  readonly noPassword: boolean
}

/** A role, as queries return it. */
export interface AuthRole {
  readonly name: string
  /** Sorted by key, then by range end. The role `root` has access to all keys. */
  readonly permissions: readonly Permission[]
}

/** Options of {@link Auth.userAdd}: either a password, or `noPassword` for a user without one. */
export interface UserAddOptions extends RequestOptions {
  readonly password?: string | undefined
  readonly noPassword?: boolean | undefined
}

/** The access and the keys of a permission. Keys may be given as text. */
export interface PermissionInput {
  readonly access: Access
  readonly key: string | Uint8Array
  /** Absent or empty: only `key` itself. One zero byte: every key from `key` on. Otherwise: the first key after the range. */
  readonly rangeEnd?: string | Uint8Array | undefined
}

/**
 * Manages users, roles and permissions. While authentication is enabled, these methods require root, except that users
 * may read their own user and roles. Every method can throw `UserEmpty`, `PermissionDenied`, `AuthOldRevision` and the
 * errors of {@link Engine.command}.
 */
export interface UserManagement {
  /**
   * Enables authentication and permission checks. Does nothing if they are already enabled. Throws `RootUserNotFound`,
   * `RootRoleNotGranted`.
   */
  enable(options?: RequestOptions): Promise<void>
  /** Disables authentication and invalidates all tokens. Users, roles and permissions are kept. */
  disable(options?: RequestOptions): Promise<void>
  status(options?: ReadOptions): Promise<AuthStatus>
  /**
   * Creates a user. Throws `UserEmpty`, `UserExists`, and `InvalidArgument` if there is neither a password nor
   * `noPassword`.
   */
  userAdd(name: string, options: UserAddOptions): Promise<void>
  /** Deletes a user. Throws `UserNotFound`, and `InvalidAuthManagement` for root while authentication is enabled. */
  userDelete(name: string, options?: RequestOptions): Promise<void>
  /** Changes a user's password and invalidates all of the user's tokens. Throws `UserNotFound`. */
  userChangePassword(name: string, password: string, options?: RequestOptions): Promise<void>
  /** Grants a role to a user. The role `root` need not be created first. Throws `UserNotFound`, `RoleNotFound`. */
  userGrantRole(user: string, role: string, options?: RequestOptions): Promise<void>
  /** Revokes a role from a user. Throws `UserNotFound`, `RoleNotGranted`, `InvalidAuthManagement`. */
  userRevokeRole(user: string, role: string, options?: RequestOptions): Promise<void>
  /** Returns a user with its roles. Throws `UserNotFound`. */
  userGet(name: string, options?: ReadOptions): Promise<AuthUser>
  /** Returns all user names, in byte order. */
  userList(options?: ReadOptions): Promise<readonly string[]>
  /** Creates a role. Throws `RoleEmpty`, `RoleExists`. */
  roleAdd(name: string, options?: RequestOptions): Promise<void>
  /** Deletes a role and revokes it from all users. Throws `RoleNotFound`, `InvalidAuthManagement`. */
  roleDelete(name: string, options?: RequestOptions): Promise<void>
  /** Returns a role with its permissions. Throws `RoleNotFound`. */
  roleGet(name: string, options?: ReadOptions): Promise<AuthRole>
  /** Returns all role names, in byte order. */
  roleList(options?: ReadOptions): Promise<readonly string[]>
  /**
   * Grants a permission to a role, replacing any that it has for exactly this range. Throws `RoleNotFound`,
   * `PermissionNotGiven`, `InvalidAuthManagement`.
   */
  roleGrantPermission(role: string, permission: PermissionInput, options?: RequestOptions): Promise<void>
  /** Revokes the role's permission for this key or range. Throws `RoleNotFound`, `PermissionNotGranted`. */
  roleRevokePermission(
    role: string,
    key: string | Uint8Array,
    rangeEnd?: string | Uint8Array,
    options?: RequestOptions,
  ): Promise<void>
}

/**
 * A credential: a token, a DER-encoded certificate, or a `node:tls` socket (such as that of a request), whose peer
 * certificate is used.
 */
export type Shown = string | Uint8Array | PeerOfTls

/** The part of a TLS socket that provides the peer's certificate. */
export interface PeerOfTls {
  getPeerX509Certificate(): { readonly raw: Uint8Array } | undefined
}

/** The identity behind a valid token or certificate. */
export interface Identified {
  readonly user: string
}

/** User management, plus methods for applications that authenticate and authorize their own callers. */
export interface Auth extends UserManagement {
  /**
   * Verifies a credential and returns its user. Only root and services may look up other users. Throws
   * `InvalidAuthToken`, `CertificateInvalid`, `CertificateRevoked`, `PermissionDenied`, `UserEmpty` if there is no
   * credential, and `UserNotFound` if the user was deleted.
   */
  who(shown: Shown, options?: RequestOptions): Promise<Identified>
  /**
   * Returns whether a user's roles allow this access to a key. Always true while authentication is disabled. Throws
   * `PermissionDenied` under the same conditions as {@link who}.
   */
  allows(user: string, access: Access, key: string | Uint8Array, options?: RequestOptions): Promise<boolean>
  /**
   * Returns the 32-byte secret key of a namespace. Requires read permission on the namespace's reserved keys. The key
   * changes only when the cluster's certificate authority is replaced or rotated.
   *
   * Throws `PermissionDenied`, and `EncryptionRequired` if the cluster has no authority yet or the key would be sent
   * unencrypted.
   */
  namespaceKey(namespace: string, options?: NamespaceKeyOptions): Promise<Uint8Array>
}

/** Options of `auth.namespaceKey`. */
export interface NamespaceKeyOptions extends RequestOptions {
  /** Asks for the key from this many rotations of the authority ago. Throws `NotFound` if there is none. Default: 0. */
  readonly earlier?: number | undefined
}

/** A public key for verifying tokens, as a JSON Web Key (RFC 7517). */
export interface LoginKey {
  readonly kty: 'EC'
  readonly crv: 'P-256'
  readonly x: string
  readonly y: string
  readonly kid: string
  readonly use: 'sig'
  readonly alg: 'ES256'
}

/** The result of logging in a device. */
export interface DeviceLogin {
  /** The name of the device: 22 characters derived from its key. */
  readonly device: string
  readonly user: string
  readonly token: string
}

/**
 * Authenticates devices, such as browsers, by a P-256 private key that never leaves the device. A login expires after
 * 30 days without use.
 */
export interface Devices {
  /**
   * Registers a device with a user invite and logs it in. `publicKey` is 64 bytes: x, then y. Throws `InvalidArgument`,
   * `InviteInvalid`, `AuthNotEnabled`.
   */
  add(invite: string, publicKey: Uint8Array, options?: RequestOptions): Promise<DeviceLogin>
  /** Returns a challenge that the device must sign within a minute. Throws `AuthNotEnabled`. */
  challenge(device: string): string
  /**
   * Logs a device in. `signature` is the ES256 signature of the UTF-8 encoded challenge, 64 bytes: r, then s. Throws
   * `AuthFailed`, `AuthNotEnabled`.
   */
  login(device: string, challenge: string, signature: Uint8Array, options?: RequestOptions): Promise<DeviceLogin>
}

/** Options of a login. */
export interface LoginOptions extends RequestOptions {
  /**
   * The IP address that the login comes from. Failed logins delay further attempts from the same address. Logins
   * without an address are throttled together.
   */
  readonly address?: string | undefined
}

/** The `auth` API of a node, which can also log users in and verify their tokens. */
export interface NodeAuth extends Auth {
  /**
   * Verifies a user's password and issues a token. Hashing takes a little over 100 ms, so logins are queued. Without
   * `timeoutMs`, a login waits in the queue indefinitely. After five wrong passwords for one user from one address,
   * further attempts are delayed by 1 to 30 s.
   *
   * Throws `AuthNotEnabled`, `AuthFailed`, `NoPasswordUser`, `Overloaded`.
   */
  authenticate(user: string, password: string, options?: LoginOptions): Promise<{ readonly token: string }>
  /**
   * Returns the principal of a token. The same object is returned until the principal changes. Returns the anonymous
   * principal if there is no token or authentication is disabled. Throws `InvalidAuthToken`.
   */
  principalOf(token: string | undefined): Promise<Principal>
  /**
   * Like `principalOf`, but accepts expired tokens. Meant for requests that only keep alive something that the caller
   * already has. Without a token, it is like `callerOf(connection)`, but accepts a certificate that has expired while the
   * connection was in use. Throws `InvalidAuthToken`, `CertificateInvalid`, `CertificateRevoked`.
   */
  keeperOf(token: string | undefined, connection?: object): Promise<Principal>
  /**
   * Like `principalOf`, but the lifetime of a token from `authenticate` begins anew. That holds only for later calls of this
   * method, on this node, until it restarts. Throws `InvalidAuthToken`.
   */
  prolong(token: string): Promise<Principal>
  /**
   * Returns the principal named by a connection's client certificate, or the anonymous principal if there is no
   * certificate. `connection` is a socket accepted on the node's own port. Throws `CertificateInvalid`,
   * `CertificateRevoked`.
   */
  callerOf(connection: object): Principal
  /**
   * Returns the public keys for verifying tokens as JSON Web Tokens. A server publishes them at
   * `/.well-known/jwks.json`. The list is empty while authentication is disabled, and while the cluster has no
   * certificate authority. Without an authority, only nodes can verify tokens.
   */
  loginKeys(): readonly LoginKey[]
  readonly devices: Devices
  /** Throws `UserEmpty` or `PermissionDenied` if authentication is enabled and the principal is not root. */
  requireRoot(principal: Principal): void
}
