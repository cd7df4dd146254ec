/**
 * The handlers of the built-in auth program, which manages users, roles and permissions. The caller's permission has
 * already been checked.
 */
import { ByteReader, ByteWriter, NitroError, fromHex, latin1, utf8 } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { displayName, root } from '../auth/auth.ts'
import { authLimits } from '../format/auth-limits.ts'
import { readPermission, rootPermission, writePermissions } from '../format/permission.ts'
import { accessFlag, productKeysFlag } from '../format/flags.ts'
import type { MachineLimits } from '../format/limits.ts'
import { okResult, okStatus } from '../format/result.ts'
import { decodeSignatureRule, encodeSignatureRule } from '../format/signed-codec.ts'
import { prices } from '../fuel/prices.ts'
import type { SignedSessions } from '../signed/sessions.ts'
import type { Trust } from '../trust/trust.ts'
import type { Activation } from './activation.ts'
import type { TxnContext } from './txn.ts'
import { checkReviewed, timesOf } from './user-keys.ts'
import type { Reviewed } from './user-keys.ts'

interface AuthContext {
  readonly activation: Activation
  readonly auth: Auth
  readonly limits: MachineLimits
  readonly signedSessions: SignedSessions
  readonly trust: Trust
}

export function enable({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const signingKey = args.blob()
  args.finish()
  auth.enable(signingKey)
  return revisionOf(auth)
}

export function disable({ activation, auth }: AuthContext, args: ByteReader): Uint8Array {
  args.finish()
  auth.disable(activation.flagOn(accessFlag))
  return revisionOf(auth)
}

export function addUser(context: AuthContext & TxnContext, args: ByteReader): Uint8Array {
  const { auth } = context
  const name = args.latin1()
  const credential = readCredential(args)
  args.finish()
  auth.addUser(name, credential)
  auth.readmit(name, timesOf(context).wallTime)
  return revisionOf(auth)
}

export function deleteUser(context: AuthContext & TxnContext, args: ByteReader): Uint8Array {
  const { auth, signedSessions, trust } = context
  const { bytes, at, end } = args
  const name = args.latin1()
  args.finish()
  auth.deleteUser(name)
  // A lockout outlasts the user, or the next OIDC token would bring the user back.
  if (context.activation.flagOn(accessFlag) && !auth.isLockedOut(name))
    auth.noteRevoked(name, timesOf(context).wallTime)
  signedSessions.forget(name)
  // The certificates and keys of a deleted user must not count for a later user of the same name.
  trust.removeKeysOf(name)
  if (trust.authority !== undefined) {
    const holder = `user/${new ByteReader(bytes, at, end).string()}`
    trust.coverUnknownCertificates(holder, timesOf(context))
    trust.revoke(holder)
  }
  return revisionOf(auth)
}

/** Only the owner can give a first password to a user who was made without one. */
export function changePassword({ activation, auth }: AuthContext, args: ByteReader, isFromOwner: boolean): Uint8Array {
  const name = args.latin1()
  const credential = readCredential(args)
  args.finish()
  auth.changePassword(name, credential, isFromOwner && activation.flagOn(productKeysFlag))
  return revisionOf(auth)
}

/** The member that sends this has verified a token of the login. The login of a device has the id of that device. */
export function logOut(context: AuthContext & TxnContext, args: ByteReader): Uint8Array {
  const { auth, meter, trust } = context
  const name = args.latin1()
  const login = args.latin1()
  const shownEndMs = args.uint()
  const tokenTtlMs = args.uint()
  args.finish()
  if (login.length > authLimits.loginBytes)
    throw new NitroError('InvalidArgument', `a login id of ${login.length} bytes`)
  meter.charge(prices.readRecord * auth.logouts.size)
  const { logTime } = timesOf(context)
  // Another copy of the login may have been renewed just now.
  const endMs = Math.min(Math.max(shownEndMs, logTime + tokenTtlMs), Number.MAX_SAFE_INTEGER)
  auth.logOut(name, login, endMs, logTime)
  const id = fromHex(login)
  const device = id && trust.devices.get(latin1(id))
  if (device !== undefined && latin1(utf8(device.user)) === name) trust.removeDevice(device)
  return revisionOf(auth)
}

export function grantRole({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  const role = args.latin1()
  args.finish()
  auth.grantRole(name, role)
  return revisionOf(auth)
}

export function revokeRole({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  const role = args.latin1()
  args.finish()
  auth.revokeRole(name, role)
  return revisionOf(auth)
}

export function addRole({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  args.finish()
  auth.addRole(name)
  return revisionOf(auth)
}

export function deleteRole({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  args.finish()
  auth.deleteRole(name)
  return revisionOf(auth)
}

export function grantPermission({ auth, limits }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  const permission = readPermission(args)
  for (const key of [permission.key, permission.rangeEnd]) checkKey(key, limits)
  args.finish()
  auth.grantPermission(name, permission)
  return revisionOf(auth)
}

export function revokePermission({ auth }: AuthContext, args: ByteReader): Uint8Array {
  const name = args.latin1()
  const range = { key: args.latin1(), rangeEnd: args.latin1() }
  args.finish()
  auth.revokePermission(name, range)
  return revisionOf(auth)
}

export function requireSignatures(context: Reviewed, args: ByteReader): Uint8Array {
  const { auth } = context
  const { isRequired, except = '', reviewed } = decodeSignatureRule(args.rest())
  if (reviewed !== undefined) checkReviewed(context, reviewed)
  auth.requireSignatures(isRequired ? latin1(utf8(except)) : undefined)
  return revisionOf(auth)
}

export function signatureRule({ auth: { unsignedRole } }: AuthContext, args: Uint8Array): Uint8Array {
  new ByteReader(args).finish()
  return okResult(
    encodeSignatureRule({ isRequired: unsignedRole !== undefined, except: displayName(unsignedRole ?? '') }),
  )
}

export function status({ auth }: AuthContext, args: Uint8Array): Uint8Array {
  new ByteReader(args).finish()
  const writer = begin()
  writer.u8(auth.enabled ? 1 : 0)
  writer.uint(auth.revision)
  return writer.take()
}

export function listUsers({ auth }: AuthContext, args: Uint8Array): Uint8Array {
  new ByteReader(args).finish()
  const writer = begin()
  writeNames(writer, [...auth.users.keys()].sort())
  return writer.take()
}

export function listRoles({ auth }: AuthContext, args: Uint8Array): Uint8Array {
  new ByteReader(args).finish()
  const writer = begin()
  writeNames(writer, [...auth.roles.keys()].sort())
  return writer.take()
}

/** Throws `UserNotFound`. */
export function getUser({ auth }: AuthContext, args: Uint8Array): Uint8Array {
  const reader = new ByteReader(args)
  const { credential, roles } = auth.user(reader.latin1())
  reader.finish()
  const writer = begin()
  writer.u8(credential.length > 0 ? 1 : 0)
  writeNames(writer, roles)
  return writer.take()
}

/** Throws `RoleNotFound`. */
export function getRole({ auth }: AuthContext, args: Uint8Array): Uint8Array {
  const reader = new ByteReader(args)
  const { name, permissions } = auth.role(reader.latin1())
  reader.finish()
  const writer = begin()
  writePermissions(writer, name === root ? [rootPermission] : permissions)
  return writer.take()
}

/** The answer to every command: the auth revision after it. */
function revisionOf(auth: Auth): Uint8Array {
  const writer = begin()
  writer.uint(auth.revision)
  return writer.take()
}

function readCredential(reader: ByteReader): Uint8Array {
  const credential = reader.blob()
  if (credential.length <= authLimits.credentialBytes) return credential
  throw new NitroError('InvalidArgument', `a credential of ${credential.length} bytes`)
}

function checkKey({ length: bytes }: string, { keyBytes: limit }: MachineLimits): void {
  if (bytes <= limit) return
  throw new NitroError('KeyTooLarge', `${bytes} bytes; the limit is ${limit}`, { details: { bytes, limit } })
}

function writeNames(writer: ByteWriter, names: readonly string[]): void {
  writer.uint(names.length)
  for (const name of names) writer.latin1(name)
}

function begin(): ByteWriter {
  const writer = new ByteWriter(64)
  writer.u8(okStatus)
  return writer
}
