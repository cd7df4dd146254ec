/** The child process that runs all clients of one system in the document benchmark: `clients.js PEER ADDRESS...`. */
import { systemClock } from '../../base/index.ts'
import { Loads } from './loads.ts'
import type { WorkerRequest, WorkerReply } from './messages.ts'
import type { Peer } from './shared-text.ts'

const [name, ...addresses] = process.argv.slice(2)
const { peer } = (await import(`./peers/${name}.js`)) as { readonly peer: Peer }
const loads = new Loads(peer, addresses)

async function handle(request: WorkerRequest): Promise<WorkerReply> {
  switch (request.kind) {
    case 'gather':
      await loads.openTexts(request.clients, request.connections)
      return { kind: 'gathered' }
    case 'change': {
      const startMs = systemClock.monotonicMs()
      const changes = await loads.change(request.ms, request.open)
      return { kind: 'changed', changes, ms: systemClock.monotonicMs() - startMs }
    }
    case 'tell':
      return { kind: 'heard', delaysMs: await loads.measureDelays(request.times) }
    case 'write':
      return { kind: 'written', length: await loads.write(request.name, request.edits) }
    case 'open':
      return { kind: 'opened', ms: await loads.open(request.name, request.length, request.times) }
  }
}

// An error crashes this process, which the parent then reports.
process.on('message', (request: WorkerRequest) => void handle(request).then((reply) => process.send?.(reply)))
// Exit with the parent, however it ended.
process.once('disconnect', () => process.exit(0))
process.send?.({ kind: 'ready' } satisfies WorkerReply)
