import { describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import type { ErrorCode, Executed } from '../../../base/index.ts'
import type { CallOptions } from '../../../src/platform/service/api.ts'
import { CallWorld } from './world.ts'
import type { Peer } from './world.ts'

/** One instance that fails with `code`, and a healthy one. The first call goes to the failing one. */
function twoInstances(code: ErrorCode, executed?: Executed): { world: CallWorld; bad: Peer; well: Peer } {
  const world = new CallWorld()
  const [bad, well] = world.serve('greeter', 'a:1', 'b:1')
  bad!.answer = (call) => call.fail(code, executed === undefined ? {} : { executed })
  return { world, bad: bad!, well: well! }
}

const call = (world: CallWorld, options: CallOptions = {}): Promise<unknown> =>
  world.until(world.calling.call('greeter', 'hello', 1, { balance: 'roundRobin', ...options }))

describe('a call that surely did not run', () => {
  test.each(['Overloaded', 'Unavailable', 'EndpointNotFound', 'ServiceNotFound', 'Closed'] as const)(
    'is made again elsewhere after %s',
    async (code) => {
      const { world, bad } = twoInstances(code)
      expect(await call(world)).toEqual({ at: 'b:1' })
      expect(bad.seen.length).toBe(1)
    },
  )

  test.each(['InvalidArgument', 'PermissionDenied', 'RequestTooLarge'] as const)(
    'is not made again after %s, which all instances would answer',
    async (code) => {
      const { world, well } = twoInstances(code)
      await expect(call(world)).rejects.toMatchObject({ code })
      expect(well.seen.length).toBe(0)
    },
  )

  test('is made at most three times', async () => {
    const world = new CallWorld()
    const peers = world.serve('greeter', 'a:1', 'b:1', 'c:1', 'd:1')
    for (const peer of peers) peer.answer = (one) => one.fail('Overloaded')
    await expect(call(world)).rejects.toMatchObject({ code: 'Overloaded', executed: 'no' })
    expect(peers.reduce((sum, { seen }) => sum + seen.length, 0)).toBe(3)
  })

  test('is made again by the only instance, but not at once', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    const { answer } = peer!
    peer!.answer = (one) => (peer!.seen.length === 1 ? one.fail('Overloaded') : answer(one))
    expect(await call(world)).toEqual({ at: 'a:1' })
    expect(world.time.monotonicMs()).toBeGreaterThan(50)
  })

  test('goes on to others when an instance can not be reached, however many calls wait for it', async () => {
    const world = new CallWorld()
    const [dead] = world.serve('greeter', 'a:1', 'b:1')
    dead!.isUp = false
    const calls = Array.from({ length: 200 }, () => world.calling.call('greeter', 'hello', 1, {}))
    const answers = await world.until(Promise.all(calls))
    expect(new Set(answers.map((answer) => JSON.stringify(answer)))).toEqual(new Set(['{"at":"b:1"}']))
  })

  test('tells why no instance can be dialled, whatever the dial throws', async () => {
    const world = new CallWorld({
      dial: () => {
        throw new NitroError('InsecureAddress', 'no plain text beyond this machine')
      },
    })
    world.serve('greeter', 'a:1', 'b:1')
    for (let i = 0; i < 2; i++) await expect(call(world)).rejects.toMatchObject({ code: 'InsecureAddress' })
  })

  test('fails soon if no instance can be reached', async () => {
    const world = new CallWorld()
    for (const peer of world.serve('greeter', 'a:1', 'b:1', 'c:1')) peer.isUp = false
    await expect(call(world)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
    const nowMs = world.time.monotonicMs()
    await expect(call(world)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
    expect(world.time.monotonicMs() - nowMs).toBeLessThan(20)
  })

  test('waits a moment for other instances if the list has just changed', async () => {
    const world = new CallWorld()
    for (const peer of world.serve('greeter', 'a:1')) peer.isUp = false
    const answer = call(world)
    await world.time.pass(1_000)
    world.serve('greeter', 'b:1')
    expect(await answer).toEqual({ at: 'b:1' })
  })
})

describe('a call that may have run', () => {
  test('is never made again unasked', async () => {
    const { world, well } = twoInstances('ConnectionClosed')
    await expect(call(world)).rejects.toMatchObject({ code: 'ConnectionClosed', executed: 'maybe' })
    expect(well.seen.length).toBe(0)
  })

  test.each([{ idempotent: true }, { idempotencyKey: 'order-7' }])('is made again with %o', async (options) => {
    const { world, bad, well } = twoInstances('ConnectionClosed')
    expect(await call(world, options)).toEqual({ at: 'b:1' })
    expect(bad.seen[0]!.head.idempotencyKey).toBe(well.seen[0]!.head.idempotencyKey)
  })

  test('is not made again when a handler has failed', async () => {
    const { world } = twoInstances('HandlerFailed')
    await expect(call(world, { idempotent: true })).rejects.toMatchObject({ code: 'HandlerFailed' })
  })

  test('stays one that may have run, whatever the last attempt says', async () => {
    const { world, well } = twoInstances('ConnectionClosed')
    well.answer = (one) => one.fail('PermissionDenied')
    await expect(call(world, { idempotent: true })).rejects.toMatchObject({
      code: 'PermissionDenied',
      executed: 'maybe',
    })
  })
})

test('repetitions are no more than a fifth of all calls, and a few', async () => {
  const world = new CallWorld()
  const peers = world.serve('greeter', 'a:1', 'b:1', 'c:1')
  for (const peer of peers) peer.answer = (one) => one.fail('Overloaded')
  const calls = 2_000
  for (let i = 0; i < calls; i++)
    await world.until(world.calling.call('greeter', 'hello', 1, {}).catch(() => undefined))
  const made = peers.reduce((sum, { seen }) => sum + seen.length, 0)
  expect(made).toBeGreaterThan(calls * 1.19)
  expect(made).toBeLessThan(calls * 1.21 + 10 + world.time.monotonicMs() / 1_000)
})

describe('rolling restarts', () => {
  test('fail no call, also if every instance is replaced and the registry is late', async () => {
    const world = new CallWorld()
    let [old, older] = world.serve('greeter', 'a:0', 'b:0') as [Peer, Peer]
    let running = true
    let answered = 0
    const caller = async (): Promise<void> => {
      while (running) {
        await world.calling.call('greeter', 'hello', 1, {})
        answered++
      }
    }
    const callers = Array.from({ length: 20 }, caller)
    const restart = async (): Promise<void> => {
      for (let round = 1; round <= 12; round++) {
        // The next one is there, but callers learn it only after the last of the others has begun to leave.
        const next = world.peer(`${'ab'[round % 2]}:${round}`)
        older.drain()
        await world.sleep(1)
        old.drain()
        await world.sleep(120)
        world.source.set('greeter', next.address)
        await world.sleep(30)
        older.kill()
        const second = world.peer(`c:${round}`)
        world.source.set('greeter', next.address, second.address)
        ;[old, older] = [next, second]
        await world.sleep(50)
      }
      running = false
    }
    await world.until(Promise.all([restart(), ...callers]))
    expect(answered).toBeGreaterThan(5_000)
  })

  test('of the only instance, at its old address, fail no call if they are short', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    await call(world)
    peer!.drain()
    peer!.kill()
    world.time.after(800, () => peer!.restart())
    expect(await call(world)).toEqual({ at: 'a:1' })
    peer!.drain()
    peer!.kill()
    await expect(call(world)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
  })
})
