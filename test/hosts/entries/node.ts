/** Opens a node in the given directory, or in memory, and prints its state. A new node gets a key and a counter. */
import assert from 'node:assert/strict'
import { defineProgram, openNode } from 'nitrostate'
import { modules } from './injected-modules.ts'

const dataDir = process.argv[2]
const inCode = defineProgram({
  name: 'inCode',
  version: 1,
  methods: { hasLogTime: (tx) => Date.now() === tx.wallTime, roll: () => Math.random() },
  queries: { one: () => 1 },
})
const node = await openNode({ programs: [inCode], ...(dataDir === undefined ? {} : { name: 'n1', dataDir }) })
await node.ready()
assert.deepEqual([await node.programs.inCode.hasLogTime(), await node.programs.inCode.one()], [true, 1])
await assert.rejects(node.programs.inCode.roll(), { code: 'NonDeterministic' })
const found = (await node.store.get('greeting'))?.text() ?? null
if (found === null) {
  await node.store.put('greeting', 'hello')
  await node.admin.deployProgram('counter', Uint8Array.from(modules.c))
}
const count = await node.programs.call('counter', 'add', { key: 'visits', by: 1 })
const stored = (await node.store.get('counter/visits'))?.text()
await node.close()
process.stdout.write(JSON.stringify({ found, count, stored }))
