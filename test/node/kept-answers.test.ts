/** The state machine reuses one buffer for read results, but a result that a caller holds never changes. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from './world.ts'

/** Around the length up to which copies share their memory. */
const lengths = [0, 1, 700, 1010, 1024, 5000]
let world: World
let node: Node
let client: Client

beforeEach(async () => {
  world = new World()
  ;[node] = (await world.form('a')) as [Node]
  const { time, network } = world
  const ports = { clock: time, scheduler: time, random: seededRandom(1), transport: network.transport('client') }
  client = await connect({ endpoints: ['a:1'], ports })
  await Promise.all(lengths.map((length, at) => node.store.put(`k${at}`, new Uint8Array(length).fill(at + 1))))
})
afterEach(async () => {
  await client.close()
  await node.close()
  world.stop()
})

test.each(['embedded', 'remote'])(
  'values that are read together and one after the other stay as they came: %s',
  async (kind) => {
    const { store } = kind === 'embedded' ? node : client
    for (const consistency of ['linearizable', 'committed'] as const) {
      const together = await Promise.all(lengths.map((_, at) => store.get(`k${at}`, { consistency })))
      const pages = await Promise.all(
        lengths.map((_, at) => store.range({ start: `k${at}`, end: `k${at}x`, consistency })),
      )
      await store.range({ prefix: 'k', consistency })
      for (const [at, length] of lengths.entries()) {
        const expected = new Uint8Array(length).fill(at + 1)
        expect(Buffer.compare(together[at]!.value, expected)).toBe(0)
        expect(pages[at]!.entries.map(({ value }) => Buffer.compare(value, expected))).toEqual([0])
      }
    }
  },
)
