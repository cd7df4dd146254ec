/** The rows of the calls of `trust`: invites, revocation and encryption. */
import { withoutUndefined } from '../../../base/index.ts'
import { deviceInfoOf, inviteRules } from '../../api/codec.ts'
import type { Trust } from '../../api/index.ts'
import { fieldsOf, inviteOf, noResult, trustStatusOf } from './results.ts'
import { byName, noParams } from './row.ts'
import type { MethodRows } from './row.ts'

export const trustCalls: MethodRows<Trust, 'trust.'> = {
  'trust.status': {
    kind: 'read',
    privilege: 'user',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: (value) => trustStatusOf(fieldsOf(value)),
  },
  // Of all users, the state machine allows only root and the runner to invite.
  'trust.invite': {
    kind: 'change',
    privilege: 'user',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['user', 'service', 'role'],
    onLeader: false,
    request(options) {
      inviteRules.check(options, 'invite')
      const { user, service, role, learner, uses, ttlMs, signal, timeoutMs } = options
      return [withoutUndefined({ user, service, role, learner, uses, ttlMs }), { signal, timeoutMs }]
    },
    result(value) {
      const fields = fieldsOf(value)
      return { invite: fields.text('invite'), number: fields.count('number') }
    },
  },
  'trust.invites': {
    kind: 'read',
    privilege: 'root',
    checkedBy: 'member',
    pages: 'all',
    audit: false,
    onLeader: false,
    request: noParams,
    result: (answer) => fieldsOf({ answer }).list('answer', (one) => inviteOf(fieldsOf(one))),
  },
  'trust.revoke': {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'number'],
    onLeader: false,
    request: (what, options) => [typeof what === 'number' ? { number: what } : { name: what }, options],
    result: noResult,
  },
  'trust.devices': {
    kind: 'read',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: false,
    onLeader: false,
    request: byName,
    result: (answer) => fieldsOf({ answer }).list('answer', deviceInfoOf),
  },
  'trust.revokeDevice': {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['name', 'device'],
    onLeader: false,
    request: (name, device, options) => [{ name, device }, options],
    result: noResult,
  },
  'trust.replaceAuthority': {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: [],
    onLeader: false,
    request: noParams,
    result: noResult,
  },
  'trust.require': {
    kind: 'change',
    privilege: 'root',
    checkedBy: 'cluster',
    pages: 'writable',
    audit: ['required'],
    onLeader: false,
    request: (required, options) => [{ required }, options],
    result: noResult,
  },
}
