import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('one wish for a new key of draws makes one key, although the leader changes meanwhile', async () => {
  const three = cluster(3, { seed: 1 })
  const { log } = three.watched.draws
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  const { admin, draws } = three.node(three.leader()!)!
  await three.answer(draws.key())
  await three.run(1_000)
  const outcome = admin.newDrawKey().catch((error: unknown) => error)
  await three.until(() => log.ceremony?.round !== null, 1_000)
  await three.answer(admin.transferLeadership())
  const error = await three.answer(outcome)
  await three.run(3_000)
  expect(log.ceremony?.keys).toBe(2)
  expect(error).toMatchObject({ code: 'Unavailable', executed: 'maybe' })
})
