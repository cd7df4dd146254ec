/** The RPC benchmark's adapter for `@grpc/grpc-js`: one channel, which is one connection. */
import { credentials, Server, ServerCredentials } from '@grpc/grpc-js'
import type { sendUnaryData, ServerUnaryCall, ServiceError } from '@grpc/grpc-js'
import { greeter } from '../hello.ts'
import type { Peer } from '../peer.ts'

interface Request {
  readonly name: string
}
interface Reply {
  readonly message: string
}
type Call = (request: Request, done: (error: ServiceError | null, reply?: Reply) => void) => void

export const peer: Peer = {
  serve() {
    const server = new Server()
    server.addService(greeter().forGrpc.service, {
      Hello({ request }: ServerUnaryCall<Request, Reply>, done: sendUnaryData<Reply>) {
        done(null, { message: request.name })
      },
    })
    return new Promise((resolve, reject) => {
      server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, port) =>
        error === null ? resolve(port) : reject(error),
      )
    })
  },

  async connect(port) {
    const { forGrpc: Client } = greeter()
    const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure())
    const call = (client as unknown as { readonly Hello: Call }).Hello.bind(client)
    return (name) =>
      new Promise((resolve, reject) => {
        call({ name }, (error, reply) =>
          reply === undefined ? reject(error ?? new Error('no reply')) : resolve(reply.message),
        )
      })
  },
}
