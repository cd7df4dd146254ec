/** Adds numbered jobs with retries, delays, priorities and flows, and reads the workers' notes of their starts. */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { FlowProducer, Queue } from 'bullmq'

export const jobsInBatch = 100
const childrenInFlow = 9

/** How often a job fails on purpose. */
export const failuresOf = (number: number): number => (number % 10 === 3 ? 1 + (number % 3) : 0)

function jobOf(number: number) {
  // The slow jobs keep every worker busy when it is killed.
  const data = { number, failures: failuresOf(number), ms: number % 25 === 1 ? 300 : 0 }
  const opts = {
    attempts: 1 + data.failures,
    ...(number % 20 === 3 && { backoff: { type: 'exponential', delay: 100 } }),
    ...(number % 10 === 5 && { delay: 200 + (number % 1_000) }),
    ...(number % 10 === 7 && { priority: 1 + (number % 3) }),
  }
  return { name: 'job', queueName: 'work', data, opts }
}

/** The jobs have no `jobId`, so a call that took effect twice would add too many. */
export async function addBatch(queue: Queue, flows: FlowProducer, first: number): Promise<void> {
  const [parent, ...others] = Array.from({ length: jobsInBatch }, (_, at) => jobOf(first + at))
  const children = others.splice(0, childrenInFlow)
  const sum = children.reduce((total, { data }) => total + data.number, 0)
  await Promise.all([
    flows.add({ ...parent, data: { ...parent.data, sum }, children }),
    ...others.splice(0, 10).map(({ name, data, opts }) => queue.add(name, data, opts)),
    queue.addBulk(others),
  ])
}

export interface Start {
  readonly pid: number
  readonly atMs: number
}

/** The starts in the order of time, by the number of the job and of its attempt, such as `17 0`. */
export function readStarts(directory: string): Map<string, Start[]> {
  const all = readdirSync(directory).flatMap((name) => {
    const pid = Number(/^starts-(\d+)/.exec(name)?.[1])
    if (Number.isNaN(pid)) return []
    const lines = readFileSync(join(directory, name), 'utf8').matchAll(/^(\d+ \d+) (\d+)$/gm)
    return [...lines].map(([, attempt, atMs]) => ({ attempt, pid, atMs: Number(atMs) }))
  })
  return Map.groupBy(
    all.toSorted((one, other) => one.atMs - other.atMs),
    ({ attempt }) => attempt,
  )
}
