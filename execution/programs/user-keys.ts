/**
 * The trust program's handlers for the keys with which users sign commands, and the review of users, roles and keys that
 * precedes requiring signatures.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  encodeValue,
  equalBytes,
  latin1,
  portableSha256,
  utf8,
} from '../../base/index.ts'
import type { Fields, Value } from '../../base/index.ts'
import { root } from '../auth/auth.ts'
import type { Auth } from '../auth/auth.ts'
import { accessFlag, deviceRevocationFlag } from '../format/flags.ts'
import { writePermissions } from '../format/permission.ts'
import { okResult } from '../format/result.ts'
import { trustFields } from '../format/trust-codec.ts'
import { userKeyBytes } from '../format/trust-keys-codec.ts'
import { prices } from '../fuel/prices.ts'
import type { Modules } from '../modules/modules.ts'
import type { Sender } from '../signed/sender.ts'
import type { Times, Trust } from '../trust/trust.ts'
import type { TxnContext } from './txn.ts'

interface KeysContext extends TxnContext {
  readonly auth: Auth
  readonly modules: Modules
  readonly sender: Sender
  readonly trust: Trust
}

export type Reviewed = Pick<KeysContext, 'auth' | 'modules' | 'trust'>

export function addKey(context: KeysContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const { activation, auth, trust } = context
  const { name } = auth.user(latin1(utf8(fields.text('user'))))
  mustBeSigned(context)
  // A member adds the key for the holder of a certificate, whose device must not outlive its revocation by that key.
  const device = activation.flagOn(deviceRevocationFlag) && fields.has('device') ? fields.count('device') : undefined
  if (device !== undefined && trust.isDeviceRevoked(`user/${fields.text('user')}`, device)) throw deviceRevoked()
  if (activation.flagOn(accessFlag) && fields.has('authRevision') && auth.hasEnded(name, fields.count('authRevision')))
    throw new NitroError('AuthOldRevision', 'the login has ended', { details: { authRevision: auth.revision } })
  trust.addKey(name, keyIn(fields), 0, timesOf(context))
  if (device !== undefined) trust.bindKey(name, keyIn(fields), device)
  return answer({})
}

export function deviceRevoked(): NitroError {
  return new NitroError('CertificateRevoked', 'the device was revoked')
}

export function removeKey(context: KeysContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  mustBeSigned(context)
  context.trust.removeKey(latin1(utf8(fields.text('user'))), keyIn(fields))
  return answer({})
}

/**
 * Requires signatures, and leaves one key that can sign, for root: the 64 bytes of the arguments. No review precedes it, so
 * nothing that a member does to users and keys beforehand can make it fail.
 * Throws `NotFound` if the cluster has no authority.
 */
export function resetKeys(context: KeysContext, args: ByteReader): Uint8Array {
  const { auth, trust } = context
  const key = args.raw(userKeyBytes)
  args.finish()
  if (trust.authority === undefined) throw new NitroError('NotFound', 'the cluster has no authority yet')
  // An order is public, so it cannot bring a key for tokens. The authority's sealed key is as secret as the state.
  auth.enableWithRoot(portableSha256(encodeValue(['tokens', auth.revision, trust.authority.key])))
  auth.requireSignatures('')
  trust.revokeAllKeys()
  trust.addKey(root, key, 0, timesOf(context))
  return answer({})
}

export function redeem(context: KeysContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const { signer } = context.sender
  if (signer === undefined) throw new NitroError('SignatureRequired', 'the key of the invite must sign this command')
  const request = { number: fields.count('number'), key: keyIn(fields), isDevice: fields.isTrue('isDevice') }
  context.trust.redeem(request, signer, timesOf(context))
  return answer({})
}

export function allowAuthority(context: KeysContext, args: ByteReader): Uint8Array {
  trustFields(args.rest())
  mustBeSigned(context)
  context.trust.allowAuthority(context.leases.logTime)
  return answer({})
}

/** Whatever role unsigned commands keep, they change no key. */
function mustBeSigned({ auth, sender }: KeysContext): void {
  if (auth.unsignedRole === undefined || sender.signer !== undefined || sender.isOrder) return
  throw new NitroError('SignatureRequired', 'keys are changed by signed commands, or by the operators')
}

export function keyIn(fields: Fields): Uint8Array {
  const key = fields.bytes('key')
  if (key.length === userKeyBytes) return key
  throw new NitroError('InvalidArgument', `a key has ${userKeyBytes} bytes`)
}

export function listInvites({ meter, trust }: KeysContext, args: Uint8Array, nowMs: number): Uint8Array {
  new ByteReader(args).finish()
  meter.reserve(prices.readRecord * trust.invites.size)
  return answer({ invites: trust.listInvites(nowMs).map((one) => ({ ...one })) })
}

export function review(context: KeysContext, args: Uint8Array): Uint8Array {
  new ByteReader(args).finish()
  const { auth, meter, modules, trust } = context
  let count = modules.count + auth.users.size + auth.roles.size + trust.keys.size + trust.invites.size
  for (const { roles } of auth.users.values()) count += roles.length
  for (const { permissions } of auth.roles.values()) count += permissions.length
  meter.reserve(prices.sort * count)
  return okResult(encodeReview(context))
}

/**
 * Throws `Conflict` unless users, roles, keys and deployed programs are as the operators have reviewed them, and `InvalidAuthManagement` if
 * nobody could manage users by signed commands.
 */
export function checkReviewed(context: Reviewed, digest: Uint8Array): void {
  const { auth, trust } = context
  if (!equalBytes(digest, portableSha256(encodeReview(context)))) {
    throw new NitroError('Conflict', 'users, roles, keys or deployed programs have changed since the review', {
      details: { reason: 'changed since the review' },
    })
  }
  const canSign = [...auth.users.values()].some(
    ({ name, roles }) => roles.includes(root) && trust.keys.countOf(name) > 0,
  )
  if (!canSign) throw new NitroError('InvalidAuthManagement', 'no user with the role root has a key')
}

/** The order of the maps differs between a member that has restarted and one that has not, so everything is sorted. */
function encodeReview({ auth, modules, trust }: Reviewed): Uint8Array {
  const writer = new ByteWriter(1024)
  const list = <T>(items: readonly T[], write: (item: T) => void): void => {
    writer.uint(items.length)
    for (const item of items) write(item)
  }
  writer.u8(auth.enabled ? 1 : 0)
  list([...auth.users.keys()].sort(), (name) => {
    writer.latin1(name)
    list(auth.user(name).roles, (role) => writer.latin1(role))
    list(trust.keys.of(name), ({ key, invite, addedMs }) => {
      writer.raw(key)
      writer.uint(invite)
      writer.uint(addedMs)
    })
  })
  list([...auth.roles.keys()].sort(), (name) => {
    writer.latin1(name)
    writePermissions(writer, auth.role(name).permissions)
  })
  list(trust.keyOnlyInvites(), ({ number, name, key, uses, takers }) => {
    writer.uint(number)
    writer.string(name)
    writer.raw(key)
    writer.uint(uses)
    writer.uint(takers.length)
  })
  const { byName } = modules.versions
  list(
    [...byName.keys()].sort().flatMap((name) => byName.get(name) ?? []),
    ({ name, version, bytes, id }) => {
      writer.string(name)
      for (const number of [version, bytes, id]) writer.uint(number)
    },
  )
  return writer.take()
}

export function answer(value: Value): Uint8Array {
  return okResult(encodeValue(value))
}

export function timesOf({ leases, sync }: TxnContext): Times {
  return { logTime: leases.logTime, wallTime: sync.wallTime }
}
