/** Queues on real nodes: with authentication enabled, and embedded. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger as logger } from '../../../base/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { TrustWorld } from '../../node/trust/world.ts'

const world = new TrustWorld()
let node
beforeAll(async () => void (node = await world.node()))
afterAll(() => world.close())

const clientOf = async (service) => world.client(node, await world.identity(node, { service }))

test.each([
  ['as a service', () => clientOf('shop/billing')],
  ['on its own node', () => node],
])('an app has queues %s', async (_, cluster) => {
  const app = createApp({ cluster: await cluster(), logger })
  const queue = app.queue('q')
  await new Promise((resolve, reject) => {
    const worker = queue.work(({ data }, { txn }) => (data === 1 ? txn().then(queue.added(2)).commit() : resolve(data)))
    worker
      .ready()
      .then(() => queue.add(1))
      .catch(reject)
  })
  expect(await app.queues()).toEqual(['q'])
  await app.close()
})

test('a service of another namespace may do nothing with them, even with a role for all keys', async () => {
  const cluster = await clientOf('bank/billing')
  await node.auth.roleGrantPermission('bank/billing', { access: 'readwrite', key: '\0', rangeEnd: '\0' })
  const app = createApp({ cluster, namespace: 'shop', logger })
  const queue = app.queue('q')
  const uses = [
    queue.add(1),
    queue.get('a'),
    queue.jobs('failed'),
    queue.remove(),
    app.queues(),
    queue.work(() => undefined).ready(),
    cluster.store.range({ prefix: '\0q' }),
  ]
  expect(await Promise.allSettled(uses)).toMatchObject(uses.map(() => ({ reason: { code: 'PermissionDenied' } })))
  await app.close()
})
