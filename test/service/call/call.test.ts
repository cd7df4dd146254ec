import { describe, expect, test, vi } from 'vitest'
import { isNitroError } from '../../../base/index.ts'
import { withParentCall } from '../../../src/messages/parent-call.ts'
import type { PassingCall } from '../../../src/messages/context.ts'
import { CallWorld } from './world.ts'

describe('a call', () => {
  test('finds an instance, and returns its answer', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = (call) => call.reply({ head: call.head, input: call.input })
    const answer = (await world.until(world.calling.call('Greeter', 'Greeter.Hello', { name: 'Ada' }, {}))) as object
    expect(answer).toMatchObject({
      head: { service: 'greeter', endpoint: 'hello', codec: 'json', timeoutMs: 9999 },
      input: { name: 'Ada' },
    })
  })

  test('shares one line with all others to the same address, also those that begin while it is dialled', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    world.source.set('billing', 'a:1')
    const calls = ['greeter', 'greeter', 'billing'].map((name) => world.calling.call(name, 'hello', 1, {}))
    await world.until(Promise.all(calls))
    await world.until(world.calling.call('greeter', 'hello', 1, {}))
    expect(peer!.dials).toBe(1)
  })

  test('rejects with a name that is none', async () => {
    const { calling } = new CallWorld()
    await expect(calling.call('no service', 'hello', 1, {})).rejects.toMatchObject({ code: 'InvalidArgument' })
    await expect(calling.call('greeter', 'a.b.c', 1, {})).rejects.toMatchObject({ code: 'InvalidArgument' })
  })

  test('names the service that was likely meant when there is none of that name', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1')
    const error = await world.until(world.calling.call('greter', 'hello', 1, {}).catch((error: unknown) => error))
    expect(error).toMatchObject({ code: 'ServiceNotFound', executed: 'no', details: { nearest: 'greeter' } })
    expect(String(error)).toContain('no instance of greter is known; did you mean greeter?')
  })

  test('waits for a first instance if it is told to', async () => {
    const world = new CallWorld()
    const call = world.calling.call('greeter', 'hello', 1, { wait: true })
    await world.time.pass(5_000)
    world.serve('greeter', 'a:1')
    expect(await world.at(call)).toBe('a:1')
    const late = world.calling.call('billing', 'pay', 1, { wait: true, timeoutMs: 3_000 })
    await expect(world.until(late)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
  })

  test('goes to an address without any registry', async () => {
    const world = new CallWorld({ source: () => Promise.reject(new Error('there is no registry')) })
    expect(await world.at(world.calling.call('greeter', 'hello', 1, { address: 'b:2' }))).toBe('b:2')
    world.peer('c:3').isUp = false
    const call = world.calling.call('greeter', 'hello', 1, { address: 'c:3' })
    await expect(world.until(call)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
  })

  test('tells what the registry refuses', async () => {
    const world = new CallWorld({ source: () => Promise.reject(new Error('no way')) })
    await expect(world.until(world.calling.call('greeter', 'hello', 1, {}))).rejects.toMatchObject({ code: 'Internal' })
  })

  test('carries headers, a media type and the key that makes it run once', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    const options = {
      headers: { 'X-Shop': 'north' },
      contentType: 'application/json; charset=utf-8',
      idempotencyKey: '7',
    }
    await world.until(world.calling.call('greeter', 'hello', 1, options))
    const { head } = peer!.seen[0]!
    expect([...head.headers]).toEqual([['x-shop', 'north']])
    expect(head.idempotencyKey).toBe('7')
    const strange = world.calling.call('greeter', 'hello', 1, { contentType: 'image/png' })
    await expect(strange).rejects.toMatchObject({ code: 'InvalidArgument' })
  })

  test('is refused before it is sent if its input is too large', async () => {
    const limits = { callsMax: 1, messageBytesMax: 10, creditBytes: 1 }
    const { calling } = new CallWorld({ limits })
    const call = calling.call('greeter', 'hello', 'x'.repeat(20), {})
    await expect(call).rejects.toMatchObject({ code: 'RequestTooLarge', executed: 'no' })
  })

  test('says that it has run if its answer cannot be read', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = ({ taker }) => taker.reply(Uint8Array.of(1), new Map())
    await expect(world.until(world.calling.call('greeter', 'hello', 1, {}))).rejects.toMatchObject({ executed: 'yes' })
  })

  test('fails clearly if the endpoint has many answers', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = (call) => call.message(1)
    await expect(world.until(world.calling.call('greeter', 'count', 1, {}))).rejects.toMatchObject({
      code: 'InvalidArgument',
      executed: 'maybe',
    })
    expect(peer!.seen[0]!.cancelled).toBe(true)
  })
})

