/**
 * A load generator: calls the `worker` service at a fixed rate regardless of the outcomes, and reports the failures on
 * request.
 */
import { createApp } from 'nitrostate/service'
import type { Balancer } from 'nitrostate/service'

/** A call that failed. Times are those of the wall clock, so that processes can compare them. */
export interface Failure {
  readonly code: string
  readonly executed: string
  readonly idempotent: boolean
  readonly startMs: number
  readonly endMs: number
}

export interface LoadReport {
  readonly begun: number
  readonly answered: number
  readonly failures: readonly Failure[]
  /** By process id, the last time that each worker was a candidate for a call. */
  readonly offeredMs: Readonly<Record<string, number>>
  readonly state: string
  readonly instances: number
}

const perSecond = Number(process.argv[2])
const tickMs = 2
const app = createApp({ name: 'load' })
const failures: Failure[] = []
const offeredMs: Record<string, number> = {}
let [begun, answered] = [0, 0]

/** Picks an instance at random, and records the candidates. */
const watching: Balancer = (instances) => {
  for (const { metadata } of instances) offeredMs[metadata['pid'] ?? ''] = Date.now()
  const chosen = instances[Math.floor(Math.random() * instances.length)]
  if (chosen === undefined) throw new Error('there is nobody to choose')
  return chosen
}

/** Half of the calls are slow, half of those are idempotent, and a few record the candidate instances. */
async function call(number: number): Promise<void> {
  const [isSlow, idempotent] = [number % 2 === 0, number % 4 === 0]
  const startMs = Date.now()
  try {
    const options = { idempotent, ...(number % 10 < 2 ? { balance: watching } : {}) }
    await app.call('worker', isSlow ? 'slow' : 'hello', { name: 'you' }, options)
    answered++
  } catch (error) {
    const { code = String(error), executed = '' } = error as { readonly code?: string; readonly executed?: string }
    failures.push({ code, executed, idempotent, startMs, endMs: Date.now() })
  }
}

await app.call('worker', 'hello', { name: 'you' }, { wait: true })
const startMs = performance.now()
setInterval(() => {
  const due = ((performance.now() - startMs) / 1000) * perSecond
  while (begun < due) void call(begun++)
}, tickMs)
console.log('ready')

process.on('message', () => {
  void app.instances('worker').then(({ state, instances }) => {
    const report: LoadReport = { begun, answered, failures, offeredMs, state, instances: instances.length }
    process.send?.(report)
  })
})
