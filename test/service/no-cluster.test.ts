import { expect, test } from 'vitest'
import { openNode } from '../../src/node/index.ts'
import { createApp, stored } from '../../src/platform/service/public.ts'

const refusal = { code: 'InvalidArgument', message: expect.stringContaining('"cluster: await openNode()"') }

test.each(['queue', 'stream', 'records', 'settings'] as const)(
  'an app without a cluster refuses %s() at once',
  async (method) => {
    await using app = createApp()
    expect(() => app[method]('orders')).toThrow(expect.objectContaining(refusal))
  },
)

test('an app without a cluster has no store or locks, and nothing to list', async () => {
  await using app = createApp()
  await expect(app.state()).rejects.toMatchObject(refusal)
  await expect(app.queues()).rejects.toMatchObject(refusal)
  await expect(app.tables()).rejects.toMatchObject(refusal)
  await expect(app.config({ sources: [stored('config/')] })).rejects.toMatchObject({ message: refusal.message })
})

test('an adapter takes the place of the cluster only for its own kind of data', async () => {
  await using app = createApp({ streams: 'nats://127.0.0.1:1' })
  expect(() => app.stream('orders')).not.toThrow()
  expect(() => app.records('orders')).toThrow('or an adapter as the option records')
  expect(() => app.queue('orders')).toThrow('queue() needs a cluster')
})

test('an app without a cluster reads its configuration, and answers a repeated call once', async () => {
  let runs = 0
  await using app = createApp().handle({ count: () => ++runs })
  await app.start()
  await app.config()
  const count = () => app.call('app', 'count', null, { idempotencyKey: 'once' })
  expect([await count(), await count()]).toEqual([1, 1])
})

test('an app takes jobs on the node that the error names', async () => {
  await using cluster = await openNode()
  await using app = createApp({ cluster })
  await app.queue('mails').add('hello')
  expect(await app.queues()).toEqual(['mails'])
})
