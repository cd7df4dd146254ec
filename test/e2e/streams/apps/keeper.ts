/**
 * Measures the memory that streams cost a node on disk. It writes 100 streams of 100-byte events; the argument is the
 * number of events in each. Prints the growth in bytes after full garbage collections.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { openNode } from 'nitrostate'
import { createApp } from 'nitrostate/service'

const streams = 100
const atOnce = 1_000
const events = Number(process.argv[2])

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void
// Any node that is written to keeps the last 16 to 32 MiB of its log in memory. That would hide what the streams take.
const node = await openNode({ dataDir: 'keeper', sizes: { logRetainBytes: 1 << 20, logSegmentBytes: 1 << 20 } })
await node.ready()
const app = createApp({ cluster: node })

async function fill(count: number): Promise<void> {
  for (let done = 0; done < count; done += atOnce) {
    const bytes = randomBytes(100 * atOnce)
    const values = Array.from({ length: atOnce }, (_, at) => bytes.subarray(100 * at, 100 * at + 100))
    const one = (at: number): Promise<unknown> => app.stream(`s${at}`).append(values, { timeoutMs: 120_000 })
    await Promise.all(Array.from({ length: streams }, (_, at) => one(at)))
  }
}

async function memory(): Promise<{ readonly held: number; readonly resident: number }> {
  // The log keeps its last entry, which has a whole round of appends.
  await node.store.put('last', '')
  while (node.status().durableAppliedIndex !== node.status().appliedIndex) await sleep(10)
  for (let round = 0; round < 2; round++) {
    collect()
    await sleep(200)
  }
  const { heapUsed, arrayBuffers, rss } = process.memoryUsage()
  return { held: heapUsed + arrayBuffers, resident: rss }
}

const before = await memory()
await fill(events)
const after = await memory()
let kept = 0
for await (const { first, next } of node.streams.list({ prefix: 'default/' })) kept += next - first
console.log(JSON.stringify({ kept, held: after.held - before.held, resident: after.resident - before.resident }))
await app.close()
await node.close()
