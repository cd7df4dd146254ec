import { describe, expect, test } from 'vitest'
import type { CallOptions } from '../../../src/platform/service/api.ts'
import { CallWorld, instance } from './world.ts'

/** Makes sequential calls, and counts how many each address answers. */
async function counts(world: CallWorld, calls: number, options: CallOptions = {}): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  for (let i = 0; i < calls; i++) {
    const at = await world.at(world.calling.call('greeter', 'hello', i, options))
    counts[at] = (counts[at] ?? 0) + 1
  }
  return counts
}

describe('picking an instance', () => {
  test('by load shares the calls of equal instances', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1', 'b:1', 'c:1', 'd:1')
    const all = Object.values(await counts(world, 400))
    expect(all.length).toBe(4)
    expect(Math.min(...all)).toBeGreaterThan(60)
  })

  test('by load gives most calls to those that answer sooner, and does not forget the slow one', async () => {
    const world = new CallWorld()
    const [, slow] = world.serve('greeter', 'a:1', 'b:1')
    slow!.latencyMs = 50
    const first = await counts(world, 1_000)
    expect(first['a:1']).toBeGreaterThan(950)
    slow!.latencyMs = 1
    await world.time.pass(60_000)
    expect((await counts(world, 2_000))['b:1']).toBeGreaterThan(500)
  })

  test('by load gives many calls at once to all', async () => {
    const world = new CallWorld()
    const peers = world.serve('greeter', 'a:1', 'b:1')
    await counts(world, 10)
    for (const peer of peers) peer.seen.length = 0
    await world.until(Promise.all(Array.from({ length: 100 }, () => world.calling.call('greeter', 'hello', 1, {}))))
    for (const { seen } of peers) expect(seen.length).toBeGreaterThan(35)
  })

  test('by load soon avoids one that gives no answers any more, so that not every caller waits for it', async () => {
    const world = new CallWorld()
    const [hung, ...others] = world.serve('greeter', 'a:1', 'b:1', 'c:1')
    for (const peer of others) peer.latencyMs = 10
    await counts(world, 100)
    hung!.answer = () => undefined
    hung!.seen.length = 0
    const answers: Promise<unknown>[] = []
    for (let i = 0; i < 100; i++) {
      answers.push(world.calling.call('greeter', 'hello', i, {}).catch(() => undefined))
      await world.time.pass(5)
    }
    expect(hung!.seen.length).toBeLessThan(6)
    await world.until(Promise.all(answers))
  })

  test('does not wait for one that is being dialled if another one is at hand', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1')
    await counts(world, 1)
    world.peer('b:1').dialMs = 2_000
    world.source.set('greeter', 'a:1', 'b:1')
    const beganMs = world.time.monotonicMs()
    expect(await counts(world, 100)).toEqual({ 'a:1': 100 })
    expect(world.time.monotonicMs() - beganMs).toBeLessThan(200)
    await world.time.pass(2_000)
    expect((await counts(world, 100))['b:1']).toBeGreaterThan(20)
  })

  test('can go round, be random, or be up to the caller', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1', 'b:1')
    expect(await counts(world, 100, { balance: 'roundRobin' })).toEqual({ 'a:1': 50, 'b:1': 50 })
    expect((await counts(world, 200, { balance: 'random' }))['a:1']).toBeGreaterThan(70)
    expect(await counts(world, 10, { balance: (all) => all.at(-1)! })).toEqual({ 'b:1': 10 })
    const wrong = [() => instance('greeter', 'z:1'), 'best'] as unknown as CallOptions['balance'][]
    for (const balance of wrong) {
      const call = world.calling.call('greeter', 'hello', 1, { balance })
      await expect(call).rejects.toMatchObject({ code: 'InvalidArgument' })
    }
    const broken = world.calling.call('greeter', 'hello', 1, {
      balance: () => {
        throw new Error('no idea')
      },
    })
    await expect(broken).rejects.toThrow('no idea')
  })

  test('leaves out what the caller does not want', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1', 'b:1', 'c:1')
    expect(await counts(world, 10, { where: ({ address }) => address === 'b:1' })).toEqual({ 'b:1': 10 })
    const call = world.calling.call('greeter', 'hello', 1, { where: () => false })
    await expect(call).rejects.toMatchObject({ code: 'ServiceNotFound' })
    const where = (): boolean => {
      throw new Error('no idea')
    }
    await expect(world.calling.call('greeter', 'hello', 1, { where })).rejects.toThrow('no idea')
    await expect(world.calling.call('billing', 'pay', 1, { where, address: 'a:1' })).rejects.toThrow('no idea')
  })
})

