/** Changes of many failed jobs, and queues that have only workers. */
import { expect, test } from 'vitest'
import { flagNumbers } from '../../../base/index.ts'
import { QueueInspector } from '../../../src/queues/codec.ts'
import { openShop } from '../../dashboard/fixture.ts'
import { begin } from './fixture.ts'

async function fail(queue, ids) {
  await queue.addMany(ids.map((id) => ({ id, data: 0 })))
  const worker = queue.work(() => Promise.reject(new Error('no')), { attempts: 1, concurrency: 300 })
  while ((await queue.status()).waiting > 0) await new Promise(setImmediate)
  await worker.close()
}

async function openMails() {
  const { node, app } = await openShop()
  const queue = app.queue('mails')
  const failedIds = async () => (await queue.jobs('failed')).jobs.map(({ id }) => id)
  return { queue, failedIds, inspector: new QueueInspector(node.engine, 'shop/mails', { wallMs: () => 0 }) }
}

test.each(['retry', 'discard'] as const)('to %s the counted jobs leaves all that have failed since', async (action) => {
  const { queue, inspector, failedIds } = await openMails()
  await fail(
    queue,
    Array.from({ length: 300 }, (_, at) => `${at}`),
  )
  const counted = await inspector.count()
  await queue.discard('0')
  await queue.retry('1')
  await fail(queue, ['0', 'later'])

  expect(await inspector.changeCounted(action, counted)).toBe(298)
  expect(await failedIds()).toEqual(['1', '0', 'later'])
})

test('the count of a removed queue does not apply to a smaller one with its name', async () => {
  const { queue, inspector, failedIds } = await openMails()
  await fail(queue, ['a', 'b'])
  const counted = await inspector.count()
  await queue.remove()
  await fail(queue, ['new'])

  expect(await inspector.changeCounted('discard', counted)).toBe(0)
  expect(await failedIds()).toEqual(['new'])
})

test.each([
  ['creates its queue', {}, ['q']],
  ['writes nothing until the flag is on', { flagsUpTo: flagNumbers.safeDefaults - 1 }, []],
])('a worker without jobs %s', async (_, options, names) => {
  const { app, queue, answer } = await begin(1, options)
  await answer(queue.work(() => undefined).ready())
  expect(await answer(app.queues())).toEqual(names)
})

test('until the flag is on, all failed jobs can still be discarded', async () => {
  const { fixture, queue, answer } = await begin(1, { flagsUpTo: flagNumbers.safeDefaults - 1 })
  await answer(queue.addMany([{ data: 1 }, { data: 2 }]))
  queue.work(() => Promise.reject(new Error('no')), { attempts: 1 })
  await fixture.world.run(500)
  expect(await answer(queue.discardAll())).toBe(2)
})
