/** The rows of the calls of `admin`: status, membership, leadership and snapshots. */
import { NitroError, flagNumbers } from '../../../base/index.ts'
import {
  addMemberRules,
  changeMembersRules,
  chooseStateRules,
  newDrawKeyRules,
  snapshotRules,
} from '../../api/codec.ts'
import type { Admin, Deployments, HashInfo, NodeStatus, SettingsAdmin, WatchList } from '../../api/index.ts'
import { cardOf, checked, hashFields, malformed, memberOf, noResult, statusFields } from './results.ts'
import { byName, noParams } from './row.ts'
import type { MethodRows } from './row.ts'

/** The part of `Admin` that is served by control calls rather than by log commands. */
export type ClusterAdmin = Omit<Admin, keyof Deployments | keyof SettingsAdmin>

/** A member answers `finishUpgrade` with the newest flag of its release. A member of 0.5.0 answers with nothing. */
export const newestFlag: number = Math.max(...Object.values(flagNumbers))

export const adminCalls: MethodRows<ClusterAdmin> = {
  status: {
    kind: 'read',
    privilege: 'nobody',
    checkedBy: 'handler',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: (value) => checked<NodeStatus>(value, statusFields),
  },
  members: {
    kind: 'read',
    privilege: 'user',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    keepsConnected: true,
    request: noParams,
    result(value) {
      if (!Array.isArray(value)) throw malformed('members')
      return value.map(memberOf)
    },
  },
  card: {
    kind: 'read',
    privilege: 'user',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: cardOf,
  },
  hash: {
    kind: 'read',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: (value) => checked<HashInfo>(value, hashFields),
  },
  watches: {
    kind: 'read',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: (value) => checked<WatchList>(value, { watches: 'object' }),
  },
  snapshot: {
    kind: 'stream',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'writable',
    audit: false,
    onLeader: false,
    request(options) {
      snapshotRules.check(options, 'snapshot')
      const { secretFor, timeoutMs, signal } = options ?? {}
      return [secretFor === undefined ? {} : { secretFor }, { timeoutMs, signal }]
    },
  },
  changeMembers: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request(signed, options) {
      changeMembersRules.check(options, 'changeMembers')
      return [{ signed, ...(options?.force === true && { force: true }) }, options]
    },
    result: noResult,
  },
  addMember: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'address'],
    onLeader: true,
    request(name, address, options) {
      addMemberRules.check(options, 'addMember')
      return [{ name, address, ...(options?.learner === true && { target: 'learner' }) }, options]
    },
    result: noResult,
  },
  promoteMember: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: true,
    request: byName,
    result: noResult,
  },
  updateMember: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'address'],
    onLeader: true,
    request: (name, address, options) => [{ name, address }, options],
    result: noResult,
  },
  removeMember: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name'],
    onLeader: true,
    request: byName,
    result: noResult,
  },
  replaceMember: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'address'],
    onLeader: true,
    request: (name, address, options) => [address === undefined ? { name } : { name, address }, options],
    result: noResult,
  },
  transferLeadership: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['to'],
    onLeader: true,
    // Leadership must be taken from a member whose disk hangs, and which passes no barrier.
    isUrgent: true,
    request: (to, options) => [to === undefined ? {} : { to }, options],
    result(leader) {
      if (typeof leader !== 'string') throw malformed('transferLeadership')
      return leader
    },
  },
  newDrawKey: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: true,
    request(options) {
      newDrawKeyRules.check(options, 'newDrawKey')
      const { signed, ...request } = options ?? {}
      return [signed === undefined ? {} : { signed }, request]
    },
    result: noResult,
  },
  chooseState: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'writable',
    audit: ['name'],
    onLeader: false,
    request(name, options) {
      chooseStateRules.check(options, 'chooseState')
      const { signed, ...request } = options ?? {}
      return [{ name, signed }, request]
    },
    result: noResult,
  },
  skipCall: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'writable',
    audit: ['index', 'position'],
    onLeader: false,
    request: (index, position, options) => [{ index, position }, options],
    result: (value) => value === true,
  },
  finishUpgrade: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request: noParams,
    result(value) {
      if (typeof value === 'number' && value >= newestFlag) return
      const message = `flag ${newestFlag} is not offered by the member that answered, which runs an older release: upgrade every member first`
      throw new NitroError('UnsupportedVersion', message, { details: { missing: `flag ${newestFlag}` } })
    },
  },
  clearAlarm: {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request: noParams,
    result: noResult,
  },
}
