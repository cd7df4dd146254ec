import { describe, expect, test } from 'vitest'
import { parentCall, withParentCall } from '../../../src/messages/parent-call.ts'
import type { PassingCall } from '../../../src/messages/context.ts'
import { CallWorld } from './world.ts'
import type { Peer, SeenCall } from './world.ts'

function greeter(): { world: CallWorld; peer: Peer; open: () => SeenCall } {
  const world = new CallWorld()
  const [peer] = world.serve('greeter', 'a:1')
  peer!.answer = () => undefined
  return { world, peer: peer!, open: () => peer!.seen.at(-1)! }
}

async function all(answers: AsyncIterable<unknown>): Promise<unknown[]> {
  const list: unknown[] = []
  for await (const answer of answers) list.push(answer)
  return list
}

/** An input stream that the test feeds, and that records whether its reader has stopped. */
class ManualInputs implements AsyncIterableIterator<unknown> {
  asked = 0
  left = false
  private give: (item: IteratorResult<unknown>) => void = () => undefined

  next(): Promise<IteratorResult<unknown>> {
    this.asked++
    return new Promise((resolve) => (this.give = resolve))
  }

  push(value: unknown): void {
    this.give({ done: false, value })
  }

  return(): Promise<IteratorResult<unknown>> {
    this.left = true
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}

async function* several(...values: unknown[]): AsyncGenerator {
  yield* values
}

describe('many answers', () => {
  test('are iterated as they come', async () => {
    const { world, peer } = greeter()
    peer.answer = (call) => {
      for (let i = 0; i < 3; i++) call.message(i)
      call.end()
    }
    expect(await world.until(all(world.calling.callMany('greeter', 'count', 3, {})))).toEqual([0, 1, 2])
  })

  test('make their sender wait for a slow reader', async () => {
    const { world, open } = greeter()
    const answers = world.calling.callMany('greeter', 'count', 3, {})[Symbol.asyncIterator]()
    const first = answers.next()
    await world.time.pass(10)
    for (const value of ['one', 'two', 'three']) open().message(value)
    expect(await first).toEqual({ done: false, value: 'one' })
    expect(open().consumedBytes).toBe('"one"'.length)
    await answers.next()
    expect(open().consumedBytes).toBe('"one""two"'.length)
  })

  test('may come for ever, unless the caller gives a time', async () => {
    const { world, open } = greeter()
    const answers = world.calling.callMany('greeter', 'count', 3, {})[Symbol.asyncIterator]()
    const first = answers.next()
    await world.time.pass(3_600_000)
    expect(open().head.timeoutMs).toBeUndefined()
    open().message('late')
    expect(await first).toEqual({ done: false, value: 'late' })
    const short = all(world.calling.callMany('greeter', 'count', 3, { timeoutMs: 1_000 }))
    await expect(world.until(short)).rejects.toMatchObject({ code: 'Timeout' })
  })

  test('begin within a bounded time: a registry that is silent does not hold them for ever', async () => {
    const world = new CallWorld({ source: () => new Promise(() => undefined) })
    const answers = all(world.calling.callMany('greeter', 'count', 3, {}))
    await expect(world.until(answers)).rejects.toMatchObject({ code: 'Unavailable', executed: 'no' })
  })

  test('end at the other side, too, when the reader leaves', async () => {
    const { world, peer, open } = greeter()
    peer.answer = (call) => call.message(1)
    const read = async (): Promise<void> => {
      for await (const answer of world.calling.callMany('greeter', 'count', 3, {})) if (answer === 1) break
    }
    await world.until(read())
    expect(open().cancelled).toBe(true)
    const unread = world.calling.callMany('greeter', 'count', 3, {}) as AsyncIterableIterator<unknown>
    await unread.return!()
    expect(await unread.next()).toEqual({ done: true, value: undefined })
    expect(peer.seen.length).toBe(1)
  })

  test('give what came before an error, and then throw it', async () => {
    const { world, peer } = greeter()
    peer.answer = (call) => {
      call.message(1)
      call.fail('ServiceError')
    }
    const seen: unknown[] = []
    const read = async (): Promise<void> => {
      for await (const answer of world.calling.callMany('greeter', 'count', 3, {})) seen.push(answer)
    }
    await expect(world.until(read())).rejects.toMatchObject({ code: 'ServiceError' })
    expect(seen).toEqual([1])
  })

  test('are not asked for again once one has come', async () => {
    const world = new CallWorld()
    const [bad, well] = world.serve('greeter', 'a:1', 'b:1')
    for (const peer of [bad!, well!]) {
      peer.answer = (call) => {
        call.message(1)
        call.fail('Overloaded')
      }
    }
    const answers = all(world.calling.callMany('greeter', 'count', 3, { idempotent: true }))
    await expect(world.until(answers)).rejects.toMatchObject({ code: 'Overloaded' })
    expect(bad!.seen.length + well!.seen.length).toBe(1)
  })

  test('of an endpoint with one answer are that one', async () => {
    const { world, peer } = greeter()
    peer.answer = (call) => call.reply('one')
    expect(await world.until(all(world.calling.callMany('greeter', 'hello', 1, {})))).toEqual(['one'])
  })

  test('belong to the call in whose handler they were asked for', async () => {
    const { world, open } = greeter()
    const around = new AbortController()
    const ambient = { signal: around.signal, deadlineMs: Infinity, traceparent: '00-aa-bb-01' }
    const answers = all(withParentCall(ambient, () => world.calling.callMany('greeter', 'count', 3, {})))
    await world.time.pass(10)
    expect(open().head.headers.get('traceparent')).toBe('00-aa-bb-01')
    around.abort(new Error('left'))
    await expect(answers).rejects.toThrow('left')
    expect(open().cancelled).toBe(true)
  })

  test('pass through plugins', async () => {
    const seen: string[] = []
    const plugin = async (call: PassingCall, next: () => Promise<unknown>) => {
      seen.push(call.endpoint)
      const answers = (await next()) as AsyncIterable<number>
      return (async function* () {
        for await (const answer of answers) yield answer * 2
      })()
    }
    const world = new CallWorld({ interceptors: [plugin] })
    const [peer] = world.serve('greeter', 'a:1')
    peer!.answer = (call) => {
      call.message(1)
      call.message(2)
      call.end()
    }
    expect(await world.until(all(world.calling.callMany('greeter', 'count', 2, {})))).toEqual([2, 4])
    expect(seen).toEqual(['count'])
  })
})

describe('many inputs', () => {
  test('are sent as fast as the other side takes them', async () => {
    const { world, open } = greeter()
    const inputs = new ManualInputs()
    const call = world.calling.call('greeter', 'sum', inputs, {})
    await world.time.pass(10)
    let goOn: () => void = () => undefined
    open().slow = new Promise((resolve) => (goOn = resolve))
    inputs.push(1)
    await world.time.pass(10)
    expect([open().inputs, inputs.asked]).toEqual([[1], 1])
    open().slow = undefined
    goOn()
    await world.time.pass(10)
    expect(inputs.asked).toBe(2)
    open().reply('enough')
    expect(await call).toBe('enough')
    expect(inputs.left).toBe(true)
  })

  test('run in the context of the call that they belong to, whoever had its line made', async () => {
    const { world, open } = greeter()
    const during = <T>(traceparent: string, run: () => T): T =>
      withParentCall({ signal: new AbortController().signal, deadlineMs: Infinity, traceparent }, run)
    const contexts: unknown[] = []
    const inputs = async function* (): AsyncGenerator {
      for (let i = 0; i < 2; i++) {
        contexts.push(parentCall()?.traceparent)
        yield i
      }
    }
    const calls = [
      during('first', () => world.calling.call('greeter', 'hello', 1, {})),
      during('second', () => world.calling.call('greeter', 'sum', inputs(), {})),
    ]
    await world.time.pass(10)
    expect([open().inputs, contexts]).toEqual([
      [0, 1],
      ['second', 'second'],
    ])
    await world.calling.close()
    await Promise.allSettled(calls)
  })

  test('end before or after the answers', async () => {
    const { world, open } = greeter()
    const call = world.calling.call('greeter', 'sum', several(1, 2, 3), {})
    await world.time.pass(10)
    expect([open().inputs, open().inputsEnded, open().input]).toEqual([[1, 2, 3], true, undefined])
    open().reply(6)
    expect(await call).toBe(6)
  })

  test('may come for longer than the time of the app', async () => {
    const { world, open } = greeter()
    const inputs = new ManualInputs()
    const call = world.calling.call('greeter', 'sum', inputs, {})
    await world.time.pass(3_600_000)
    inputs.push(1)
    await world.time.pass(10)
    open().reply(open().inputs)
    expect(await call).toEqual([1])
  })

  test('that throw end the call with what they throw', async () => {
    const { world, open } = greeter()
    const failing = async function* (): AsyncGenerator<number> {
      yield 1
      throw new Error('no more paper')
    }
    await expect(world.until(world.calling.call('greeter', 'sum', failing(), {}))).rejects.toThrow('no more paper')
    expect(open().cancelled).toBe(true)
  })

  test('are sent again, all of them, when an instance refuses the call', async () => {
    const world = new CallWorld()
    const peers = world.serve('greeter', 'a:1', 'b:1')
    let refused = false
    for (const peer of peers) {
      peer.latencyMs = 20
      peer.answer = (call) => {
        if (refused) return call.reply(call.inputs)
        refused = true
        call.fail('Unavailable')
      }
    }
    expect(await world.until(world.calling.call('greeter', 'sum', several(1, 2, 3), {}))).toEqual([1, 2, 3])
    expect(peers.map(({ seen }) => seen.length)).toEqual([1, 1])
  })

  test('that are too many to keep are not sent again', async () => {
    const { world, peer } = greeter()
    peer.latencyMs = 20
    peer.answer = (call) => call.fail('Overloaded')
    const large = several('x'.repeat(40_000), 'y'.repeat(40_000))
    await expect(world.until(world.calling.call('greeter', 'sum', large, {}))).rejects.toMatchObject({
      code: 'Overloaded',
    })
    expect(peer.seen.length).toBe(1)
  })
})
