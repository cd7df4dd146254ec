import { describe, expect, test } from 'vitest'
import type { Definition, Endpoints, Schema } from '../../../src/platform/service/definition/contract.ts'
import { CallWorld } from './world.ts'

const anything: Schema = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } }

const greeter: Definition = {
  name: 'Greeter',
  endpoints: {
    hello: { input: anything, output: anything, reads: true },
    rename: { timeoutMs: 700 },
    count: { output: { many: anything } },
    sum: { input: { many: anything }, idempotent: true },
  },
}

type Functions = Record<string, (input?: unknown, options?: object) => unknown>

function clientOf(world: CallWorld, options = {}): Functions {
  return world.calling.client<Endpoints>(greeter, options)
}

describe('the client of a defined service', () => {
  test('has a function for each endpoint, which returns a promise or an iterable as the definition says', async () => {
    const world = new CallWorld()
    const [peer] = world.serve('greeter', 'a:1')
    const client = clientOf(world)
    expect(Object.keys(client)).toEqual(['hello', 'rename', 'count', 'sum'])
    peer!.answer = (call) => call.reply([call.head.endpoint, call.input])
    expect(await world.until(client['hello']!('Ada') as Promise<unknown>)).toEqual(['hello', 'Ada'])
    for await (const answer of iterate(world, client['count']!(3))) expect(answer).toEqual(['count', 3])
  })

  test('repeats what may run twice, and takes the time limit of the endpoint', async () => {
    const world = new CallWorld()
    const [bad] = world.serve('greeter', 'a:1', 'b:1')
    bad!.answer = (call) => call.fail('ConnectionClosed')
    const client = clientOf(world, { balance: 'roundRobin' })
    expect(await world.until(client['hello']!(1) as Promise<unknown>)).toEqual({ at: 'b:1' })
    const inputs = (async function* () {
      yield 1
    })()
    expect(await world.until(client['sum']!(inputs) as Promise<unknown>)).toEqual({ at: 'b:1' })
    await expect(world.until(client['rename']!(1) as Promise<unknown>)).rejects.toMatchObject({ executed: 'maybe' })
    expect(bad!.seen.at(-1)!.head.timeoutMs).toBe(700)
    const once = client['hello']!(1, { idempotent: false, timeoutMs: 50 })
    await world.until(Promise.allSettled([once]))
    expect(world.peer('b:1').seen.at(-1)!.head.timeoutMs).toBe(50)
  })

  test('refuses one input for many, and many for one', async () => {
    const client = clientOf(new CallWorld())
    await expect(client['sum']!(1)).rejects.toMatchObject({ code: 'InvalidArgument' })
    await expect(client['hello']!((async function* () {})())).rejects.toMatchObject({ code: 'InvalidArgument' })
  })
})

/** Iterates while virtual time goes on. */
async function* iterate(world: CallWorld, answers: unknown): AsyncGenerator {
  const iterator = (answers as AsyncIterable<unknown>)[Symbol.asyncIterator]()
  for (;;) {
    const item = await world.until(iterator.next())
    if (item.done === true) return
    yield item.value
  }
}
