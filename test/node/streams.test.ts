import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { text } from '../../base/index.ts'
import type { StreamPage } from '../../src/api/index.ts'
import { World } from './world.ts'

let world: World
beforeEach(() => void (world = new World()))
afterEach(() => world.stop())

const name = 'shop/orders'
const valuesOf = ({ events }: StreamPage): string[] => events.map(({ value }) => text(value))

describe('a read that waits', () => {
  test('is answered by any member as soon as there is an event, also of a stream that is not there yet', async () => {
    const nodes = await world.form('a', 'b', 'c', 'd')
    const client = await world.connect('b')
    const reads = [...nodes, client].map(({ streams }) => streams.read(name, { from: 1, waitMs: 30_000 }))
    await world.pass(1000)
    const startedMs = world.time.monotonicMs()
    await client.streams.append(name, [{ value: 'one' }])
    expect((await Promise.all(reads)).map(valuesOf)).toEqual(reads.map(() => ['one']))
    expect(world.time.monotonicMs() - startedMs).toBeLessThan(500)
    await Promise.all([client, ...nodes].map((one) => one.close()))
  })

  test('passes over other partitions, and tells in the end how far it has looked', async () => {
    const node = await world.open('a')
    const { streams } = node
    await streams.set(name, { partitions: 4 })
    const { number } = await streams.read(name, { from: 1 })
    const startedMs = world.time.monotonicMs()
    const read = streams.read(name, { from: 1, number, partitions: [0], waitMs: 2000 })
    for (const value of ['1', '2', '3']) await streams.append(name, [{ value }])
    expect(await read).toMatchObject({ events: [], upTo: 4 })
    expect(world.time.monotonicMs() - startedMs).toBeGreaterThan(1990)
    await node.close()
  })

  test('is told at once of events that were dropped before it could look at them', async () => {
    const node = await world.open('a')
    const { streams } = node
    await streams.set(name, { partitions: 4, retainBytes: 1 })
    const { number } = await streams.read(name, { from: 1 })
    const read = streams.read(name, { from: 1, number, partitions: [0], waitMs: 2000 })
    await world.pass(100)
    await streams.append(name, [{ value: new Uint8Array(70_000) }, { value: 'stays' }])
    expect(await read).toMatchObject({ events: [], first: 2, hasGap: true })
    await node.close()
  })

  test('hears that its stream was removed, and that its node stops', async () => {
    const node = await world.open('a')
    const { streams } = node
    await streams.set(name, {})
    const { number } = await streams.read(name, { from: 1 })
    const outcome = (read: Promise<unknown>) => read.catch((error: { code: string }) => error.code)
    const reads = [number, 0].map((one) => outcome(streams.read(name, { from: 1, number: one, waitMs: 60_000 })))
    await world.pass(100)
    await streams.remove(name)
    expect(await reads[0]).toBe('NotFound')
    await node.close()
    expect(await reads[1]).toBe('Closed')
  })
})

test('a move counts only while its guard is held', async () => {
  const node = await world.open('a')
  const { streams } = node
  await streams.append(name, [{ value: '1' }, { value: '2' }])
  await streams.begin(name, 'g', 1)
  const lock = await node.sync.lock('g')
  const guard = lock.guard()
  expect(await streams.move(name, 'g', [{ partition: 0, next: 2 }], { guard })).toBe(true)
  await lock.unlock()
  await expect(streams.move(name, 'g', [{ partition: 0, next: 3 }], { guard })).rejects.toMatchObject({
    code: 'NotHeld',
  })
  await node.close()
})

test('a member that needs a snapshot gets blocks, open ends, ids and groups with it', async () => {
  const sizes = { logSegmentBytes: 1 << 16, logRetainEntries: 2, marksEveryMs: 100, streamSizes: { blockBytes: 200 } }
  world.usual = { ...world.usual, sizes }
  const [a, b, c, d] = await world.form('a', 'b', 'c', 'd')
  // The flag of streams comes into force only while all members are up.
  await a!.streams.append('shop/first', [{ value: '' }])
  await d!.close()
  for (let i = 0; i < 30; i++) {
    await a!.streams.append(name, [{ value: String(i).padEnd(5000), id: String(i) }, { value: 'short' }])
    await world.pass(100)
  }
  await a!.streams.begin(name, 'g', 7)
  const back = await world.open('d')
  const page = await back.streams.read(name, { from: 1, timeoutMs: 60_000 })
  expect(page).toEqual(await a!.streams.read(name, { from: 1 }))
  expect(page.events).toHaveLength(60)
  expect(await back.streams.append(name, [{ value: 'again', id: '3' }])).toEqual([7])
  expect(await back.streams.status(name)).toEqual(await a!.streams.status(name))
  await Promise.all([a, b, c, back].map((one) => one!.close()))
})
