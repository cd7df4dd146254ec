import { describe, expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import type { FakeSource } from '../../support/event-source.ts'

import { RecordingOutlet, HubFixture, prefixA } from './hub-fixture.ts'

describe('opening', () => {
  test('from now waits for the barrier, and sees what is written behind it', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 0)
    fixture.put('a')
    expect(await fixture.heard()).toEqual([])
    fixture.waiters[0]?.run()
    fixture.put('b')
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 1],
      [1, 'b'],
    ])
  })

  test('that finds no barrier ends, with what the barrier says', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 0)
    fixture.waiters[0]?.failed(new NitroError('Unavailable', 'no quorum'))
    expect(await fixture.heard()).toEqual([[1, 'Unavailable']])
    expect(fixture.hub.watchers).toBe(0)
  })

  test('and closing before the barrier leaves nothing behind', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 0)
    fixture.hub.close(fixture.outlet, 1)
    fixture.waiters[0]?.run()
    fixture.put('a')
    expect(await fixture.heard()).toEqual([])
    expect(fixture.hub.watchers).toBe(0)
  })

  test('while the state is being repaired waits for it', async () => {
    const fixture = new HubFixture()
    const { source } = fixture
    fixture.put('a')
    fixture.source = undefined
    fixture.open(1, {}, 1)
    expect(await fixture.heard()).toEqual([[1, 'opened', 0]])
    fixture.source = source
    fixture.hub.wake()
    expect(await fixture.heard()).toEqual([[1, 'a']])
  })

  test('in the future sees nothing earlier', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 3)
    for (const key of ['a', 'b', 'c']) fixture.put(key)
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 2],
      [1, 'c'],
    ])
  })

  test('below the compact revision ends with Compacted', async () => {
    const fixture = new HubFixture()
    for (const key of ['a', 'b', 'c']) fixture.put(key)
    fixture.source?.compact(3)
    fixture.open(1, {}, 2)
    fixture.open(2, {}, 3)
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 1],
      [2, 'opened', 2],
      [1, 'Compacted'],
      [2, 'c'],
    ])
  })
})

describe('handing out', () => {
  test('events are read once and encoded once for all watchers that want the same', async () => {
    const fixture = new HubFixture()
    for (let id = 1; id <= 100; id++) fixture.open(id, id % 2 === 0 ? prefixA : {})
    await fixture.heard()
    const source = fixture.source as FakeSource
    source.visited = 0
    fixture.put('a1')
    fixture.put('b1')
    const heard = await fixture.heard()
    expect(heard.length).toBe(100)
    expect(heard.filter((one) => Array.isArray(one) && one.length === 2)).toHaveLength(50)
    expect(source.visited).toBe(2)
    expect(fixture.outlet.buffers.size).toBe(2)
    expect(fixture.outlet.flushes).toBe(2)
  })

  test('a turn does a bounded amount of work, and the next goes on', async () => {
    const fixture = new HubFixture()
    for (let i = 0; i < 5_000; i++) fixture.put('a')
    fixture.open(1)
    const source = fixture.source as FakeSource
    const turns: number[] = []
    let nowMs = 0
    while (fixture.hub.events < 5_000) {
      source.visited = 0
      // A clock that jumps makes each pass use up its turn.
      fixture.time.monotonicMs = () => (nowMs += 10)
      await fixture.time.pass(0)
      turns.push(source.visited)
    }
    expect(Math.max(...turns)).toBeLessThanOrEqual(1_024)
    expect(turns.reduce((sum, one) => sum + one, 0)).toBe(5_000)
  })

  test('without watchers nothing is read', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    await fixture.heard()
    fixture.hub.close(fixture.outlet, 1)
    fixture.put('a')
    await fixture.heard()
    expect(fixture.source?.visited).toBe(0)
  })

  test('a revision that changed no key is passed over, and counts as progress', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    fixture.hub.askProgress(fixture.outlet, 1)
    fixture.put()
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 0],
      [1, 'progress', 1],
    ])
  })
})

