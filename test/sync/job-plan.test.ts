/** Which times a new runner makes up for. */
import { expect, test } from 'vitest'
import { ByteReader, ByteWriter } from '../../base/index.ts'
import { JobPlan } from '../../src/sync/job-plan.ts'
import { decodeJobRecord, encodeJobRecord } from '../../src/sync/job-record.ts'
import { scheduleOf } from '../../src/sync/schedule.ts'

const stored = { doneMs: 10_000, missedMs: 0, failures: 0, schedule: 'every 10000 ms' }

/** All times are in seconds. */
function runsOf({ found = stored, since, now, missed, every = 10, jumpedTo = 0 }) {
  const options = { name: 'x', everyMs: every * 1_000, missed }
  const plan = new JobPlan(scheduleOf(options), options)
  const [runs, nowMs] = [[], now * 1_000]
  for (let record = plan.takenOver(found, since * 1_000, nowMs); plan.nextMs(record, nowMs) <= nowMs;) {
    const run = { scheduledMs: plan.nextMs(record, nowMs), startedMs: nowMs }
    runs.push(run.scheduledMs / 1_000)
    record = plan.ended(plan.begun(record, run, jumpedTo * 1_000), run, nowMs)
  }
  return runs
}

function released(timeMs) {
  const writer = new ByteWriter()
  writer.uint(timeMs)
  return decodeJobRecord(writer.take())
}

test.each([
  ['runs each time for which it waited', { since: 35, now: 55 }, [40, 50]],
  ['makes one run for the times before, if asked', { since: 35, now: 55, missed: 'run' }, [20, 40, 50]],
  ['makes each run after a long outage', { since: 5, now: 95 }, [20, 30, 40, 50, 60, 70, 80, 90]],
  ['makes one run for the times that the clock left out', { since: 5, jumpedTo: 85, now: 95 }, [20, 90]],
  ['makes one run for more than a thousand times', { every: 0.01, since: 10, now: 21 }, [10.01]],
  ['applies a changed schedule from its start on', { every: 7, since: 30, now: 36, missed: 'run' }, [35]],
  [
    'runs what a busy runner has left',
    { found: { ...stored, lastRun: { endedMs: 36_000 } }, since: 35, now: 37 },
    [20, 30],
  ],
  ['makes up for times after a run of 0.3.0', { found: released(10_000), since: 35, now: 36, missed: 'run' }, [20]],
  ['makes up for times after a start of 0.3.0', { found: released(12_345), since: 35, now: 36, missed: 'run' }, [20]],
  ['notices that 0.3.0 had another schedule', { found: released(12_000), since: 35, now: 36, missed: 'run' }, []],
])('a new runner %s', (_what, given, runs) => {
  expect(runsOf(given)).toEqual(runs)
})

test('a record begins with the time that 0.3.0 reads, and keeps it when the rest is cut off', () => {
  const bytes = encodeJobRecord(stored)
  expect(new ByteReader(bytes).uint()).toBe(10_000)
  expect(decodeJobRecord(bytes)).toEqual(stored)
  expect(decodeJobRecord(bytes.subarray(0, -3))).toEqual(released(10_000))
})
