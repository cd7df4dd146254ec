/**
 * One of several identical replicas: `replica.js DIRECTORY OWN_ADDRESS ADDRESS,...`. It takes a ticket, and prints it with its
 * incarnation. Then it runs until SIGTERM.
 */
import { openNode, put } from 'nitrostate'
import { logger } from '../0.2.0/engine/members.ts'

const [dataDir, listen, discover] = process.argv.slice(2)
const joinSecret = '0123456789abcdef'.repeat(4)
const node = await openNode({ dataDir, listen, discover, joinSecret, zone: 'north', timeoutMs: 60_000, logger })
process.once('SIGTERM', () => void node.close())
await node.ready()

const ticket = await node.sync.withLock('tickets', async (lock) => {
  const next = Number((await node.store.get('tickets'))?.text() ?? 0) + 1
  await node.store
    .txn()
    .if(lock.guard())
    .then(put('tickets', String(next)))
    .commit()
  return next
})
console.error(`ticket ${ticket} for ${node.status().incarnation}.`)
