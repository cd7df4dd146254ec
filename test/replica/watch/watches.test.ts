import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { documentBounds, documentsBounds } from '../../../execution/index.ts'
import { baseKey, updateKey } from '../../../execution/format/document-key.ts'
import type { WatchGate } from '../../../src/replica/watch/types.ts'
import { Watches } from '../../../src/replica/watch/watches.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { FakeSource } from '../../support/event-source.ts'
import { RecordingOutlet } from './hub-fixture.ts'

/** Two logs with common revisions, as a machine has them. */
function setUp() {
  const time = new VirtualTime()
  const [keys, documents] = [new FakeSource(), new FakeSource()]
  const denied = new Set<string>()
  const gate = {
    version: 0,
    watch: (_caller: unknown, start: string) =>
      denied.has(start) ? new NitroError('PermissionDenied', 'may not read') : undefined,
  } satisfies WatchGate
  const watches = new Watches({
    clock: time,
    scheduler: time,
    gate: () => gate,
    source: () => keys,
    documents: () => documents,
    barrier: (waiter) => waiter.run(),
    failed: (error) => {
      throw error
    },
  })
  const outlet = new RecordingOutlet()
  return {
    time,
    keys,
    documents,
    watches,
    outlet,
    gate,
    denied,
    open: (id: number, [start, end]: readonly [string, string], from = 1, credit = 1 << 20): void =>
      watches.open(outlet, id, { start, end, puts: true, deletes: true, emits: true, previous: false }, from, credit),
    merge(name: string): void {
      const revision = documents.revision + 1
      documents.write({ type: 'put', key: updateKey(baseKey(name), revision), value: 'x' })
      keys.write()
      watches.wake()
    },
    put(key: string): void {
      keys.write({ type: 'put', key, value: 'x' })
      documents.write()
      watches.wake()
    },
    async heard(): Promise<unknown[]> {
      await time.pass(0)
      return outlet.heard.splice(0)
    },
  }
}

test('a watch over a document, or a prefix of them, hears of their history, and others do not', async () => {
  const fixture = setUp()
  fixture.open(1, ['a', 'z'])
  fixture.open(2, documentBounds('note'))
  fixture.open(3, documentsBounds('no'))
  await fixture.heard()
  fixture.merge('note')
  fixture.merge('nothing')
  fixture.put('key')
  const [note, nothing] = [updateKey(baseKey('note'), 1), updateKey(baseKey('nothing'), 2)]
  expect(await fixture.heard()).toEqual([
    [1, 'key'],
    [3, note, nothing],
    [2, note],
  ])
  expect([fixture.watches.watchers, fixture.watches.events]).toEqual([3, 4])
  fixture.watches.close(fixture.outlet, 2)
  fixture.merge('note')
  expect(await fixture.heard()).toEqual([[3, updateKey(baseKey('note'), 4)]])
  fixture.watches.drop(fixture.outlet)
  expect(fixture.watches.watchers).toBe(0)
})

test('progress for all counts nobody who still waits for events of the other history', async () => {
  const fixture = setUp()
  fixture.open(1, ['a', 'z'])
  fixture.open(2, documentsBounds(''), 1, 1)
  fixture.merge('a')
  await fixture.heard()
  fixture.merge('b')
  fixture.put('key')
  await fixture.heard()
  expect(fixture.watches.left).toBe(1)
  await fixture.time.pass(2_000)
  const told = await fixture.heard()
  expect(told.length).toBeGreaterThan(0)
  for (const one of told) expect(one).toEqual(['all', 3, 2])
  fixture.watches.credit(fixture.outlet, 2, 1 << 20)
  fixture.watches.askProgress(fixture.outlet, 2)
  expect(await fixture.heard()).toEqual([
    [2, updateKey(baseKey('b'), 2)],
    [2, 'progress', 3],
  ])
})

test('each history is compacted by itself', async () => {
  const fixture = setUp()
  for (let i = 0; i < 4; i++) fixture.merge('note')
  fixture.documents.compact(3)
  fixture.open(1, ['a', 'z'], 2)
  fixture.open(2, documentBounds('note'), 2)
  fixture.open(3, documentBounds('note'), 4)
  const heard = await fixture.heard()
  expect(heard).toContainEqual([2, 'Compacted'])
  expect(heard).toContainEqual([3, updateKey(baseKey('note'), 4)])
  expect(fixture.watches.has(fixture.outlet, 1)).toBe(true)
})

test('a caller that loses the permission for a document hears nothing more of it', async () => {
  const fixture = setUp()
  fixture.open(1, documentBounds('note'))
  fixture.open(2, documentBounds('other'))
  await fixture.heard()
  fixture.denied.add(baseKey('note'))
  fixture.gate.version++
  fixture.merge('note')
  fixture.merge('other')
  expect(await fixture.heard()).toEqual([
    [1, 'PermissionDenied'],
    [2, updateKey(baseKey('other'), 2)],
  ])
})

test('a stopped node ends watches of both kinds, and takes no new ones', async () => {
  const fixture = setUp()
  fixture.open(1, ['a', 'z'])
  await fixture.heard()
  fixture.watches.stop(new NitroError('Closed', 'the node is stopping'))
  fixture.open(2, documentBounds('note'))
  expect(await fixture.heard()).toEqual([
    [1, 'Closed'],
    [2, 'Closed'],
  ])
})
