/** Replicas of release 0.3.0 do not say which name they look up. `npm run compat -- clones` runs real ones, with lists. */
import { expect, test } from 'vitest'
import { emptyBytes, utf8 } from '../../base/index.ts'
import { Environment } from '../../src/replica/discovery/environment.ts'
import { AddressBook } from '../../src/replica/members/address-book.ts'
import { resolveDiscovery } from '../../src/replica/ports/discovery-options.ts'
import { nodeCrypto } from '../../src/disk/index.ts'

const idOf = (name: string) => utf8(name.repeat(16))
const members = ['a', 'b'].map((name, at) => ({
  id: at + 1,
  name,
  incarnation: idOf(name),
  address: `${name}:1`,
  target: 'voter',
}))
const confState = { voters: [1, 2], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
const configuration = { clusterId: new Uint8Array(32), nextId: 3, members, confState, removed: [] }
const table = new AddressBook('a', idOf('a'), { index: 1, configuration }).encode()

const greeting = (name: string, more = {}) => ({
  name,
  incarnation: idOf(name),
  address: `${name}:1`,
  keys: new Uint8Array(64),
  startId: idOf(name),
  startedAtMs: 0,
  clusterId: 'c',
  table,
  isLeader: false,
  hasOldFiles: false,
  founders: [],
  seed: '',
  settings: 'machine:1',
  referrals: [],
  caller: 'x:50000',
  ...more,
})

/** The member a, whose calls are answered by the member b of release 0.3.0. */
function replicaAt(address: string, resolved: readonly string[] = [], sent: unknown[] = []) {
  const call = async (_address, _method, params) => {
    sent.push(typeof params === 'function' ? params({ startId: idOf('b') }) : params)
    return greeting('b')
  }
  return new Environment({
    ports: { crypto: nodeCrypto, clock: { monotonicMs: () => 0 } },
    discovery: resolveDiscovery({ discover: 'dns:peers:1', joinSecret: 's'.repeat(32) }, 0),
    calls: { call },
    self: () => greeting('a', { address }),
    resolved: () => resolved,
  })
}

test('a copy tells an older original nothing that it would act on, and sends it no hello', async () => {
  const sent: unknown[] = []
  const copy = replicaAt('x:1', ['x:1'], sent)
  await expect(copy.greet('b:1', greeting('a'))).rejects.toMatchObject({ code: 'WrongCluster' })
  await expect(copy.approve({ name: 'b', address: 'b:1' })).rejects.toThrow('member recover')
  const blank = { address: '', table: emptyBytes, incarnation: new Uint8Array(16) }
  expect(sent).toMatchObject([blank, blank])
})

test('an original refuses an older copy, but not an older newcomer that DNS does not name yet', () => {
  const original = replicaAt('a:1', ['a:1', 'b:1'])
  expect(original.recognize(greeting('b', { address: 'y:1' }))).toBe(false)
  expect(original.recognize(greeting('n', { clusterId: '', table: emptyBytes }))).toBe(true)
})

test('one older replica in a partial answer of DNS makes all of them recognized', () => {
  const moved = replicaAt('x:1', ['b:1'])
  expect(moved.recognize(greeting('b'), 'b:1')).toBe(true)
  expect(moved.recognize(greeting('d'))).toBe(true)
})

test('without DNS, an older member is recognized only if neither of the two has moved', () => {
  expect(replicaAt('a:1').recognize(greeting('b'), 'b:1')).toBe(true)
  expect(replicaAt('a:1').recognize(greeting('b'), 'y:1')).toBe(false)
  expect(replicaAt('').recognize(greeting('b', { caller: 'a:50000' }), 'b:1')).toBe(true)
  expect(replicaAt('').recognize(greeting('b'), 'b:1')).toBe(false)
})

test('a newcomer learns from its peers of an older member that DNS leaves out', () => {
  const [peer, newcomer] = [replicaAt('a:1'), replicaAt('x:1')]
  peer.recognize(greeting('b'), 'b:1')
  expect(newcomer.recognize(greeting('b'), 'b:1')).toBe(false)
  newcomer.recognize(peer.describe(greeting('a')), 'a:1')
  expect(newcomer.recognize(greeting('b'), 'b:1')).toBe(true)
})
