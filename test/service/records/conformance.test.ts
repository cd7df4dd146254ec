/** The exported suite for record stores passes on the cluster, and fails for a store with any one fault. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Node } from '../../../src/node/index.ts'
import { testRecords } from '../../../src/platform/service/conformance/index.ts'
import { engineRecords } from '../../../src/platform/service/records/engine.ts'
import { World } from '../../node/world.ts'
import { memoryRecords } from './memory-store.ts'
import type { Fault } from './memory-store.ts'

describe('in the cluster', () => {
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
  testRecords(test, () => engineRecords(node.store))
})

function suiteOn(fault?: Fault): Map<string, () => Promise<void>> {
  const tests = new Map<string, () => Promise<void>>()
  testRecords((name, run) => tests.set(name, run), memoryRecords(fault))
  return tests
}

/** The beginning of the name of the test that must find each fault. */
const finders: Record<Fault, string> = {
  'fails on a missing table': 'a table that was never written',
  'caches reads': 'another process reads',
  'ignores the namespace': 'tables and namespaces',
  'counts stamps from the last delete': 'a stamp never repeats',
  "ignores the row's stamp": 'a change with another stamp of the row',
  "ignores the layout's stamp": 'a change with another stamp of the layout',
  "checks the row's stamp before its transaction": 'of concurrent changes with the same stamp',
  'overwrites a layout that has changed meanwhile': 'of concurrent changes of the layout',
  "checks the layout's stamp before its transaction": 'no change under an earlier layout',
  'keeps removed entries': 'entries are added and removed',
  'sorts by a collation': 'ids and keys may have any bytes',
  'includes the end of a span': 'a span includes its start',
  'never says more': 'pages keep to their limit',
  'ignores the limit': 'pages keep to their limit',
  'cuts long keys': 'the longest id',
}

test('a store without a fault passes, and each test has a fault to find', async () => {
  for (const [name, run] of suiteOn()) {
    await run()
    expect(Object.values(finders).some((start) => name.startsWith(start))).toBe(true)
  }
})

test.each(Object.entries(finders))('a store that %s fails', async (fault, start) => {
  const [, run] = [...suiteOn(fault as Fault)].find(([name]) => name.startsWith(start))
  await expect(run()).rejects.toThrow(
    fault === 'fails on a missing table' ? 'no such table' : expect.objectContaining({ code: 'ERR_ASSERTION' }),
  )
})
