import { describe, expect, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { uncheckedProblems } from '../../src/platform/dashboard/overview/problem.ts'
import { bullmqProblems, queueProblems } from '../../src/platform/dashboard/overview/queue-problems.ts'
import { groupProblems, streamProblems } from '../../src/platform/dashboard/overview/stream-problems.ts'
import {
  pauseMsAfter,
  surveyBullmq,
  surveyDeadLetters,
  surveyGroups,
  surveyQueues,
  surveyServices,
} from '../../src/platform/dashboard/overview/survey.ts'
import { rightsOf } from '../../src/platform/dashboard/session/rights.ts'
import { bytesOf, namespacesPrefix, wantedKey } from '../../src/platform/runner/codec.ts'
import { discardDeadLetters } from '../../src/platform/service/codec.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { openWorld } from '../bullmq/world.ts'
import { openShop } from './fixture.ts'

const wanted = bytesOf({ release: 1, instances: 1, running: true, single: false, on: {}, memoryMb: 0 })
const wholeOf = (namespace: string) => [`\0n${namespace}/`, `\0n${namespace}0`]

/** Gives each namespace the service mailer, the queue mails with a waiting job, and the stream orders with a dead letter and an unhandled event. */
async function openNamespaces(...namespaces: string[]) {
  const shop = await openShop()
  const { store, streams } = shop.node
  for (const namespace of namespaces) {
    if (namespace !== 'default') await store.put(namespacesPrefix + namespace, '')
    await store.put(wantedKey({ namespace, name: 'mailer' }), wanted)
    await using app = createApp({ cluster: shop.node, namespace })
    await app.queue('mails').add(1)
    const orders = `${namespace}/orders`
    await streams.append(orders, [{ value: 'one' }, { value: 'two' }])
    await streams.begin(orders, 'billing', 1)
    const { events } = await streams.read(orders, { from: 1 })
    await streams.bury(orders, 'billing', events[0]!, { attempts: 1, reason: 'no' })
  }
  return shop
}

describe.each([
  ['services', surveyServices],
  ['queues', surveyQueues],
  ['dead letters', surveyDeadLetters],
  ['groups', surveyGroups],
])('the survey of %s', (_, survey) => {
  const namespacesOf = async (viewer) => (await survey(viewer)).found.map(({ namespace }) => namespace)

  test('covers every namespace for root, and for others all that they may read', async () => {
    const { root, readerOf } = await openNamespaces('default', 'depot', 'post')
    expect(await namespacesOf(root)).toEqual(['default', 'depot', 'post'])
    expect(await namespacesOf(readerOf(wholeOf('depot'), wholeOf('post')))).toEqual(['depot', 'post'])
    expect(await namespacesOf(readerOf(['\0n', '\0o']))).toEqual(['default', 'depot', 'post'])
    expect(await namespacesOf(readerOf(['shop/', 'shop0']))).toEqual([])
  })
})

test('dead letters are a problem until they are settled', async () => {
  const { node, root } = await openNamespaces('depot')
  expect(streamProblems((await surveyDeadLetters(root)).found)).toMatchObject([
    { what: 'The group billing of the stream depot/orders has 1 dead letter', target: { namespace: 'depot' } },
  ])
  await discardDeadLetters(node, { stream: 'depot/orders', group: 'billing', which: 'all' }, {})
  expect((await surveyDeadLetters(root)).found).toEqual([])
})

test('a paused queue leads to its page in its namespace', async () => {
  const { app, root } = await openNamespaces('shop')
  await app.queue('mails').pause()
  expect(queueProblems((await surveyQueues(root)).found)).toMatchObject([
    { what: 'The queue shop/mails is paused', target: { namespace: 'shop', query: { queue: 'mails' } } },
  ])
})

test('a queue that runs no job is a problem after five minutes, unless its jobs may wait for a retried one', async () => {
  const { root } = await openNamespaces('shop')
  const [queue] = (await surveyQueues(root)).found
  const told = (changes) => queueProblems([{ ...queue!, ...changes }]).map(({ what }) => what)
  expect(told({ oldestAgeMs: 300_000 })).toEqual(['The queue shop/mails runs no job'])
  expect(told({ oldestAgeMs: 299_000 })).toEqual([])
  expect(told({ oldestAgeMs: 300_000, running: 1 })).toEqual([])
  expect(told({ oldestAgeMs: 300_000, retried: { id: 'a', attempts: 1 } })).toEqual([])
  expect(told({ oldestAgeMs: 300_000, paused: true })).toEqual(['The queue shop/mails is paused'])
})

test('a group is behind once an event has waited for five minutes', async () => {
  const { root } = await openNamespaces('shop')
  const { found } = await surveyGroups(root)
  expect(groupProblems(found, found[0]!.at + 299_000)).toEqual([])
  expect(groupProblems(found, found[0]!.at + 300_000)).toMatchObject([
    { what: 'The group billing of the stream shop/orders is behind', target: { query: { stream: 'orders' } } },
  ])
})

test('a queue of BullMQ tells its newest failure, however long, and that it is paused', async () => {
  const world = await openWorld()
  const root = { ...rightsOf({ user: '', roles: [], permissions: [] }, false), client: world.node }
  const queue = world.queue('mails')
  const worker = world.worker(undefined, {}, 'mails')
  const fail = async (reason: string) => {
    await queue.add('job', {})
    await (await worker.getNextJob('token')).moveToFailed(new Error(reason), 'token', false)
    return bullmqProblems((await surveyBullmq(root)).found)[0]?.follows
  }
  expect(await fail('no paper')).toMatch(/Last failure: no paper\.$/)
  expect(await fail('x'.repeat(5000))).toMatch(/Last failure: x{200}…$/)
  await queue.pause()
  expect(bullmqProblems((await surveyBullmq(root)).found)[1]?.what).toBe('The BullMQ queue mails is paused')
  await queue.resume()
  expect(bullmqProblems((await surveyBullmq(root)).found)).toHaveLength(1)
})

test('the failed jobs of BullMQ are counted, whatever their queue is named', async () => {
  const world = await openWorld()
  for (const name of ['a/"größe"', 'mails']) {
    await world.queue(name).addBulk(Array.from({ length: 40 }, () => ({ name: 'job', data: {} })))
    const job = await world.worker(undefined, {}, name).getNextJob('token')
    await job.moveToFailed(new Error('no'), 'token', false)
  }
  await world.queue('healthy').add('job', {})
  const root = { ...rightsOf({ user: '', roles: [], permissions: [] }, false), client: world.node }
  expect(bullmqProblems((await surveyBullmq(root)).found).map(({ what }) => what)).toEqual([
    'The BullMQ queue a/"größe" has 1 failed job',
    'The BullMQ queue mails has 1 failed job',
  ])
})

describe('what cannot be read', () => {
  const error = new NitroError('Timeout', 'no answer')

  test('is reported, and hides nothing else', async () => {
    const { node, root } = await openNamespaces('depot', 'post')
    vi.spyOn(node.streams, 'status').mockRejectedValueOnce(error)
    expect(await surveyDeadLetters(root)).toMatchObject({ error, found: [{ namespace: 'post' }] })
  })

  test('is one problem, unless the whole cluster has stopped', () => {
    const errors = { Services: error, Queues: undefined, 'Dead letters': error }
    const problems = uncheckedProblems(errors, [])
    expect(problems.map(({ what }) => what)).toEqual(['Services and dead letters could not be checked'])
    expect(uncheckedProblems(errors, [{ ...problems[0]!, stopsAll: true }])).toEqual([])
  })
})

describe('a large cluster', () => {
  const names = Array.from({ length: 300 }, (_, at) => `n${at}`)

  test('is not asked about streams that have no dead letters and no groups', async () => {
    const { node, root } = await openShop()
    await Promise.all(names.map((name) => node.streams.set(`${name}/orders`, {})))
    const status = vi.spyOn(node.streams, 'status')
    await surveyDeadLetters(root)
    await surveyGroups(root)
    expect(status).not.toHaveBeenCalled()
  })

  test('gets one read for a namespace without services, and at most 50 reads a second', async () => {
    const { node, root } = await openShop()
    await Promise.all(names.map((name) => node.store.put(namespacesPrefix + name, '')))
    const range = vi.spyOn(node.store, 'range')
    const pauseMs = pauseMsAfter(await surveyServices(root))
    expect(range.mock.calls.length).toBeLessThan(310)
    expect(pauseMs).toBeGreaterThanOrEqual(6000)
  })
})
