/** Counts finished jobs by the minute. */
import type { Queue } from './queue.ts'
import type { FinishedState } from './records.ts'

/** More than two months, in one value. */
const pointsMax = 100_000
const minuteMs = 60_000

/** Parsing and writing this many points takes about as long as reading one record. */
const pointsPerRead = 20

/** The count of a minute becomes a data point when a job finishes in a later one. The newest point comes first. */
export function countFinished(queue: Queue, state: FinishedState, pointsWanted: number): void {
  const { header, storage, keys, call } = queue
  header.meters ??= {}
  const meter = (header.meters[state] ??= { count: 0, previousTime: call.now, previousCount: 0 })
  const kept = Math.min(pointsWanted, pointsMax)
  const minutes = Math.min(Math.floor(call.now / minuteMs) - Math.floor(meter.previousTime / minuteMs), kept)
  if (minutes > 0) {
    const idleMinutes = Array.from({ length: minutes - 1 }, () => 0)
    const older = storage.getJson<number[]>(keys.metrics(state)) ?? []
    storage.countWork(Math.floor((minutes + older.length) / pointsPerRead))
    const points = idleMinutes.concat(meter.count - meter.previousCount, older).slice(0, kept)
    storage.put(keys.metrics(state), JSON.stringify(points))
    meter.previousTime = call.now
    meter.previousCount = meter.count
  }
  meter.count++
}
