/**
 * A child process of the RPC benchmark, started by `pair.ts`. `process.js PEER` serves calls, and `process.js PEER
 * PORT` makes them.
 */
import { systemClock } from '../../base/index.ts'
import type { WorkerRequest, WorkerReply } from './messages.ts'
import type { Hello, Peer } from './peer.ts'

/** The payload of both request and response. */
const name = 'abcdefghij'.repeat(10)

const [peerName, port] = process.argv.slice(2)
const { peer } = (await import(`./peers/${peerName}.js`)) as { readonly peer: Peer }
let hello: Hello | undefined

function send(reply: WorkerReply): void {
  process.send?.(reply)
}

async function load(call: Hello, callers: number, ms: number): Promise<void> {
  const startMs = systemClock.monotonicMs()
  const endMs = startMs + ms
  let calls = 0
  const caller = async (): Promise<void> => {
    while (systemClock.monotonicMs() < endMs) {
      if ((await call(name)) !== name) throw new Error('another message came back')
      calls++
    }
  }
  await Promise.all(Array.from({ length: callers }, caller))
  send({ kind: 'loaded', calls, ms: systemClock.monotonicMs() - startMs })
}

process.on('message', (request: WorkerRequest) => {
  if (request.kind === 'usage') {
    const { user, system } = process.cpuUsage()
    send({ kind: 'used', cpuUs: user + system })
  } else if (hello !== undefined) {
    void load(hello, request.callers, request.ms)
  }
})
// Exit with the parent, however it ended.
process.once('disconnect', () => process.exit(0))

if (port === undefined) {
  send({ kind: 'serving', port: await peer.serve() })
} else {
  hello = await peer.connect(Number(port))
  send({ kind: 'connected' })
}
