import { createServer } from 'node:http'
import { createSchema, createYoga } from 'graphql-yoga'
import { handleShutdown, openNode } from 'nitrostate'
import { createPubSub } from './pubsub.mjs'

const { DISCOVER, JOIN_SECRET, PORT } = process.env
const node = await openNode({ discover: DISCOVER, joinSecret: JOIN_SECRET, dataDir: 'data' })
handleShutdown(node)
await node.ready()
const pubSub = await createPubSub(node)
const schema = createSchema({
  typeDefs:
    'type Query { ok: Boolean } type Mutation { say(room: String, text: String): Boolean } type Subscription { said(room: String): String }',
  resolvers: {
    Mutation: { say: (_, { room, text }) => pubSub.publish(room, { said: text }) },
    Subscription: { said: { subscribe: (_, { room }) => pubSub.asyncIterableIterator(room) } },
  },
})
createServer(createYoga({ schema })).listen(PORT, '127.0.0.1')
