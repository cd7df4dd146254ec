/**
 * The command handlers of the built-in trust program: create the certificate authority, invite, admit and revoke, and
 * set up the users and roles of invited services. The caller's permission has already been checked.
 */
import { NitroError, emptyBytes, isServiceName, keyTags, latin1, prefixEnd, utf8 } from '../../base/index.ts'
import type { ByteReader, Fields } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { root } from '../auth/auth.ts'
import { registryPrefixOf, runner } from '../auth/runner-invites.ts'
import { authLimits } from '../format/auth-limits.ts'
import {
  accessFlag,
  deviceRevocationFlag,
  fullRevocationFlag,
  signedBatchesFlag,
  signedCommandsFlag,
} from '../format/flags.ts'
import { inviteArgsOf, isRoleOfMany, lineageOf, sealsOf, sharedRoleName, trustFields } from '../format/trust-codec.ts'
import type { InviteArgs } from '../format/trust-codec.ts'
import { trustLimits } from '../format/trust-limits.ts'
import type { Access } from '../format/permission.ts'
import { isProductKey } from '../format/reserved.ts'
import { isPerson } from '../trust/trust.ts'
import type { Activation } from './activation.ts'
import { acceptedSeals, checkIssued } from './trust-bounds.ts'
import type { BoundsContext } from './trust-bounds.ts'
import type { TxnContext } from './txn.ts'
import { answer, deviceRevoked, keyIn, timesOf } from './user-keys.ts'

interface TrustContext extends TxnContext, BoundsContext {
  readonly activation: Activation
}

export function found(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const { auth, trust } = context
  const epoch = fields.count('epoch')
  const signingKey = fields.bytes('signingKey')
  const certificate = fields.bytes('certificate')
  const key = fields.bytes('key')
  const required = fields.isTrue('required')
  checkKeys(context, fields, certificate, key, signingKey)
  const isNext = epoch === (trust.authority?.epoch ?? 0) + 1
  if (isNext && signingKey.length > 0 && !auth.enabled) {
    if (!auth.users.has(root)) auth.addUser(root, emptyBytes)
    auth.grantRole(root, root)
    auth.enable(signingKey)
  }
  trust.found(
    { epoch, certificate, key, seals: acceptedSeals(context, fields), required, signingKey },
    timesOf(context),
  )
  // The certificates and tokens of the replaced authority are void, also where a member does not know that yet.
  if (isNext && epoch > 1 && auth.enabled && context.activation.flagOn(accessFlag)) auth.endAllLogins()
  return answer({ epoch: trust.authority?.epoch ?? 0 })
}

export function seal(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  checkKeys(context, fields)
  context.trust.seal({ epoch: fields.count('epoch'), seals: acceptedSeals(context, fields) })
  return answer({})
}

export function rotate(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const certificate = fields.bytes('certificate')
  const key = fields.bytes('key')
  const lineage = lineageOf(fields.within('lineage'))
  checkKeys(context, fields, certificate, key, utf8(lineage.domain), lineage.secrets, ...lineage.succession)
  const { predecessors: limit } = trustLimits
  if (lineage.succession.length > 2 * limit)
    throw new NitroError('LimitExceeded', `predecessors: at most ${limit}`, {
      details: { name: 'predecessors', limit },
    })
  context.trust.rotate(
    { epoch: fields.count('epoch'), certificate, key, seals: acceptedSeals(context, fields), lineage },
    timesOf(context),
  )
  return answer({})
}

export function recordRenewed({ trust }: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  trust.renewed(fields.count('epoch'), fields.text('holder'))
  return answer({})
}

export function switchAuthority(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  context.trust.switch(fields.count('epoch'), fields.isTrue('force'), timesOf(context))
  return answer({})
}

export function retireAuthority(context: TrustContext, args: ByteReader): Uint8Array {
  const { activation, auth, trust } = context
  const shutOut = activation.flagOn(accessFlag) ? trust.outstanding(timesOf(context).wallTime) : []
  trust.retire(trustFields(args.rest()).count('epoch'))
  for (const { name } of shutOut) auth.endLogins(userOf(name))
  return answer({})
}

