/** Repeats each ordinary use far more often than the limits allow at once, and checks that nothing of it is left. */
import { getEventListeners } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { SmallCluster, limits } from './cluster.ts'
import type { Process } from './cluster.ts'
import { collectGarbage, liveObjects, risen, storedCounts, tableSizes } from './counts.ts'
import { ttlMs, uses } from './uses.ts'
import type { Use } from './uses.ts'

/** For each of four kinds of process, and each of two ways of naming. */
const rounds = 24

const commonBounds = {
  // Those of vanished clients stay until they are evicted.
  'records s': limits.sessions,
  // Keys and documents may each leave 1 KiB of dead records, in blocks of one or more.
  'records b': 32,
  // It keeps release 0.1.0 from opening a state with documents or streams.
  'records a': 1,
  // The latest state hashes of three members.
  'Comparison.own': 3 * 512,
}

class Workload {
  readonly signal = new AbortController().signal
  private readonly cluster: SmallCluster
  private readonly use: Use
  private readonly lasting: readonly Process[]
  private count = 0

  constructor(cluster: SmallCluster, use: Use, lasting: readonly Process[]) {
    this.cluster = cluster
    this.use = use
    this.lasting = lasting
  }

  async repeat(times: number) {
    for (const process of [...this.lasting, 'close', 'vanish'] as const) {
      for (let round = 0; round < 2 * times; round++) {
        const name = round < times ? 'name' : `name-${this.count}`
        await (typeof process === 'string' ? this.inNewProcess(process, name) : this.inLastingProcess(process, name))
        await this.use.remove?.(this.lasting[0]!)
        this.count++
      }
    }
    await this.cluster.settle()
  }

  private async inLastingProcess(process: Process, name: string) {
    const { cluster, signal } = this
    const releases: (() => unknown)[] = []
    await this.use.run({ ...process, cluster, name, signal, atEnd: (release) => releases.push(release) })
    for (const release of releases) await release()
    await cluster.world.pass(ttlMs / 2)
  }

  private async inNewProcess(ending: 'close' | 'vanish', name: string) {
    const { cluster } = this
    const process = await cluster.process('brief', 'abc'[this.count % 3]!)
    await this.use.run({ ...process, cluster, name, signal: new AbortController().signal, atEnd: () => undefined })
    await process[ending]()
    await cluster.world.pass(ttlMs + 200)
  }
}

test.each(Object.entries(uses))('%s are never refused, and leave nothing behind', async (_, use) => {
  const cluster = new SmallCluster()
  const { world } = cluster
  await cluster.start()
  await use.prepare?.(cluster)
  const lasting = [cluster.embedded(), await cluster.process('lasting', 'b')] as const
  onTestFinished(async () => {
    await Promise.all([lasting[0].app.close(), lasting[1].close()])
    await cluster.stop()
  })
  const workload = new Workload(cluster, use, lasting)
  const bounds = { ...commonBounds, ...use.bounds }
  const inState = () => storedCounts(cluster.node, world.databases.get('a')!)
  const inMemory = async () => {
    const roots = [cluster.nodes, lasting]
    collectGarbage()
    // Finalizers run in a later turn.
    await world.pass(1_000)
    return {
      // The databases stand for disks, and their records are counted with the state.
      objects: liveObjects([roots, world.databases], [...Object.keys(bounds), 'MemoryKv.store']),
      ...tableSizes(roots, Object.keys(bounds)),
      timers: world.time.pending,
      listeners: getEventListeners(workload.signal, 'abort').length,
    }
  }

  await cluster.settle()
  const stored = await inState()
  // Much is allocated on first use, so memory is compared with what it is after some rounds.
  await workload.repeat(rounds / 3)
  const memory = await inMemory()
  await workload.repeat(rounds)

  expect(risen(stored, await inState(), bounds)).toEqual([])
  // The last entries of the log and the last blocks differ by some objects, but by fewer than one for each round.
  const objects = memory.objects + 4 * 2 * rounds
  expect(risen(memory, await inMemory(), { ...bounds, objects }, rounds / 2)).toEqual([])
})
