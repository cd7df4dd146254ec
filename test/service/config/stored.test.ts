import { afterEach, expect, test } from 'vitest'
import { z } from 'zod'
import type { Node } from '../../../src/node/index.ts'
import { stored } from '../../../src/platform/service/config/stored.ts'
import { World } from '../../node/world.ts'
import { ConfigFixture } from './fixture.ts'

let world: World
let node: Node

afterEach(async () => {
  await node.close()
  world.stop()
})

test('keys below a prefix are values, and follow what is written', async () => {
  world = new World()
  node = await world.open('n1')
  await node.ready()
  const { store } = node
  await store.put('config/shop/db/url', 'x')
  await store.put('config/shop/db', 'shorter than another path')
  await store.put('config/shop/port', '80')
  await store.put('config/shopping/db/url', 'of another app')
  await store.put('config/shop/picture', Uint8Array.of(0xff))
  const fixture = new ConfigFixture(world.time, store)
  const schema = z.strictObject({ port: z.number().default(1), db: z.object({ url: z.string() }) })
  const config = await fixture.configs.follow({ schema, sources: [stored('config/shop')] })
  expect(config.value).toEqual({ port: 80, db: { url: 'x' } })
  expect(fixture.log).toHaveLength(1)

  const values = config[Symbol.asyncIterator]()
  await values.next()
  await store.txn().commit()
  await store.put('config/shop/db/url', 'y')
  expect((await values.next()).value).toEqual({ port: 80, db: { url: 'y' } })
  await store.delete('config/shop/port')
  expect((await values.next()).value).toEqual({ port: 1, db: { url: 'y' } })
  await store.put('config/shop/db/url', 'z')
  await store.compact((await store.put('other', '')).revision)
  expect((await values.next()).value).toEqual({ port: 1, db: { url: 'z' } })
  fixture.configs.close()
  expect(() => stored('')).toThrow('stored takes the beginning of keys')
})

test('an app that ends before the cluster answers does not wait for it', async () => {
  world = new World()
  node = await world.open('n1', { peers: { n1: 'n1:1', n2: 'n2:1' } })
  const fixture = new ConfigFixture(world.time, node.store)
  const config = fixture.configs.follow({ sources: [stored('config/shop/')] })
  await world.pass(1_000)
  fixture.configs.close()
  await expect(config).rejects.toMatchObject({ code: 'Closed' })
})
