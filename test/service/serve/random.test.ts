import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import type { Context } from '../../../src/messages/context.ts'
import type { FakeInboundCall } from '../support/fake-inbound-call.ts'
import { newWorld } from '../support/dispatcher.ts'

const ms = fc.integer({ min: 0, max: 200 })
const calls = fc.array(
  fc.record({
    atMs: ms,
    endpoint: fc.constantFrom('now', 'late', 'stream', 'abortable', 'missing'),
    /** How long the handler takes, or each answer of the stream. */
    input: ms,
    timeoutMs: fc.option(ms, { nil: undefined }),
    leavesMs: fc.option(ms, { nil: undefined }),
  }),
  { maxLength: 40 },
)

test('whatever calls come, leave and time out, each ends once and no place stays taken', async () => {
  await fc.assert(
    fc.property(calls, ms, async (planned, drainMs) => {
      const callsMax = 10
      const { serving, time, begin } = newWorld({ limits: { callsMax, messageBytesMax: 100, creditBytes: 100 } })
      const after = (delayMs: number): Promise<void> =>
        new Promise((resolve) => void time.plan({ atMs: -1, tie: 0 }, time.nowMs + delayMs, resolve))
      let begun = 0
      let done = 0
      serving.onDone = () => done++
      serving.add('any', {
        now: () => ++begun,
        late: (delayMs: number) => (begun++, after(delayMs)),
        async *stream(delayMs: number) {
          begun++
          for (let i = 0; i < 3; i++) {
            await after(delayMs)
            yield i
          }
        },
        abortable: (delayMs: number, { signal }: Context) => {
          begun++
          const aborted = new Promise((_, reject) =>
            signal.addEventListener('abort', () => reject(signal.reason as Error)),
          )
          return Promise.race([after(delayMs), aborted])
        },
      })
      const arrivals: FakeInboundCall[] = []
      const left = new Set<FakeInboundCall>()
      for (const { atMs, endpoint, input, timeoutMs, leavesMs } of planned) {
        void after(atMs).then(() => {
          const arrival = begin('any', endpoint, { input, timeoutMs })
          arrivals.push(arrival)
          expect(serving.running).toBeLessThanOrEqual(callsMax)
          if (leavesMs === undefined) return
          void after(leavesMs).then(() => {
            if (arrival.ended === undefined) left.add(arrival)
            arrival.leave(new NitroError('Cancelled', 'the caller has left'))
          })
        })
      }
      let isDrained = false
      void after(drainMs + 100).then(async () => {
        await serving.drain(50)
        isDrained = true
      })
      await time.run(10_000)
      expect(arrivals).toHaveLength(planned.length)
      for (const arrival of arrivals) expect(arrival.ended === undefined).toBe(left.has(arrival))
      expect([isDrained, serving.running, done]).toEqual([true, 0, begun])
    }),
    { numRuns: 300 },
  )
})
