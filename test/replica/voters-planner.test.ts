import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { encodeValue } from '../../base/index.ts'
import { awaitedChange, nextStep } from '../../src/replica/voters/planner.ts'
import type { ClusterFacts, MemberFacts, Step } from '../../src/replica/voters/planner.ts'
import { decodeReplicaStatus, encodeReplicaStatus } from '../../src/replica/voters/status-frame.ts'
import type { ReplicaStatus } from '../../src/replica/voters/status-frame.ts'

const usual: ReplicaStatus = {
  zone: '',
  voters: 3,
  mayVote: true,
  address: '',
  isHealthy: true,
  isCaughtUp: true,
  isLeaving: false,
  flushedIndex: 0,
  absences: [],
  leader: undefined,
}

type Facts = Partial<MemberFacts>
const says = (status: Partial<ReplicaStatus>): Facts => ({ status: { ...usual, ...status } })
const absent = (ms: number): Facts => ({ status: undefined, absentMs: ms, silentMs: ms, isPromotable: false })
const well: Facts = {}
const leaving = says({ isLeaving: true })
const unlisted = says({ mayVote: false })
const left: Facts = { ...absent(0), hasLeft: true }
const loading: Facts = { ...says({ isCaughtUp: false }), silentMs: 900_000, isPromotable: false }
const zones = (...names: string[]): Facts[] => names.map((zone) => says({ zone }))
const votes = (promote: number[], demote: number[]): Step => ({ kind: 'votes', promote, demote })

/** Ids count from 1, voters first. The first voter leads. */
function cluster(voters: Facts[], learners: Facts[] = [], rest: Partial<ClusterFacts> = {}): ClusterFacts {
  const members = [...voters, ...learners].map((facts, at) => ({
    id: at + 1,
    name: `r${at + 1}`,
    address: `r${at + 1}:1`,
    isVoter: at < voters.length,
    status: usual,
    absentMs: undefined,
    silentMs: undefined,
    hasLeft: false,
    isPromotable: true,
    hasFlushed: true,
    holdsShare: false,
    ...facts,
  }))
  return { leaderId: 1, members, steadyMs: 0, isDealing: false, removeAfterMs: 300_000, ...rest }
}
const plan = (...args: Parameters<typeof cluster>) => nextStep(cluster(...args))

describe('votes', () => {
  test.each(Object.entries({ leaving, unlisted, left, dead: absent(10_000) }))(
    'a voter is swapped in one change when it is %s (hashicorp/raft-autopilot#55)',
    (_, voter) => expect(plan([well, well, voter], [well])).toEqual(votes([4], [3])),
  )

  test('a voter keeps its vote through a short silence', () => {
    expect(plan([well, well, absent(9_999)], [well])).toBeUndefined()
  })

  test('a dead voter stays without a successor (hashicorp/consul#5922)', () => {
    expect(plan([well, well, absent(900_000)])).toBeUndefined()
  })

  test.each(
    Object.entries({
      leaving,
      unlisted,
      loading,
      unsure: says({ mayVote: undefined }),
      unhealthy: says({ isHealthy: false }),
      suspended: { silentMs: 0 },
      behind: { isPromotable: false },
    }),
  )('a learner gets no vote while it is %s', (_, learner) => {
    expect(plan([well, well, left], [learner])?.kind).not.toBe('votes')
  })

  test('the only successor replaces a dead voter before a leaving one', () => {
    expect(plan([well, leaving, left], [well])).toEqual(votes([4], [3]))
  })

  test('the highest target counts, and an even number is no obstacle on the way (hashicorp/consul#3623)', () => {
    expect(plan([well, well, well], [says({ voters: 5 })])).toEqual(votes([4], []))
  })

  test('surplus founders are demoted at once, and those that stay cover the zones', () => {
    expect(plan([...zones('a', 'b', 'c', 'a', 'a'), leaving, absent(0)])).toEqual(votes([], [4, 5, 6, 7]))
  })

  test('a vote moves to another zone only after a steady minute', () => {
    expect(plan(zones('a', 'a', 'b'), zones('b', 'c'), { steadyMs: 59_000 })).toBeUndefined()
    expect(plan(zones('a', 'a', 'b'), zones('b', 'c'), { steadyMs: 60_000 })).toEqual(votes([5], [2]))
    expect(plan(zones('a', 'a', 'b'), zones('b', ''), { steadyMs: 60_000 })).toBeUndefined()
  })

  test('votes do not wait for a dealing', () => {
    expect(plan([well, well, left], [well], { isDealing: true })).toEqual(votes([4], [3]))
  })
})

describe('leaving', () => {
  test('the leader hands over to a voter that stays, and makes one if there is none', () => {
    expect(plan([leaving, well, leaving], [well])).toEqual({ kind: 'transfer', id: 2 })
    expect(plan([leaving, leaving, leaving], [well, well, well])).toEqual(votes([6, 5, 4], [2, 3]))
  })

  test('a voter waits for a learner that is catching up, but not for one that cannot succeed it', () => {
    expect(plan([well, well, leaving], [loading])).toBeUndefined()
    expect(plan([well, well, leaving], [unlisted, leaving, absent(0)])).toEqual({ kind: 'release', ids: [3, 5] })
  })

  test('a voter that awaits a successor is released only if a majority stays without it', () => {
    const awaiting = says({ isLeaving: true, awaitsSuccessor: true })
    expect(plan([well, well, awaiting])).toEqual({ kind: 'release', ids: [3] })
    expect(plan([well, awaiting, awaiting])).toBeUndefined()
    expect(plan([well, left, awaiting])).toBeUndefined()
    expect(plan([well, left, leaving])).toEqual({ kind: 'release', ids: [3] })
  })

  test('a demoted member waits for the flushes of the voters and for the dealing', () => {
    expect(plan([well, well, { hasFlushed: false }], [leaving])).toBeUndefined()
    expect(plan([well, well, well], [leaving], { isDealing: true })).toBeUndefined()
    expect(plan([well, well, { ...absent(0), hasFlushed: false }], [leaving])).toEqual({ kind: 'release', ids: [4] })
  })
})

