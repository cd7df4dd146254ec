import { describe, expect, test, vi } from 'vitest'
import { z } from 'zod'
import { NitroError, utf8 } from '../../../base/index.ts'
import type { Engine, StoreTxn } from '../../../src/api/index.ts'
import type { Context } from '../../../src/messages/context.ts'
import { codecTable } from '../../../src/platform/service/codecs/table.ts'
import { ServiceError } from '../../../src/platform/service/definition/service-error.ts'
import { many, service } from '../../../src/platform/service/definition/service.ts'
import type { KeyedCall, Idempotency } from '../../../src/platform/service/serve/idempotency.ts'
import { get, key, put } from '../../../src/store/index.ts'
import { newWorld } from '../support/dispatcher.ts'
import { engineOfMachine } from '../support/engine.ts'

const { encode } = codecTable().named('msgpack')
const encoded = (value: unknown): Uint8Array => encode(value, { service: '', endpoint: '', side: 'output' })

describe('a transaction of a handler', () => {
  test('is one of the cluster, which is asked for by the first commit', async () => {
    const opened = engineOfMachine()
    const engine = vi.fn<() => Promise<Engine>>(() => Promise.resolve(opened))
    const { serving, call } = newWorld({ engine })
    serving.add('bank', {
      look: (_: unknown, context: Context) => typeof context.txn,
      async pay(_: unknown, { txn }: Context) {
        const payment = txn().if(key('a').missing()).then(put('a', '1')).else(get('a'))
        const [first, second] = [await payment.commit(), await payment.commit()]
        return [first.succeeded, second.succeeded, second.results.length]
      },
    })
    expect(await call('bank', 'look')).toMatchObject({ value: 'function' })
    expect(engine).not.toHaveBeenCalled()
    expect(await call('bank', 'pay')).toMatchObject({ value: [true, false, 1] })
  })

  test('can not be taken for a promise', async () => {
    const { serving, call, log } = newWorld({ engine: () => Promise.resolve(engineOfMachine()) })
    serving.add('bank', { pay: (_: unknown, { txn }: Context) => txn().then(put('a', '1')) })
    expect(await call('bank', 'pay')).toMatchObject({ error: { code: 'InvalidArgument' } })
    expect(log).toEqual([])
  })

  test('needs a cluster', async () => {
    const { serving, call, log } = newWorld()
    serving.add('bank', { pay: (_: unknown, { txn }: Context) => txn().commit() })
    expect(await call('bank', 'pay')).toMatchObject({ error: { code: 'HandlerFailed' } })
    expect(log).toMatchObject([{ reason: expect.stringContaining('context.txn() needs a cluster') }])
  })
})

/** Keeps answers in a map. */
class FakeIdempotency implements Idempotency {
  readonly calls: KeyedCall[] = []
  readonly noted: Uint8Array[] = []
  private readonly answers = new Map<string, Uint8Array>()

  async run(call: KeyedCall, handle: Parameters<Idempotency['run']>[1]): Promise<Uint8Array> {
    this.calls.push(call)
    const kept = this.answers.get(call.key)
    if (kept !== undefined) return kept
    const answer = await handle((result) => {
      this.noted.push(result())
      return { commit: () => Promise.resolve() } as unknown as StoreTxn
    })
    this.answers.set(call.key, answer)
    return answer
  }
}

describe('a call with an idempotency key', () => {
  const bank = service('bank', {
    pay: {
      input: z.object({ amount: z.number() }),
      output: z.object({ left: z.number().transform((one) => one * 100) }),
    },
    watch: { output: many(z.number()) },
  })

  test('runs once, and its answer is kept as bytes', async () => {
    const once = new FakeIdempotency()
    const { serving, call } = newWorld({ once })
    let left = 10
    serving.add(bank, { pay: ({ amount }: { amount: number }) => ({ left: (left -= amount) }), watch: () => [] })
    const options = { input: { amount: 3 }, idempotencyKey: 'k1', shown: { token: 'ada' } }
    expect(await call('bank', 'pay', options)).toMatchObject({ value: { left: 700 } })
    expect(await call('bank', 'pay', options)).toMatchObject({ value: { left: 700 } })
    expect(left).toBe(7)
    expect(once.calls[1]).toMatchObject({ service: 'bank', endpoint: 'pay', key: 'k1', user: 'ada' })
    expect(once.calls[0]?.input).toEqual(once.calls[1]?.input)
    expect(once.calls[0]?.signal().aborted).toBe(false)
  })

  test('has another input if it comes in another encoding', async () => {
    const once = new FakeIdempotency()
    const { serving, call } = newWorld({ once })
    serving.add('echo', { echo: (input: unknown) => input })
    await call('echo', 'echo', { input: '', idempotencyKey: 'k1', codec: 'text' })
    await call('echo', 'echo', { input: utf8(''), idempotencyKey: 'k2', codec: 'bytes' })
    expect(once.calls[0]?.input).not.toEqual(once.calls[1]?.input)
  })

  test('notes the answer in the transaction, checked and encoded', async () => {
    const once = new FakeIdempotency()
    const { serving, call } = newWorld({ once })
    serving.add(bank, {
      async pay(_: unknown, { txn }: Context) {
        await txn({ left: 1 }).commit()
        return { left: 1 }
      },
      watch: () => [],
    })
    expect(await call('bank', 'pay', { input: { amount: 3 }, idempotencyKey: 'k1' })).toMatchObject({
      value: { left: 100 },
    })
    expect(once.noted).toEqual([encoded({ left: 100 })])
  })

  test('gets the error of its handler, and that of whoever keeps answers', async () => {
    const once = new FakeIdempotency()
    const { serving, call, log } = newWorld({ once })
    const errors = [new ServiceError('Broke', 'nothing is left'), new TypeError('oops')]
    const pay = (): never => {
      throw errors.shift()
    }
    serving.add(bank, { pay, watch: () => [] })
    const options = { input: { amount: 3 }, idempotencyKey: 'k1' }
    expect(await call('bank', 'pay', options)).toMatchObject({ error: { code: 'ServiceError', reason: 'Broke' } })
    expect(await call('bank', 'pay', options)).toMatchObject({ error: { code: 'HandlerFailed' } })
    expect(log).toHaveLength(1)
    once.run = () => Promise.reject(new NitroError('InvalidArgument', 'the key k1 belongs to another input'))
    expect(await call('bank', 'pay', options)).toMatchObject({ error: { code: 'InvalidArgument', executed: 'no' } })
    expect(serving.running).toBe(0)
  })

  test('has one input and one answer, and an app that keeps answers', async () => {
    const { serving, call } = newWorld({ once: new FakeIdempotency() })
    serving.add(bank, { pay: () => ({ left: 1 }), watch: () => [] })
    serving.add('plain', { count: () => [1].values() })
    const refused = { error: { code: 'InvalidArgument' } }
    expect(await call('bank', 'watch', { idempotencyKey: 'k1' })).toMatchObject(refused)
    expect(await call('plain', 'count', { idempotencyKey: 'k1' })).toMatchObject(refused)
    const without = newWorld()
    without.serving.add(bank, { pay: () => ({ left: 1 }), watch: () => [] })
    expect(await without.call('bank', 'pay', { input: { amount: 1 }, idempotencyKey: 'k1' })).toMatchObject(refused)
  })
})
