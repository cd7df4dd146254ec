import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { emptyConfState, newMessage } from '../../consensus/index.ts'
import { Cluster } from './cluster.ts'

const entry = (index, term, value = '') => ({ term, index, type: 'normal', data: utf8(value) })
const append = (index, logTerm, ...entries) => ({ type: 'MsgApp', index, logTerm, entries })
const snapshot = (index, term) => ({ type: 'MsgSnap', snapshot: { meta: { index, term, confState: emptyConfState } } })

/** A follower in term 4 whose log has the terms 1 2 2 3 3 4. The first two entries are compacted, and five are committed. */
function follower() {
  const cluster = new Cluster(3)
  const entries = [1, 2, 2, 3, 3, 4].map((term, at) => entry(at + 1, term))
  cluster.node(1).step({ ...newMessage('MsgApp', 1), from: 2, term: 4, commit: 5, entries })
  cluster.settle()
  cluster.at(1).storage.compact(2)
  return cluster.node(1)
}

test.each([
  ['repeats committed entries', append(0, 0, entry(1, 1), entry(2, 2), entry(3, 2), entry(4, 3)), 0],
  ['replaces an entry that is not committed', append(5, 3, entry(6, 5, 'x')), 0],
  ['is far ahead', append(90, 5), 0],
  ['has a later snapshot', snapshot(90, 5), 0],
  ['is of an earlier term', { ...append(3, 2, entry(4, 2)), term: 2 }, 0],
  ['has another term at a committed index', append(3, 2, entry(4, 3), entry(5, 5)), 5],
  ['follows another term at a committed index', append(4, 2), 4],
  ['has other data under the same term', append(3, 2, entry(4, 3, 'x')), 4],
  ['has a later term at a compacted index', append(0, 0, entry(1, 5)), 2],
  ['has an earlier term beyond the commit index', append(9, 2), 5],
  ['has a snapshot with another term', snapshot(4, 5), 4],
])('only a contradiction of a committed entry is proof of lost entries: a leader that %s', (_, fields, index) => {
  expect(follower().lostIndex({ ...newMessage('MsgApp', 1), from: 3, term: 5, ...fields })).toBe(index)
})
