/** Tests failover from a leader that hangs: its connections stay open, but it sends nothing. */
import { reactions } from '../../../bench/budgets/limits.ts'
import { connect } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import type { Cluster } from '../harness/index.ts'
import { recordFigure, sleep, until } from '../harness/index.ts'

const pausedMsMin = 6_000
const putsAtATime = 4

/**
 * Pauses the leader while a follower's client writes continuously, so that some puts are in flight. The leader stays
 * paused until every writer has made progress. Reports the longest duration of a put.
 */
export async function hangLeader(cluster: Cluster, names: readonly string[]): Promise<string> {
  const leader = await cluster.whole(names)
  const follower = names.find((name) => name !== leader) as string
  const client = await connect({ endpoints: cluster.endpoints([follower]), followLeader: false, timeoutMs: 60_000 })
  try {
    await client.store.put('hang', 'before')
    let worstMs = 0
    let puts = 0
    let over = false
    let isPaused = false
    const wentOn = new Set<number>()
    const lanes = Array.from({ length: putsAtATime }, async (_, lane) => {
      while (!over) {
        const beganInPause = isPaused
        worstMs = Math.max(worstMs, await timedPut(client, `hang/${lane}`, `${puts++}`))
        if (beganInPause) wentOn.add(lane)
        await sleep(1)
      }
    })
    await sleep(200)
    cluster.server(leader).pause()
    isPaused = true
    try {
      await sleep(pausedMsMin)
      await until(`all writers go on while ${leader} hangs`, () => wentOn.size === putsAtATime)
    } finally {
      over = true
      cluster.server(leader).resume()
      await Promise.all(lanes)
    }
    return `${puts} puts, the longest took ${recordFigure(reactions.hungLeader, worstMs)}`
  } finally {
    await client.close()
  }
}

async function timedPut(client: Client, key: string, value: string): Promise<number> {
  const startedMs = performance.now()
  await client.store.put(key, value)
  return performance.now() - startedMs
}
