/** The last attempt of an event that may crash its process waits for the other handlers, within limits. */
import { expect, test } from 'vitest'
import { Isolation } from '../../../src/platform/service/streams/isolation.ts'
import { VirtualTime } from '../../net/schedulers.ts'

test('a handler that never returns delays only one last attempt', async () => {
  const time = new VirtualTime()
  const isolation = new Isolation(time)
  const scope = new AbortController()
  const beganMs = time.monotonicMs()
  const lastAttempt = () => time.until(isolation.alone(scope as never, true, async () => time.monotonicMs() - beganMs))
  isolation.handlerStarted({} as never)
  expect([await lastAttempt(), await lastAttempt()]).toEqual([120_000, 120_000])
})
