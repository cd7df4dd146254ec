import { expect, test } from 'vitest'
import { equalBytes } from '../../base/index.ts'
import type { Simplex } from '../../consensus/simplex/index.ts'
import type { Epochs } from '../../src/proofs/epochs.ts'
import { QuorumReads } from '../../src/replica/simplex/reads.ts'
import { seededRandom } from '../net/schedulers.ts'

const read = Uint8Array.of(7)

/** Members 1 to 4 with the views that they have voted to finalize. The first one reads; it has everything up to view 5. */
function cluster(promised: readonly number[]) {
  const voters = promised.map((_, at) => at + 1)
  const signature = (by: number, text: Uint8Array): Uint8Array =>
    new Uint8Array(64).fill(text.reduce((a, b) => a + b, by))
  const epochs = {
    clusterId: new Uint8Array(32),
    votersOf: () => voters,
    isSignedBy: (by: number, _epoch: number, text: Uint8Array, given: Uint8Array) =>
      equalBytes(signature(by, text), given),
  } as unknown as Epochs
  const frames: { readonly from: number; readonly to: number; readonly frame: Uint8Array }[] = []
  const done: unknown[] = []
  const random = seededRandom(1)
  const members = promised.map((promisedView, at) => {
    const core = { epoch: 0, end: undefined, ballots: { promisedView }, chain: { delivered: { view: 5 } } }
    const reads = new QuorumReads({
      selfId: at + 1,
      random,
      epochs: () => epochs,
      sign: (text) => signature(at + 1, text),
      send: (to, frame) => void frames.push({ from: at + 1, to, frame }),
      reached: () => 50,
      readState: (context, index) => void done.push([...context, index]),
      inLog: (context) => void done.push([...context, 'in the log']),
    })
    return { core, reads }
  })
  const coreOf = (id: number): Simplex => members[id - 1]?.core as unknown as Simplex
  /** Delivers all frames except those of the members in `gone`. */
  const pass = (gone: readonly number[] = []): void => {
    for (let next = frames.shift(); next !== undefined; next = frames.shift()) {
      const { frame, from, to } = next
      for (const id of to === 0 ? voters.filter((one) => one !== from) : [to]) {
        if (gone.includes(id) || gone.includes(from)) continue
        members[id - 1]?.reads.receive(from, frame, 0)
        members[id - 1]?.reads.turn(coreOf(id), 0)
      }
    }
    members[0]?.reads.settle(coreOf(1))
  }
  const ask = (): void => {
    members[0]?.reads.add(read)
    members[0]?.reads.turn(coreOf(1), 0)
  }
  return { ask, coreOf, done, frames, members, pass }
}

test('a read waits for a quorum', () => {
  const { ask, done, pass } = cluster([5, 5, 5, 5])
  ask()
  pass([3, 4])
  expect(done).toEqual([])
  ask()
  pass([4])
  expect(done).toEqual([[7, 50]])
})

test('a read waits for what one of the others may have told a client', () => {
  const { ask, done, members, pass } = cluster([5, 5, 6, 5])
  ask()
  pass([4])
  expect(done).toEqual([])
  Object.assign(members[0]?.core.chain.delivered as object, { view: 6 })
  pass()
  expect(done).toEqual([[7, 50]])
})

test('whoever names a view that never comes delays one read, and is left out of the next ones', () => {
  const { ask, coreOf, done, members, pass } = cluster([5, 5, 5, 900])
  const [reader] = members
  ask()
  pass([3])
  reader?.reads.fallBackIfSlow(coreOf(1), 99, 100)
  expect(done).toEqual([])
  reader?.reads.fallBackIfSlow(coreOf(1), 100, 100)
  expect(done).toEqual([[7, 'in the log']])
  ask()
  pass()
  expect(done.at(-1)).toEqual([7, 50])
})

test('nobody answers for another member, or twice, or a question of before', () => {
  const { ask, done, frames, members, pass } = cluster([5, 5, 5, 5])
  ask()
  const [question] = frames.splice(0)
  members[1]?.reads.receive(1, question?.frame as Uint8Array, 0)
  members[1]?.reads.turn(members[1].core as unknown as Simplex, 0)
  const answer = frames.splice(0)[0]?.frame as Uint8Array
  for (const from of [2, 2, 3, 4]) members[0]?.reads.receive(from, answer, 0)
  pass()
  expect(done).toEqual([])
  ask()
  frames.length = 0
  for (const from of [2, 3, 4]) members[0]?.reads.receive(from, answer, 0)
  pass()
  expect(done).toEqual([])
})

test('a read that began before the members changed asks the new ones', () => {
  const { ask, done, frames, members, pass } = cluster([5, 5, 5, 5])
  ask()
  Object.assign(members[0]?.core as object, { epoch: 1 })
  pass()
  expect(done).toEqual([])
  members[0]?.reads.turn(members[0].core as unknown as Simplex, 0)
  expect(frames).toHaveLength(1)
  pass()
  expect(done).toEqual([[7, 50]])
})
