/** The loads for job queues. Each returns one figure. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobQueue } from './queues.ts'

/** The slow jobs take 14 of a worker's 32 places on average, so no job has to wait for a place. */
const mix = { everyMs: 10, slowEvery: 37, slowMs: 5_000 }

export async function fill(queue: JobQueue, jobs: number): Promise<void> {
  let left = jobs
  const lane = async (): Promise<void> => {
    while (left > 0) {
      const length = Math.min(left, 1_000)
      left -= length
      await queue.addMany(Array.from({ length }, (_, at) => at))
    }
  }
  await Promise.all(Array.from({ length: 4 }, lane))
}

/** Runs at least so many of the waiting jobs. Returns jobs a second, from the first handler to the last. */
export async function workRate(queue: JobQueue, jobs: number): Promise<number> {
  let [handled, startMs] = [0, 0]
  let done: (atMs: number) => void = () => undefined
  const enough = new Promise<number>((resolve) => (done = resolve))
  const close = await queue.work(async () => {
    if (handled === 0) startMs = performance.now()
    if (++handled === jobs) done(performance.now())
  })
  const endMs = await enough
  await close()
  return (1000 * jobs) / (endMs - startMs)
}

/** Adds jobs on a schedule. Returns the 95th percentile of the milliseconds from the call of `add` to the handler. */
export async function mixedWaitMs(queue: JobQueue, jobs: number): Promise<number> {
  const waitsMs: number[] = []
  let done = (): void => undefined
  const allBegun = new Promise<void>((resolve) => (done = resolve))
  const close = await queue.work(async (addedMs) => {
    const count = waitsMs.push(performance.now() - addedMs)
    if (count === jobs) done()
    if (count % mix.slowEvery === 0) await Promise.race([sleep(mix.slowMs, undefined, { ref: false }), allBegun])
  })
  const startMs = performance.now()
  const answers: Promise<unknown>[] = []
  for (let at = 0; at < jobs; at++) {
    const leftMs = startMs + at * mix.everyMs - performance.now()
    if (leftMs > 0) await sleep(leftMs)
    answers.push(queue.add(performance.now()))
  }
  await Promise.all([...answers, allBegun])
  await close()
  return waitsMs.toSorted((a, b) => a - b)[Math.ceil(0.95 * jobs) - 1] ?? Number.NaN
}
