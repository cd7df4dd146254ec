/** The waits of a verifying client whose watches are at a member that withholds or forges events. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { ByteWriter, latin1 } from '../../../base/index.ts'
import { decodeRangeResult, encodeRangeArgs, syncCellKey, syncKey } from '../../../execution/codec.ts'
import type { EventView } from '../../../execution/format/event.ts'
import { writeEvent } from '../../../execution/format/event-codec.ts'
import { encodeSyncEntry } from '../../../execution/format/sync-entry.ts'
import type { Client } from '../../../src/client/index.ts'
import { resourceFor } from '../../../src/sync/names.ts'
import { WatchUpdateWriter, frameKinds, readWatchUpdates } from '../../../src/wire/index.ts'
import { outcome } from '../../compliance/sync-fixture.ts'
import { VerifiedCluster, failure } from './cluster.ts'

const cluster = new VerifiedCluster()
const { world, faults } = cluster
let client: Client
let other: Client
let names = 0
let name: string

beforeAll(() => cluster.form())
afterAll(() => cluster.stop())
beforeEach(async () => {
  cluster.reset()
  name = `name ${names++}`
  client = await cluster.connect()
  other = await cluster.connect({}, { endpoints: ['a:1'] })
})
afterEach(() => Promise.all([client.close(), other.close()]))

function withholdEvents(): void {
  const dropped: number[] = [frameKinds.watchEvents, frameKinds.queryResults]
  faults.set('d:1', { message: (kind, payload) => (dropped.includes(kind) ? undefined : payload) })
}

/** Makes the member answer each watch with one event, in place of the true ones: a put, or without a value a deletion. */
function forgeEvent(key: Uint8Array, value: Uint8Array | undefined, revisionOf: (current: number) => number): void {
  const nothing = (): void => undefined
  const message = (kind: number, payload: Uint8Array): Uint8Array => {
    if (kind !== frameKinds.watchEvents) return payload
    const forged = new WatchUpdateWriter()
    const opened = (id: number, current: number): void => {
      const revision = revisionOf(current)
      const event = { kind: value ? 'put' : 'delete', key: latin1(key), revision, value: () => value }
      const events = new ByteWriter(256)
      writeEvent(events, { ...event, createRevision: 1, version: 1, lease: 0 } as EventView, true, false)
      forged.opened(id, current)
      forged.events([id], false, current + 1, events.take())
    }
    readWatchUpdates(payload, { opened, events: nothing, progress: nothing, progressAll: nothing, ended: nothing })
    return forged.take()
  }
  faults.set('d:1', { message })
}

describe('if the member withholds all events', () => {
  beforeEach(withholdEvents)

  test('a waiter gets its lock, and moves its watches', async () => {
    const held = await other.sync.lock(name)
    const waiting = client.sync.lock(name)
    await world.pass(500)
    await held.unlock()
    expect((await waiting).token).toBeGreaterThan(held.token)
    await world.until(() => client.endpoint !== '')
    expect(client.endpoint).not.toBe('d:1')
  })

  test('an observer sees the new leader', async () => {
    const views = client.sync.observe(name)
    expect((await views.next()).value).toBeUndefined()
    await other.sync.leader(name, { value: 'other' })
    expect((await views.next()).value?.text()).toBe('other')
    await views.return?.()
  })

  test('a member of a group takes over the items of one that leaves', async () => {
    const options = { group: name, items: ['x', 'y'] }
    const theirs = other.sync.assign(options, () => undefined)
    await world.until(() => theirs.owned.length === 2)
    await using ours = client.sync.assign(options, () => undefined)
    await world.until(() => ours.owned.length === 1)
    await theirs.leave()
    await world.until(() => ours.owned.length === 2)
    expect(ours.owned).toEqual(['x', 'y'])
  })

  test('a waiter passes a barrier that was lifted only for a moment', async () => {
    const barrier = other.sync.barrier(name)
    await barrier.raise()
    const passing = client.sync.barrier(name).pass({ waitMs: 30_000 })
    await world.pass(500)
    await barrier.lift()
    await barrier.raise()
    await expect(passing).resolves.toBeUndefined()
  })

  test('a double barrier opens although the other participant is already leaving', async () => {
    const entering = client.sync.enter(name, { count: 2, waitMs: 30_000 })
    await world.pass(500)
    const leaving = (await other.sync.enter(name, { count: 2 })).leave()
    await (await entering).leave()
    await expect(leaving).resolves.toBeUndefined()
  })

  test('a reader of a stream gets the new event long before its wait is over', async () => {
    await other.streams.append('app/withheld', [{ value: 'first' }])
    const reading = outcome(client.streams.read('app/withheld', { from: 2, waitMs: 30_000 }))
    await world.pass(300)
    await other.streams.append('app/withheld', [{ value: 'second' }])
    await world.pass(3_000)
    expect(reading.value?.events).toHaveLength(1)
  })
})

describe('if the member forges an event', () => {
  const next = (current: number): number => current + 1
  const entryOf = (token: number, value = ''): Uint8Array => {
    const none = new Uint8Array()
    const times = { sinceMs: 0, deadline: 0, maxHoldMs: 0 }
    return encodeSyncEntry({
      mode: 'exclusive',
      acquireId: new Uint8Array(16),
      token,
      ...times,
      capacity: 1,
      label: none,
      value: Buffer.from(value),
    })
  }

  test.each([
    ['a grant', entryOf(4711)],
    ['the loss of its place', undefined],
    ['an entry that cannot be read', Uint8Array.of(9)],
  ])('a waiter does not believe %s', async (_, value) => {
    const held = await other.sync.lock(name)
    // The waiter's lease is granted first, so that its entry gets the next revision.
    await (await client.sync.lock(`${name} before`)).unlock()
    const { revision } = await other.store.put('now', '')
    const key = syncKey(resourceFor('lock', name, undefined), revision + 1)
    forgeEvent(key, value, next)
    const waiting = outcome(client.sync.lock(name))
    await world.pass(3_000)
    expect(decodeRangeResult(await other.engine.query('kv', 'range', encodeRangeArgs({ start: key }))).count).toBe(1)
    expect(waiting).toEqual({})
    await held.unlock()
    await world.until(() => waiting.value !== undefined)
    expect(waiting.value?.token).not.toBe(4711)
  })

  test('an observer sees no leader that does not exist', async () => {
    forgeEvent(syncKey(resourceFor('leader', name, undefined), 1), entryOf(4711), next)
    const views = client.sync.observe(name)
    await views.next()
    const second = outcome(views.next())
    await world.pass(3_000)
    expect(second).toEqual({})
    await views.return?.()
  })

  test('a double barrier does not open for a participant that does not exist', async () => {
    forgeEvent(syncKey(resourceFor('doubleBarrier', name, undefined), 1), entryOf(4711, '2'), next)
    expect(await failure(client.sync.enter(name, { count: 2, waitMs: 3_000 }))).toMatchObject({ code: 'Timeout' })
  })

  test.each([
    ['now', next],
    ['before it was raised', (current: number) => current - 1],
  ])('a barrier is not passed because the member says that it was down %s', async (_, revisionOf) => {
    await other.store.put('before', '')
    await other.sync.barrier(name).raise()
    forgeEvent(syncCellKey(resourceFor('barrier', name, undefined)), undefined, revisionOf)
    cluster.sent.length = 0
    expect(await failure(client.sync.barrier(name).pass({ waitMs: 3_000 }))).toMatchObject({ code: 'Timeout' })
    expect(cluster.sent.length).toBeLessThan(40)
  })
})
