import { expect, test } from 'vitest'
import { levels } from '../../src/replica/space/levels.ts'
import { Suspension } from '../../src/replica/space/suspension.ts'
import type { Situation } from '../../src/replica/space/suspension.ts'

const size = { bytes: 1_000, keys: 10 }
const smaller = { bytes: 100, keys: 1 }
const usual: Situation = {
  nowMs: 0,
  disk: levels.ok,
  memory: levels.ok,
  size,
  clusterSize: size,
  hasStoredState: true,
  isGrowthBlocked: false,
  receivingMs: undefined,
  othersHaveRoom: true,
  othersGoOn: true,
  othersHaveState: true,
}

/** The step after each change of the situation. The changes add up. */
function stepsAfter(...changes: Partial<Situation>[]) {
  const suspension = new Suspension()
  const now = { ...usual }
  return changes.map((change) => suspension.next(Object.assign(now, change)))
}

test('a member discards its state only while a quorum of others has a newer one', () => {
  const steps = stepsAfter(
    { disk: levels.full },
    { clusterSize: smaller, othersHaveState: false },
    { othersHaveState: true },
  )
  expect(steps).toEqual(['suspend', undefined, 'discard'])
})

test('a full heap is no reason to leave a cluster that refuses growth', () => {
  expect(stepsAfter({ memory: levels.full, isGrowthBlocked: true })).toEqual([undefined])
})

test('a snapshot that does not fit beside the old state is tried in its place', () => {
  const steps = stepsAfter(
    { receivingMs: 100, disk: levels.full },
    { receivingMs: undefined, disk: levels.ok },
    { size: undefined, hasStoredState: false },
  )
  expect(steps).toEqual(['suspend', 'discard', 'resume'])
})

test.each([{ nowMs: 50_000 }, { clusterSize: smaller }])(
  'a snapshot that does not fit at all is tried again at %o',
  (change) => {
    const steps = stepsAfter(
      { receivingMs: 50_000, memory: levels.short },
      { size: undefined, memory: levels.full },
      { receivingMs: undefined, memory: levels.ok, nowMs: 49_000 },
      change,
    )
    expect(steps).toEqual(['unload', 'suspend', undefined, 'resume'])
  },
)

test('a member that the cluster needs gives up a snapshot only to stay alive', () => {
  const steps = stepsAfter({ receivingMs: 1, disk: levels.full, othersGoOn: false }, { disk: levels.exhausted })
  expect(steps).toEqual([undefined, 'suspend'])
})

test('keys that are deleted but not compacted are no reason to fetch the state', () => {
  const steps = stepsAfter(
    { memory: levels.full },
    { clusterSize: { bytes: 2_000, keys: 0 } },
    { clusterSize: smaller },
  )
  expect(steps).toEqual(['suspend', undefined, 'unload'])
})

test('a state that has shrunk during a failed transfer is fetched again at once', () => {
  const steps = stepsAfter(
    { receivingMs: 1, size: undefined },
    { memory: levels.full, clusterSize: smaller },
    { receivingMs: undefined, memory: levels.ok },
  )
  expect(steps).toEqual([undefined, 'suspend', 'resume'])
})
