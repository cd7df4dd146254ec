/** Opens a node in the given directory, or in memory, and prints its state. A new node gets a key and a counter. */
import { openNode } from 'nitrostate'
import { modules } from './injected-modules.ts'

const dataDir = process.argv[2]
const node = await openNode(dataDir === undefined ? {} : { name: 'n1', dataDir })
await node.ready()
const found = (await node.store.get('greeting'))?.text() ?? null
if (found === null) {
  await node.store.put('greeting', 'hello')
  await node.admin.deployProgram('counter', Uint8Array.from(modules.c))
}
const count = await node.programs.call('counter', 'add', { key: 'visits', by: 1 })
const stored = (await node.store.get('counter/visits'))?.text()
await node.close()
process.stdout.write(JSON.stringify({ found, count, stored }))
