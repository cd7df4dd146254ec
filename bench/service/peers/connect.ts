/** The RPC benchmark's adapter for Connect 2: binary messages on one HTTP/2 connection. */
import { once } from 'node:events'
import { createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { createClient } from '@connectrpc/connect'
import { connectNodeAdapter, createConnectTransport } from '@connectrpc/connect-node'
import { greeter } from '../hello.ts'
import type { Peer } from '../peer.ts'

export const peer: Peer = {
  async serve() {
    const { forConnect } = greeter()
    const answer = connectNodeAdapter({
      routes: (router) => void router.service(forConnect, { hello: ({ name }) => ({ message: name }) }),
      // Messages this small would not be compressed, but each call would still negotiate it.
      acceptCompression: [],
    })
    const server = createServer(answer).listen(0, '127.0.0.1')
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  },

  async connect(port) {
    const baseUrl = `http://127.0.0.1:${port}`
    const transport = createConnectTransport({ baseUrl, httpVersion: '2', acceptCompression: [] })
    const client = createClient(greeter().forConnect, transport)
    return async (name) => (await client.hello({ name })).message
  },
}
