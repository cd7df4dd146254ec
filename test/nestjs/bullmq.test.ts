/** Which backend the queues get that `@nestjs/bullmq` makes of the shared options. */
import { Queue, Worker, setDefaultBackendFactory } from 'bullmq'
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/index.ts'
import { bullmqOptions } from '../../src/nestjs/index.ts'

afterEach(() => setDefaultBackendFactory())

function closing(one) {
  onTestFinished(() => one.close())
  return one
}

test('queues and workers use the node whose connection they get, also beside another application', async () => {
  const one = await bullmqOptions(closing(await openNode()), { defaultJobOptions: { attempts: 3 } })
  const other = await bullmqOptions(closing(await openNode()))
  await closing(new Queue('mails', one)).add('welcome', {})
  expect(await closing(new Queue('mails', other)).count()).toBe(0)
  const job = await new Promise((resolve) => {
    closing(new Worker('mails', async (given) => resolve(given), { connection: one.connection }))
  })
  expect(job).toMatchObject({ name: 'welcome', opts: { attempts: 3 } })
})

test('a queue with a connection of its own keeps the backend that it had', async () => {
  setDefaultBackendFactory(() => {
    throw new Error('the earlier backend')
  })
  const shared = await bullmqOptions(closing(await openNode()))
  expect(() => new Queue('mails', { ...shared, connection: {} })).toThrow('the earlier backend')
})

test('the connection cannot be taken for the address of a Redis', async () => {
  const { connection } = await bullmqOptions(closing(await openNode()))
  expect(() => ({ ...connection })).toThrow(/was about to use Redis/)
})

test('a leftover connection among the options is refused', async () => {
  await expect(bullmqOptions(closing(await openNode()), { connection: {} })).rejects.toThrow(/takes no connection/)
})
