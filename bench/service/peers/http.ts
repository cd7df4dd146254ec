/** The RPC benchmark's adapter for plain `node:http`: JSON over HTTP/1.1, with one keep-alive connection per caller. */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Peer } from '../peer.ts'

function bodyOf(message: IncomingMessage, done: (body: string) => void): void {
  let body = ''
  message.setEncoding('utf8')
  message.on('data', (text: string) => (body += text))
  message.once('end', () => done(body))
}

function jsonHeaders(body: string): Record<string, string | number> {
  return { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }
}

export const peer: Peer = {
  async serve() {
    const server = createServer((incoming, response) => {
      bodyOf(incoming, (text) => {
        const { name } = JSON.parse(text) as { readonly name: string }
        const body = JSON.stringify({ message: name })
        response.writeHead(200, jsonHeaders(body)).end(body)
      })
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  },

  async connect(port) {
    const agent = new Agent({ keepAlive: true })
    const place = { agent, port, host: '127.0.0.1', method: 'POST', path: '/greeter/hello' }
    return (name) =>
      new Promise((resolve, reject) => {
        const body = JSON.stringify({ name })
        const outgoing = request({ ...place, headers: jsonHeaders(body) }, (response) => {
          bodyOf(response, (text) => resolve((JSON.parse(text) as { readonly message: string }).message))
        })
        outgoing.once('error', reject)
        outgoing.end(body)
      })
  },
}
