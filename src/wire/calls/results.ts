/** Checks the replies to control calls, and turns them into the results of public methods. All throw `MalformedFrame`. */
import { Fields, NitroError, isBytes } from '../../../base/index.ts'
import type {
  Access,
  HashInfo,
  InviteInfo,
  MemberInfo,
  NodeCard,
  NodeStatus,
  Permission,
  TrustStatus,
  TrustedMember,
} from '../../api/index.ts'
import type { CallParams, CallValue } from '../envelopes.ts'

export function noResult(): void {}

type FieldType = 'string' | 'number' | 'boolean' | 'object'
type FieldTypes<T> = { readonly [K in keyof T]-?: FieldType }

type WithoutOptional<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] }

export const statusFields: FieldTypes<WithoutOptional<NodeStatus>> = {
  name: 'string',
  id: 'number',
  role: 'string',
  version: 'string',
  clusterId: 'string',
  incarnation: 'string',
  address: 'string',
  term: 'number',
  leader: 'string',
  commitIndex: 'number',
  appliedIndex: 'number',
  durableAppliedIndex: 'number',
  firstIndex: 'number',
  lastIndex: 'number',
  revision: 'number',
  keys: 'number',
  sessions: 'number',
  active: 'object',
  offered: 'object',
  stateHash: 'string',
  logBytes: 'number',
  lateMs: 'number',
  worstLateMs: 'number',
  uptimeMs: 'number',
  ready: 'boolean',
  waiting: 'string',
}

export const hashFields: FieldTypes<HashInfo> = { name: 'string', index: 'number', revision: 'number', hash: 'string' }

const memberFields: FieldTypes<Omit<MemberInfo, 'match' | 'zone' | 'departed' | 'unconfirmed'>> = {
  name: 'string',
  id: 'number',
  address: 'string',
  incarnation: 'string',
  role: 'string',
  connected: 'boolean',
  leader: 'boolean',
}

export function memberOf(value: CallValue): MemberInfo {
  const member = checked<MemberInfo>(value, memberFields)
  // Undefined fields arrive as null.
  const match = member.match ?? undefined
  if (match !== undefined && typeof match !== 'number') throw malformed('match')
  return { ...member, match }
}

export function checked<T>(value: CallValue, fields: { readonly [key: string]: FieldType }): T {
  if (typeof value !== 'object' || value === null) throw malformed('answer')
  const record = value as { readonly [key: string]: CallValue }
  for (const [field, type] of Object.entries(fields)) {
    if (typeof record[field] !== type) throw malformed(field)
  }
  return record as T
}

export function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `the node's answer has no valid ${what}`)
}

export function cardOf(value: CallValue): NodeCard {
  const { clusterId, epoch, incarnation, keys, name, operator, proof } = value as Partial<NodeCard>
  const isWhole = [clusterId, incarnation, keys].every((one) => isBytes(one))
  if (!isWhole || typeof name !== 'string' || typeof epoch !== 'number') throw malformed('card')
  return {
    clusterId,
    epoch,
    incarnation,
    keys,
    name,
    ...(isBytes(operator) && { operator }),
    ...(isBytes(proof) && { proof }),
  } as NodeCard
}

export function stringsOf(value: CallValue): readonly string[] {
  if (Array.isArray(value) && value.every((one) => typeof one === 'string')) return value
  throw malformed('list of names')
}

const accesses: readonly string[] = ['read', 'write', 'readwrite'] satisfies Access[]

export function permissionOf(value: CallValue): Permission {
  const { access, key, rangeEnd } = Object(value) as CallParams
  if (typeof access !== 'string' || !accesses.includes(access) || !isBytes(key)) {
    throw malformed('permission')
  }
  const end = isBytes(rangeEnd) ? { rangeEnd: new Uint8Array(rangeEnd) } : {}
  return { access: access as Access, key: new Uint8Array(key), ...end }
}

export function fieldsOf(value: unknown): Fields {
  return new Fields(value, "the node's answer")
}

export function trustStatusOf(fields: Fields): TrustStatus {
  return {
    trust: fields.text('trust'),
    isRequired: fields.isTrue('isRequired'),
    plainConnections: fields.count('plainConnections'),
    members: fields.list('members', (one) => trustedMemberOf(fieldsOf(one))),
  }
}

function trustedMemberOf(fields: Fields): TrustedMember {
  return { name: fields.text('name'), hasSecret: fields.isTrue('hasSecret'), isPlain: fields.isTrue('isPlain') }
}

const states: readonly InviteInfo['state'][] = ['open', 'used up', 'expired', 'revoked']
const kinds: readonly InviteInfo['kind'][] = ['member', 'user', 'service']

export function inviteOf(fields: Fields): InviteInfo {
  return {
    number: fields.count('number'),
    kind: fields.oneOf('kind', kinds),
    name: fields.text('name'),
    uses: fields.count('uses'),
    used: fields.count('used'),
    state: fields.oneOf('state', states),
  }
}
