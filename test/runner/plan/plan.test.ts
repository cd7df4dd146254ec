import { describe, expect, test } from 'vitest'
import { reportKey, runsInKey } from '../../../src/platform/runner/codec.ts'
import type { Host, DesiredState } from '../../../src/platform/runner/codec.ts'
import { reportOf } from './values.ts'
import { World } from './world.ts'

const three = { a: {}, b: {}, c: {} }

function running(wanted: Partial<DesiredState>, hosts: Record<string, Partial<Host>> = three): World {
  const world = new World(hosts)
  world.want(wanted)
  world.settle()
  return world
}

describe('placing', () => {
  test('instances are spread over the hosts, and where there are fewer, the fullest hosts give theirs up', () => {
    const world = running({ instances: 5 })
    expect([world.placed(), world.progress()?.state]).toEqual(['a1:1 a4:1 b2:1 b5:1 c3:1', 'done'])
    world.want({ instances: 3 })
    expect(world.settle()).toEqual(['a1:1 b2:1 c3:1'])
  })

  test('a service that fits nowhere is told why for each host, and runs when room comes', () => {
    const gpu = { labels: { gpu: 'yes' } }
    const world = new World({ a: {}, b: { ...gpu, memoryMb: 256 }, c: gpu })
    world.drain('c')
    world.want({ on: gpu.labels, memoryMb: 512 })
    world.settle()
    const why = 'a lacks the label gpu=yes; b has less than 512 of its 256 MiB free; c is drained'
    expect(world.progress()?.failure).toMatchObject({ code: 'NoRoom', message: `no room for 1 of 1 instances: ${why}` })
    world.drain('c', false)
    expect([world.settle(), world.progress()?.state]).toEqual([['c1:1'], 'done'])
  })

  test('a planner whose own host has not entered yet does not say that there is no room', () => {
    const world = running({}, {})
    expect(world.progress()?.state).toBe('moving')
    world.wait(15_000)
    expect(world.progress()?.failure?.message).toContain('a is away')
  })

  test('a service for each host comes to a new host, too', () => {
    const world = running({ instances: 'each host' })
    world.enter('d')
    expect(world.settle()).toEqual(['a1:1 b2:1 c3:1 d4:1'])
  })

  test('a service is stopped when its last instance has ended, and a removed one leaves no progress', () => {
    const world = running({ instances: 2 })
    world.want({ running: false })
    world.plan()
    expect([world.placed(), world.progress()?.state]).toEqual(['', 'moving'])
    world.settle()
    expect(world.progress()).toMatchObject({ state: 'done', good: 1 })
    world.remove()
    world.settle()
    expect(world.progress()).toBeUndefined()
  })

  test('a service that is removed and run again between two plans keeps nothing of the one before', () => {
    const world = running({})
    world.remove()
    world.want({})
    world.plan()
    expect([world.placed(), world.progress()?.good]).toEqual(['b2:1', 0])
  })

  test('a host that comes back with the process of a removed service proves nothing for the next of its name', () => {
    const world = new World({ a: {} })
    world.want({})
    world.plan()
    const { at, ...place } = world.instances()[0]!
    world.set(reportKey(place), reportOf({ placedAt: at - 1 }))
    world.plan()
    expect(world.progress()).toMatchObject({ state: 'moving', good: 0 })
    world.set(reportKey(place), reportOf({ placedAt: at }))
    world.plan()
    expect(world.progress()).toMatchObject({ state: 'done', good: 1 })
  })

  test('1,000 services get their 5,000 instances in one plan, evenly, and one more gets none', () => {
    const world = new World(Object.fromEntries('abcdefghijklmnopqrst'.split('').map((name) => [name, {}])))
    for (let number = 0; number < 1_000; number++) world.want({ instances: 5, memoryMb: 4 }, `s${number}`)
    world.want({})
    let plans = 0
    world.onPlan = () => plans++
    world.plan()
    const instances = world.instances()
    expect([plans, instances.length, instances.filter(({ host }) => host === 'k').length]).toEqual([1, 5_000, 250])
    expect(world.progress()?.failure?.message).toContain('the cluster runs 5000 instances')
  })
})

