import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { NitroError } from '../../../base/index.ts'
import { ServiceError } from '../../../src/platform/service/definition/service-error.ts'
import { service } from '../../../src/platform/service/definition/service.ts'
import { newWorld } from '../support/dispatcher.ts'

const throws = (error: unknown) => (): never => {
  throw error
}

describe('what a handler throws', () => {
  test('reaches the caller whole if it is a ServiceError', async () => {
    const { serving, call, log } = newWorld()
    const error = new ServiceError('OutOfStock', 'only 3 are left', { status: 409, details: { left: 3 } })
    serving.add('shop', { buy: throws(error), later: () => Promise.reject(error) })
    expect(await call('shop', 'buy')).toMatchObject({ kind: 'fail', error })
    expect(await call('shop', 'later')).toMatchObject({ kind: 'fail', error })
    expect(log).toEqual([])
  })

  test('reaches the caller, marked as executed, if it is an error for callers', async () => {
    const { serving, call } = newWorld()
    serving.add('shop', { buy: throws(new NitroError('NotFound', 'there is no apple', { details: { id: 'apple' } })) })
    expect(await call('shop', 'buy')).toMatchObject({
      error: { code: 'NotFound', message: 'there is no apple', executed: 'yes', details: { id: 'apple' } },
    })
  })

  test.each([
    ['a mistake', new TypeError('password "hunter2" is undefined')],
    ['an error of the cluster', new NitroError('Unavailable', 'no node at 127.0.0.1:7401 answers: hunter2')],
    ['no error at all', 'hunter2'],
  ])('stays in the log if it is %s', async (_what, thrown) => {
    const { serving, call, log } = newWorld()
    serving.add('shop', { buy: throws(thrown) })
    const answer = await call('shop', 'buy')
    expect(answer).toMatchObject({ error: { code: 'HandlerFailed', executed: 'maybe' } })
    expect(JSON.stringify(answer)).not.toContain('hunter2')
    expect(log).toMatchObject([
      { level: 'error', service: 'shop', endpoint: 'buy', reason: expect.stringContaining('hunter2') as string },
    ])
    if (thrown instanceof TypeError) expect(log[0]?.['stack']).toContain('errors.test.ts')
  })

  test('is a failure if its answer does not follow the schema', async () => {
    const { serving, call, log } = newWorld()
    const shop = service('shop', { price: { output: z.object({ cents: z.number() }) } })
    serving.add(shop, { price: () => ({ cents: 'many' }) })
    expect(await call('shop', 'price')).toMatchObject({ error: { code: 'HandlerFailed', details: {} } })
    expect(log).toMatchObject([
      { reason: 'the answer does not follow its schema: cents: expected number, received string' },
    ])
  })

  test('is a failure if its answer can not be written', async () => {
    const { serving, call, log } = newWorld()
    serving.add('shop', { price: () => () => 1 })
    expect(await call('shop', 'price')).toMatchObject({ error: { code: 'HandlerFailed' } })
    expect(log).toMatchObject([{ reason: "a function can't be sent as MessagePack" }])
  })
})

test('an unexpected error before the handler is told without its text', async () => {
  const { serving, call, log } = newWorld({ authorizer: { admit: throws(new TypeError('hunter2')) } })
  serving.add('shop', { buy: () => 1 })
  const answer = await call('shop', 'buy')
  expect(answer).toMatchObject({ error: { code: 'Internal', executed: 'no' } })
  expect(JSON.stringify(answer)).not.toContain('hunter2')
  expect(log).toMatchObject([{ level: 'error', reason: 'hunter2' }])
})
