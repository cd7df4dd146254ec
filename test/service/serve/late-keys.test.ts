import { expect, test } from 'vitest'
import type { Idempotency } from '../../../src/platform/service/serve/idempotency.ts'
import { newWorld } from '../support/dispatcher.ts'

test('a keyed call that is told that it did not run, while its key was waited for, does not run later', async () => {
  let claim = (): void => undefined
  const once: Idempotency = {
    async run(_, handle) {
      await new Promise<void>((resolve) => (claim = resolve))
      return handle(() => {
        throw new Error('no transaction is wanted')
      })
    },
  }
  const { serving, begin, time } = newWorld({ once })
  let runs = 0
  serving.add('bank', { pay: () => ++runs })
  const call = begin('bank', 'pay', { idempotencyKey: 'k1', timeoutMs: 50 })
  await time.run(100)
  expect(call.ended).toMatchObject({ error: { code: 'Timeout', executed: 'no' } })
  claim()
  await time.run(200)
  expect([runs, serving.running]).toEqual([0, 0])
})
