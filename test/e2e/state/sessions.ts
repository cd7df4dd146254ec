/**
 * Tests client sessions against real servers: they survive the loss of a leader, and abort their signal before a lease
 * that they cannot renew expires.
 */
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const ttl = 4_000

export async function sessions(report: Report, cluster: Cluster): Promise<void> {
  report.section('sessions')
  const client = await cluster.client()
  const names = [...cluster.places.keys()]

  await report.check('a session stays held while the leader is killed', async () => {
    // Long enough for an election on a busy machine.
    await using session = await client.session({ ttlMs: 15_000 })
    await client.store.put('owner', 'me', { lease: session.lease })
    const leader = await cluster.whole(names)
    await cluster.server(leader).kill()
    const { revision } = await client.store.put('other', 'x')
    cluster.start(leader)
    await cluster.whole(names)
    expect(session.state === 'held', `it is ${session.state}`)
    expect((await client.store.get('owner'))?.lease === session.lease, 'its key is gone')
    return `revision ${revision}`
  })

  await report.check('with its key it is gone when the owner closes it', async () => {
    expect((await client.store.get('owner')) === undefined, 'the key is still there')
  })

  await report.check('cut off from everybody, the owner knows before the cluster lets its key go', async () => {
    const owner = await cluster.client()
    const session = await owner.session({ ttlMs: ttl })
    await owner.store.put('owner', 'me', { lease: session.lease })
    for (const name of names) cluster.server(name).pause()
    // Timers fire in order, so the session's own one comes before this one however busy the machine is.
    await sleep(ttl)
    const wasTold = session.signal.aborted
    for (const name of names) cluster.server(name).resume()
    expect(wasTold, 'it was not told within its time to live')
    expect(session.state === 'lost', `it is ${session.state}`)
    await cluster.whole(names)
    await until('the key went with its lease', async () => (await client.store.get('owner')) === undefined)
  })
}
