/**
 * A child process of the RPC benchmark, started by `pair.ts`. `process.js PEER` serves calls, and `process.js PEER
 * PORT` makes them.
 */
import { systemClock } from '../../base/index.ts'
import type { Order, Told } from './messages.ts'
import type { Hello, Peer } from './peer.ts'

/** The payload of both request and response. */
const name = 'abcdefghij'.repeat(10)

const [peerName, port] = process.argv.slice(2)
const { peer } = (await import(`./peers/${peerName}.js`)) as { readonly peer: Peer }
let hello: Hello | undefined

function tell(told: Told): void {
  process.send?.(told)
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
  tell({ kind: 'loaded', calls, ms: systemClock.monotonicMs() - startMs })
}

process.on('message', (order: Order) => {
  if (order.kind === 'usage') {
    const { user, system } = process.cpuUsage()
    tell({ kind: 'used', cpuUs: user + system })
  } else if (hello !== undefined) {
    void load(hello, order.callers, order.ms)
  }
})
// Exit with the parent, however it ended.
process.once('disconnect', () => process.exit(0))

if (port === undefined) {
  tell({ kind: 'serving', port: await peer.serve() })
} else {
  hello = await peer.connect(Number(port))
  tell({ kind: 'connected' })
}
