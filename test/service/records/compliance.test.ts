import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Node } from '../../../src/node/index.ts'
import { engineRecords } from '../../../src/platform/service/records/engine.ts'
import { RecordFixture, recordCases } from '../../compliance/records/index.ts'
import { removalCases } from '../../compliance/records/removal.ts'
import { World } from '../../node/world.ts'
import { memoryRecords } from './memory-store.ts'

const world = new World()
let node: Node

beforeAll(async () => {
  node = await world.open('n1')
  await node.ready()
})
afterAll(async () => {
  await node.close()
  world.stop()
})

test.each(recordCases.map((one, at) => [one.name, one, at] as const))('%s', async (_name, one, at) => {
  await new RecordFixture({ store: engineRecords(node.store) }, `case${at}`).run(one)
  expect(await node.leases.list()).toEqual([])
})

test.each(removalCases)('in a store without the optional methods, $name', async (one) => {
  await expect(new RecordFixture({ store: memoryRecords()() }, 'shop').run(one)).resolves.toBeUndefined()
})
