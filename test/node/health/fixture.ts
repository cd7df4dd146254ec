/** Test fixture: a virtual cluster in which single kinds of writes can be delayed or held. */
import assert from 'node:assert/strict'
import { present } from '../../../base/index.ts'
import type { Store } from '../../../src/api/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'

export const anyPath = /./

export class StallingCluster {
  readonly world: Cluster
  readonly lines: string[] = []
  /** By member: syncs of the paths that match do not end while the entry exists. */
  readonly hung = new Map<string, RegExp>()
  /** By member: the time that each sync takes. */
  readonly syncMs = new Map<string, number>()

  constructor(consensus: 'raft' | 'bft', size = consensus === 'bft' ? 4 : 3) {
    const sizes = { logSegmentBytes: 1 << 20, flushBytes: 32 << 10 }
    this.world = cluster(size, { seed: 1, consensus, sizes, log: (line) => this.lines.push(line) })
    for (const name of this.world.names) this.interceptSyncs(name)
  }

  private interceptSyncs(name: string): void {
    const { disk } = this.world.member(name)
    const mount = disk.mount.bind(disk)
    disk.mount = (life) => {
      const { files, kv } = mount(life)
      const pass = (ms: number) => new Promise<void>((resolve) => life.scheduler.after(ms, resolve))
      const delayed = async (path: string, sync: () => Promise<void>) => {
        if (this.syncMs.has(name)) await pass(this.syncMs.get(name) as number)
        while (this.hung.get(name)?.test(path) === true) await pass(100)
        await sync()
      }
      return {
        files: {
          ...files,
          async open(path, options) {
            const file = await files.open(path, options)
            return { ...file, sync: () => delayed(path, () => file.sync()) }
          },
        },
        kv: {
          async open(path, options) {
            const database = await kv.open(path, options)
            const batch = database.batch.bind(database)
            database.batch = (...args) => delayed(path, () => batch(...args))
            return database
          },
        },
      }
    }
  }

  /** Starts all members, and returns the leader and the others. */
  async form(): Promise<{ leader: string; others: [string, string] }> {
    this.world.startAll()
    await this.converge()
    await this.world.run(1_000)
    const leader = present(this.world.leader(), 'a leader')
    return { leader, others: this.world.names.filter((name) => name !== leader) as [string, string] }
  }

  async converge(): Promise<void> {
    assert.ok(await this.world.until(() => this.world.converged(), 20_000), 'the members converge')
    assert.deepEqual(this.world.violations.found, [])
  }

  node(name: string) {
    return present(this.world.node(name), name)
  }

  status(name: string) {
    return this.node(name).status()
  }

  /** A client that knows all members, is connected to this one, and does not follow the leader. */
  async clientAt(name: string) {
    const process = this.world.client('client', [], false)
    this.world.partition(
      'client',
      this.world.names.filter((one) => one !== name),
    )
    const client = await this.world.answer(process.connect())
    this.world.heal()
    return client
  }

  /** Puts values one after the other for a while, and returns how long the slowest put took. */
  async write(store: Store, forMs: number, value = 'value'): Promise<number> {
    const { time } = this.world
    let worstMs = 0
    for (const endMs = time.nowMs + forMs; time.nowMs < endMs; await this.world.run(100)) {
      const startedMs = time.nowMs
      await this.world.answer(store.put('key', value))
      worstMs = Math.max(worstMs, time.nowMs - startedMs)
    }
    return worstMs
  }

  logged(message: string): string[] {
    return this.lines.filter((line) => line.includes(message))
  }
}
