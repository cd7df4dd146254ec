/** Handlers that block their process, or throw what is hard to describe. */
import { expect, test } from 'vitest'
import { z } from 'zod'
import { begin } from './fixture.ts'

test.each([undefined, z.number()])(
  'short handlers that block do not add up to the ttl (BullMQ 3056) %#',
  async (schema) => {
    const { fixture, app, process, client, answer } = await begin()
    const queue = app.queue('q', { schema })
    await answer(queue.addMany(Array.from({ length: 8 }, (_, data) => ({ data }))))
    const monotonicMs = process.ports.clock.monotonicMs.bind(process.ports.clock)
    const command = client.engine.command.bind(client.engine)
    let [blockedMs, renewedMs, longestMs] = [0, 0, 0]
    process.ports.clock.monotonicMs = () => monotonicMs() + blockedMs
    client.engine.command = (...request) => {
      renewedMs = blockedMs
      return command(...request)
    }
    const attempts = []
    const handler = ({ attempt }) => {
      attempts.push(attempt)
      blockedMs += 200
      longestMs = Math.max(longestMs, blockedMs - renewedMs)
    }
    queue.work(handler, { concurrency: 8, ttlMs: 1_000 })
    await fixture.world.run(2_000)
    expect(longestMs).toBeLessThan(1_000)
    expect(attempts).toEqual(Array(8).fill(1))
  },
)

test.each([
  ['fetch failed: refused', () => new Error('fetch failed', { cause: new Error('refused') })],
  [
    'odd',
    () =>
      Object.defineProperty(new Error('odd'), 'cause', {
        get: () => {
          throw new Error('unreadable')
        },
      }),
  ],
])('a job fails with the reason "%s"', async (reason, make) => {
  const { fixture, queue, answer } = await begin()
  await answer(queue.add(1, { id: 'a' }))
  queue.work(() => Promise.reject(make()), { attempts: 1 })
  await fixture.world.run(500)
  expect(await answer(queue.get('a'))).toMatchObject({ state: 'failed', reason })
})
