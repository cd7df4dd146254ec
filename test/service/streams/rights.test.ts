/** Streams on real nodes: with authentication enabled, and in memory. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { openNode } from '../../../src/node/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App } from '../../../src/platform/service/index.ts'
import { put } from '../../../src/store/index.ts'
import { TrustWorld } from '../../node/trust/world.ts'

const world = new TrustWorld()
let node: Node

beforeAll(async () => {
  node = await world.node()
})
afterAll(() => world.close())

async function serviceApp(service: string, namespace?: string): Promise<App> {
  const cluster = await world.client(node, await world.identity(node, { service }))
  return createApp({ cluster, namespace, logger: silentLogger })
}

/** Appends events, dead-letters, and consumes with a transaction. Returns the stored data and the dead letters. */
async function everything(app: App): Promise<unknown> {
  const orders = app.stream<string>('orders', { partitions: 2 })
  await new Promise<void>((resolve, reject) => {
    const consumer = orders.consume(
      'billing',
      async ({ value }, { txn }) => {
        if (value === 'bad') throw new Error('refused')
        await txn().then(put('shop/bill', value)).commit()
        resolve()
      },
      { from: 'latest', attempts: 1 },
    )
    Promise.all([consumer.ready(), orders.append(['bad', 'good'], { key: 'k' })]).catch(reject)
  })
  const found = [(await (await app.state()).store.get('shop/bill'))?.text()]
  for await (const { value } of app.stream<string>('orders.dead.billing').read({ from: 1 })) found.push(value)
  await app.close()
  return found
}

test('a service may do everything with the streams of its namespace', async () => {
  expect(await everything(await serviceApp('shop/billing'))).toEqual(['good', 'bad'])
})

test('a service of another namespace may do nothing with them', async () => {
  const app = await serviceApp('bank/billing', 'shop')
  const orders = app.stream('orders')
  const uses = [
    orders.append(1),
    orders.status(),
    orders.rewind('billing', 1),
    orders.consume('g', () => undefined, { from: 1 }).ready(),
  ]
  const denied = { reason: { code: 'PermissionDenied' } }
  expect(await Promise.allSettled(uses)).toMatchObject([denied, denied, denied, denied])
  await app.close()
})

test('an app has streams on a node in memory', async () => {
  await using cluster = await openNode()
  expect(await everything(createApp({ cluster, logger: silentLogger }))).toEqual(['good', 'bad'])
})
