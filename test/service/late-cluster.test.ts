import { expect, test } from 'vitest'
import { NitroError, silentLogger } from '../../base/index.ts'
import type { LogFields, Logger, Scheduler } from '../../base/index.ts'
import { untilReached } from '../../src/platform/service/state.ts'

const away = new NitroError('Unavailable', 'no endpoint can be reached', { retryable: true })
const refusal = new NitroError('AuthFailed', 'who are you')

const scheduler: Scheduler = {
  after(_delayMs, run) {
    queueMicrotask(run)
    return { cancel: () => undefined }
  },
  endOfTurn: (run) => run(),
}
const ports = { scheduler, logger: silentLogger, isClosing: () => false }

/** Fails with each of the errors, and then succeeds. */
function reaches(...errors: NitroError[]): () => Promise<string> {
  return () => {
    const error = errors.shift()
    return error === undefined ? Promise.resolve('there') : Promise.reject(error)
  }
}

test('an app may start before its cluster, which it says once', async () => {
  const warnings: LogFields[] = []
  const logger: Logger = { ...silentLogger, warn: (fields) => void warnings.push(fields) }
  expect(await untilReached(reaches(away, away), { ...ports, logger })).toBe('there')
  expect(warnings).toEqual([{ reason: 'no endpoint can be reached' }])
})

test('an app does not wait for a cluster that refuses it, or when it is closed', async () => {
  await expect(untilReached(reaches(away, refusal), ports)).rejects.toBe(refusal)
  await expect(untilReached(reaches(away), { ...ports, isClosing: () => true })).rejects.toBe(away)
})