function userOf(holder: string): string {
  return latin1(utf8(holder.replace(/^user\//, '')))
}

/** On BFT, refuses keys that honest members could not show in a handshake, or name in a command that deletes them. */
function checkKeys({ activation }: TrustContext, fields: Fields, ...more: readonly Uint8Array[]): void {
  if (!activation.flagOn(signedBatchesFlag)) return
  const { keyBytes: limit } = trustLimits
  const all = [...more, ...sealsOf(fields).flatMap(({ keys, secret }) => [keys, secret])]
  if (all.every(({ length }) => length <= limit)) return
  throw new NitroError('LimitExceeded', `keyBytes: at most ${limit}`, { details: { name: 'keyBytes', limit } })
}

export function invite(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  // Without the flag the field means nothing, as in releases that do not know it.
  const hasKey = context.activation.flagOn(signedCommandsFlag) && fields.has('key')
  const request = { ...inviteArgsOf(fields), ...(hasKey && { key: keyIn(fields) }) }
  checkInvite(context.auth, request)
  const number = context.trust.invite(request, timesOf(context))
  prepareUser(context.auth, request, timesOf(context).wallTime)
  return answer({ number })
}

export function admit(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const number = fields.count('number')
  const endMs = fields.count('endMs')
  const hash = fields.bytes('hash')
  const taker = fields.bytes('taker')
  const device = fields.bytes('device')
  const { activation, trust } = context
  const known = trust.deviceOfTaker(number, taker)
  if (known?.isRevoked === true) throw deviceRevoked()
  const { kind, name, learner, serial } = trust.admit({ number, hash, taker, endMs, device }, timesOf(context))
  if (kind !== 'user' || serial === 0 || !activation.flagOn(deviceRevocationFlag))
    return answer({ kind, name, learner, serial })
  const certified = { number: known?.number ?? serial, endMs, invite: number, taker }
  trust.certified(`user/${name}`, certified, timesOf(context))
  return answer({ kind, name, learner, serial, device: certified.number })
}

export function recordIssued(context: TrustContext, args: ByteReader): Uint8Array {
  const { activation, trust } = context
  const fields = trustFields(args.rest())
  const certificate = { holder: fields.text('holder'), basis: fields.count('basis'), endMs: fields.count('endMs') }
  const { holder, basis, endMs } = certificate
  checkIssued(context, fields)
  if (!activation.flagOn(deviceRevocationFlag) || !isPerson(holder))
    return answer({ serial: trust.issued(certificate) })
  const user = latin1(utf8(holder.slice('user/'.length)))
  const userKey = fields.has('key') ? trust.keys.find(user, keyIn(fields)) : undefined
  const known = userKey?.device ?? (fields.has('device') ? fields.count('device') : basis)
  if (trust.isDeviceRevoked(holder, known)) throw deviceRevoked()
  const serial = trust.issued(certificate)
  const device = known === 0 ? serial : known
  if (userKey !== undefined) trust.bindKey(user, userKey.key, device)
  trust.certified(holder, { number: device, endMs, invite: userKey?.invite ?? 0 }, timesOf(context))
  return answer({ serial, device })
}

export function revoke(context: TrustContext, args: ByteReader): Uint8Array {
  const { auth, trust } = context
  const fields = trustFields(args.rest())
  if (fields.has('invite')) trust.revokeInvite(fields.count('invite'))
  else {
    const holder = fields.text('holder')
    const user = userOf(holder)
    if (auth.users.has(user) || trust.holders.has(holder)) trust.coverUnknownCertificates(holder, timesOf(context))
    trust.revoke(holder)
    if (auth.users.has(user)) revokeLogins(context, user)
  }
  return answer({})
}

function revokeLogins(context: TrustContext, user: string): void {
  const { activation, auth } = context
  if (activation.flagOn(fullRevocationFlag)) return auth.lockOut(user)
  auth.endLogins(user)
  if (activation.flagOn(accessFlag)) auth.noteRevoked(user, timesOf(context).wallTime)
}

export function setRequired({ trust }: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  trust.require(fields.isTrue('required'))
  return answer({})
}

export function touchDevice(context: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  context.trust.used(latin1(fields.bytes('id')), timesOf(context))
  return answer({})
}

/**
 * Creates or updates a user of an external identity provider. It gets exactly the listed roles that exist, except root.
 */
export function setAccount({ auth }: TrustContext, args: ByteReader): Uint8Array {
  const fields = trustFields(args.rest())
  const user = latin1(utf8(fields.text('user')))
  const names = fields.texts('roles')
  if (!auth.users.has(user)) auth.addUser(user, emptyBytes)
  const roles = names.map((name) => latin1(utf8(name))).filter((role) => role !== root && auth.roles.has(role))
  for (const role of auth.user(user).roles) if (!roles.includes(role)) auth.revokeRole(user, role)
  for (const role of roles) auth.grantRole(user, role)
  return answer({})
}

/** Throws what {@link prepareUser} would throw, before anything has changed. */
function checkInvite(auth: Auth, { kind, name, role, hash, key }: InviteArgs): void {
  if (auth.unsignedRole !== undefined && (key === undefined || hash.length > 0))
    throw new NitroError('SignatureRequired', 'an invite must have a key, and no secret')
  if (key !== undefined && kind === 'member')
    throw new NitroError('InvalidArgument', 'an invite for a machine has no key')
  // An invite that outlived its failed command could give a key to whoever gets this name later.
  if (key !== undefined) checkNewUser(auth, latin1(utf8(name)))
  if (kind === 'member') return
  if (name === '') throw new NitroError('UserEmpty', 'the invite needs the name of a user or service')
  // Service names contain a slash, and the names of people do not.
  const isWrong = kind === 'service' ? !isServiceName(name) || isRoleOfMany(name) : name.includes('/')
  if (isWrong) {
    throw new NitroError('InvalidArgument', '', { details: { name } })
  }
  if (role !== '' && role !== root) auth.role(latin1(utf8(role)))
}

function checkNewUser({ users }: Auth, user: string): void {
  if (user.length > authLimits.nameBytes) throw new NitroError('InvalidArgument', 'the name of the user is too long')
  const { users: limit } = authLimits
  if (!users.has(user) && users.size >= limit)
    throw new NitroError('LimitExceeded', `authUsers: at most ${limit}`, { details: { name: 'authUsers', limit } })
}

/** Makes the invited user, if there is none, and gives it its role. */
function prepareUser(auth: Auth, { kind, name, role }: InviteArgs, wallMs: number): void {
  if (kind === 'member') return
  const user = latin1(utf8(name))
  if (!auth.users.has(user)) auth.addUser(user, emptyBytes)
  auth.readmit(user, wallMs)
  if (role !== '') auth.grantRole(user, latin1(utf8(role)))
  if (kind === 'service') for (const one of rolesOf(name)) auth.grantRole(user, prepareRole(auth, one))
}

/**
 * The runner and the gateway need some product keys in every namespace. A permission is a single key range, so they get
 * all product keys. That adds no privilege: the runner can obtain any service's identity, and the gateway may act for
 * any service.
 */
const crossNamespaceAccess: ReadonlyMap<string, Access> = new Map([
  [runner, 'readwrite'],
  ['nitro/gateway', 'read'],
])

interface ServiceRole {
  readonly name: string
  /**
   * Key prefixes. Missing permissions on product keys are also added to an existing role; its other permissions are
   * left to the operator.
   */
  readonly permissions: readonly (readonly [Access, string])[]
}

/**
 * The two roles of a service: the shared role of its namespace, and its own role, which may write its registry entries.
 */
function rolesOf(service: string): readonly ServiceRole[] {
  const namespace = service.slice(0, service.indexOf('/'))
  const product = `\0${keyTags.product}${namespace}/`
  const everywhere = crossNamespaceAccess.get(service)
  const more = everywhere === undefined ? [] : [[everywhere, `\0${keyTags.product}`] as const]
  return [
    {
      name: `${namespace}/${sharedRoleName}`,
      permissions: [
        ['readwrite', `${namespace}/`],
        ['read', product],
        ['write', `${product}once/`],
        ['write', `${product}records/`],
        ['write', `${product}services/topics/`],
        ['write', `${product}streams/`],
      ],
    },
    { name: service, permissions: [['write', registryPrefixOf(service)], ...more] },
  ]
}

/** Creates a role, or adds the missing permissions on product keys to an existing one. */
function prepareRole(auth: Auth, { name, permissions }: ServiceRole): string {
  const isNew = !auth.roles.has(name)
  if (isNew) auth.addRole(name)
  for (const [access, key] of permissions) {
    const rangeEnd = prefixEnd(key) ?? ''
    const isThere = auth.role(name).permissions.some((one) => one.key === key && one.rangeEnd === rangeEnd)
    if (!isThere && (isNew || isProductKey(key))) auth.grantPermission(name, { access, key, rangeEnd })
  }
  return name
}
