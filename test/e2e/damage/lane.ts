/**
 * A lane of the `damage` scenario: a three-member cluster on which cases run in sequence. Each case leaves it healthy.
 */
import { randomBytes } from 'node:crypto'
import { isNitroError } from '../../../base/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { Cluster, ExpectedState, expect, nitrostate, sleep } from '../harness/index.ts'

/** The member names, which are the same in every lane. */
export const names = ['n1', 'n2', 'n3'] as const
/** Enough to fill several value files. */
const bigValues = 96
const bigBytes = 48 * 1024
const smallBytes = 60

/** A cluster with data, and a record of the writes that it acknowledged. */
export class Lane {
  readonly cluster: Cluster
  readonly promises = new ExpectedState()
  private round = 0

  /** Forms the cluster and fills it. */
  static async make(directory: string): Promise<Lane> {
    const lane = new Lane(await Cluster.make({ directory, founders: names }))
    await lane.cluster.startWhole(names)
    const client = await lane.cluster.client()
    for (let at = 0; at < bigValues; at++) {
      await lane.promises.put(client, `big/${at}`, randomBytes(bigBytes).toString('base64'))
    }
    await lane.write(client, 500)
    await client.close()
    return lane
  }

  private constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Writes small keys over several flushes. Each flush is small enough to be stored in LevelDB's own tables. */
  async write(client: Client, count: number): Promise<void> {
    const round = this.round++
    for (let at = 0; at < count; at++) {
      await this.promises.put(client, `small/${round}/${at}`, `${round}.${at}`.padEnd(smallBytes, '.'))
      await sleep(5)
    }
  }

  /** The two members other than `victim`. */
  others(victim: string): [string, string] {
    return names.filter((name) => name !== victim) as [string, string]
  }

  /** Restarts a node. On opening, LevelDB turns its log into a table, and later writes go to a new log. */
  async restart(victim: string): Promise<void> {
    const { cluster } = this
    await cluster.server(victim).stop()
    cluster.start(victim)
    await cluster.whole(names)
  }

  /** Replaces a node that has refused to start: a new member with an empty directory takes its name. */
  async replace(victim: string): Promise<void> {
    const { cluster } = this
    const others = this.others(victim)
    const endpoints = cluster.endpoints(others).join()
    const done = await nitrostate(['member', 'replace', victim, '--endpoints', endpoints])
    expect(done.code === 0, done.err)
    cluster.wipe(victim)
    cluster.start(victim, { join: others })
    await cluster.voter(victim, others)
  }

  /**
   * Compares each node's keys with the acknowledged writes, at both consistency levels, and compares the state hashes.
   */
  async verifyAll(): Promise<void> {
    const { cluster, promises } = this
    await cluster.whole(names)
    await cluster.hashesAgree(names)
    for (const name of names) promises.verify(`${name} (linearizable)`, await cluster.contents(name, 'linearizable'))
    for (const name of names) promises.verify(`${name} (committed)`, await cluster.contents(name, 'committed'))
  }

  /**
   * Reads one node's local state in a loop. Reads may be stale or fail, but must never return a wrong value. `stop`
   * resolves with the number of records read.
   */
  readAlong(name: string): { stop(): Promise<number> } {
    const stopping = new AbortController()
    const run = async (): Promise<number> => {
      let records = 0
      while (!stopping.signal.aborted) {
        records += await this.readOnce(name)
        await sleep(50)
      }
      return records
    }
    const running = run()
    running.catch(() => {})
    return {
      stop: () => {
        stopping.abort()
        return running
      },
    }
  }

  private async readOnce(name: string): Promise<number> {
    try {
      const client = await this.cluster.only(name)
      const options = { consistency: 'committed', limit: 40, timeoutMs: 500 } as const
      const { entries } = await client.store.range({ prefix: 'big/', ...options })
      const small = await client.store.range({ prefix: 'small/', reverse: true, ...options })
      for (const entry of [...entries, ...small.entries]) {
        const key = entry.keyText()
        const wanted = this.promises.written.get(key) ?? this.promises.doubtful.get(key)
        const pending = this.promises.pending === key
        expect(pending || wanted === entry.text(), () => `${name} served a wrong value for ${key}`)
      }
      return entries.length + small.entries.length
    } catch (error) {
      if (isNitroError(error)) return 0
      throw error
    }
  }
}
