/** The simulator's check that a refusal of growth ends by itself once there is room again. */
import { isNitroError, messageOf } from '../../base/index.ts'
import type { Client } from '../../src/client/index.ts'
import { shortageTtlMs } from '../../execution/index.ts'
import type { Cluster } from './cluster/cluster.ts'

/** A member that is gone cannot withdraw its report, which then has to lapse by a clock that may be slow. */
const limitMs = 2 * shortageTtlMs
const retryMs = 500

/** Lets time pass until the cluster takes a new key. */
export async function checkGrowth(world: Cluster): Promise<void> {
  const untilMs = world.time.nowMs + limitMs
  const process = world.client('grower')
  let refusal = ''
  while (world.time.nowMs < untilMs) {
    try {
      const client = await world.answer(process.connect())
      await world.answer(putAndClose(client))
      return world.coverage.hit('space: growth accepted again')
    } catch (error) {
      if (!isNitroError(error)) throw error
      refusal = messageOf(error)
    }
    await world.run(retryMs)
  }
  world.violations.add('refusals match shortages', `a put fails ${limitMs} ms after room came back: ${refusal}`)
}

async function putAndClose(client: Client): Promise<void> {
  try {
    await client.store.put('growth', 'accepted')
  } finally {
    await client.close()
  }
}
