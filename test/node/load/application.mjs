/** An application that takes its whole thread pool, or all descriptors, while its nodes write. It fails if they do. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { closeSync, open, openSync } from 'node:fs'
import { openNode } from '../../../src/node/index.ts'
import { nodeFiles } from '../../../src/disk/index.ts'

const [directory, shortage, given] = process.argv.slice(2)
const { peers, ...options } = JSON.parse(given)
const patience = { timeoutMs: 60_000 }
const sizes = { logSegmentBytes: 16 << 10, flushBytes: 64 << 10 }

async function openAll() {
  const members = peers ? Object.entries(peers).map(([name, listen]) => ({ name, listen, peers })) : [{ name: 'only' }]
  const nodes = await Promise.all(
    members.map((one) => openNode({ ...options, ...one, sizes, dataDir: `${directory}/${one.name}` })),
  )
  await Promise.all(nodes.map((node) => node.ready(patience)))
  return nodes
}

/** Fills several segments and several flushes. */
async function write({ store }) {
  for (let at = 0; at < 20; at++) await store.put(`k${at}`, 'v'.repeat(10_000), patience)
}

const shortages = {
  async pool(nodes) {
    // Opening a named pipe blocks until it has a writer.
    const pipe = `${directory}/pipe`
    execFileSync('mkfifo', [pipe])
    for (let thread = 0; thread < 8; thread++) open(pipe, 'r', () => {})
    try {
      await write(nodes[0])
      const follower = nodes.find((node) => node.status().role === 'follower')
      await follower?.admin.transferLeadership(follower.status().name, patience)
      await write(nodes.at(-1))
    } finally {
      openSync(pipe, 'r+')
    }
  },
  async descriptors([node]) {
    const taken = []
    assert.throws(() => {
      for (;;) taken.push(openSync('/dev/null'))
    }, /EMFILE/)
    const written = write(node)
    // This gives the node many turns in which to miss a descriptor for its next segment.
    for (let turn = 0; turn < 2000; turn++) await nodeFiles.space(directory)
    for (const descriptor of taken) closeSync(descriptor)
    await written
  },
}

const first = await openAll()
await shortages[shortage](first)
await Promise.all(first.map((node) => node.close()))
const again = await openAll()
for (const { store } of again) assert.equal((await store.get('k19', patience)).value.length, 10_000)
await Promise.all(again.map((node) => node.close()))
process.stdout.write('all written\n')
