/** The rollback of a release that fails after it has become ready. */
import { expect, test } from 'vitest'
import { reportKey } from '../../../src/platform/runner/codec.ts'
import type { DesiredState, Report } from '../../../src/platform/runner/codec.ts'
import { reportOf } from './values.ts'
import { World } from './world.ts'

/** Release 1 has run for an hour, and release 2 has just replaced it. */
function updated(wanted: Partial<DesiredState> = { instances: 2 }, hasLiveness = true): World {
  const world = new World({ a: {}, b: {} })
  for (const release of [1, 2]) {
    world.wait(3_600_000)
    world.fates.set(release, { hasLiveness })
    world.want({ ...wanted, release, memoryMb: 100 * release })
    world.settle()
  }
  return world
}

/** Reports the restarts of one instance, and returns the releases that run in the end. */
function afterRestarts(world: World, restarts: number, more: Partial<Report> = {}): number[] {
  const place = world.instances()[0]!
  const { release } = place
  world.set(
    reportKey(place),
    reportOf({ ...world.fates.get(release), release, restarts, countedRestarts: restarts, lines: ['hangs'], ...more }),
  )
  world.settle()
  return [...new Set(world.instances().map((one) => one.release))]
}

test.each<Partial<DesiredState>>([{ instances: 2 }, { instances: 'each host' }, { single: true }])(
  'the third restart brings back the previous release of %j with its settings',
  (wanted) => {
    const world = updated(wanted)
    world.wait(599_000)
    expect(afterRestarts(world, 2)).toEqual([2])
    expect(afterRestarts(world, 3)).toEqual([1])
    expect(world.instances()[0]?.memoryMb).toBe(100)
    const failure = {
      code: 'ReleaseFailed',
      message: expect.stringContaining('release 2 became ready'),
      lines: ['hangs'],
    }
    expect(world.progress()).toMatchObject({ state: 'failed', good: 1, failure })
    expect(afterRestarts(world, 9)).toEqual([1])
  },
)

test('restarts during an outage of the cluster do not roll back a release with a liveness path', () => {
  const world = updated({ single: true })
  expect(afterRestarts(world, 9, { countedRestarts: 2 })).toEqual([2])
  expect(afterRestarts(world, 10, { countedRestarts: 3 })).toEqual([1])
})

test('restarts during an outage of the cluster do not fail a release that is not ready yet', () => {
  const world = updated({ single: true })
  world.fates.set(3, { state: 'crashing', restarts: 9, countedRestarts: 0 })
  world.want({ release: 3 })
  world.settle()
  expect(world.progress()?.failure).toBeUndefined()
})

test('the probation outlasts its planner and a change of the number of instances', () => {
  const world = updated()
  world.elect()
  world.want({ instances: 3 })
  world.settle()
  expect(afterRestarts(world, 3)).toEqual([1])
})

test('after ten minutes the release stays, also under the next planner', () => {
  const world = updated()
  expect(world.plan().againAtMs).toBe(world.nowMs + 600_000)
  world.wait(600_000)
  world.elect()
  expect(afterRestarts(world, 9)).toEqual([2])
})

test('a release without a liveness path is only restarted', () => {
  expect(afterRestarts(updated({}, false), 9)).toEqual([2])
})

test('a release that a user has gone back from does not return', () => {
  const world = updated()
  world.want({ release: 1 })
  world.settle()
  expect(afterRestarts(world, 9)).toEqual([1])
})

test.each([false, true])('autoRollback counts crashes, not restarts (liveness path: %s)', (hasLiveness) => {
  const world = updated({ instances: 2, autoRollback: true }, hasLiveness)
  expect(afterRestarts(world, 9, { crashes: 2 })).toEqual([2])
  expect(afterRestarts(world, 10, { crashes: 3 })).toEqual([1])
  expect(world.progress()?.failure?.message).toContain('has crashed 3 times')
})

test('removing autoRollback keeps a release that is on probation', () => {
  const world = updated({ autoRollback: true }, false)
  world.want({ autoRollback: undefined })
  expect(afterRestarts(world, 3, { crashes: 3 })).toEqual([2])
})

test('a fix that does not build leaves the crashing release on probation', () => {
  const world = updated({ autoRollback: true }, false)
  world.fates.set(3, { state: 'unbuilt' })
  world.want({ release: 3 })
  world.settle()
  expect([afterRestarts(world, 3, { crashes: 3 }), world.progress()?.failure?.code]).toEqual([[1], 'BuildFailed'])
})

test('fixes that crash as well lead back to the last release that passed its probation', () => {
  const world = updated({ autoRollback: true }, false)
  for (const release of [3, 4]) {
    world.want({ release })
    world.settle()
  }
  for (const release of [3, 1, 1]) expect(afterRestarts(world, 3, { crashes: 3 })).toEqual([release])
})
