/** Read leases on a virtual cluster: who answers by itself, what writes pay, and that no leased read is stale. */
import { expect, test, vi } from 'vitest'
import { keyvStore, sessionStore } from '../../src/integrations/index.ts'
import { clientAt, started } from '../channels/world.ts'

const leased = { consistency: 'leased' } as const

async function leasing(options = {}) {
  const world = await started(3, options)
  const leader = world.leader()
  const [holder, other] = world.names.filter((name) => name !== leader)
  const put = (value, name = leader) => world.answer(world.node(name).store.put('k', value))
  await put('old')
  /** Reads every 20 ms, and returns the last value. */
  const read = async (name, forMs = 200) => {
    let entry
    for (let ms = 0; ms < forMs; ms += 20) {
      entry = await world.answer(world.node(name).store.get('k', leased))
      await world.run(20)
    }
    return entry?.text()
  }
  const holders = (name = world.leader()) => world.node(name).status().readLeases.holders
  /** The virtual milliseconds that a call takes. */
  const timed = async (call) => {
    const { clock } = world.node(other).replica.ports
    const startMs = clock.monotonicMs()
    await world.answer(call())
    return clock.monotonicMs() - startMs
  }
  const cut = (name) =>
    world.partition(
      name,
      world.names.filter((one) => one !== name),
    )
  return { world, leader, holder, other, put, read, holders, timed, cut }
}

test('a holder answers without a message, and sees each write that was acknowledged anywhere', async () => {
  const { world, holder, other, put, read, holders, cut } = await leasing()
  await read(holder)
  expect(holders()).toEqual([holder])
  for (let round = 0; round < 20; round++) {
    await put(`v${round}`, round % 2 === 0 ? other : undefined)
    expect((await world.answer(world.node(holder).store.get('k', leased))).text()).toBe(`v${round}`)
  }
  await read(holder)
  cut(holder)
  expect((await world.answer(world.node(holder).store.get('k', leased), 5)).text()).toBe('v19')
})

test('a holder that is cut off delays one write by at most 225 ms, and never answers with the old value after it', async () => {
  const { world, leader, holder, put, read, timed, cut } = await leasing()
  const usualMs = await timed(() => world.node(leader).store.put('k', 'old'))
  await read(holder)
  cut(holder)
  const tookMs = await timed(() => world.node(leader).store.put('k', 'new'))
  expect([tookMs > 150, tookMs <= 225 + usualMs]).toEqual([true, true])
  await expect(world.answer(world.node(holder).store.get('k', { ...leased, timeoutMs: 500 }))).rejects.toThrow()
  expect(await timed(() => put('next'))).toBeLessThan(50)
  expect(world.node(leader).status().readLeases.waitedMs).toBeGreaterThan(140)
})

test('leases end a second after the last leased read, and a member that closes returns its own', async () => {
  const { world, leader, holder, other, read, holders, timed } = await leasing()
  await read(other)
  await world.run(1_300)
  expect(holders()).toEqual([])
  await read(holder)
  await world.answer(world.node(holder).close())
  expect(await timed(() => world.node(leader).store.put('k', 'new'))).toBeLessThan(50)
})

test('a holder that blocks for 50 ms in every 200 loses its lease within five seconds, and gets it back later', async () => {
  const { world, leader, holder, read, holders } = await leasing()
  await read(holder)
  const busy = async (ms) => {
    for (let at = 0; at < ms; at += 5) {
      void world.node(leader).store.put('busy', 'x')
      await world.run(5)
    }
  }
  for (let round = 0; round < 25; round++) {
    void world.node(holder).store.get('k', leased)
    await busy(150)
    world.pause(holder)
    await busy(50)
    world.resume(holder)
  }
  expect(holders()).toEqual([])
  expect(await read(holder, 20_000)).toBe('old')
  expect(holders()).toEqual([holder])
})

test('after a transfer, the new leader waits out the lease of a member that it does not hear', async () => {
  const { world, leader, holder, other, read, cut } = await leasing()
  await read(holder)
  cut(holder)
  await world.answer(world.node(leader).admin.transferLeadership(other))
  await world.answer(world.node(other).store.put('k', 'new'))
  await expect(world.answer(world.node(holder).store.get('k', { ...leased, timeoutMs: 500 }))).rejects.toThrow()
})

test('a client reads under the lease of its node, and other programs and reads without the option take none', async () => {
  const { world, holder, holders } = await leasing()
  await world.answer(world.node(holder).store.get('k'))
  await world.run(100)
  expect(holders()).toEqual([])
  const client = await clientAt(world, holder)
  expect((await world.answer(client.store.range({ prefix: 'k', ...leased }))).entries).toHaveLength(1)
  await world.run(100)
  expect(holders()).toHaveLength(1)
})

test('until the flag is on, and on BFT, a leased read is linearizable', async () => {
  for (const world of [await started(3, { flagsUpTo: 26 }), await started(4, { consensus: 'bft' })]) {
    const client = await clientAt(world, 'n1')
    for (const value of ['a', 'b', 'c']) {
      await world.answer(world.node('n2').store.put('k', value))
      for (const { store } of [client, world.node('n3')])
        expect((await world.answer(store.get('k', leased))).text()).toBe(value)
      await world.run(100)
    }
    expect(world.node('n3').status().readLeases?.holders ?? []).toEqual([])
  }
})

test('only a bounded cache reads under a lease by default, and no write rests on such a read', async () => {
  const { world, holder } = await leasing()
  const { store } = world.node(holder)
  const get = vi.spyOn(store, 'get')
  const levelOf = async (call) => {
    get.mockClear()
    await world.answer(call())
    return get.mock.calls.map(([, options]) => options?.consistency ?? 'linearizable').join()
  }
  const session = { cookie: { originalMaxAge: null } }
  expect([
    await levelOf(() => keyvStore(store, { maxBytes: 1e6 }).get('a')),
    await levelOf(() => keyvStore(store, { maxBytes: 1e6, consistency: 'linearizable' }).get('a')),
    await levelOf(() => keyvStore(store, { maxBytes: Infinity }).get('a')),
    await levelOf(() => keyvStore(store, { maxBytes: Infinity, ...leased }).get('a')),
    await levelOf(() => sessionStore(store).get('a')),
    await levelOf(() => sessionStore(store, leased).get('a')),
    await levelOf(() => sessionStore(store, leased).touch('a', session)),
  ]).toEqual(['leased', 'linearizable', 'linearizable', 'leased', 'linearizable', 'leased', 'linearizable'])
  expect(() => sessionStore(store, { consistency: 'committed' })).toThrow('linearizable or leased')
})
