/** The two phases of the million-key benchmark, each run in its own process: filling a node, and restarting it. */
import { createWriteStream } from 'node:fs'
import { once } from 'node:events'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { systemClock } from '../../base/index.ts'
import { numberedKey, startLoad } from '../../src/cli/index.ts'
import { openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { seededRandom } from '../harness/random.ts'

/** How many keys of what size. */
export interface Plan {
  readonly keys: number
  readonly keyBytes: number
  readonly valueBytes: number
  /** Keys that are written once more, in the full store. */
  readonly overwrites: number
  readonly ttlMs?: number
}

/** Memory of the process after a full collection. */
export interface Memory {
  readonly residentBytes: number
  readonly heapBytes: number
  /** Off-heap buffers: cached blocks, and records that are not flushed yet. */
  readonly bufferBytes: number
}

/** Writes, and what they cost. */
export interface Writes {
  readonly perSecond: number
  /** CPU time of the whole process per write, in microseconds, including the load generator. */
  readonly cpuUs: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The longest turn of the event loop meanwhile. */
  readonly longestTurnMs: number
}

/** The results of the `load` phase. */
export interface LoadedPart {
  readonly seconds: number
  /** The writes of the first and the last tenth of the keys, into an almost empty and an almost full store. */
  readonly first: Writes
  readonly last: Writes
  readonly overwritten: Writes
  readonly memory: Memory
  readonly snapshotSeconds: number
  readonly snapshotBytes: number
}

/** The results of the `start` phase, which opens a node on existing data. */
export interface StartedPart {
  readonly seconds: number
  readonly keys: number
  readonly memory: Memory
}

const inFlight = 1000
const stepOfKeys = 7_919
const startTimeoutMs = 600_000

/** Runs a part by its name: `load`, `load-expiring` or `start`. */
export async function runPart(part: string, dataDir: string, plan: Plan): Promise<LoadedPart | StartedPart> {
  const started = systemClock.monotonicMs()
  const node = await openNode({ dataDir })
  try {
    await node.ready({ timeoutMs: startTimeoutMs })
    const seconds = (systemClock.monotonicMs() - started) / 1000
    if (part === 'load') return await load(node, dataDir, plan)
    if (part === 'load-expiring') return await load(node, dataDir, { ...plan, ttlMs: 86_400_000 })
    return { seconds, keys: node.status().keys, memory: await memory() }
  } finally {
    await node.close()
  }
}

async function load(node: Node, dataDir: string, plan: Plan): Promise<LoadedPart> {
  const tenth = Math.floor(plan.keys / 10)
  const started = systemClock.monotonicMs()
  const first = await write(node, plan, 0, tenth)
  await write(node, plan, tenth, plan.keys - 2 * tenth)
  const last = await write(node, plan, plan.keys - tenth, tenth)
  await flushed(node)
  const seconds = (systemClock.monotonicMs() - started) / 1000
  const held = await memory()
  const overwritten = await write(node, plan, 0, plan.overwrites)
  await flushed(node)
  return { seconds, first, last, overwritten, memory: held, ...(await saveSnapshot(node, `${dataDir}.snapshot`)) }
}

/** Writes `count` keys of a scrambled key order, starting at position `from`. */
async function write(node: Node, plan: Plan, from: number, count: number): Promise<Writes> {
  const value = seededRandom(from + 1).bytes(plan.valueBytes)
  const turns = monitorEventLoopDelay({ resolution: 1 })
  turns.enable()
  const before = process.cpuUsage()
  const { latency, elapsedMs } = await startLoad({
    clients: inFlight,
    total: count,
    durationMs: undefined,
    clock: systemClock,
    send: (sequence) => {
      const number = ((from + sequence) * stepOfKeys) % plan.keys
      return node.store.put(numberedKey(number, plan.keyBytes), value, { ttlMs: plan.ttlMs, timeoutMs: startTimeoutMs })
    },
  }).result
  const cpu = process.cpuUsage(before)
  turns.disable()
  return {
    perSecond: (count * 1000) / elapsedMs,
    cpuUs: (cpu.user + cpu.system) / count,
    p50Ms: latency.percentile(50) / 1000,
    p99Ms: latency.percentile(99) / 1000,
    longestTurnMs: turns.max / 1e6,
  }
}

/** Waits until all applied entries are flushed to the state directory. */
async function flushed(node: Node): Promise<void> {
  for (;;) {
    const { appliedIndex, durableAppliedIndex } = node.status()
    if (durableAppliedIndex === appliedIndex) return
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
}

async function saveSnapshot(node: Node, path: string): Promise<{ snapshotSeconds: number; snapshotBytes: number }> {
  const started = systemClock.monotonicMs()
  const file = createWriteStream(path)
  let snapshotBytes = 0
  for await (const chunk of node.admin.snapshot({ timeoutMs: startTimeoutMs })) {
    snapshotBytes += chunk.length
    if (!file.write(chunk)) await once(file, 'drain')
  }
  await new Promise((resolve) => file.end(resolve))
  return { snapshotSeconds: (systemClock.monotonicMs() - started) / 1000, snapshotBytes }
}

/** Measures memory after two garbage collections. The second frees objects that the first only released. */
export async function memory(): Promise<Memory> {
  const collect = (globalThis as { readonly gc?: () => void }).gc
  if (collect === undefined) throw new Error('needs --expose-gc')
  for (let i = 0; i < 2; i++) {
    collect()
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
  const { rss, heapUsed, arrayBuffers } = process.memoryUsage()
  return { residentBytes: rss, heapBytes: heapUsed, bufferBytes: arrayBuffers }
}
