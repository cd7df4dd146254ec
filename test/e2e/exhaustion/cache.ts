/** A cache whose bound is larger than the members' room is filled as fast as three clients can, while users log in. */
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '../../../src/client/index.ts'
import { keyvStore, sessionStore } from '../../../src/integrations/index.ts'
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Filler } from './fillers.ts'
import type { SmallCluster } from './small-cluster.ts'

/** The entries that are kept add up to about three times the room. */
const loads = {
  disk: { entries: 1_800, atOnce: 4, prefix: 'cache/', value: randomBytes(50_000).toString('hex') },
  memory: { entries: 70_000, atOnce: 200, prefix: `${'p'.repeat(1_900)}/`, value: 'v' },
}
const day = 86_400_000

export async function cacheGivesWay(report: Report, servers: SmallCluster, { resource }: Filler): Promise<void> {
  await report.check(`no login fails while a cache fills the ${resource} several times over`, async () => {
    const { entries, atOnce, prefix, value } = loads[resource]
    const { cluster, client, names } = servers
    const counts = { offered: 0, kept: 0, logins: 0 }
    const failures: unknown[] = []
    const goesOn = (): boolean => counts.kept < entries && failures.length === 0 && servers.dead.length === 0
    const write = async ({ store }: Client): Promise<void> => {
      const cache = keyvStore(store, { prefix, maxBytes: 1e10, timeoutMs: 60_000 })
      const set = (): Promise<boolean> => cache.set(`k${counts.offered++}`, value, day)
      while (goesOn()) {
        const kept = (await Promise.all(Array.from({ length: atOnce }, set))).filter(Boolean).length
        counts.kept += kept
        if (kept === 0) await pause(50)
      }
    }
    const logIn = async (): Promise<void> => {
      const sessions = sessionStore(client.store)
      while (goesOn()) {
        await sessions.set(`id${counts.logins++}`, { cookie: {} })
        await pause(20)
      }
    }
    const writers = await Promise.all(names.map((member) => cluster.client([member], 60_000)))
    await Promise.all([logIn(), ...writers.map(write)].map((work) => work.catch((error) => failures.push(error))))

    const figures = `${counts.logins} logins, ${counts.kept} of ${counts.offered} entries taken`
    expect(failures.length + servers.dead.length === 0, () => `${figures}: ${failures.join()}\n${cluster.tails(names)}`)
    const { count } = await client.store.range({ prefix: `${prefix}=/=`, countOnly: true })
    expect(count < entries / 2, `the cache has ${count} of ${entries} entries`)
    const cache = keyvStore(client.store, { prefix, maxBytes: 1e10, timeoutMs: 60_000 })
    await until('the cache takes another entry', () => cache.set('last', value))
    return `${figures}, ${count} left`
  })
}
