/**
 * Three workers of `node:cluster` with the same options take turns with one lock: `workers.mjs ENTRY OPTIONS LEDGER`.
 * Each appends to the ledger when it enters and leaves. The primary replaces a worker that ends.
 */
import cluster from 'node:cluster'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const [entry, options, ledger] = process.argv.slice(2)

if (cluster.isPrimary) {
  process.stdin.once('close', () => process.exit(1)).resume()
  for (let count = 0; count < 3; count++) cluster.fork()
  cluster.on('exit', () => cluster.fork())
} else {
  const { openNode } = await import(entry)
  const node = await openNode(JSON.parse(options))
  await node.ready()
  for (;;) {
    const lock = await node.sync.lock('turn')
    appendFileSync(ledger, `enter ${process.pid} ${lock.token}\n`)
    await sleep(20)
    appendFileSync(ledger, `leave ${process.pid} ${lock.token}\n`)
    await lock.unlock()
  }
}
