/** What an idle member leaves undone, and that each kind of work still reaches it at once. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { memberFrames } from '../../base/index.ts'
import { independentParts } from '../../src/replica/group/parts.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

const testFrame = 63

/** Each member gets a part that has work from `dueMs` on. Returns those of the leader and of a follower. */
async function idleCluster(options = {}) {
  const parts = new Map()
  independentParts.push((context) => {
    const part = {
      ...context,
      ticks: 0,
      dueMs: Infinity,
      frames: { [testFrame]() {} },
      nextTickMs: () => part.dueMs,
      tick: () => void part.ticks++,
    }
    parts.set(context.settings.name, part)
    return part
  })
  onTestFinished(() => void independentParts.pop())
  const world = cluster(options.consensus === 'bft' ? 4 : 3, { seed: 1, ...options })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  await world.run(4_000)
  const leader = parts.get(world.leader())
  const follower = [...parts.values()].find((one) => one !== leader)
  leader.ticks = follower.ticks = 0
  return { world, leader, follower, store: world.node(world.leader()).store }
}

test.each(['raft', 'bft'])('on %s, an idle member leaves its parts and its core alone', async (consensus) => {
  const { world, leader, follower } = await idleCluster({ consensus })
  const ticks = [leader, follower].flatMap(({ health, memberStatus: { parts } }) =>
    [health, parts.space, parts.divergence, parts.draws, parts.modules].map((one) => vi.spyOn(one, 'tick')),
  )
  await world.run(10_000)
  for (const { mock } of ticks) expect(mock.calls.length).toBeLessThanOrEqual(10)
  expect([leader.ticks, follower.ticks]).toEqual([2, 2])
  expect(world.violations.found).toEqual([])
})

test('an idle leader sends a heartbeat at each tick, and its health once a second', async () => {
  const { world, leader, follower } = await idleCluster()
  const { calls } = vi.spyOn(follower.memberStatus, 'message').mock
  await world.run(10_000)
  const kinds = calls.filter(([from]) => from === leader.settings.name).map(([, kind]) => kind)
  expect(kinds.filter((kind) => kind !== memberFrames.raft)).toEqual(Array(10).fill(memberFrames.health))
  expect(kinds.length).toBeCloseTo(210, -1)
})

test('a part is ticked at the time that it has named, and not before', async () => {
  const { world, follower } = await idleCluster()
  follower.dueMs = follower.ports.clock.monotonicMs() + 1_000
  follower.wakeParts()
  await world.run(900)
  expect(follower.ticks).toBe(2)
  await world.run(200)
  expect(follower.ticks).toBeGreaterThan(2)
})

test.each([
  ['an entry', ({ store }) => void store.put('k', 'v')],
  ['a frame', ({ leader, follower }) => leader.peers.send(follower.data.raftId, 'control', testFrame, Uint8Array.of())],
  [
    'a lost link',
    ({ world, leader, follower }) =>
      world.kill(world.names.find((name) => name !== leader.settings.name && name !== follower.settings.name)),
  ],
  ['a change of readiness', ({ follower }) => follower.changed()],
  [
    'a read without an answer',
    ({ follower }) => {
      vi.spyOn(follower.ordering, 'readIndex').mockReturnValueOnce()
      follower.barrier({ deadlineMs: Infinity, run() {}, failed() {} })
    },
  ],
  ['a write that hangs', ({ follower }) => vi.spyOn(follower.ordering, 'pendingWrite', 'get').mockReturnValue({})],
  [
    'a late tick',
    async ({ world, follower }) => {
      world.pause(follower.settings.name)
      await world.run(200)
      world.resume(follower.settings.name)
    },
  ],
])('%s wakes an idle member', async (_, happen) => {
  const idle = await idleCluster()
  await happen(idle)
  await idle.world.run(150)
  expect(idle.follower.ticks).toBeGreaterThanOrEqual(2)
})

test('a member frees compacted history at every tick, and is idle again afterwards', async () => {
  const { world, follower, store } = await idleCluster({ sizes: { capacity: 2 } })
  const puts = await world.answer(Promise.all(Array.from({ length: 60 }, () => store.put('k', 'v'))))
  await world.run(500)
  await world.answer(store.compact(puts.at(-1).revision))
  await world.run(500)
  expect(follower.applier.machine.isFreeingMemory).toBe(true)
  await world.run(6_000)
  expect(follower.applier.machine.isFreeingMemory).toBe(false)
  follower.ticks = 0
  await world.run(2_000)
  expect(follower.ticks).toBeLessThanOrEqual(1)
})

test('a missed wake-up is reported by the simulator, and only delays the work', async () => {
  const { world, follower } = await idleCluster()
  follower.dueMs = 0
  await world.run(5_100)
  expect(JSON.stringify(world.violations.found)).toContain('has work, but nothing has woken it')
  expect(follower.ticks).toBeGreaterThan(0)
})
