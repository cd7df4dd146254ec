import { describe, expect, test } from 'vitest'
import { BoundedRequests } from '../../simulator/checkers/store/bounded-requests.ts'
import { RefusalsMatchShortages } from '../../simulator/checkers/store/refusals.ts'
import { History } from '../../../src/testing/history/history.ts'
import { uncounted } from './fixtures.ts'

function timed() {
  const reports: string[] = []
  const time = { nowMs: 0 }
  const checker = new BoundedRequests(
    (what) => reports.push(what),
    () => time.nowMs,
    1_000,
  )
  return { reports, time, checker, history: new History(checker) }
}

describe('requests end in time', () => {
  test('a late answer is reported, and one within the bound is counted', () => {
    const { reports, time, checker, history } = timed()
    const [quick, slow] = [history.begin('c', 'get', 'a'), history.begin('c', 'get', 'b')]
    time.nowMs = 999
    history.answered(quick, undefined, undefined)
    time.nowMs = 1_001
    history.answered(slow, undefined, undefined)
    expect(reports).toEqual([expect.stringMatching(/get b .* took 1001 ms/)])
    expect(checker.inTime).toBe(1)
  })

  test('a request that never ends is reported when the phase ends, and later requests are not timed', () => {
    const { reports, time, checker, history } = timed()
    history.begin('c', 'get', 'a')
    time.nowMs = 2_000
    checker.close()
    const later = history.begin('c', 'get', 'b')
    time.nowMs = 9_000
    history.answered(later, undefined, undefined)
    expect(reports).toEqual([expect.stringMatching(/get a .* has waited 2000 ms/)])
  })
})

describe('refusals match shortages', () => {
  test.each([
    ['increment', 'accepted', 'enough', 0],
    ['increment', 'refused', 'enough', 1],
    ['increment', 'accepted', 'short', 1],
    ['increment', 'refused', 'short', 0],
    ['increment', 'refused', 'changing', 0],
    ['delete', 'refused', 'short', 1],
    ['get', 'refused', 'changing', 1],
  ] as const)('%s that is %s while room is %s gives %i reports', (kind, outcome, room, count) => {
    const reports: string[] = []
    const checker = new RefusalsMatchShortages((what) => reports.push(what), uncounted)
    const history = new History(checker)
    checker.expect(room)
    const operation = history.begin('c', kind, 'k')
    if (outcome === 'accepted') history.answered(operation, '1', undefined)
    else history.gaveUp(operation, false)
    expect(reports).toHaveLength(count)
  })

  test('a request that began before room came back may still be refused', () => {
    const reports: string[] = []
    const checker = new RefusalsMatchShortages((what) => reports.push(what), uncounted)
    const history = new History(checker)
    checker.expect('short')
    const operation = history.begin('c', 'put', 'k', 'v')
    checker.expect('enough')
    history.gaveUp(operation, false)
    expect(reports).toEqual([])
  })
})
