/** A test service for the gRPC and Connect clients that are generated from `guide.proto`. */
import { readFileSync } from 'node:fs'
import { createApp, many, protobuf, service, ServiceError, type } from 'nitrostate/service'

interface Name {
  readonly name: string
}
interface Message {
  readonly message: string
}

const guide = service('guide', {
  hello: { input: type<Name>(), output: type<Message>() },
  count: { input: type<{ to: number }>(), output: many(type<{ number: number }>()) },
  chat: { input: many(type<Name>()), output: many(type<Message>()) },
  refuse: { input: type<Name>(), output: type<Message>() },
})

await createApp({
  codecs: [protobuf(readFileSync(process.argv[2] ?? '', 'utf8'))],
  plugins: [{ name: 'tell', ready: ({ address }) => console.log(`listens on ${address}`) }],
})
  .handle(guide, {
    hello: ({ name }) => ({ message: `Hello ${name}` }),
    async *count({ to }) {
      for (let number = 1; number <= to; number++) yield { number }
    },
    async *chat(names) {
      for await (const { name } of names) yield { message: `Hello ${name}` }
    },
    refuse({ name }) {
      throw new ServiceError('Unwelcome', `${name} is not welcome`, { status: 404 })
    },
  })
  .run()
