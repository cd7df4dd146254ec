/**
 * Implements the management of users, roles and permissions on top of an `Engine`. Passwords are hashed into
 * credentials before a command is submitted.
 */
import { NitroError, emptyBytes, isBytes, keyUtf8 } from '../../base/index.ts'
import {
  decodeAuthRevision,
  decodeAuthStatus,
  decodeNames,
  decodePermissions,
  decodeUserInfo,
  encodeAuthArgs,
  encodeGrantPermissionArgs,
} from '../../execution/codec.ts'
import { checkPermission, requestRules, userAddRules } from '../api/codec.ts'
import type {
  AuthRole,
  AuthStatus,
  AuthUser,
  Engine,
  PermissionInput,
  ReadOptions,
  RequestOptions,
  UserAddOptions,
  UserManagement,
} from '../api/index.ts'
import { unlessSecret } from './secret-names.ts'

/** Turns passwords into credentials, and makes signing keys. */
export interface CredentialMaker {
  credential(password: string, options?: RequestOptions): Promise<Uint8Array>
  /** Unpredictable bytes to sign tokens with. */
  signingKey(): Uint8Array
  /**
   * Called after a change, with the auth revision that the change has led to. Resolves when the caller of the change can go on as if
   * it had been applied on this node.
   */
  applied(authRevision: number, options: RequestOptions | undefined): Promise<void>
}

type Names = readonly (string | Uint8Array)[]

export class EngineAuth implements UserManagement {
  private readonly engine: Engine
  private readonly maker: CredentialMaker

  constructor(engine: Engine, maker: CredentialMaker) {
    this.engine = engine
    this.maker = maker
  }

  enable(options?: RequestOptions): Promise<void> {
    return this.change('enable', [this.maker.signingKey()], options)
  }

  disable(options?: RequestOptions): Promise<void> {
    return this.change('disable', [], options)
  }

  async status(options?: ReadOptions): Promise<AuthStatus> {
    return decodeAuthStatus(await this.engine.query('auth', 'status', emptyBytes, options))
  }

  async userAdd(name: string, options: UserAddOptions): Promise<void> {
    userAddRules.check(options, 'userAdd')
    const { password, noPassword = false } = options
    if (password === undefined && !noPassword) {
      throw new NitroError('InvalidArgument', 'password is missing; a user without one is added with noPassword')
    }
    checkName(name)
    const credential = noPassword ? emptyBytes : await this.maker.credential(checkPassword(password), options)
    return this.change('userAdd', [name, credential], options)
  }

  userDelete(name: string, options?: RequestOptions): Promise<void> {
    return this.change('userDelete', [name], options)
  }

  async userChangePassword(name: string, password: string, options?: RequestOptions): Promise<void> {
    requestRules.check(options, 'userChangePassword')
    checkName(name)
    return this.change(
      'userChangePassword',
      [name, await this.maker.credential(checkPassword(password), options)],
      options,
    )
  }

  userGrantRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    return this.change('userGrantRole', [user, role], options)
  }

  userRevokeRole(user: string, role: string, options?: RequestOptions): Promise<void> {
    return this.change('userRevokeRole', [user, role], options)
  }

  async userGet(name: string, options?: ReadOptions): Promise<AuthUser> {
    return { name, ...decodeUserInfo(await this.query('userGet', name, options)) }
  }

  async userList(options?: ReadOptions): Promise<readonly string[]> {
    return decodeNames(await this.engine.query('auth', 'userList', emptyBytes, options))
  }

  roleAdd(name: string, options?: RequestOptions): Promise<void> {
    return this.change('roleAdd', [name], options)
  }

  roleDelete(name: string, options?: RequestOptions): Promise<void> {
    return this.change('roleDelete', [name], options)
  }

  async roleGet(name: string, options?: ReadOptions): Promise<AuthRole> {
    return { name, permissions: decodePermissions(await this.query('roleGet', name, options)) }
  }

  async roleList(options?: ReadOptions): Promise<readonly string[]> {
    return decodeNames(await this.engine.query('auth', 'roleList', emptyBytes, options))
  }

  async roleGrantPermission(role: string, permission: PermissionInput, options?: RequestOptions): Promise<void> {
    checkName(role)
    checkPermission(permission)
    const { access, key, rangeEnd = '' } = permission
    const args = encodeGrantPermissionArgs(role, { access, key: bytesOf(key), rangeEnd: bytesOf(rangeEnd) })
    await unlessSecret(this.engine, [role], () => this.send('roleGrantPermission', `${role} ${access}`, args, options))
  }

  roleRevokePermission(
    role: string,
    key: string | Uint8Array,
    rangeEnd: string | Uint8Array = '',
    options?: RequestOptions,
  ): Promise<void> {
    return this.change('roleRevokePermission', [role, bytesOf(key), bytesOf(rangeEnd)], options)
  }

  private async change(method: string, args: Names, options: RequestOptions | undefined): Promise<void> {
    for (const arg of args) if (!isBytes(arg)) checkName(arg)
    // Names are strings; credentials and keys are bytes.
    const about = args.filter((arg) => typeof arg === 'string').join(' ')
    await unlessSecret(this.engine, args, () => this.send(method, about, encodeAuthArgs(args), options))
  }

  /** Submits a change. `about` names the affected users and roles. */
  protected async send(
    method: string,
    _about: string,
    args: Uint8Array,
    options: RequestOptions | undefined,
  ): Promise<void> {
    const revision = decodeAuthRevision(await this.engine.command('auth', method, args, options))
    await this.maker.applied(revision, options)
  }

  private async query(method: string, name: string, options: ReadOptions | undefined): Promise<Uint8Array> {
    checkName(name)
    return unlessSecret(this.engine, [name], () => this.engine.query('auth', method, encodeAuthArgs([name]), options))
  }
}

function checkName(name: string): void {
  if (typeof name !== 'string') throw new NitroError('InvalidArgument', `a name is a string, not ${typeof name}`)
}

function checkPassword(password: string | undefined): string {
  if (typeof password === 'string') return password
  throw new NitroError('InvalidArgument', `a password is a string, not ${typeof password}`)
}

function bytesOf(input: string | Uint8Array): Uint8Array {
  if (typeof input === 'string') return keyUtf8(input, 'the key')
  if (isBytes(input)) return new Uint8Array(input)
  throw new NitroError('InvalidArgument', `a key is a string or a Uint8Array, not ${typeof input}`)
}
