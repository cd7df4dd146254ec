/**
 * Implements `client.admin` (status, membership, snapshots) as control calls to a node. Responses are validated, since
 * a client may be older or newer than the node.
 */
import { NitroError, isBytes } from '../../base/index.ts'
import { addMemberRules, chooseStateRules, newDrawKeyRules, snapshotRules } from '../api/codec.ts'
import type {
  Admin,
  Engine,
  HashInfo,
  MemberInfo,
  NodeCard,
  NodeStatus,
  RequestOptions,
  WatchList,
} from '../api/index.ts'
import { createDeployments } from '../store/deployments.ts'
import { createSettingsAdmin } from '../store/index.ts'
import type { UpdatePorts } from '../store/index.ts'
import type { CallParams, CallValue } from '../wire/index.ts'
import type { Calls } from './calls.ts'

/** The dependencies of {@link createAdmin}. */
export interface AdminParts extends UpdatePorts {
  readonly calls: Calls
  readonly engine: Engine
  readonly openStream: (
    method: string,
    params: CallParams,
    options: RequestOptions | undefined,
  ) => AsyncIterable<Uint8Array>
}

export function createAdmin({ calls, engine, openStream, ...ports }: AdminParts): Admin {
  return {
    ...createDeployments(engine, ports),
    ...createSettingsAdmin(engine),
    async status(options) {
      return checked<NodeStatus>(await calls.read('status', {}, options), statusFields)
    },
    async members(options) {
      const members = await calls.read('members', {}, options)
      if (!Array.isArray(members)) throw malformed('members')
      return members.map(memberOf)
    },
    async card(options) {
      const { clusterId, epoch, incarnation, keys, name, operator, proof } = (await calls.read(
        'card',
        {},
        options,
      )) as Partial<NodeCard>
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
    },
    async changeMembers(signed, options) {
      await calls.change('changeMembers', { signed }, options)
    },
    async addMember(name, address, options) {
      addMemberRules.check(options, 'addMember')
      await calls.change(
        'addMember',
        { name, address, ...(options?.learner === true && { target: 'learner' }) },
        options,
      )
    },
    async promoteMember(name, options) {
      await calls.change('promoteMember', { name }, options)
    },
    async updateMember(name, address, options) {
      await calls.change('updateMember', { name, address }, options)
    },
    async removeMember(name, options) {
      await calls.change('removeMember', { name }, options)
    },
    async replaceMember(name, address, options) {
      await calls.change('replaceMember', address === undefined ? { name } : { name, address }, options)
    },
    async transferLeadership(to, options) {
      const leader = await calls.change('transferLeadership', to === undefined ? {} : { to }, options)
      if (typeof leader !== 'string') throw malformed('transferLeadership')
      return leader
    },
    async newDrawKey(options) {
      newDrawKeyRules.check(options, 'newDrawKey')
      const { signed, ...request } = options ?? {}
      await calls.change('newDrawKey', signed === undefined ? {} : { signed }, request)
    },
    async chooseState(name, options) {
      chooseStateRules.check(options, 'chooseState')
      const { signed, ...request } = options ?? {}
      await calls.change('chooseState', { name, signed }, request)
    },
    async skipCall(index, position, options) {
      return (await calls.change('skipCall', { index, position }, options)) === true
    },
    async hash(options) {
      return checked<HashInfo>(await calls.read('hash', {}, options), hashFields)
    },
    async watches(options) {
      return checked<WatchList>(await calls.read('watches', {}, options), { watches: 'object' })
    },
    async *snapshot(options) {
      snapshotRules.check(options, 'snapshot')
      const { secretFor, timeoutMs, signal } = options ?? {}
      yield* openStream('snapshot', secretFor === undefined ? {} : { secretFor }, { timeoutMs, signal })
    },
  }
}

type FieldType = 'string' | 'number' | 'boolean' | 'object'
type Fields<T> = { readonly [K in keyof T]-?: FieldType }

type WithoutOptional<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] }

const statusFields: Fields<WithoutOptional<NodeStatus>> = {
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

const hashFields: Fields<HashInfo> = { name: 'string', index: 'number', revision: 'number', hash: 'string' }

const memberFields: Fields<Omit<MemberInfo, 'match' | 'zone' | 'departed'>> = {
  name: 'string',
  id: 'number',
  address: 'string',
  incarnation: 'string',
  role: 'string',
  connected: 'boolean',
  leader: 'boolean',
}

function memberOf(value: CallValue): MemberInfo {
  const member = checked<MemberInfo>(value, memberFields)
  // Undefined fields arrive as null.
  const match = member.match ?? undefined
  if (match !== undefined && typeof match !== 'number') throw malformed('match')
  return { ...member, match }
}

function checked<T>(value: CallValue, fields: { readonly [key: string]: FieldType }): T {
  if (typeof value !== 'object' || value === null) throw malformed('answer')
  const record = value as { readonly [key: string]: CallValue }
  for (const [field, type] of Object.entries(fields)) {
    if (typeof record[field] !== type) throw malformed(field)
  }
  return record as T
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `the node's answer has no valid ${what}`)
}