describe('hosts that go', () => {
  test('instances start elsewhere 15 s after the lease of their host has ended, and the plan says when that is', () => {
    const world = running({ instances: 3 })
    world.leave('b')
    expect(world.plan().againAtMs).toBe(15_000)
    expect(world.wait(14_999)).toEqual(['a1:1 b2:1 c3:1'])
    expect(world.wait(1)).toEqual(['a1:1 a4:1 b2:1 c3:1', 'a1:1 a4:1 c3:1'])
  })

  /** Host b had the only instance and is lost. Its replacement on c has not been reported yet. */
  function replacing(): World {
    const world = running({}, { b: {}, c: {} })
    world.leave('b')
    world.nowMs += 15_000
    world.plan()
    return world
  }

  test('a host that returns before the replacement is ready keeps its instance, also under another planner', () => {
    const world = replacing()
    world.report()
    world.elect()
    world.plan()
    world.enter('b')
    world.plan()
    expect(world.placed()).toBe('b1:1 c2:1')
    world.set(reportKey(world.instances()[0]!), reportOf())
    world.plan()
    expect(world.placed()).toBe('b1:1')
  })

  test('a host that returns with a crashing instance loses it to the replacement', () => {
    const world = replacing()
    world.enter('b')
    world.set(reportKey(world.instances()[0]!), reportOf({ state: 'crashing' }))
    world.plan()
    world.set(reportKey(world.instances()[1]!), reportOf())
    world.plan()
    expect(world.placed()).toBe('c2:1')
  })

  test('a replacement that cannot be built never ends the instance of a lost host', () => {
    const world = replacing()
    world.fates.set(1, { state: 'unbuilt' })
    expect(world.wait(3_600_000)).toEqual(['b1:1 c2:1'])
  })

  test('a host that has missed an update of a service for each host gets the new instance before the old one ends', () => {
    const world = running({ instances: 'each host' }, { a: {}, b: {} })
    const place = world.instances()[1]!
    world.leave('b')
    world.want({ release: 2 })
    world.settle()
    expect([world.wait(15_000), world.progress()?.state]).toEqual([['a3:2 b2:1'], 'done'])
    world.enter('b')
    world.set(reportKey(place), reportOf())
    expect(world.settle()).toEqual(['a3:2 b1:2 b2:1', 'a3:2 b1:2'])
  })

  test('an instance that fits nowhere else stays with its lost host, which may come back', () => {
    const world = running({ memoryMb: 2_000 }, { a: {}, b: { memoryMb: 2_000 } })
    world.leave('b')
    expect(world.wait(3_600_000)).toEqual(['b1:1'])
    world.enter('b', { memoryMb: 2_000 })
    expect([world.settle(), world.progress()?.state]).toEqual([['b1:1'], 'done'])
  })

  test('in a restored backup no host is given up, unless it is drained', () => {
    const world = running({ instances: 3 })
    world.set(runsInKey, { cluster: 'another' })
    for (const name of ['b', 'c']) world.leave(name)
    world.drain('c')
    expect(world.wait(3_600_000)).toEqual(['a1:1 b2:1'])
  })

  test('a drained host keeps an instance until another one is ready, unless there is no room for that', () => {
    const world = running({}, { a: {}, b: {} })
    world.drain('a')
    expect(world.settle()).toEqual(['a1:1 b2:1', 'b2:1'])
    world.drain('b')
    expect([world.settle(), world.progress()?.failure?.code]).toEqual([[''], 'NoRoom'])
  })
})

