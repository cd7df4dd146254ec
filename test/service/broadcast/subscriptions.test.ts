import { describe, expect, test } from 'vitest'
import type { Context } from '../../../src/messages/context.ts'
import { Subscriptions, subscriptionOf } from '../../../src/platform/service/broadcast/subscriptions.ts'
import type { SubscriptionsOptions } from '../../../src/platform/service/broadcast/subscriptions.ts'
import { topicsService } from '../../../src/platform/service/broadcast/topic.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import type { Answer } from '../support/fake-inbound-call.ts'
import { engineOfMachine } from '../support/engine.ts'
import { newWorld } from '../support/dispatcher.ts'

type Subscribing = readonly [topic: string, handler: (message: never, context: Context) => unknown, queue?: string]

/** The subscriptions of one app, in virtual time. */
function begin(list: readonly Subscribing[], others: Partial<SubscriptionsOptions> = {}) {
  const time = new VirtualTime()
  const world = newWorld({ clock: time, scheduler: time })
  const { log, serving } = world
  const write =
    (level: string) =>
    (fields: object, message: string): void =>
      void log.push({ ...fields, level, message })
  const logger = { debug: write('debug'), info() {}, warn: write('warn'), error: write('error'), child: () => logger }
  const subscriptions = new Subscriptions(
    list.map(([topic, handler, queue]) => subscriptionOf(topic, handler as never, { queue })),
    {
      clock: time,
      scheduler: time,
      logger,
      metrics: undefined,
      interceptors: [],
      engine: () => Promise.reject(new Error('none')),
      ...others,
    },
  )
  serving.add(topicsService, subscriptions.handlers, true)
  const tell = async (topic: string, message: unknown, queue?: string): Promise<unknown> => {
    const headers = new Map(queue === undefined ? [] : [['nitrostate-queue', queue]])
    const answer: Answer = await time.until(world.call(topicsService, topic, { input: message, headers }))
    return answer.kind === 'reply' ? answer.value : answer
  }
  return { time, log, subscriptions, tell }
}

describe('the subscriptions of an app', () => {
  test('have queues of their own, and count as failed when these are full', async () => {
    const handled: string[] = []
    let release: () => void = () => undefined
    const slow = async (message: string): Promise<void> => {
      await new Promise<void>((resolve) => (release = resolve))
      handled.push(message)
    }
    const limits = { messagesMax: 2, bytesMax: 1_000 }
    const { tell, time } = begin(
      [
        ['a', slow],
        ['a', (message: string) => handled.push(`quick ${message}`)],
      ],
      { limits },
    )
    const results: unknown[] = []
    for (const message of ['1', '2', '3', '4']) results.push(await tell('a', message))
    const [both, one] = [
      { delivered: 2, failed: 0 },
      { delivered: 1, failed: 1 },
    ]
    expect(results).toEqual([both, both, both, one])
    for (let i = 0; i < 3; i++) {
      release()
      await time.pass(1)
    }
    expect(handled).toEqual(['quick 1', 'quick 2', 'quick 3', 'quick 4', '1', '2', '3'])
  })

  test('bound the bytes that wait, but take a single message of any length', async () => {
    const { tell } = begin([['a', () => new Promise(() => undefined)]], {
      limits: { messagesMax: 1_000, bytesMax: 1_000 },
    })
    const long = 'x'.repeat(5_000)
    expect(await tell('a', 'the first one is handled')).toEqual({ delivered: 1, failed: 0 })
    expect(await tell('a', long)).toEqual({ delivered: 1, failed: 0 })
    expect(await tell('a', 'short')).toEqual({ delivered: 0, failed: 1 })
  })

  test('go on after a handler that throws, which is logged', async () => {
    const handled: string[] = []
    const { tell, log, time, subscriptions } = begin([
      [
        'a',
        (message: string) => {
          if (message === 'bad') throw new Error('no')
          handled.push(message)
        },
      ],
    ])
    for (const message of ['bad', 'good']) await tell('a', message)
    await time.until(subscriptions.drain(1_000))
    expect(handled).toEqual(['good'])
    expect(log).toEqual([expect.objectContaining({ level: 'error', topic: 'a', reason: 'no' })])
  })

  test('share the messages of a queue within one app, and are told apart by it', async () => {
    const handled: string[] = []
    const by = (name: string) => (message: string) => handled.push(`${name}${message}`)
    const { tell, time, subscriptions } = begin([
      ['a', by('x'), 'q'],
      ['a', by('y'), 'q'],
      ['a', by('z')],
      ['b', by('b')],
    ])
    expect(subscriptions.metadata).toEqual({ a: 'q *', b: '*' })
    for (const message of ['1', '2']) expect(await tell('a', message, 'q')).toEqual({ delivered: 1, failed: 0 })
    expect(await tell('a', '3', '')).toEqual({ delivered: 1, failed: 0 })
    expect(await tell('a', '4', 'other')).toEqual({ delivered: 0, failed: 0 })
    expect(await tell('a', '5')).toEqual({ delivered: 2, failed: 0 })
    await time.until(subscriptions.drain(1_000))
    expect(handled.sort()).toEqual(['x1', 'x5', 'y2', 'z3', 'z5'])
  })

  test('handle what they have taken before the app ends, or are aborted when its time is over', async () => {
    const handled: string[] = []
    const { tell, time, log, subscriptions } = begin([
      [
        'a',
        async (message: string, context) => {
          const { signal } = context
          if (message === 'long') await new Promise((resolve) => signal.addEventListener('abort', resolve))
          else await new Promise<void>((resolve) => time.after(100, resolve))
          handled.push(`${message} ${context.remainingMs}`)
        },
      ],
    ])
    for (const message of ['1', '2', 'long', 'never']) await tell('a', message)
    await time.pass(100)
    const beganMs = time.monotonicMs()
    await time.until(subscriptions.drain(1_000))
    expect(time.monotonicMs() - beganMs).toBe(1_000)
    expect(handled).toEqual(['1 Infinity', '2 900', 'long 0'])
    expect(log).toEqual([expect.objectContaining({ level: 'warn', messages: 1 })])
  })

  test('can write by transactions', async () => {
    const engine = engineOfMachine()
    const results: boolean[] = []
    const { tell, time, subscriptions } = begin(
      [['a', async (_message, { txn }) => results.push((await txn().commit()).succeeded)]],
      { engine: () => Promise.resolve(engine) },
    )
    await tell('a', 1)
    await time.until(subscriptions.drain(1_000))
    expect(results).toEqual([true])
  })
})
