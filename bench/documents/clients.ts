/** The child process that runs all clients of one system in the document benchmark: `clients.js PEER ADDRESS...`. */
import { systemClock } from '../../base/index.ts'
import { Loads } from './loads.ts'
import type { Order, Told } from './messages.ts'
import type { Peer } from './sharing.ts'

const [name, ...addresses] = process.argv.slice(2)
const { peer } = (await import(`./peers/${name}.js`)) as { readonly peer: Peer }
const loads = new Loads(peer, addresses)

async function carryOut(order: Order): Promise<Told> {
  switch (order.kind) {
    case 'gather':
      await loads.gather(order.clients, order.connections)
      return { kind: 'gathered' }
    case 'change': {
      const startMs = systemClock.monotonicMs()
      const changes = await loads.change(order.ms, order.open)
      return { kind: 'changed', changes, ms: systemClock.monotonicMs() - startMs }
    }
    case 'tell':
      return { kind: 'heard', delaysMs: await loads.tell(order.times) }
    case 'write':
      return { kind: 'written', length: await loads.write(order.name, order.edits) }
    case 'open':
      return { kind: 'opened', ms: await loads.open(order.name, order.length, order.times) }
  }
}

// An error crashes this process, which the parent then reports.
process.on('message', (order: Order) => void carryOut(order).then((told) => process.send?.(told)))
// Exit with the parent, however it ended.
process.once('disconnect', () => process.exit(0))
process.send?.({ kind: 'ready' } satisfies Told)
