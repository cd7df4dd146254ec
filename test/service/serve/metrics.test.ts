import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import type { Metrics } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'

test('an app counts the calls that it makes and answers', async () => {
  const counts = new Map<string, number>()
  const metrics: Metrics = {
    add: (name, by = 1) => void counts.set(name, (counts.get(name) ?? 0) + by),
    set: () => undefined,
    observe: () => undefined,
  }
  const app = createApp({ name: 'greeter', metrics, logger: silentLogger }).handle({
    hello: () => 'hello',
    refuse: () => Promise.reject(new Error('no')),
  })
  await app.start()
  await app.call('greeter', 'hello')
  await expect(app.call('greeter', 'refuse')).rejects.toMatchObject({ code: 'HandlerFailed' })
  await app.close()
  expect(Object.fromEntries(counts)).toEqual({
    nitrostate_service_calls_made_total: 2,
    nitrostate_service_calls_failed_total: 1,
    nitrostate_service_calls_answered_total: 2,
    nitrostate_service_handlers_failed_total: 1,
  })
})