describe('updates', () => {
  test('one instance is replaced at a time, the new one before the old one', () => {
    const world = running({ instances: 2 }, { a: {} })
    world.want({ release: 2 })
    expect(world.settle()).toEqual(['a1:1 a2:1 a3:2', 'a1:1 a3:2', 'a1:1 a2:2 a3:2', 'a2:2 a3:2'])
    expect(world.progress()).toMatchObject({ state: 'done', good: 2 })
  })

  test('a service for each host is replaced host by host', () => {
    const world = running({ instances: 'each host' }, { a: {}, b: {} })
    world.want({ release: 2 })
    expect(world.settle()).toEqual(['a1:1 a3:2 b2:1', 'a3:2 b2:1', 'a3:2 b1:2 b2:1', 'a3:2 b1:2'])
  })

  test('a single service ends before it begins anew, and needs no room for two', () => {
    const world = running({ single: true, instances: 3, memoryMb: 1_000 }, { a: {} })
    world.want({ release: 2 })
    expect(world.settle()).toEqual(['', 'a1:2'])
  })

  test('a single service is not ended for a release that fits nowhere', () => {
    const world = running({ single: true })
    world.want({ release: 2, memoryMb: 2_000 })
    expect([world.settle(), world.progress()?.failure?.code]).toEqual([['a1:1'], 'NoRoom'])
  })

  test('a release fails 60 s after its start, however long it was installed, and the good one stays', () => {
    const world = running({}, { a: {} })
    world.want({ release: 2 })
    world.plan()
    world.set(
      reportKey({ namespace: 'default', name: 'shop', instance: 2, host: 'a' }),
      reportOf({ release: 2, state: 'installing' }),
    )
    world.nowMs += 300_000
    world.fates.set(2, { state: 'starting', lines: ['waiting for the database'] })
    world.settle()
    expect(world.wait(59_999)).toEqual(['a1:1 a2:2'])
    expect(world.wait(1)).toEqual(['a1:1'])
    const failure = { message: 'release 2 was not ready within 60 s on a', lines: ['waiting for the database'] }
    expect(world.progress()).toMatchObject({ state: 'failed', good: 1, failure: { code: 'ReleaseFailed', ...failure } })
    world.elect()
    expect(world.wait(3_600_000)).toEqual(['a1:1'])
  })

  test('a stop waits for an app that drains for long', () => {
    const world = running({})
    world.set(reportKey(world.instances()[0]!), reportOf({ drainMs: 300_000 }))
    world.want({ running: false })
    expect([world.plan().againAtMs, world.progress()?.state]).toEqual([360_000, 'moving'])
  })

  test('an app that hangs fails its release after 30 minutes, not after one', () => {
    const world = running({})
    world.fates.set(1, { state: 'starting', isHung: true })
    world.settle()
    world.wait(1_799_999)
    expect(world.progress()?.state).toBe('done')
    world.wait(1)
    expect(world.progress()?.failure?.message).toContain('hangs')
  })

  test('a release that is never installed fails after 30 minutes', () => {
    const world = running({}, { a: {} })
    world.want({ release: 2 })
    world.plan()
    world.nowMs += 1_800_000
    world.plan()
    expect(world.progress()?.failure?.message).toBe('release 2 was not started within 30 minutes on a')
  })

  test('a release that cannot be built fails at once, with no more than the end of its lines', () => {
    const world = running({ single: true })
    world.fates.set(2, { state: 'unbuilt', lines: ['first', 'x'.repeat(100_000), 'last'] })
    world.want({ release: 2 })
    expect(world.settle()).toEqual(['', 'a1:2', '', 'a1:1'])
    const { code, lines } = world.progress()?.failure ?? {}
    expect([code, lines?.map((line) => line.length)]).toEqual(['BuildFailed', [2_043, 4]])
  })

  test('a release that fails halfway is replaced by the good one where it has got to', () => {
    const world = running({ instances: 2 }, { a: {} })
    world.want({ release: 2 })
    world.onPlan = () => {
      if (world.placed() !== 'a1:1 a3:2') return
      const crashing = reportOf({
        release: 2,
        state: 'crashing',
        restarts: 3,
        countedRestarts: 3,
        last: { code: 1, signal: null, at: 0 },
      })
      world.fates.set(2, crashing)
    }
    expect(world.settle().at(-1)).toBe('a1:1 a4:1')
    expect(world.progress()?.failure?.message).toBe('release 2 has ended 4 times on a, last with exit code 1')
  })

  test('after a failure the good release runs as it did: single, and with its memory', () => {
    const world = running({ single: true, memoryMb: 512 })
    world.fates.set(2, { state: 'unbuilt' })
    world.want({ release: 2, single: false, instances: 3, memoryMb: 16 })
    world.settle()
    expect(world.instances()).toMatchObject([{ release: 1, single: true, memoryMb: 512 }])
  })

  test('a first release that fails stays placed, and is done when it gets ready', () => {
    const world = new World(three)
    world.fates.set(1, { state: 'crashing', restarts: 3, countedRestarts: 3 })
    world.want({})
    expect([world.settle(), world.progress()?.state]).toEqual([['a1:1'], 'failed'])
    world.fates.delete(1)
    world.settle()
    expect(world.progress()).toMatchObject({ state: 'done', good: 1 })
  })

  test('an instance of the good release that crashes once more is left to its runner', () => {
    const world = running({})
    world.want({ instances: 1 })
    world.settle()
    world.fates.set(1, { state: 'crashing', restarts: 50, countedRestarts: 50 })
    expect([world.settle(), world.progress()?.state]).toEqual([['a1:1'], 'done'])
  })
})
