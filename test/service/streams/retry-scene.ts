/** An app with a stream whose handlers fail. */
import { StreamFixture } from './fixture.ts'

export const byKey = { from: 1, order: 'key', retryForMs: 3_600_000, ttlMs: 2_000, backoff: { maxMs: 1_000 } } as const

export function fail(): never {
  throw new Error('the database restarts')
}

export async function scene(streamSizes = {}, appOptions = {}) {
  const fixture = await StreamFixture.begin(1, 1, { sizes: { streamSizes } })
  const instance = await fixture.startApp(appOptions)
  const jobs = instance.app.stream('jobs', { partitions: 1 })
  const lag = async () => (await fixture.answer(jobs.status())).groups[0].lag
  const dead = () => fixture.read(instance.app.stream('jobs.dead.g'))
  return { ...instance, fixture, jobs, lag, dead }
}
