/** `node.queue` and `client.queue`: which queues they reach, and what their closing does to workers. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger as logger, standardErrorLogger } from '../../base/index.ts'
import { connectOn } from '../../src/client/client.ts'
import { nodePlatform } from '../../src/client/node-client.ts'
import { FinalError, openNode, put } from '../../src/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { TrustWorld } from '../node/trust/world.ts'
import { replicas } from '../service/broadcast/replicas.ts'

const empty = { waiting: 0, running: 0, delayed: 0, failed: 0 }
const firstJobOf = (queue) => new Promise((resolve) => queue.work(({ data }) => resolve(data)))

/** Starts a worker whose handlers wait for `finish` or their signal, and then call `last`. */
function slowWorker(queue, last = (_context): unknown => undefined, options = {}) {
  const [began, finished] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()]
  queue.work(async (_, context) => {
    began.resolve(context.signal)
    context.signal.addEventListener('abort', () => finished.resolve())
    await finished.promise
    await last(context)
  }, options)
  return { began: began.promise, finish: finished.resolve }
}

describe.each(['node', 'client'])('the queue of a %s', (kind) => {
  async function begin() {
    const world = await replicas(3)
    const host = kind === 'node' ? world.node('n2') : await world.answer(world.client('worker').connect())
    return { world, host, seen: world.node('n1').queue('q') }
  }

  test('exchanges jobs with that of an app, in both directions', async () => {
    const { world, host } = await begin()
    const app = world.appOn('n1')
    const data = { at: new Date(5), tags: new Set([1n]) }
    const adding = host.store.txn().then(put('k', 'v'), host.queue('there').added(data))
    await world.answer(Promise.all([adding.commit(), app.queue('back').add(data)]))
    const jobs = Promise.all([firstJobOf(app.queue('there')), firstJobOf(host.queue('back'))])
    expect(await world.answer(jobs)).toEqual([data, data])
  })

  test('keeps the data of a job as it was at the call', async () => {
    const { world, host } = await begin()
    const data = { to: ['ada'], bytes: Uint8Array.of(1) }
    const adding = host.queue('q').add(data)
    data.to.pop()
    data.bytes.fill(0)
    await world.answer(adding)
    expect(await world.answer(firstJobOf(host.queue('q')))).toEqual({ to: ['ada'], bytes: Uint8Array.of(1) })
  })

  test('is in the namespace that its name begins with, which is spelled as for an app', async () => {
    const { world, host } = await begin()
    await world.answer(host.queue('My_Shop/q').add(1))
    expect(await world.answer(world.appOn('n1', { namespace: 'My_Shop' }).queue('q').status())).toMatchObject({
      waiting: 1,
    })
    expect(await world.answer(host.queue('q').status())).toMatchObject(empty)
    expect(await world.answer(firstJobOf(host.queue('my-shop/q')))).toBe(1)
    for (const name of ['/q', 'shop/', 'a/b/c', 'a b/q', undefined])
      expect(() => host.queue(name)).toThrow(expect.objectContaining({ code: 'InvalidArgument' }))
  })

  test('lets a running job finish and add another before close() ends, and takes no further one', async () => {
    const { world, host, seen } = await begin()
    const queue = host.queue('q')
    const worker = slowWorker(queue, () => queue.add('next'))
    await world.answer(Promise.all([queue.add('first'), worker.began]))
    const closed = host.close()
    await world.run(9_000)
    worker.finish()
    await world.answer(closed)
    expect(await world.answer(seen.status())).toMatchObject({ ...empty, waiting: 1 })
    expect((await world.answer(seen.jobs('waiting'))).jobs).toMatchObject([{ data: 'next' }])
  })

  test('keeps a job beyond its ttlMs while it drains, and gives it back with its attempt after drainMs', async () => {
    const { world, host, seen } = await begin()
    const worker = slowWorker(host.queue('q'), undefined, { drainMs: 20_000, ttlMs: 3_000 })
    const [{ id }, signal] = await world.answer(Promise.all([seen.add(1), worker.began]))
    const closed = host.close()
    await world.run(19_000)
    expect(signal.aborted).toBe(false)
    await world.answer(closed)
    expect(await world.answer(seen.get(id))).toMatchObject({ state: 'waiting', attempts: 0 })
  })

  test('stores the jobs that were added just before close(), and starts no worker after it', async () => {
    const { world, host, seen } = await begin()
    const added = [1, 2, 3].map((data) => host.queue('q').add(data, { key: 'k' }))
    await world.answer(Promise.all([...added, host.close()]))
    expect(await world.answer(seen.status())).toMatchObject({ waiting: 3 })
    expect(() => host.queue('q').work(() => undefined)).toThrow(expect.objectContaining({ code: 'Closed' }))
  })

  test('refuses jobs and workers if it is first used after close()', async () => {
    const { world, host } = await begin()
    await world.answer(host.close())
    expect(() => host.queue('q').work(() => undefined)).toThrow(expect.objectContaining({ code: 'Closed' }))
    await expect(world.answer(host.queue('q').add(1))).rejects.toMatchObject({ code: 'Closed' })
  })
})

test('a node follows the variable that gives apps their namespace', async () => {
  vi.stubEnv('NITROSTATE_APP_NAMESPACE', 'Staging')
  onTestFinished(() => void vi.unstubAllEnvs())
  await using node = await openNode({ logger })
  await using app = createApp({ cluster: node })
  await node.queue('q').add(1)
  expect(await firstJobOf(app.queue('q'))).toBe(1)
})

test('a node in a thread runs the job of an app, and finishes it at close()', async () => {
  const node = await openNode({ thread: true, logger })
  await using app = createApp({ cluster: node })
  const committed = Promise.withResolvers()
  const worker = slowWorker(node.queue('q'), ({ txn }) => committed.resolve(txn().then(put('k', 'v')).commit()))
  await Promise.all([app.queue('q').add(1), worker.began])
  const closed = node.close()
  await node.store.put('open', 'still')
  worker.finish()
  await closed
  expect(await committed.promise).toMatchObject({ succeeded: true })
})

test("a service's client is in the namespace of its identity, and may use no other", async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const node = await world.node()
  const client = await world.client(node, await world.identity(node, { service: 'shop/worker' }))
  await node.queue('shop/mails').add(1)
  expect(await firstJobOf(client.queue('mails'))).toBe(1)
  await expect(client.queue('default/mails').add(1)).rejects.toMatchObject({ code: 'PermissionDenied' })
})

test('a client without a logger reports failed jobs on standard error, and one without queues says so', async () => {
  await using node = await openNode({ listen: '127.0.0.1:0', logger })
  await using client = await connectOn(nodePlatform, { endpoints: [node.address] })
  await using page = await connectOn({ ...nodePlatform, queues: undefined }, { endpoints: [node.address] })
  const logged = Promise.withResolvers()
  const spy = vi.spyOn(standardErrorLogger, 'error').mockImplementation(logged.resolve)
  onTestFinished(() => spy.mockRestore())
  client.queue('q').work(() => Promise.reject(new FinalError('no address')))
  await client.queue('q').add(1)
  expect(await logged.promise).toMatchObject({ queue: 'q', reason: 'no address' })
  expect(() => page.queue('q')).toThrow('web pages have no queues')
})
