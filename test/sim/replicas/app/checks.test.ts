import { expect, test } from 'vitest'
import { ScheduledRuns, Windows, checkEntry, checkSession } from './checks.ts'
import { ExpiringValue } from './expiring-value.ts'

const original = { archivedMs: 15 }
const restored = { archivedMs: -Infinity }

/** Collects the violated properties and the used exemptions. */
function verdicts() {
  const said: string[] = []
  return { said, reportOf: (property) => () => void said.push(property), exempt: (name) => said.push(name) > 0 }
}

/** Each write takes 1 ms, and gives a value 100 ms. All clocks are right unless a write has its own. */
function judged(check, writes, { atMs, found, cluster = original }) {
  const clock = { wallMs: () => atMs }
  const history = new ExpiringValue()
  for (const { startMs, ...write } of writes) {
    const untilMs = write.value === 'removed' ? -Infinity : startMs + 100
    const times = { startMs, endMs: startMs + 1, keptUntilMs: untilMs, expiresAtMs: untilMs }
    history.add({ cluster: original, clock, ...times, ...write })
  }
  const result = verdicts()
  check(result, 'name', history, { cluster, clock, startMs: atMs, endMs: atMs, startWallMs: atMs }, found)
  return result.said
}

const first = { startMs: 0, value: 0 }
const renewal = { startMs: 50, value: 'renewed' }
const change = { startMs: 20, value: 1 }
const removal = { startMs: 20, value: 'removed' }
const ahead = { wallMs: () => 1_000 }

test.each([
  [[first, renewal], { atMs: 120 }, ['a session in use lasts']],
  [[first, renewal], { atMs: 120, found: 0 }, []],
  [[first, renewal], { atMs: 150 }, []],
  [[first, renewal], { atMs: 150, found: 0 }, ['an idle session ends']],
  [[first, change, renewal], { atMs: 60, found: 0 }, ['a session in use lasts']],
  [[{ ...first, endMs: Infinity }, renewal], { atMs: 120 }, ['a session in use lasts: a write had no answer']],
  [[{ ...first, clock: ahead }], { atMs: 60 }, ['a session in use lasts: the clock of a writer was ahead']],
  [[first], { atMs: 60, cluster: restored }, ['a session in use lasts']],
  [[change], { atMs: 60, cluster: restored }, ['a session in use lasts: a write was lost with its cluster']],
  [[first, removal], { atMs: 60 }, []],
  [[first, removal, renewal], { atMs: 60, found: 0 }, ['a logout is final']],
  [[first, { ...removal, endMs: Infinity }], { atMs: 60, found: 0 }, ['a logout is final: a write had no answer']],
  [[first, { ...removal, startMs: 10 }], { atMs: 60, found: 0, cluster: restored }, ['a logout is final']],
  [
    [first, removal],
    { atMs: 60, found: 0, cluster: restored },
    ['a logout is final: a write was lost with its cluster'],
  ],
])('after the writes %j of a session, the read %j gives %j', (writes, read, said) => {
  expect(judged(checkSession, writes, read)).toEqual(said)
})

test.each([
  [[first], { atMs: 99 }, ['cache entries last']],
  [[first], { atMs: 100, found: 0 }, ['the cache is never stale']],
  [[first, removal], { atMs: 60, found: 0 }, ['the cache is never stale']],
  [[first, change], { atMs: 60, found: 0 }, ['the cache is never stale']],
  [[first, change], { atMs: 20.5, found: 0 }, []],
  [
    [first, { ...change, endMs: Infinity }],
    { atMs: 60, found: 0 },
    ['the cache is never stale: a write had no answer'],
  ],
])('after the writes %j of a cache entry, the read %j gives %j', (writes, read, said) => {
  expect(judged(checkEntry, writes, read)).toEqual(said)
})

test.each([
  [99, original, ['a window admits no more than its limit']],
  [100, original, []],
  [99, restored, ['a window admits no more than its limit: hits were lost with their cluster']],
])('a third hit of two is admitted after %i ms in %j, which gives %j', (afterMs, cluster, said) => {
  const result = verdicts()
  const windows = new Windows(result, 2, 100)
  for (const [at, startMs] of [20, 21, 20 + afterMs].entries()) {
    const hit = { cluster: at < 2 ? original : cluster, startMs, endMs: startMs }
    windows.began(hit)
    windows.counted(hit, 1 + (at % 2))
  }
  expect(result.said).toEqual(said)
})

test.each([
  [30, original, 0, []],
  [20, original, 25, ['due times run once']],
  [20, restored, 25, ['due times run once: a run was lost with its cluster']],
  [40, original, 0, ['due times run once']],
  [40, original, 25, ['due times run once: times were skipped around a fault']],
])('after the time 20, a run for %i in %j with a fault at %i gives %j', (scheduledMs, cluster, faultMs, said) => {
  const result = verdicts()
  const runs = new ScheduledRuns(result, 10)
  runs.began({ cluster: original, scheduledMs: 20, startMs: 20, endMs: 20 }, 0)
  runs.began({ cluster, scheduledMs, startMs: 50, endMs: 50 }, faultMs)
  expect(result.said).toEqual(said)
})
