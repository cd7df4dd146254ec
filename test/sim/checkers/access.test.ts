/** Tests the model of access and its checker, with requests that keep the rule and requests that break it. */
import { expect, test } from 'vitest'
import { EndedAccess } from '../../simulator/checkers/access/ended-access.ts'
import { decidedByMember, forbiddenBy } from '../../simulator/checkers/access/model.ts'
import { callRequests } from '../../simulator/workloads/access/requests.ts'
import { controlCalls } from '../../../src/wire/index.ts'
import { uncounted } from './fixtures.ts'

const stateAt = (revision) => ({ revision, appliedIndex: revision })

/** A member at `revision`, and a holder of a token whose user has had these endings by revision 5. */
function world(revision, ...kinds) {
  const found = []
  const checker = new EndedAccess((what) => found.push(what), uncounted)
  checker.loaded('n1', stateAt(revision))
  const ada = { user: 'ada', credential: 'token', member: 'n1', endings: kinds.map((kind) => ({ kind, revision: 5 })) }
  return { ada, checker, found }
}

test.each([
  ['password changed', 'token', 'user', true],
  ['password changed', 'certificate', 'root', false],
  ['user revoked', 'certificate', 'user', true],
  ['user revoked', 'password', 'root', false],
  ['role revoked', 'password', 'root', true],
  ['role revoked', 'password', 'user', false],
  ['user deleted', 'token', 'nobody', false],
  ['authentication enabled', 'no login', 'user', true],
])('after "%s", a request with %s that needs %s is forbidden: %s', (kind, credential, need, isForbidden) => {
  expect(forbiddenBy([{ kind, revision: 1 }], credential, need) !== undefined).toBe(isForbidden)
})

test('a request may pass if it overlaps the change, but not if it begins later, even at a member that lags', () => {
  const { ada, checker, found } = world(1)
  const passed = checker.begin(ada, 'put', 'key')
  ada.endings.push({ kind: 'role revoked', revision: Infinity })
  passed()
  checker.begin(ada, 'removeMember', 'root')()
  expect(found).toEqual(['n1 allows removeMember to ada (token) after "role revoked"'])
})

test('a request that a member decides alone may pass only if it began before that member applied the change', () => {
  const { ada, checker, found } = world(4, 'user deleted')
  const passed = checker.begin(ada, 'hash', 'root')
  checker.applied('n1', {}, stateAt(5))
  passed()
  checker.begin(ada, 'members', 'user')()
  expect(found).toEqual([expect.stringContaining('allows members')])
})

test('a member that restarts during such a request may answer from an older state', () => {
  const { ada, checker, found } = world(5, 'user deleted')
  const passed = checker.begin(ada, 'hash', 'root')
  checker.down('n1')
  checker.loaded('n1', stateAt(3))
  passed()
  expect(found).toEqual([])
})

test('a member with an empty state may list its members, but allows nothing that needs root', () => {
  const { ada, checker, found } = world(0, 'user deleted')
  checker.begin(ada, 'members', 'user')()
  checker.begin(ada, 'hash', 'root')()
  expect(found).toEqual([expect.stringContaining('allows hash')])
})

test('a watch outlives the expiry of its token, but delivers no write that follows a changed password', () => {
  const { ada, checker, found } = world(1, 'token expired', 'password changed')
  checker.delivered(ada, 1)
  expect(found).toEqual([])
  checker.delivered(ada, 2)
  expect(found).toEqual([expect.stringContaining('delivers a later write')])
})

test('the model and the table agree on the calls that a member decides alone', () => {
  const guarded = Object.keys(controlCalls).filter((name) => controlCalls[name].privilege !== 'nobody')
  const byTable = guarded.filter((name) => controlCalls[name].checkedBy === 'member')
  expect(guarded.filter((name) => decidedByMember.has(name))).toEqual(byTable)
})

test('every row of the table of control calls has a request', () => {
  expect(callRequests.map(({ name }) => name)).toEqual(Object.keys(controlCalls))
})
