/** What `server.ts` and `caller.ts` share. */
import { many, protobuf, service, topic, type } from 'nitrostate/service'

export const greeter = service('greeter', {
  hello: { input: type<{ name: string }>(), output: type<{ greeting: string }>(), reads: true, doc: 'Greets.' },
  count: { input: type<number>(), output: many(type<number>()) },
  chat: { input: many(type<string>()), output: many(type<string>()) },
})

export const created = topic('order.created', { schema: type<{ id: string }>() })

export const codecs = [
  protobuf(`syntax = "proto3";
    message Request { string name = 1; }
    message Answer { string greeting = 1; }
    service Greeter { rpc Hello (Request) returns (Answer); }`),
]
