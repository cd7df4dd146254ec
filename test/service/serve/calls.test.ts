import { describe, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { NitroError } from '../../../base/index.ts'
import { parentCall } from '../../../src/messages/parent-call.ts'
import type { ParentCall } from '../../../src/messages/parent-call.ts'
import type { Around, Context } from '../../../src/messages/context.ts'
import { many, service, type } from '../../../src/platform/service/definition/service.ts'
import { newWorld } from '../support/dispatcher.ts'

const greet = ({ name }: { name: string }): { message: string } => ({ message: `Hello ${name}` })

describe('a call', () => {
  test('is answered in the turn in which it arrives, if nothing has to be waited for', () => {
    const { serving, begin } = newWorld()
    serving.add('helloworld', { greeting: greet })
    const arrival = begin('helloworld', 'greeting', { input: { name: 'Ada' } })
    expect(arrival.ended).toMatchObject({ kind: 'reply', value: { message: 'Hello Ada' } })
    expect(serving.running).toBe(0)
  })

  test.each(['greeting', 'Greeting', 'Helloworld.Greeting', 'hello-world.greet_ing'])(
    'reaches the endpoint under the name %s',
    async (endpoint) => {
      const { serving, call } = newWorld()
      serving.add('HelloWorld', { greeting: greet })
      expect(await call('helloworld', endpoint, { input: { name: 'Ada' } })).toMatchObject({ kind: 'reply' })
    },
  )

  test('reaches a group of handlers, which keep their object', async () => {
    const { serving, call } = newWorld()
    const handler = {
      prefix: 'Hi',
      call({ name }: { name: string }) {
        return `${this.prefix} ${name}`
      },
    }
    serving.add('app', { Handler: { call: handler.call.bind(handler) } })
    expect(await call('app', 'Handler.Call', { input: { name: 'Ada' } })).toMatchObject({ value: 'Hi Ada' })
  })

  test('to something that is not there is told the nearest name', async () => {
    const { serving, call } = newWorld()
    serving.add('helloworld', { greeting: greet })
    expect(await call('helloworld', 'greting')).toMatchObject({
      error: {
        code: 'EndpointNotFound',
        executed: 'no',
        message: expect.stringMatching(/did you mean greeting\?$/) as string,
      },
    })
    expect(await call('heloworld', 'greeting')).toMatchObject({
      error: {
        code: 'ServiceNotFound',
        executed: 'no',
        message: expect.stringMatching(/did you mean helloworld\?$/) as string,
      },
    })
    expect(await call('helloworld', 'a.b.c')).toMatchObject({ error: { code: 'InvalidArgument', executed: 'no' } })
  })

  test('waits for a handler, for rights and for schemas that take their time', async () => {
    const late = <T>(value: T): Promise<T> => Promise.resolve(value)
    const { serving, call } = newWorld({ authorizer: { admit: () => late('ada') } })
    const isFree = z.string().refine((name) => late(name !== 'root'), 'is taken')
    const users = service('users', { add: { input: isFree, output: isFree } })
    serving.add(users, { add: (name: string, { user }: Context) => late(`${name} by ${user}`) })
    expect(await call('users', 'add', { input: 'bob' })).toMatchObject({ value: 'bob by ada' })
    expect(await call('users', 'add', { input: 'root' })).toMatchObject({
      error: { code: 'InvalidArgument', message: 'is taken' },
    })
  })

  test('is refused before its input is read if the caller may not make it', async () => {
    const denied = new NitroError('PermissionDenied', 'bob may not call shop/buy')
    const refusals = [
      () => {
        throw denied
      },
      () => Promise.reject(denied),
    ]
    for (const admit of refusals) {
      const { serving, call } = newWorld({ authorizer: { admit } })
      const buy = vi.fn<() => void>()
      serving.add('shop', { buy })
      expect(await call('shop', 'buy', { codec: 'json', input: new Uint8Array([1]) })).toMatchObject({ error: denied })
      expect(buy).not.toHaveBeenCalled()
      expect(serving.running).toBe(0)
    }
  })

  test('passes on what schemas make of input and answer', async () => {
    const { serving, call } = newWorld()
    const Options = z.object({ limit: z.number().default(10) })
    const list = service('list', { get: { input: Options, output: z.number().transform(String) } })
    serving.add(list, { get: ({ limit }: { limit: number }) => limit })
    expect(await call('list', 'get', { input: {} })).toMatchObject({ value: '10' })
  })

  test('with a wrong input names the path and the issue', async () => {
    const { serving, call } = newWorld()
    const buy = vi.fn<() => void>()
    serving.add(service('shop', { buy: { input: z.object({ address: z.object({ city: z.string() }) }) } }), { buy })
    expect(await call('shop', 'buy', { input: { address: { city: 3 } } })).toMatchObject({
      error: { code: 'InvalidArgument', executed: 'no', message: 'address.city: expected string, received number' },
    })
    expect(await call('shop', 'buy', { codec: 'json', input: new TextEncoder().encode('{"address"') })).toMatchObject({
      error: { code: 'InvalidArgument', message: 'invalid JSON at line 1, column 11: it ends too early' },
    })
    expect(buy).not.toHaveBeenCalled()
  })

  test('may have one message of many, but no second one', async () => {
    const { serving, call } = newWorld()
    serving.add('helloworld', { greeting: greet })
    expect(await call('helloworld', 'greeting', { inputs: [{ name: 'Ada' }] })).toMatchObject({ kind: 'reply' })
    expect(await call('helloworld', 'greeting', { inputs: [{ name: 'Ada' }, { name: 'Bob' }] })).toMatchObject({
      error: { code: 'InvalidArgument', message: 'this endpoint takes one message, and there are more' },
    })
  })

  test('has a largest size, both ways', async () => {
    const { serving, call } = newWorld({ limits: { callsMax: 10, messageBytesMax: 100, creditBytes: 100 } })
    serving.add('echo', { repeat: ({ text, times }: { text: string; times: number }) => text.repeat(times) })
    expect(await call('echo', 'repeat', { input: { text: 'a'.repeat(100), times: 1 } })).toMatchObject({
      error: { code: 'RequestTooLarge', executed: 'no', details: { bytesMax: 100 } },
    })
    expect(await call('echo', 'repeat', { input: { text: 'a', times: 100 } })).toMatchObject({
      error: { code: 'RequestTooLarge', executed: 'yes' },
    })
  })

  test('is refused while as many run as may', async () => {
    const { serving, begin } = newWorld({ limits: { callsMax: 2, messageBytesMax: 100, creditBytes: 100 } })
    const ends: (() => void)[] = []
    serving.add('slow', { wait: () => new Promise<void>((resolve) => ends.push(resolve)) })
    const [first] = [begin('slow', 'wait'), begin('slow', 'wait')]
    expect(serving.running).toBe(2)
    expect(begin('slow', 'wait').ended).toMatchObject({
      error: { code: 'Overloaded', executed: 'no', retryable: true },
    })
    ends[0]?.()
    await first?.answer
    expect(serving.running).toBe(1)
    expect(begin('slow', 'wait').ended).toBeUndefined()
  })
})

describe('the context of a handler', () => {
  test('tells who calls, what is called, and how', async () => {
    const { serving, call } = newWorld()
    let seen: unknown
    serving.add('shop', {
      cart: {
        add(_input: unknown, { service, endpoint, user, headers, remainingMs, replyHeaders }: Context) {
          seen = { service, endpoint, user, locale: headers.get('locale'), remainingMs }
          replyHeaders.set('etag', '"7"')
        },
      },
    })
    const headers = new Map([['locale', 'de']])
    const answer = await call('Shop', 'Cart.Add', { headers, shown: { token: 'ada' }, timeoutMs: 700 })
    expect(seen).toEqual({ service: 'shop', endpoint: 'cart.add', user: 'ada', locale: 'de', remainingMs: 700 })
    expect(answer.headers).toEqual(new Map([['etag', '"7"']]))
  })

  test('shows nothing of the caller’s secrets when it is logged', async () => {
    const { inspect } = await import('node:util')
    const { serving, call } = newWorld()
    serving.add('shop', { show: (_: unknown, context: Context) => inspect(context, { depth: 10, showHidden: true }) })
    expect(await call('shop', 'show', { shown: { token: 'secret-login' } })).toMatchObject({
      value: expect.not.stringContaining('secret-login') as string,
    })
  })

  test('is what calls made by the handler find around them', async () => {
    const { serving, call } = newWorld()
    const seen: (ParentCall | undefined)[] = []
    serving.add('shop', {
      one: async () => {
        await Promise.resolve()
        seen.push(parentCall())
      },
      async *many() {
        seen.push(parentCall())
        yield await Promise.resolve(1)
        seen.push(parentCall())
      },
    })
    const headers = new Map([['traceparent', '00-1-2-01']])
    await call('shop', 'one', { headers, timeoutMs: 700 })
    await call('shop', 'many', { headers, timeoutMs: 700 })
    expect(seen).toHaveLength(3)
    for (const one of seen) expect(one).toMatchObject({ deadlineMs: 700, traceparent: '00-1-2-01' })
    expect(parentCall()).toBeUndefined()
  })
})

describe('plugins', () => {
  test('go around the handler in their order, and see the checked input', async () => {
    const seen: unknown[] = []
    const around = ['outer', 'inner'].map((name): Around => async ({ service, endpoint, input }, next) => {
      seen.push([name, `${service}.${endpoint}`, input])
      const answer = await next()
      seen.push([name, answer])
      return `${String(answer)} ${name}`
    })
    const { serving, call } = newWorld({ interceptors: around })
    serving.add(service('list', { get: { input: z.object({ limit: z.number().default(10) }) } }), {
      get: ({ limit }: { limit: number }) => limit,
    })
    expect(await call('list', 'get', { input: {} })).toMatchObject({ value: '10 inner outer' })
    const input = { limit: 10 }
    expect(seen).toEqual([
      ['outer', 'list.get', input],
      ['inner', 'list.get', input],
      ['inner', 10],
      ['outer', '10 inner'],
    ])
  })
})

describe('handlers', () => {
  test('may be added in parts, but none twice', () => {
    const { serving } = newWorld()
    serving.add('shop', { buy: () => 1 })
    serving.add('shop', { sell: () => 1 })
    expect(() => serving.add('shop', { other: () => 1, BUY: () => 2 })).toThrow(
      expect.objectContaining({
        code: 'InvalidArgument',
        message: 'the service shop has two handlers for the endpoint buy',
      }),
    )
    expect(serving.describe('shop')?.endpoints.map(({ name }) => name)).toEqual(['buy', 'sell'])
    expect(serving.services).toEqual(['shop'])
  })

  test('must be those of the definition', () => {
    const { serving } = newWorld()
    const shop = service('shop', { buy: {}, 'cart.add': {} })
    expect(() => serving.add(shop, { buy: () => 1 })).toThrow('the service shop has no handler for cart.add')
    expect(() => serving.add(shop, { buy: () => 1, cart: { add: () => 1, clear: () => 1 } })).toThrow(
      'the service shop defines no endpoint "cart.clear"',
    )
    serving.add(shop, { buy: () => 1, cart: { add: () => 1 } })
    newWorld().serving.add(shop, { buy: () => 1, 'cart.add': () => 1 })
    expect(() => serving.add('other', {})).toThrow('got no functions for the service other')
    expect(() => serving.add('other', { a: { b: 1 as unknown as () => 1 } })).toThrow('the handler a.b is no function')
    for (const none of ['text', undefined, null]) {
      expect(() => serving.add('other', { a: none as unknown as () => 1, b: () => 1 })).toThrow(
        'the handler a is no function',
      )
    }
  })
})

describe('a description', () => {
  const shop = service('shop', {
    buy: {
      input: z.object({ id: z.string() }),
      output: type<number>({ type: 'integer' }),
      idempotent: true,
      doc: 'Buys one thing.',
    },
    watch: { output: many(z.string()), reads: true, timeoutMs: 5 },
  })

  test('has the endpoints with their JSON Schemas, and every service answers with it', async () => {
    const { serving, call } = newWorld()
    serving.add(shop, { buy: () => 1, watch: () => [] })
    const description = serving.describe('Shop')
    expect(description).toMatchObject({
      name: 'shop',
      version: '1.2.3',
      endpoints: [
        {
          name: 'buy',
          doc: 'Buys one thing.',
          reads: false,
          idempotent: true,
          input: { properties: { id: { type: 'string' } } },
          output: { type: 'integer' },
          manyOutputs: false,
        },
        {
          name: 'watch',
          reads: true,
          idempotent: true,
          timeoutMs: 5,
          input: {},
          output: { type: 'string' },
          manyOutputs: true,
        },
      ],
    })
    expect(await call('shop', 'nitro.describe')).toMatchObject({
      kind: 'reply',
      value: JSON.parse(JSON.stringify(description)) as object,
    })
    expect(serving.describe('other')).toBeUndefined()
  })

  test('does not count as a call', async () => {
    const { serving, call } = newWorld()
    serving.add(shop, { buy: () => 1, watch: () => [] })
    serving.onDone = vi.fn<() => void>()
    await call('shop', 'nitro.describe')
    expect(serving.onDone).not.toHaveBeenCalled()
    await call('shop', 'buy', { input: { id: 3 } })
    expect(serving.onDone).not.toHaveBeenCalled()
    await call('shop', 'buy', { input: { id: 'a' } })
    expect(serving.onDone).toHaveBeenCalledTimes(1)
  })
})
