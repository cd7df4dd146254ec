/** What a lone linearizable read costs on whole members. */
import { expect, test, vi } from 'vitest'
import { Outbox } from '../../src/replica/raft/outbox.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

test('on three members, a lone read takes two messages, on a follower and on the leader', async ({
  onTestFinished,
}) => {
  const world = cluster(3, { seed: 1 })
  world.startAll()
  expect(await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)).toBe(true)
  await world.answer(world.node(world.leader()).store.put('k', 'v'))
  await world.run(1_000)
  const sent = vi.spyOn(Outbox.prototype, 'add')
  onTestFinished(() => sent.mockRestore())
  for (const name of world.names) {
    const counts = []
    for (let i = 0; i < 5; i++) {
      sent.mockClear()
      await world.answer(world.node(name).store.get('k'))
      counts.push(sent.mock.calls.length)
      await world.run(7)
    }
    // Regular heartbeats fall into some of the reads.
    expect(Math.min(...counts)).toBe(2)
  }
  expect(world.violations.found).toEqual([])
})