describe('the deadline of a call', () => {
  const silent = (world: CallWorld): void => {
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = () => undefined
  }

  test('ends it, and tells the other side', async () => {
    const world = new CallWorld()
    silent(world)
    const call = world.calling.call('greeter', 'hello', 1, { timeoutMs: 300 })
    await expect(world.until(call)).rejects.toMatchObject({ code: 'Timeout', executed: 'maybe' })
    expect(world.time.monotonicMs()).toBe(300)
    expect(world.peer('a:1').seen[0]!.cancelled).toBe(true)
  })

  test('is that of the app if nobody gives another one', async () => {
    const world = new CallWorld({ timeoutMs: 2_000 })
    silent(world)
    await expect(world.until(world.calling.call('greeter', 'hello', 1, {}))).rejects.toMatchObject({ code: 'Timeout' })
    expect(world.time.monotonicMs()).toBe(2_000)
  })

  test('may be later than that of the app, also while the registry is silent', async () => {
    const { source } = new CallWorld()
    source.set('greeter', 'a:1')
    const world = new CallWorld({ source: () => world.sleep(40_000).then(() => source) })
    expect(await world.at(world.calling.call('greeter', 'hello', 1, { timeoutMs: 60_000 }))).toBe('a:1')
    const late = new CallWorld({ source: () => new Promise(() => undefined) })
    const call = late.calling.call('greeter', 'hello', 1, {})
    await expect(late.until(call)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
    expect(late.time.monotonicMs()).toBe(10_000)
  })

  test('is never later than that of the call around, whose abort and trace it takes over', async () => {
    const world = new CallWorld()
    silent(world)
    const around = new AbortController()
    const ambient = { signal: around.signal, deadlineMs: 500, traceparent: '00-aa-bb-01' }
    const call = withParentCall(ambient, () => world.calling.call('greeter', 'hello', 1, { timeoutMs: 900 }))
    await expect(world.until(call)).rejects.toMatchObject({ code: 'Timeout' })
    expect(world.time.monotonicMs()).toBe(500)
    expect(world.peer('a:1').seen[0]!.head.headers.get('traceparent')).toBe('00-aa-bb-01')

    const free = withParentCall(ambient, () =>
      world.calling.call('greeter', 'hello', 1, { timeoutMs: 900, detached: true }),
    )
    await expect(world.until(free)).rejects.toMatchObject({ code: 'Timeout' })
    expect(world.time.monotonicMs()).toBe(1_400)
    expect(world.peer('a:1').seen[1]!.head.headers.size).toBe(0)

    const later = { ...ambient, deadlineMs: Infinity }
    const aborted = withParentCall(later, () => world.calling.call('greeter', 'hello', 1, {}))
    world.time.after(100, () => around.abort(new Error('the caller has left')))
    await expect(world.until(aborted)).rejects.toThrow('the caller has left')
    await expect(withParentCall(later, () => world.calling.call('greeter', 'hello', 1, {}))).rejects.toThrow('has left')
  })

  test('must be a time', async () => {
    const { calling } = new CallWorld()
    for (const timeoutMs of [0, -1, Number.NaN, 2 ** 40]) {
      await expect(calling.call('greeter', 'hello', 1, { timeoutMs })).rejects.toMatchObject({
        code: 'InvalidArgument',
      })
    }
  })

  test('costs one timer for many calls', async () => {
    const world = new CallWorld()
    world.serve('greeter', 'a:1')
    await world.until(world.calling.call('greeter', 'hello', 0, {}))
    const timers = vi.spyOn(world.time, 'after')
    const calls = Array.from({ length: 1_000 }, () => world.calling.call('greeter', 'hello', 1, {}))
    // One for each answer of the other side, and one for all deadlines.
    expect(timers).toHaveBeenCalledTimes(1_001)
    await world.until(Promise.all(calls))
  })
})

describe('a signal', () => {
  test('ends every call that it was given to, and the calls reject with its reason', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = () => undefined
    const controller = new AbortController()
    const { signal } = controller
    const calls = [1, 2].map((input) => world.calling.call('greeter', 'hello', input, { signal }))
    world.time.after(50, () => controller.abort('enough'))
    expect(await world.until(Promise.allSettled(calls))).toEqual(
      [1, 2].map(() => ({ status: 'rejected', reason: 'enough' })),
    )
    expect(peer!.seen.map(({ cancelled }) => cancelled)).toEqual([true, true])
    await expect(world.calling.call('greeter', 'hello', 3, { signal })).rejects.toBe('enough')
    expect(peer!.seen.length).toBe(2)
  })
})

