/**
 * A process with a server of each kind, of which none is named. They answer only after SIGTERM. With `late`, `handleShutdown` is
 * called when a request to each of them is running, and otherwise before they listen.
 */
import { once } from 'node:events'
import * as http from 'node:http'
import * as http2 from 'node:http2'
import * as https from 'node:https'
import { setTimeout } from 'node:timers/promises'
import { connect, handleShutdown, openNode } from '../../../src/index.ts'

// A shared key spares the certificate.
const tls = { pskCallback: () => Buffer.alloc(32, 1), ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' }
const isLate = process.argv[2] === 'late'
const node = await openNode({ listen: '127.0.0.1:0' })
const client = await connect({ endpoints: [node.address] })
const print = (line) => void process.stdout.write(`${line}\n`)
const signalled = once(process, 'SIGTERM')

/** Its client reaches the node through the node's own port, on an old connection and on a new one. */
async function answer(request, response) {
  if (request.url === '/first') return response.end()
  print('request')
  await signalled
  await setTimeout(50)
  await client.store.put('key', 'value')
  await using another = await connect({ endpoints: [node.address] })
  response.end((await another.store.get('key')).text())
}

if (!isLate) handleShutdown(node)
const listener = (request, response) => void answer(request, response)
const servers = [http.createServer(listener), https.createServer(tls, listener), http2.createServer(listener)]
for (const server of servers) await once(server.listen(0, '127.0.0.1'), 'listening')
print(servers.map((server) => server.address().port).join())
if (isLate) {
  await once(process.stdin, 'data')
  handleShutdown(node)
  print('called')
}
