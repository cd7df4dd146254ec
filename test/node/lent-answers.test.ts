/** A member lends the memory of an answer to its reader. Its own queries must not overwrite that answer meanwhile. */
import { expect, onTestFinished, test } from 'vitest'
import { recordKey } from '../../src/node/backups/record.ts'
import { bytes, openWorld } from '../gateway/etcd/world.ts'

test.each([
  ['key', {}],
  ['range', { range_end: bytes('n') }],
])("the first answer of etcd's API has the right %s in a cluster with backups", async (_, range) => {
  const world = await openWorld()
  onTestFinished(() => world.close())
  const { store } = world.node
  await world.time.until(Promise.all([store.put('mode', 'blue'), store.put(recordKey, '{}')]))
  // The first header asks for the status, which reads the record of backups.
  const { kvs } = await world.caller.ok('etcdserverpb.KV/Range', 'RangeRequest', { key: bytes('mode'), ...range })
  expect(kvs.map(({ key, value }) => [key, value].map((one) => Buffer.from(one).toString()))).toEqual([
    ['mode', 'blue'],
  ])
})
