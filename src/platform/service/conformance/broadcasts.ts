/** The conformance suite for adapters of broadcasts. It uses them through apps. */
import assert from 'node:assert/strict'
import type { Context } from '../../../messages/index.ts'
import type { App } from '../api.ts'
import type { BroadcastAdapter } from '../broadcast/adapter.ts'
import { awkwardText, declareCases, upTo } from './messaging-trial.ts'
import type { Cases, MessagingFixture, MessagingTrial } from './messaging-trial.ts'
import type { TestFunction } from './test-function.ts'

type Trial = MessagingTrial<BroadcastAdapter>

interface Subscriber {
  readonly app: App
  readonly heard: unknown[]
  readonly headers: Context['headers'][]
}

const topic = 'order.created'
const probe = 'probe'

/** Declares the tests of an adapter for the option `broadcasts`. `factory` is called for each test. */
export function testBroadcasts(
  test: TestFunction,
  factory: () => MessagingFixture<BroadcastAdapter> | Promise<MessagingFixture<BroadcastAdapter>>,
): void {
  declareCases(test, factory, cases)
}

/** Starts a subscriber, and waits until the sender reaches it, because a subscription takes time to spread. */
async function subscriber(
  trial: Trial,
  sender: App,
  given: { topic?: string; queue?: string; namespace?: string } = {},
): Promise<Subscriber> {
  const found: Subscriber = { app: await trial.app('broadcasts', given.namespace), heard: [], headers: [] }
  let isReached = false
  const handler = (message: unknown, { headers }: Context): void => {
    if (message === probe) return void (isReached = true)
    found.heard.push(message)
    found.headers.push(headers)
  }
  await found.app.subscribe(given.topic ?? topic, handler, { queue: given.queue }).start()
  await trial.until('a new subscriber is reached', () =>
    sender.broadcast(given.topic ?? topic, probe).then(() => isReached),
  )
  return found
}

const cases: Cases<BroadcastAdapter> = {
  async 'every subscriber gets each message once, and in the order of its sender'(trial) {
    const sender = await trial.app('broadcasts')
    const all = [await subscriber(trial, sender), await subscriber(trial, sender)]
    await Promise.all(upTo(100).map((number) => sender.broadcast(topic, number)))
    for (const { heard } of all) await trial.until('the messages', () => heard, upTo(100))
  },

  async 'each queue gets a message at one of its members'(trial) {
    const sender = await trial.app('broadcasts')
    const mailers = [
      await subscriber(trial, sender, { queue: 'mailers' }),
      await subscriber(trial, sender, { queue: 'mailers' }),
    ]
    const stock = await subscriber(trial, sender, { queue: 'stock' })
    for (const number of upTo(40)) await sender.broadcast(topic, number)
    await trial.until('the messages of a queue with one member', () => stock.heard, upTo(40))
    const together = (): number[] => mailers.flatMap(({ heard }) => heard as number[]).sort((a, b) => a - b)
    await trial.until('the messages of a queue with two members', together, upTo(40))
  },

  async 'topics and namespaces are kept apart'(trial) {
    const namespace = `${trial.namespace}-2`
    const [sender, stranger] = [await trial.app('broadcasts'), await trial.app('broadcasts', namespace)]
    const all = [
      await subscriber(trial, sender),
      await subscriber(trial, sender, { topic: 'order' }),
      await subscriber(trial, stranger, { namespace }),
    ]
    await sender.broadcast(topic, 'a')
    await sender.broadcast('order', 'b')
    await stranger.broadcast(topic, 'c')
    await sender.broadcast(topic, 'd')
    await trial.until('the messages', () => all.map(({ heard }) => heard), [['a', 'd'], ['b'], ['c']])
  },

  async 'bytes, content types and headers arrive unchanged'(trial) {
    const sender = await trial.app('broadcasts')
    const { heard, headers } = await subscriber(trial, sender)
    const bytes = Uint8Array.from(upTo(100_000), (at) => at % 256)
    await sender.broadcast(topic, bytes, { headers: { 'x-note': awkwardText, 'content-type': 'mine' } })
    await sender.broadcast(topic, { id: 7 }, { contentType: 'application/json' })
    await sender.broadcast(topic, '', { contentType: 'text/plain' })
    await trial.until('the messages', () => heard, [bytes, { id: 7 }, ''])
    assert.deepEqual([headers[0]?.get('x-note'), headers[0]?.get('content-type')], [awkwardText, 'mine'])
  },

  async 'a message that a subscriber gets is reported as delivered'(trial) {
    const sender = await trial.app('broadcasts')
    await subscriber(trial, sender)
    assert.deepEqual(await sender.broadcast(topic, 1), { delivered: 1, failed: 0 })
  },

  async 'nothing is kept for a subscriber that comes later'(trial) {
    const sender = await trial.app('broadcasts')
    await sender.broadcast(topic, 'early')
    // The broker may still be passing the message on.
    await trial.pass(1_000)
    const { heard } = await subscriber(trial, sender)
    await sender.broadcast(topic, 'late')
    await trial.until('the messages', () => heard, ['late'])
  },

  async 'a member that has closed takes no more messages from its queue'(trial) {
    const sender = await trial.app('broadcasts')
    const leaving = await subscriber(trial, sender, { queue: 'mailers' })
    const staying = await subscriber(trial, sender, { queue: 'mailers' })
    await leaving.app.close()
    let count = 0
    await trial.until('30 messages in a row reach the other member', async () => {
      const numbers = upTo(30).map(() => count++)
      for (const number of numbers) await sender.broadcast(topic, number)
      await trial.pass(500)
      return numbers.every((number) => staying.heard.includes(number))
    })
  },
}