describe('slow readers', () => {
  test('one without credit is left behind, alone, and goes on where it was', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 1, 1)
    fixture.open(2)
    fixture.put('a')
    await fixture.heard()
    fixture.put('b')
    fixture.put('c')
    expect(await fixture.heard()).toEqual([[2, 'b', 'c']])
    expect([fixture.hub.left, fixture.hub.timesLeft]).toEqual([1, 1])
    fixture.hub.credit(fixture.outlet, 1, 5)
    expect(await fixture.heard()).toEqual([])
    fixture.hub.credit(fixture.outlet, 1, 1_000)
    expect(await fixture.heard()).toEqual([[1, 'b', 'c']])
    expect(fixture.hub.left).toBe(0)
    fixture.put('d')
    expect(await fixture.heard()).toEqual([
      [2, 'd'],
      [1, 'd'],
    ])
  })

  test('an outlet without room keeps no other back', async () => {
    const fixture = new HubFixture()
    const other = new RecordingOutlet()
    fixture.open(1)
    fixture.open(1, {}, 1, 1 << 20, other)
    await fixture.heard()
    other.hasRoom = false
    fixture.put('a')
    expect(await fixture.heard()).toEqual([[1, 'a']])
    expect(other.heard).toEqual([[1, 'opened', 0]])
    other.hasRoom = true
    fixture.hub.roomAgain(other)
    await fixture.heard()
    expect(other.heard.at(-1)).toEqual([1, 'a'])
  })

  test('one that history left behind ends with Compacted when it comes back', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 1, 1)
    for (const key of ['a', 'b', 'c']) {
      fixture.put(key)
      await fixture.time.pass(0)
    }
    fixture.source?.compact(3)
    fixture.hub.credit(fixture.outlet, 1, 1_000)
    expect((await fixture.heard()).at(-1)).toEqual([1, 'Compacted'])
    expect([fixture.hub.watchers, fixture.hub.left]).toEqual([0, 0])
  })

  test('one that is closed while left behind is forgotten', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 1, 0)
    fixture.put('a')
    await fixture.heard()
    expect(fixture.hub.left).toBe(1)
    fixture.hub.close(fixture.outlet, 1)
    expect([fixture.hub.watchers, fixture.hub.left]).toEqual([0, 0])
    fixture.hub.credit(fixture.outlet, 1, 100)
    expect(await fixture.heard()).toEqual([])
  })

  test('a large revision comes in pieces of bounded size, and its end is told', async () => {
    const fixture = new HubFixture()
    fixture.open(1, { start: '', end: 'x' }, 1, 1)
    const value = 'v'.repeat(400_000)
    const keys = ['a', 'b', 'c', 'd', 'x']
    fixture.source?.write(...keys.map((key) => ({ type: 'put' as const, key, value })))
    fixture.hub.wake()
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 0],
      [1, 'a', 'b', 'c', '...'],
    ])
    fixture.hub.credit(fixture.outlet, 1, 1_200_500)
    expect(await fixture.heard()).toEqual([[1, 'd']])
    fixture.put('e')
    fixture.hub.credit(fixture.outlet, 1, 400_500)
    expect(await fixture.heard()).toEqual([[1, 'e']])
  })
})

