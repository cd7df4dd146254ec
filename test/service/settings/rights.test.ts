/** Settings of apps on a real node that encrypts: who may read secrets, and who may change anything. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Client } from '../../../src/client/index.ts'
import type { Node } from '../../../src/node/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import type { App } from '../../../src/platform/service/index.ts'
import { TrustWorld } from '../../node/trust/world.ts'

const world = new TrustWorld()
let node: Node
const apps: App[] = []

const appOf = (cluster: Node | Client): App => {
  const app = createApp({ cluster, namespace: 'shop', name: 'billing' })
  apps.push(app)
  return app
}

beforeAll(async () => {
  node = await world.node()
})
afterAll(async () => {
  for (const app of apps) await app.close()
  await world.close()
})

test('people with the role root set secrets, and services of the namespace read them', async () => {
  const chief = appOf(await world.client(node, await world.identity(node, { user: 'chief', role: 'root' })))
  const billing = appOf(await world.client(node, await world.identity(node, { service: 'shop/billing' })))
  await chief.settings().set('db.password', 'hunter2', { secret: true })
  const config = await billing.config()
  expect(config.value).toEqual({ db: { password: 'hunter2' } })
  await expect(billing.settings().set('db.url', 'x')).rejects.toMatchObject({
    code: 'PermissionDenied',
    message: expect.stringContaining('services only read them'),
  })
})

test('others cannot read them', async () => {
  const [ada, bank] = [
    await world.identity(node, { user: 'ada' }),
    await world.identity(node, { service: 'bank/billing' }),
  ]
  for (const identity of [ada, bank]) {
    const app = appOf(await world.client(node, identity))
    await expect(app.settings().get()).rejects.toMatchObject({ code: 'PermissionDenied' })
    await expect(app.config()).rejects.toMatchObject({ code: 'PermissionDenied' })
  }
})

test('a cluster without an authority keeps no secrets, but says how to get one', async () => {
  const settings = appOf(await world.bareNode({ name: 'n2' })).settings()
  await settings.set('a', 1)
  await expect(settings.set('b', 'hunter2', { secret: true })).rejects.toMatchObject({
    code: 'EncryptionRequired',
    message: expect.stringContaining('nitrostate invite'),
  })
})
