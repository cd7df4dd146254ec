/** A burst arrives whole, and consensus goes on beside it. */
import { expect, test, vi } from 'vitest'
import { clientAt, listen, numbers, started } from './world.ts'

const bytesPerSecond = 8_000_000

async function burst(world, from, hosts) {
  const all = []
  for (const host of hosts) {
    const seen = []
    const onGap = () => void seen.push('gap')
    await world.answer(
      host.channels.subscribe('c', ({ value }) => void seen.push(value[0] * 256 + value[1]), { onGap }),
    )
    all.push(seen)
  }
  const message = new Uint8Array(10_000)
  for (let at = 0; at < 1_000; at++) {
    message.set([at >> 8, at & 255])
    void from.channels.publish('c', message)
  }
  return all
}

function throttle(world) {
  for (const from of world.names)
    for (const to of world.names) if (from !== to) world.network.throttle(from, to, bytesPerSecond)
}

test.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s, a write overtakes the burst on a slow link', async (consensus, size) => {
  const world = await started(size, { consensus })
  throttle(world)
  const leader = world.node(world.leader() ?? 'n1')
  const { term } = leader.position()
  const all = await burst(world, leader, [...world.names.map((name) => world.node(name)), await clientAt(world, 'n2')])
  await world.run(50)
  // The burst takes 1,250 ms on this link.
  await world.answer(leader.store.put('k', 'v'), 400)
  await world.run(3_000)
  for (const seen of all) expect(seen).toEqual(numbers(1_000).map(Number))
  if (consensus === 'raft')
    expect(world.names.map((name) => world.node(name).position().term)).toEqual([term, term, term])
})

test('it arrives whole and causes no election while a large state is transferred', async () => {
  const world = await started(3, { sizes: { logRetainEntries: 2, logRetainBytes: 1 << 10, flushIntervalMs: 40 } })
  const leader = world.node(world.leader())
  const behind = world.names.find((name) => name !== world.leader())
  world.kill(behind)
  for (const key of numbers(24)) await world.answer(leader.store.put(key, new Uint8Array(500_000).fill(Number(key))))
  await world.run(2_000)
  throttle(world)
  const { term } = leader.position()
  world.start(behind)
  const isReceiving = () => world.node(behind)?.replica.group?.snapshots.isReceiving === true
  expect(await world.until(isReceiving, 5_000)).toBe(true)
  await world.run(600)
  const nodes = world.names.map((name) => world.node(name))
  const all = await burst(world, leader, [...nodes, await clientAt(world, behind)])
  expect(isReceiving()).toBe(true)
  expect(await world.until(() => world.converged() && all.every((seen) => seen.length >= 1_000), 20_000)).toBe(true)
  for (const seen of all) expect(seen).toEqual(numbers(1_000).map(Number))
  expect(nodes.map((node) => node.position().term)).toEqual([term, term, term])
})

test('while a link is nearly full, messages wait and leave the rest of its buffer to writes', async () => {
  const world = await started(2)
  const { channels, replica, store } = world.node('n1')
  const seen = await listen(world, world.node('n2'))
  // A dozen clients with large writes fill a follower's link this far.
  const buffered = vi.spyOn(replica.links, 'bufferedBytes').mockReturnValue(24 << 20)
  await world.answer(channels.publish('c', 'held'))
  await world.answer(store.put('k', 'v'))
  await world.run(3_000)
  expect(seen).toEqual([])
  buffered.mockRestore()
  await world.run(1_000)
  expect(seen).toEqual(['held'])
})

test('a client that is far behind with reading publishes once it has read 4 MiB more', async () => {
  const world = await started(1)
  const client = await clientAt(world, 'n1', 'c')
  world.network.throttle('n1', 'c', bytesPerSecond)
  await world.answer(client.channels.subscribe('c', () => {}))
  for (let at = 0; at < 75; at++) void world.node('n1').channels.publish('c', new Uint8Array(200_000))
  await world.run(10)
  const published = vi.fn()
  void client.channels.publish('other', 'text').then(published)
  await world.run(450)
  expect(published).not.toHaveBeenCalled()
  await world.run(450)
  expect(published).toHaveBeenCalled()
})
