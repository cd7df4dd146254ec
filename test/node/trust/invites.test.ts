import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { TrustWorld, until } from './world.ts'

test('invites are listed by their numbers, also after a restart', async () => {
  const world = new TrustWorld()
  const dataDir = await mkdtemp(join(tmpdir(), 'nitrostate-invites-'))
  onTestFinished(async () => {
    await world.close()
    await rm(dataDir, { recursive: true })
  })
  const node = await world.node({ dataDir })
  const numbers = []
  for (let at = 0; at < 11; at++) numbers.push((await node.trust.invite({ user: 'ada' })).number)
  const { appliedIndex } = node.status()
  await until(node, () => node.status().durableAppliedIndex >= appliedIndex)
  await node.close()

  const restarted = await world.node({ dataDir })

  expect((await restarted.trust.invites()).map(({ number }) => number)).toEqual(numbers)
})
