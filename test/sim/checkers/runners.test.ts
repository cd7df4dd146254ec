import { expect, test } from 'vitest'
import {
  drainedPrefix,
  placedKey,
  plannerElection,
  progressKey,
  releaseKey,
  wantedKey,
} from '../../../src/platform/runner/codec.ts'
import type { Progress, DesiredState } from '../../../src/platform/runner/codec.ts'
import type { KeyedRecord } from '../../simulator/checkers/facts.ts'
import type { OneHistory } from '../../simulator/checkers/store/one-history.ts'
import { OnlyLeaderPlans, plannerWallMs } from '../../simulator/checkers/runners/leader-plans.ts'
import { SingleRunsOnce } from '../../simulator/checkers/runners/single-once.ts'
import { UnrelatedProcessesUntouched } from '../../simulator/checkers/runners/unrelated-processes.ts'
import { desiredStateMismatch } from '../../simulator/checkers/runners/desired-state.ts'
import type { SyncLog } from '../../simulator/checkers/sync/log.ts'
import { wanted } from '../../runner/plan/values.ts'
import { uncounted } from './fixtures.ts'

const shop = { namespace: 'default', name: 'shop' }

test('a single service may begin when it has ended, and not before', () => {
  const found: string[] = []
  const checker = new SingleRunsOnce((what) => found.push(what))
  checker.told({ kind: 'single began', service: 'ledger', process: 'one' })
  checker.told({ kind: 'single ended', service: 'ledger', process: 'one' })
  checker.told({ kind: 'single began', service: 'ledger', process: 'two' })
  checker.told({ kind: 'single began', service: 'other', process: 'three' })
  expect(found).toEqual([])
  checker.told({ kind: 'single began', service: 'ledger', process: 'four' })
  expect(found).toEqual(['ledger begins as four, and runs as two'])
})

test('a runner may adopt as many processes as it has, and may signal no stranger', () => {
  const found: string[] = []
  const checker = new UnrelatedProcessesUntouched((what) => found.push(what))
  checker.told({ kind: 'runner began', machine: 'm1', running: 2, adopted: 2 })
  expect(found).toEqual([])
  for (const adopted of [1, 3]) checker.told({ kind: 'runner began', machine: 'm1', running: 2, adopted })
  checker.told({ kind: 'stranger hit', machine: 'm1', pid: 7 })
  expect(found).toHaveLength(3)
})

test('a placement of the first planner may enter the log until the second is elected', () => {
  const placedAt = (revision: number): string[] => {
    const found: string[] = []
    const key = placedKey({ ...shop, instance: 1, host: 'm3' })
    const events = [{ type: 'put', key, value: JSON.stringify({ at: plannerWallMs(1, 500) }) }]
    const history = { whole: true, all: () => [[revision, { events }]] } as unknown as OneHistory
    const terms = [10, 20].map(
      (token, at) => [token, { resource: `leader ${plannerElection}`, token, label: `m${at + 1}` }] as const,
    )
    const log = { whole: true, byToken: new Map(terms) } as unknown as SyncLog
    new OnlyLeaderPlans(history, log, (what) => found.push(what)).finished()
    return found
  }
  expect(placedAt(19)).toEqual([])
  expect(placedAt(21)).toEqual(['m1 writes nitro/placed/m3/default/shop/1 at 21, while m2 leads'])
})

/** Release 1 works and release 2 does not; m3 is drained. `running` has the code on each machine. */
function judged(changes: Partial<DesiredState>, state: Progress['state'], ...running: readonly (readonly string[])[]) {
  const values = new Map<string, object>([
    [wantedKey(shop), wanted({ instances: 2, ...changes })],
    [progressKey(shop), { revision: 1, state, good: 1 }],
    [releaseKey(shop, 1), { env: { CODE: 'sound' } }],
    [releaseKey(shop, 2), { env: { CODE: 'exits' } }],
    [`${drainedPrefix}m3`, {}],
  ])
  const get = (key: string): KeyedRecord | undefined =>
    values.has(key) ? ({ value: JSON.stringify(values.get(key)), modRevision: 1 } as KeyedRecord) : undefined
  const machines = [0, 1, 2].map((at) => ({
    name: `m${at + 1}`,
    labels: {},
    starts: (running[at] ?? []).map((code) => ({ service: 'default/shop', code, isReady: true })),
  }))
  return desiredStateMismatch({ get, revision: 1 }, shop, machines, uncounted)
}

test('what runs in the end is right if it is what is wanted, or the good release in place of one that does not work', () => {
  expect(judged({}, 'done', ['sound'], ['sound'])).toBeUndefined()
  expect(judged({ release: 2 }, 'failed', ['sound', 'sound'])).toBeUndefined()
  expect(judged({ running: false }, 'done')).toBeUndefined()
})

test.each([
  ['too few', () => judged({}, 'done', ['sound'])],
  ['too many', () => judged({}, 'done', ['sound', 'sound'], ['sound'])],
  ['other code', () => judged({}, 'done', ['sound'], ['sound before'])],
  ['on a drained host', () => judged({}, 'done', ['sound'], [], ['sound'])],
  ['not on each host', () => judged({ instances: 'each host' }, 'done', ['sound', 'sound'])],
  ['stopped', () => judged({ running: false }, 'done', ['sound'])],
  ['said to be under way', () => judged({}, 'moving', ['sound'], ['sound'])],
  ['a release that does not work', () => judged({ release: 2 }, 'done', ['exits'], ['exits'])],
])('what runs in the end is wrong: %s', (_what, judge) => {
  expect(judge()).toContain('default/shop')
})
