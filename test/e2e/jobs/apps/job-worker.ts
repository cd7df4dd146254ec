/**
 * A consumer of jobs that fail or hang as their values say. The effect of a job is an event in the stream `effects`, with
 * the time at which this process first got the job.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createApp } from 'nitrostate/service'

const timeoutMs = 3_000
const quiet = (): void => undefined
const warn = (fields: object, message: string): boolean =>
  process.stderr.write(`${message} ${JSON.stringify(fields)}\n`)
const logger = { debug: quiet, info: quiet, error: quiet, warn, child: () => logger }
const app = createApp({ name: 'job-worker', logger })
await app.state()
const effects = app.stream('effects')
const tried = new Map<number, { attempts: number; readonly begunMs: number }>()

app.stream<{ number: number; failures: number; hangs: boolean }>('jobs', { partitions: 32 }).consume(
  'workers',
  async ({ value: { number, failures, hangs } }, context) => {
    const job = tried.get(number) ?? { attempts: 0, begunMs: Date.now() }
    tried.set(number, job)
    const attempt = ++job.attempts
    if (hangs && attempt === 1) await sleep(timeoutMs + 50)
    else if (attempt <= failures) throw new Error('not yet')
    await context
      .txn()
      .then(effects.appended({ number, attempt, begunMs: job.begunMs }))
      .commit()
    tried.delete(number)
  },
  { from: 'earliest', order: 'key', retryForMs: 3_600_000, backoff: { maxMs: 2_000 }, timeoutMs, ttlMs: 4_000 },
)

await app.run()
