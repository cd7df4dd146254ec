/** Which requests to a queue end the way back after an update. */
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Deployment, old, updated } from './deployment.ts'

function queueOf({ world: { time } }, cluster) {
  const app = createApp({ cluster, logger: silentLogger, ports: { clock: time, scheduler: time } })
  onTestFinished(() => app.close())
  return app.queue('q')
}

test.each([
  ['a priority', (queue) => queue.add(1, { priority: 1 })],
  ['attempts', (queue) => queue.addMany([{ data: 1 }, { data: 2, attempts: 1 }])],
  ['a pause', (queue) => queue.pause()],
])('only %s switches the flags on, and nothing that 0.4.0 could do', async (_, request) => {
  const cluster = await Deployment.of('raft', old, 1)
  await cluster.deploy()
  const queue = queueOf(cluster, cluster.follower)
  await queue.add(1, { id: 'a', key: 'k', priority: 0 })
  expect([await queue.get('a'), (await queue.jobs('waiting')).jobs]).toMatchObject([{ data: 1 }, [{ data: 1 }]])
  await queue.resume()
  const worker = queue.work(() => undefined)
  await cluster.world.pass(1_000)
  await worker.close()
  expect([cluster.flags, await queue.status()]).toMatchObject(['off', { waiting: 0 }])
  await request(queue)
  expect(cluster.flags).toBe('on')
})

test('plain jobs are added beside those that an older or absent member keeps from being added', async () => {
  const cluster = await Deployment.of('raft')
  for (const at of [1, 2]) await cluster.restart(at)
  const queue = queueOf(cluster, cluster.nodes[1])
  const refused = { reason: { code: 'UnknownProgram', message: expect.stringContaining('queues need flag 26') } }
  const outcomes = await Promise.allSettled([queue.add(1), queue.add(2, { priority: 1 }), queue.add(3), queue.pause()])
  expect(outcomes).toMatchObject([{ value: { added: true } }, refused, { value: { added: true } }, refused])
  await cluster.restart(0)
  await cluster.restart(0, updated, async () => {
    await cluster.world.pass(5_000)
    for (const data of [4, 5, 6])
      await expect(queue.add(data, { attempts: 1, timeoutMs: 500 })).rejects.toMatchObject({ code: 'Timeout' })
    expect(await queue.add(7, { timeoutMs: 500 })).toMatchObject({ added: true })
  })
})

test('every request that waits for a flag while a member is away names the flag when it times out', async () => {
  const cluster = await Deployment.of('raft')
  await cluster.deploy()
  const { store, streams } = cluster.nodes[1]
  const queue = queueOf(cluster, cluster.nodes[1])
  const { revision } = await store.put('k', 'v')
  await queue.add(0)
  await cluster.nodes[0].close()
  await cluster.world.pass(5_000)
  const limit = { timeoutMs: 1_000 }
  const flagOf = (request) => request.then(String, (error) => `${error.code} ${/flag \d+/.exec(error.message)?.[0]}`)
  const outcomes = [
    queue.add(1, { priority: 1, key: 'a', ...limit }),
    queue.add(2, { key: 'a', ...limit }),
    queue.addMany([{ data: 3, attempts: 1 }], limit),
    store
      .txn()
      .then(queue.added(4, { priority: 1 }))
      .commit(limit),
    queue.pause(limit),
    store.compact(revision, { erase: true, ...limit }),
    streams.retryLetter('default/s', 'g', 1, limit),
    streams.discardLetter('default/s', 'g', 1, limit),
  ].map(flagOf)
  expect(await Promise.all(outcomes)).toEqual([26, 26, 26, 26, 26, 25, 27, 27].map((flag) => `Timeout flag ${flag}`))
})
