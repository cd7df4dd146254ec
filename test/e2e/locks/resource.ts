/**
 * An external resource that checks fencing tokens, run as a process by the `locks` scenario. It cannot ask the cluster
 * who holds a lock. It accepts a write if the token is at least the highest that it has seen for that lock.
 *
 *   POST /LOCK/TOKEN   200 accepted, 409 refused
 *   GET /              all writes, in order, as JSON
 *
 * Its first line of output is its address. It exits when its standard input closes.
 */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { ResourceWrite } from './messages.ts'

const highest = new Map<string, number>()
const seen: ResourceWrite[] = []

const server = createServer((request, response) => {
  if (request.method === 'GET') {
    response.end(JSON.stringify(seen))
    return
  }
  const [, name = '', digits = ''] = (request.url ?? '').split('/')
  const [lock, token] = [decodeURIComponent(name), Number(digits)]
  const accepted = token >= (highest.get(lock) ?? 0)
  if (accepted) highest.set(lock, token)
  seen.push({ lock, token, accepted })
  response.writeHead(accepted ? 200 : 409)
  response.end()
})
// Writers are paused for seconds, and their connections must still be open when they resume.
server.keepAliveTimeout = 60_000
server.listen(0, '127.0.0.1', () => {
  process.stdout.write(`127.0.0.1:${(server.address() as AddressInfo).port}\n`)
})
process.stdin.resume()
process.stdin.once('end', () => process.exit(0))
