/** A service with every kind of call, and its `.proto` file. */
import { NitroError } from '../../../base/index.ts'
import { protobuf } from '../../../src/platform/service/codecs/protobuf.ts'
import { ServiceErrorLike } from './errors.ts'
import { json, later, serve } from './fake.ts'
import type { TestServer, TestServerOptions } from './fake.ts'

export const greeterProto = `
syntax = "proto3";
package greet.v1;
message Name { string name = 1; }
message Greeting { string text = 1; int64 size = 2; }
message To { int32 to = 1; }
message Number { int32 value = 1; }
service Greeter {
  rpc SayHello (Name) returns (Greeting) { option idempotency_level = NO_SIDE_EFFECTS; }
  rpc Count (To) returns (stream Number);
  rpc Sum (stream Number) returns (Number);
  rpc Chat (stream Name) returns (stream Greeting);
  rpc Refuse (Name) returns (Greeting);
  rpc Wait (Name) returns (Greeting);
}`

export interface Greeter extends TestServer {
  /** Resolves when the call of `wait` is aborted. */
  readonly waited: Promise<unknown>
}

export async function greeter(options: TestServerOptions = {}): Promise<Greeter> {
  const waited = later<unknown>()
  const served = await serve(
    {
      greeter: {
        sayhello: {
          reads: true,
          run: ({ name }, { arrival, replyHeaders }) => {
            replyHeaders.set('x-reply', arrival.head.headers.get('x-ask') ?? 'nothing')
            return { text: `Hello ${name}`, size: name.length }
          },
        },
        count: {
          manyOutputs: true,
          async *run({ to }) {
            for (let value = 1; value <= to; value++) yield { value }
            if (to < 1) throw new NitroError('InvalidArgument', 'to is at least 1')
          },
        },
        sum: {
          manyInputs: true,
          run: async (inputs) => {
            let value = 0
            for await (const one of inputs) value += one.value
            return { value }
          },
        },
        chat: {
          manyInputs: true,
          manyOutputs: true,
          async *run(inputs, { replyHeaders }) {
            for await (const { name } of inputs) yield { text: `Hello ${name}` }
            replyHeaders.set('x-end', 'bye')
          },
        },
        refuse: {
          run: () => {
            throw new ServiceErrorLike('OutOfStock', 'only 3 are left', 409, { left: 3 })
          },
        },
        wait: {
          run: (_input, { signal }) =>
            new Promise((_, reject) => {
              signal.addEventListener('abort', () => {
                waited.resolve(signal.reason)
                reject(signal.reason as Error)
              })
            }),
        },
      },
    },
    { codecs: [json, protobuf(greeterProto)], ...options },
  )
  return Object.assign(served, { waited: waited.promise })
}
