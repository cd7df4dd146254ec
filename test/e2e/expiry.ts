/**
 * Expiring keys and counters at full size, on three real servers: a million rewrites of one key, half a million keys that
 * expire together beside a lock, and counters across a killed leader. `--short` takes a tenth of the writes.
 */
import { Cluster, expect, main, until } from './harness/index.ts'

const names = ['n1', 'n2', 'n3']
const dayMs = 86_400_000

async function repeat(total, inFlight, run): Promise<string> {
  const startedMs = performance.now()
  let next = 0
  const caller = async () => {
    while (next < total) await run(next++)
  }
  await Promise.all(Array.from({ length: inFlight }, caller))
  return `in ${secondsSince(startedMs)}`
}

const secondsSince = (ms) => `${((performance.now() - ms) / 1000).toFixed(1)} s`

await main('expiry', async ({ report, directory, only }) => {
  const writes = only.includes('--short') ? 100_000 : 1_000_000
  const keys = writes / 2
  const cluster = await Cluster.make({ directory, founders: names })
  try {
    await cluster.startWhole(names)
    const { leases, store, sync } = await cluster.client(names, 60_000)
    const count = async () => (await store.range({ prefix: 'many/', countOnly: true })).count

    report.section('one key that slides')
    const startedMs = performance.now()
    await report.check(`${writes} writes with a day to live`, () =>
      repeat(writes, 1000, () => store.put('session', 'cart', { ttlMs: dayMs })),
    )
    const writingMs = performance.now() - startedMs
    await report.check('within a minute, one lease is left', () =>
      until('the other leases end', async () => (await leases.list()).length === 1, {
        timeoutMs: 60_000,
        everyMs: 2000,
      }).then(() => ''),
    )

    report.section(`${keys} keys with one deadline`)
    const term = await cluster.term()
    const lock = await sync.lock('kept', { ttlMs: 5000 })
    const dueMs = performance.now() + writingMs + 15_000
    await report.check('they are written', () =>
      repeat(keys, 1000, (n) => store.put(`many/${n}`, 'cart', { ttlMs: Math.ceil(dueMs - performance.now()) })),
    )
    await report.check('a new client gets a lock, wins an election and lists all leases', async () => {
      const other = await cluster.client()
      await other.sync.lock('new', { waitMs: 10_000 })
      await other.sync.leader('cron', { waitMs: 10_000 })
      const listed = new Set(await other.leases.list()).size
      expect(listed > keys && (await count()) === keys, `${listed} leases`)
      return `${listed} leases`
    })
    await report.check('they expire without an election or a lost lock', async () => {
      await until('the keys expire', async () => (await count()) === 0, { timeoutMs: writingMs + 180_000 })
      expect((await cluster.term()) === term, 'there was an election')
      expect(!lock.signal.aborted, `the lock was lost: ${lock.signal.reason}`)
      return `the last one ${secondsSince(dueMs)} after the deadline`
    })

    report.section('counters')
    await report.check('1,000 concurrent updates succeed', async () => {
      const took = await repeat(1000, 1000, () => store.update('visits', (old) => String(Number(old?.text() ?? 0) + 1)))
      expect((await store.get('visits')).text() === '1000', 'an update was lost')
      return took
    })
    await report.check('the adds of three clients give the exact sum across a killed leader', async () => {
      const clients = await Promise.all(names.map(() => cluster.client(names, 60_000)))
      const leader = await cluster.whole(names)
      const sums = new Set()
      await repeat(30_000, 300, async (n) => {
        if (n === 10_000) await cluster.server(leader).kill()
        sums.add((await clients[n % 3].store.add('hits', 1, { ttlMs: dayMs })).value)
      })
      cluster.start(leader)
      const sum = (await store.get('hits')).text()
      expect(sums.size === 30_000 && sum === '30000', `${sums.size} different sums, and ${sum} in the end`)
      return sum
    })
    await report.check('state hashes are equal', () => cluster.hashesAgree(names))
  } finally {
    await cluster.close()
  }
})
