/** Generates random requests of several users while users, roles and permissions change. */
import * as fc from 'fast-check'
import { call, request } from './requests.ts'
import type { Fields, Request } from './requests.ts'

const user = fc.constantFrom('ada', 'ada', 'ada', 'bob', 'bob', 'eve', '')
const role = fc.constantFrom('one', 'one', 'one', 'two', 'two', 'three', 'root', '')
const password = fc.constantFrom('secret', 'secret', 'other', '')
const range = {
  key: fc.constantFrom('a', 'a', 'b', 'c', 'ab', '\0', ''),
  range_end: fc.constantFrom('', '', 'b', 'c', 'z', '\0'),
}

/** Each key has one end, because etcd does not reliably replace one of several permissions that begin at the same key. */
const permission = fc
  .tuple(fc.nat(2), fc.constantFrom(...Object.entries({ a: 'c', ab: '', b: 'z', c: '\0', d: 'a', '\0': '\0', '': '' })))
  .map(([permType, [key, range_end]]) => ({ permType, key, range_end }))

const messageOf = (method: string) => `${method.startsWith('Auth') ? '' : 'Auth'}${method}Request` as Request['message']

/** A call of the service Auth by root. */
export const authRequest = (method: string, fields: Fields = {}): Request => ({
  path: `etcdserverpb.Auth/${method}`,
  message: messageOf(method),
  fields,
  user: 'root',
})

const auth = (weight: number, method: string, fields = {}) => ({
  weight,
  arbitrary: fc.record(fields).map((chosen) => authRequest(method, chosen)),
})

// Requests with passwords are rare, because hashing is slow.
const administration = fc.oneof(
  auth(20, 'RoleGrantPermission', { name: role, perm: permission }),
  auth(6, 'RoleRevokePermission', { role, ...range }),
  auth(3, 'RoleAdd', { name: role }),
  auth(2, 'RoleDelete', { role }),
  auth(6, 'RoleGet', { role }),
  auth(2, 'RoleList'),
  auth(6, 'UserGrantRole', { user, role }),
  auth(3, 'UserRevokeRole', { name: user, role }),
  auth(1, 'UserRevokeRole', { name: fc.constant('root'), role }),
  auth(4, 'UserGet', { name: user }),
  auth(2, 'UserList'),
  auth(1, 'UserAdd', { name: user, password, options: fc.record({ no_password: fc.boolean() }) }),
  auth(1, 'UserDelete', { name: fc.oneof(user, fc.constant('root')) }),
  auth(1, 'UserChangePassword', { name: user, password }),
  auth(2, 'Authenticate', { name: fc.constantFrom('ada', 'bob'), password }),
  auth(1, 'AuthStatus'),
  auth(1, 'AuthEnable'),
)

const renewal = call(
  'etcdserverpb.Lease/LeaseKeepAlive',
  'LeaseKeepAliveRequest',
  fc.record({ ID: fc.constantFrom(1, 2) }),
)
const watch = call('etcdserverpb.Watch/Watch', 'WatchRequest', fc.record({ create_request: fc.record(range) }))

const by = (weight: number, requests: fc.Arbitrary<Request>, users: string[]) => ({
  weight,
  arbitrary: fc.tuple(requests, fc.constantFrom(...users)).map(([one, name]) => ({ ...one, user: name })),
})

/** `nobody` has no token, and `stranger` one that no server has made. */
const everybody = ['ada', 'ada', 'ada', 'ada', 'bob', 'bob', 'root', 'root', 'nobody', 'stranger']

export const requestOfUser: fc.Arbitrary<Request> = fc.oneof(
  by(10, request, everybody),
  by(2, fc.oneof(watch, renewal), everybody),
  by(6, administration, ['root']),
  by(2, administration, everybody),
)
