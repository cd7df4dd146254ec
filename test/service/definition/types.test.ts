/**
 * The TypeScript types inferred from service definitions. The compiler checks them; the functions that take an app
 * never run.
 */
import { type as ark } from 'arktype'
import * as v from 'valibot'
import { describe, expect, expectTypeOf, test } from 'vitest'
import { z } from 'zod'
import type { App, CallOptions } from '../../../src/platform/service/api.ts'
import type { Context } from '../../../src/messages/context.ts'
import type { ClientOf, HandlersOf } from '../../../src/platform/service/definition/inference.ts'
import { many, service, type } from '../../../src/platform/service/definition/service.ts'

const greeter = service('greeter', {
  hello: { input: z.object({ name: z.string() }), output: z.object({ greeting: z.string() }), reads: true },
  count: { input: z.object({ to: z.number() }), output: many(z.number()) },
  chat: { input: many(z.string()), output: many(z.string()) },
})

/** As the guide shows it. */
async function serves(app: App): Promise<void> {
  await app
    .handle(greeter, {
      hello: ({ name }) => ({ greeting: `Hello ${name}` }),
      async *count({ to }, { signal }) {
        for (let i = 1; i <= to && !signal.aborted; i++) yield i
      },
      async *chat(lines) {
        for await (const line of lines) yield line.toUpperCase()
      },
    })
    .run()
}

async function calls(app: App): Promise<string> {
  return (await app.client(greeter).hello({ name: 'John' })).greeting
}

async function serveWithoutContract(app: App): Promise<void> {
  const hello = ({ name }: { name: string }): { message: string } => ({ message: `Hello ${name}` })
  await app.handle({ hello, Handler: { call: hello } }).run({ once: true })
}

const changing = {
  zod: z.object({ at: z.string().transform((text) => new Date(text)), limit: z.number().default(10) }),
  valibot: v.object({
    at: v.pipe(
      v.string(),
      v.transform((text) => new Date(text)),
    ),
    limit: v.optional(v.number(), 10),
  }),
  arktype: ark({ at: 'string.date.parse', limit: 'number = 10' }),
}

describe('the types of a definition', () => {
  test('let the examples of the guide compile', () => {
    expect([serves, calls, serveWithoutContract]).toHaveLength(3)
  })

  test('give handlers what the input becomes, and callers what it may be', () => {
    const defined = service('events', {
      zod: { input: changing.zod, output: changing.zod },
      valibot: { input: changing.valibot, output: changing.valibot },
      arktype: { input: changing.arktype, output: changing.arktype },
    })
    type Handlers = HandlersOf<typeof defined.endpoints>
    type Client = ClientOf<typeof defined.endpoints>
    type Changed = { at: Date; limit: number }

    expectTypeOf<Parameters<Handlers['zod']>[0]>().toEqualTypeOf<Changed>()
    expectTypeOf<Parameters<Handlers['valibot']>[0]>().toEqualTypeOf<Changed>()
    expectTypeOf<Parameters<Handlers['arktype']>[0]>().toEqualTypeOf<Changed>()
    expectTypeOf<{ at: string }>().toExtend<Parameters<Client['zod']>[0]>()
    expectTypeOf<{ at: string }>().toExtend<Parameters<Client['valibot']>[0]>()
    expectTypeOf<{ at: string }>().toExtend<Parameters<Client['arktype']>[0]>()

    expectTypeOf<ReturnType<Client['zod']>>().resolves.toEqualTypeOf<Changed>()
    expectTypeOf<ReturnType<Client['valibot']>>().resolves.toEqualTypeOf<Changed>()
    expectTypeOf<ReturnType<Client['arktype']>>().resolves.toEqualTypeOf<Changed>()
    expectTypeOf<{ at: string }>().toExtend<ReturnType<Handlers['zod']>>()
    expectTypeOf<{ at: string }>().toExtend<ReturnType<Handlers['valibot']>>()
    expectTypeOf<{ at: string }>().toExtend<ReturnType<Handlers['arktype']>>()
  })

  test('make many messages an AsyncIterable on both sides', () => {
    type Handlers = HandlersOf<typeof greeter.endpoints>
    type Client = ClientOf<typeof greeter.endpoints>
    expectTypeOf<Parameters<Handlers['chat']>>().toEqualTypeOf<[input: AsyncIterable<string>, context: Context]>()
    expectTypeOf<AsyncGenerator<string>>().toExtend<ReturnType<Handlers['chat']>>()
    expectTypeOf<Generator<string>>().toExtend<ReturnType<Handlers['chat']>>()
    expectTypeOf<Promise<AsyncIterable<string>>>().toExtend<ReturnType<Handlers['chat']>>()
    expectTypeOf<string>().not.toExtend<ReturnType<Handlers['chat']>>()
    expectTypeOf<ReturnType<Client['chat']>>().toEqualTypeOf<AsyncIterable<string>>()
    expectTypeOf<Parameters<Client['chat']>>().toEqualTypeOf<
      [input: AsyncIterable<string>, options?: CallOptions | undefined]
    >()
  })

  test('let the argument be left out where the endpoint can do without', () => {
    const defined = service('clock', {
      now: { output: type<{ ms: number }>() },
      in: { input: z.object({ zone: z.string() }).optional(), output: z.string() },
      at: { input: z.string() },
    })
    const check = (client: ClientOf<typeof defined.endpoints>): void => {
      expectTypeOf(client.now()).resolves.toEqualTypeOf<{ ms: number }>()
      expectTypeOf(client.now(undefined, { timeoutMs: 5 })).resolves.toEqualTypeOf<{ ms: number }>()
      expectTypeOf(client.in()).resolves.toEqualTypeOf<string>()
      expectTypeOf<Parameters<typeof client.at>>().toEqualTypeOf<[input: string, options?: CallOptions | undefined]>()
      expectTypeOf(client.at('noon')).resolves.toEqualTypeOf<unknown>()
    }
    expect(check).toBeTypeOf('function')
  })

  test('refuse handlers that are missing or of the wrong type', () => {
    type Handlers = HandlersOf<typeof greeter.endpoints>
    type Right = {
      hello: () => Promise<{ greeting: string }>
      count: () => number[]
      chat: () => AsyncIterable<string>
    }
    expectTypeOf<Right>().toExtend<Handlers>()
    expectTypeOf<Omit<Right, 'chat'>>().not.toExtend<Handlers>()
    expectTypeOf<Omit<Right, 'hello'> & { hello: () => { greeting: number } }>().not.toExtend<Handlers>()
    expectTypeOf<
      Omit<Right, 'hello'> & { hello: (input: { name: number }) => { greeting: string } }
    >().not.toExtend<Handlers>()
  })
})