describe('the member table', () => {
  test('a member may move to the address of another', () => {
    expect(plan([well, says({ address: 'r3:1' }), well])).toEqual({ kind: 'address', id: 2, address: 'r3:1' })
  })

  test('an absent learner is removed, but not one that loads a snapshot (hashicorp/raft-autopilot#17) or holds a share', () => {
    const spared = [loading, absent(299_000), { ...absent(900_000), holdsShare: true }]
    expect(plan([well, well, well], spared)).toBeUndefined()
    expect(plan([well, well, well], [...spared, absent(300_000)])).toEqual({ kind: 'remove', id: 7 })
  })

  test('a nearly full table loses its longest-absent learner early, but no newcomer', () => {
    const newcomers = Array.from({ length: 55 }, () => absent(500))
    expect(plan([well, well, well], newcomers)).toBeUndefined()
    expect(plan([well, well, well], [absent(11_000), absent(12_000), ...newcomers])).toEqual({ kind: 'remove', id: 5 })
  })
})

test('first readiness waits for a missing voter only if a learner could replace it', () => {
  expect(awaitedChange(cluster([well, well, absent(0)], [loading]))).toBe(
    'waiting for the vote of r3 to move to a learner (r4)',
  )
  expect(awaitedChange(cluster([well, well, absent(0)], [unlisted]))).toBe('')
})

function after(facts: ClusterFacts, step: Step): ClusterFacts {
  if (step.kind === 'transfer') return { ...facts, leaderId: step.id }
  if (step.kind === 'remove') return { ...facts, members: facts.members.filter(({ id }) => id !== step.id) }
  const changed = ({ id, isVoter }: MemberFacts): Facts => {
    if (step.kind === 'votes') return { isVoter: step.promote.includes(id) || (isVoter && !step.demote.includes(id)) }
    if (step.kind === 'release') return step.ids.includes(id) ? { hasLeft: true } : {}
    return id === step.id ? { address: step.address } : {}
  }
  return { ...facts, members: facts.members.map((one) => ({ ...one, ...changed(one) })) }
}

test('from any state the steps come to an end, and keep the target, the leader and both majorities', async () => {
  const mostly = (value: boolean) => fc.constantFrom(value, value, value, !value)
  const present = fc
    .record({
      zone: fc.constantFrom('', 'a', 'b', 'c'),
      mayVote: mostly(true),
      isHealthy: mostly(true),
      isLeaving: mostly(false),
    })
    .map(says)
  const some = fc.array(fc.oneof(present, present, fc.constantFrom(left, loading, absent(0), absent(400_000))), {
    maxLength: 6,
  })
  const votersOf = ({ members }: ClusterFacts) => members.filter(({ isVoter }) => isVoter)
  const hasMajority = (all: MemberFacts[]) =>
    2 * all.filter(({ silentMs }) => silentMs === undefined).length > all.length
  const property = fc.property(present, some, some, fc.constantFrom(1, 3, 5), (leader, voters, learners, target) => {
    const aim = (one: Facts): Facts => ({ ...one, status: one.status && { ...one.status, voters: target } })
    let facts = cluster([leader, ...voters].map(aim), learners.map(aim), { steadyMs: 60_000 })
    for (let step = nextStep(facts), count = 0; step !== undefined; step = nextStep(facts)) {
      const before = votersOf(facts)
      facts = after(facts, step)
      const now = votersOf(facts)
      const promoted = now.filter(({ id }) => !before.some((one) => one.id === id))
      expect(++count).toBeLessThan(30)
      expect(now.length).toBeGreaterThanOrEqual(Math.min(target, before.length))
      expect(now.map(({ id }) => id)).toContain(facts.leaderId)
      expect(hasMajority(before) && hasMajority(now)).toBe(true)
      for (const { status } of promoted)
        expect(status).toMatchObject({ mayVote: true, isHealthy: true, isLeaving: false })
    }
  })
  await fc.assert(property, { numRuns: 300 })
})

test('a status survives encoding, and an incomplete one is refused', () => {
  const leader = { configuredIndex: 7, waitingFor: 'r3', released: [2] }
  const shipping = { stage: 'base', shippedIndex: 5, shippedRevision: 1.8e15, neededIndex: 8 }
  const full = { ...usual, awaitsSuccessor: true, absences: [{ id: 3, lastIndex: 9 }], leader, shipping }
  for (const status of [usual, { ...full, mayVote: undefined }])
    expect(decodeReplicaStatus(encodeReplicaStatus(status))).toEqual(status)
  expect(() => decodeReplicaStatus(encodeValue({ zone: 'a' }))).toThrow(
    expect.objectContaining({ code: 'MalformedFrame' }),
  )
})