describe('plugins', () => {
  test('go around each call, see its input, and can add headers', async () => {
    const told: string[] = []
    const plugin = (name: string) => async (call: PassingCall, next: () => Promise<unknown>) => {
      told.push(`${name} before ${call.endpoint}`)
      call.headers.set(name, '1')
      const answer = await next()
      told.push(`${name} after`)
      return { answer }
    }
    const world = new CallWorld({ interceptors: [plugin('outer'), plugin('inner')] })
    const [peer] = world.serve('greeter', 'a:1')
    const answer = await world.until(world.calling.call('greeter', 'hello', 1, { headers: { own: '1' } }))
    expect(answer).toEqual({ answer: { answer: { at: 'a:1' } } })
    expect(told).toEqual(['outer before hello', 'inner before hello', 'inner after', 'outer after'])
    expect([...peer!.seen[0]!.head.headers.keys()]).toEqual(['own', 'outer', 'inner'])
  })
})

describe('another certificate', () => {
  test('is shown on a new line by the next call, while the old line ends its calls', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.latencyMs = 50
    const early = world.calling.call('greeter', 'hello', 1, {})
    await world.time.pass(20)
    world.calling.renewed()
    const later = world.calling.call('greeter', 'hello', 2, {})
    await world.time.pass(10)
    expect(peer!.lines.map(({ isClosed }) => isClosed)).toEqual([false, false])
    expect(await world.until(Promise.all([early, later]))).toEqual([{ at: 'a:1' }, { at: 'a:1' }])
    await world.time.pass(10)
    expect(peer!.lines.map(({ isClosed }) => isClosed)).toEqual([true, false])
  })

  test('that comes during a dial is shown by the call after those that wait for it', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.dialMs = 50
    const early = world.calling.call('greeter', 'hello', 1, {})
    await world.time.pass(20)
    world.calling.renewed()
    await world.until(early)
    await world.until(world.calling.call('greeter', 'hello', 2, {}))
    expect(peer!.lines.map(({ isClosed }) => isClosed)).toEqual([true, false])
  })
})

describe('closing', () => {
  test('fails calls under way, and refuses new ones', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = () => undefined
    const call = world.calling.call('greeter', 'hello', 1, {})
    const early = world.calling.call('billing', 'pay', 1, { wait: true })
    await world.time.pass(100)
    await world.calling.close()
    const results = await Promise.allSettled([call, early, world.calling.call('greeter', 'hello', 1, {})])
    expect(results.every((one) => one.status === 'rejected' && isNitroError(one.reason, 'Closed'))).toBe(true)
    expect(peer!.lines[0]!.isClosed).toBe(true)
  })
})
