/** Expiring keys between a release and this build, in both directions. */
import { join } from 'node:path'
import { expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { load } from '../builds.ts'
import type { Builds } from '../builds.ts'

const dayMs = 86_400_000

export async function expiry(report: Report, builds: Builds, directory: string): Promise<void> {
  report.section('expiring keys')
  const [released, current] = await Promise.all([load(builds.released), load(builds.current)])
  const withPair = async (ofNode, ofClient, run) => {
    const node = await ofNode.openNode({ dataDir: join(directory, 'node'), listen: '127.0.0.1:0' })
    const client = await ofClient.connect({ endpoints: [node.address], timeoutMs: 60_000 })
    try {
      return await run(node, client)
    } finally {
      await client.close()
      await node.close()
    }
  }
  await report.check('a client of this build writes and counts on a node of the release', () =>
    withPair(released, current, async (_node, { leases, store }) => {
      await store.put('put', 'v', { ttlMs: 1000 })
      await store
        .txn()
        .then(current.put('txn', 'v', { ttlMs: 1000 }))
        .commit()
      await Promise.all(Array.from({ length: 20 }, () => store.add('n', 1, { ttlMs: dayMs })))
      await until(
        'only the counter is left',
        async () => (await store.range()).count === 1 && (await leases.list()).length === 1,
      )
      const { value, remainingMs } = await store.add('n', 1)
      expect(value === 21 && remainingMs < dayMs, `${value}, with ${remainingMs} ms left`)
      return ''
    }),
  )
  await report.check(
    'after the upgrade, a client of the release writes an expiring key 100,000 times, and locks work',
    () =>
      withPair(current, released, async ({ store, sync }, client) => {
        const write = () =>
          client.store.put('session', 'v', { ttlMs: dayMs }).then(
            () => 'ok',
            ({ code }) => code,
          )
        const outcomes = []
        while (outcomes.length < 100_000) outcomes.push(...(await Promise.all(Array.from({ length: 500 }, write))))
        const refused = outcomes.filter((code) => code !== 'ok').join()
        expect(refused === '', `it was refused with ${refused}`)
        await sync.lock('new', { waitMs: 10_000 })
        await sync.leader('cron', { waitMs: 10_000 })
        await client.sync.lock('old', { waitMs: 10_000 })
        await store.put('session', 'v', { ttlMs: dayMs })
        expect((await store.add('n', 1)).value === 22, 'the counter has changed')
        return ''
      }),
  )
}