describe('an instance that fails', () => {
  test('gets no new calls once its process is killed, until it can be dialled again', async () => {
    const world = new CallWorld()
    const [killed] = world.serve('greeter', 'a:1', 'b:1')
    await counts(world, 20)
    killed!.kill()
    expect(await counts(world, 100)).toEqual({ 'b:1': 100 })
    killed!.restart()
    await world.time.pass(5_000)
    await counts(world, 1)
    await world.time.pass(10)
    expect((await counts(world, 100))['a:1']).toBeGreaterThan(20)
  })

  test('gets calls as soon as it is back, however many calls its end has broken', async () => {
    const world = new CallWorld()
    const [killed] = world.serve('greeter', 'a:1', 'b:1')
    await counts(world, 20)
    killed!.latencyMs = 100
    const calls = Array.from({ length: 50 }, () => world.calling.call('greeter', 'hello', 1, {}))
    killed!.kill()
    const broken = (await world.until(Promise.allSettled(calls))).filter(({ status }) => status === 'rejected')
    expect(broken.length).toBeGreaterThan(10)
    killed!.latencyMs = 1
    killed!.restart()
    await counts(world, 20)
    await world.time.pass(200)
    await counts(world, 20)
    expect((await counts(world, 100, { balance: 'roundRobin' }))['a:1']).toBe(50)
  })

  test('is dialled ever more rarely while it is away', async () => {
    const world = new CallWorld()
    const [killed] = world.serve('greeter', 'a:1', 'b:1')
    await counts(world, 20)
    killed!.kill()
    killed!.dials = 0
    for (let i = 0; i < 600; i++) {
      await counts(world, 1)
      await world.time.pass(100)
    }
    expect(killed!.dials).toBeGreaterThan(10)
    expect(killed!.dials).toBeLessThan(25)
  })

  test('is left alone for 5 seconds after five failures in a row, and longer if it goes on to fail', async () => {
    const world = new CallWorld()
    const [hanging, well] = world.serve('greeter', 'a:1', 'b:1')
    await counts(world, 20)
    hanging!.answer = () => undefined
    const options = { timeoutMs: 100, balance: 'roundRobin' } as const
    const call = () => world.until(world.calling.call('greeter', 'hello', 1, options).catch(() => undefined))
    const callsIn = async (ms: number): Promise<number> => {
      hanging!.seen.length = 0
      const untilMs = world.time.monotonicMs() + ms
      while (world.time.monotonicMs() < untilMs) {
        await call()
        await world.time.pass(50)
      }
      return hanging!.seen.length
    }
    expect(await callsIn(4_000)).toBe(5)
    expect(await callsIn(12_000)).toBe(1)
    expect(await callsIn(20_000)).toBe(1)
    expect(world.metrics.sums.get('nitrostate_service_instances_ejected_total')).toBe(3)
    hanging!.answer = well!.answer
    await world.time.pass(40_000)
    expect(await callsIn(1_000)).toBeGreaterThan(5)
  })

  test('is not left alone if it is one of few: at most half are', async () => {
    const world = new CallWorld()
    const peers = world.serve('greeter', 'a:1', 'b:1', 'c:1')
    for (const peer of peers) peer.answer = (call) => call.fail('Overloaded')
    for (let i = 0; i < 60; i++) {
      await world.until(world.calling.call('greeter', 'hello', 1, {}).catch(() => undefined))
    }
    expect(world.metrics.sums.get('nitrostate_service_instances_ejected_total')).toBe(1)
  })

  test('is not one whose handlers refuse calls', async () => {
    const world = new CallWorld()
    const [strict] = world.serve('greeter', 'a:1', 'b:1')
    strict!.answer = (call) => call.fail('ServiceError')
    for (let i = 0; i < 60; i++) {
      await world.until(world.calling.call('greeter', 'hello', 1, { balance: 'roundRobin' }).catch(() => undefined))
    }
    expect(strict!.seen.length).toBe(30)
  })
})