describe('other states', () => {
  test('a state that is behind what was handed out is waited for, not followed back', async () => {
    const fixture = new HubFixture()
    fixture.put('a')
    fixture.put('b')
    const whole = fixture.source as FakeSource
    fixture.open(1)
    await fixture.heard()
    fixture.source = whole.at(1)
    fixture.open(2, {}, 2)
    fixture.hub.wake()
    expect(await fixture.heard()).toEqual([[2, 'opened', 1]])
    fixture.source.catchUp(whole, 2)
    fixture.put('c')
    expect(await fixture.heard()).toEqual([
      [2, 'b', 'c'],
      [1, 'c'],
    ])
  })

  test('one that falls behind a watch about to read is waited for, too', async () => {
    const fixture = new HubFixture()
    fixture.put('a')
    fixture.put('b')
    const whole = fixture.source as FakeSource
    fixture.open(1, {}, 2)
    fixture.source = whole.at(0)
    expect(await fixture.heard()).toEqual([[1, 'opened', 1]])
    fixture.source = whole
    fixture.hub.wake()
    expect(await fixture.heard()).toEqual([[1, 'b']])
  })

  test('one in the middle of a revision that the state does not have waits for it, and costs nothing meanwhile', async () => {
    const fixture = new HubFixture()
    const value = 'v'.repeat(400_000)
    fixture.source?.write(...['a', 'b', 'c', 'd'].map((key) => ({ type: 'put' as const, key, value })))
    const whole = fixture.source as FakeSource
    fixture.open(1, {}, 1, 1)
    expect(await fixture.heard()).toEqual([
      [1, 'opened', 0],
      [1, 'a', 'b', 'c', '...'],
    ])
    fixture.source = whole.at(0)
    fixture.hub.credit(fixture.outlet, 1, 2_000_000)
    expect(await fixture.heard()).toEqual([])
    const { flushes } = fixture.outlet
    await fixture.time.pass(100)
    expect(fixture.outlet.flushes).toBe(flushes)
    fixture.source.catchUp(whole, 1)
    fixture.hub.wake()
    expect(await fixture.heard()).toEqual([[1, 'd']])
  })

  test('damage is reported, hands nothing out, and is over with the next state', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    fixture.open(2, prefixA)
    await fixture.heard()
    const source = fixture.source as FakeSource
    source.broken = true
    fixture.put('a')
    expect(await fixture.heard()).toEqual([])
    expect(fixture.failures).toMatchObject([{ code: 'StateDamaged' }])
    source.broken = false
    fixture.put('b')
    expect(await fixture.heard()).toEqual([
      [1, 'a', 'b'],
      [2, 'a'],
    ])
  })

  test('a machine that is damaged is not read at all: its last revision may be there in part', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    await fixture.heard()
    ;(fixture.source as FakeSource).damage = new NitroError('StateDamaged', 'damaged')
    fixture.put('a')
    expect(await fixture.heard()).toEqual([])
    expect(fixture.source?.visited).toBe(0)
  })
})

describe('progress', () => {
  test('is told to all now and then, except those that do not have everything', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    fixture.open(2, {}, 1, 1)
    fixture.open(3, { start: 'nothing', end: 'nothinh' })
    fixture.put('a')
    await fixture.heard()
    fixture.put('b')
    await fixture.heard()
    await fixture.time.pass(1_001)
    expect(await fixture.heard()).toEqual([['all', 2, 2]])
    await fixture.time.pass(5_000)
    expect(await fixture.heard()).toEqual([])
    for (let i = 0; i < 10_000; i++) fixture.put('c')
    await fixture.time.pass(0)
    await fixture.time.pass(0)
    expect((await fixture.heard()).at(-1)).toEqual(['all', 10_002, 2])
  })

  test('that was asked for comes when there is everything, not before', async () => {
    const fixture = new HubFixture()
    fixture.open(1, {}, 1, 1)
    fixture.open(2, {}, 4)
    fixture.put('a')
    await fixture.heard()
    fixture.put('b')
    fixture.hub.askProgress(fixture.outlet, 1)
    fixture.hub.askProgress(fixture.outlet, 2)
    expect(await fixture.heard()).toEqual([])
    fixture.hub.credit(fixture.outlet, 1, 1_000)
    expect(await fixture.heard()).toEqual([
      [1, 'b'],
      [1, 'progress', 2],
    ])
    fixture.put()
    expect(await fixture.heard()).toEqual([[2, 'progress', 3]])
  })
})

describe('the end', () => {
  test('an outlet that is gone takes its watches along', async () => {
    const fixture = new HubFixture()
    for (let id = 1; id <= 3; id++) fixture.open(id)
    await fixture.heard()
    fixture.hub.drop(fixture.outlet)
    fixture.put('a')
    expect(await fixture.heard()).toEqual([])
    expect(fixture.hub.watchers).toBe(0)
  })

  test('stopping ends every watch, and every one that is still to come', async () => {
    const fixture = new HubFixture()
    fixture.open(1)
    fixture.open(2, {}, 0)
    await fixture.heard()
    fixture.hub.stop(new NitroError('Closed', 'stopping'))
    fixture.open(3)
    fixture.put('a')
    expect(await fixture.heard()).toEqual([
      [1, 'Closed'],
      [2, 'Closed'],
      [3, 'Closed'],
    ])
  })
})
