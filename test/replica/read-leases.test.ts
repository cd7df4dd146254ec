/** Read leases on a virtual cluster: who answers by itself, and what writes pay. */
import { expect, test, vi } from 'vitest'
import { readLeaseNotes } from '../../src/cli/read-lease-status.ts'
import { keyvStore, sessionStore } from '../../src/integrations/index.ts'
import { clientAt, started } from '../channels/world.ts'
import { leased, leasing } from './leasing.ts'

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

test('leases end a second after the last leased read, and a member that closes returns its own', async () => {
  const { world, holder, other, put, read, holders, timed } = await leasing()
  await read(other)
  await world.run(1_300)
  expect(holders()).toEqual([])
  await read(holder)
  await world.answer(world.node(holder).close())
  expect(await timed(() => put('new'))).toBeLessThan(50)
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

test('the command "status" names the holders and the wait, and says nothing without holders', async () => {
  const { world, leader, holder, put, read } = await leasing()
  const notes = () => readLeaseNotes(world.names.map((name) => world.node(name).status())).join()
  expect(notes()).toBe('')
  await read(holder)
  expect(readLeaseNotes([world.node(holder).status()]).join()).toContain(`held by at least ${holder}.`)
  world.network.delay(holder, leader, 15)
  await put('new')
  expect(notes()).toMatch(new RegExp(`^Read leases are held by ${holder}. Since ${leader} started, .* 0.0\\d+s for`))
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
  for (const world of [(await leasing({ flagsUpTo: 26 })).world, await started(4, { consensus: 'bft' })]) {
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
