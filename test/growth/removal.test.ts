/** What stays until it is removed can be listed, and a removal takes nothing else with it. */
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger, text } from '../../base/index.ts'
import type { NodeOptions } from '../../src/node/index.ts'
import { createApp } from '../../src/platform/service/index.ts'
import { tablePrefix } from '../../src/platform/service/records/engine.ts'
import { assignmentName } from '../../src/platform/service/streams/derived-names.ts'
import { ids } from '../compliance/records/fixture.ts'
import { codeOf } from '../node/auth/users.ts'
import { World } from '../node/world.ts'
import { collectGarbage } from './counts.ts'

async function start(options?: NodeOptions) {
  const world = new World()
  const node = await world.open('a', options)
  await node.ready()
  onTestFinished(() => node.close().then(() => world.stop()))
  const appOf = (more = {}) => {
    const app = createApp({ cluster: node, ports: world.clientPorts, logger: silentLogger, ...more })
    onTestFinished(() => app.close())
    return app
  }
  return { world, node, appOf }
}

test('raised barriers and latches that were counted down are listed, page by page', async () => {
  const { sync } = (await start({ limits: { rangeRecords: 2 } })).node
  for (const name of ['b', 'ab', 'lifted']) await sync.barrier(name).raise()
  await sync.barrier('lifted').lift()
  await sync.barrier('a', { namespace: 'shop' }).raise()
  await sync.latch('ac', { count: 3 }).countDown()
  const listed = async (options?) =>
    (await sync.barriers(options)).map((one) => `${text(one.namespace)}/${text(one.name)}`)
  expect(await listed()).toEqual(['/ab', '/ac', '/b', 'shop/a'])
  expect(await listed({ namespace: '', prefix: 'a' })).toEqual(['/ab', '/ac'])
  expect(await sync.barriers({ prefix: 'ac' })).toMatchObject([{ kind: 'latch', count: 3, left: 2 }])
})

test('removing a group and then its stream deletes their barriers', async () => {
  const { streams, sync } = (await start()).node
  for (const [name, group] of [
    ['a', 'x'],
    ['a', 'y'],
    ['b', 'x'],
  ] as const) {
    await streams.set(`shop/${name}`, { partitions: 256 })
    await streams.begin(`shop/${name}`, group, 1)
    const prefix = assignmentName(name, group, (await streams.status(`shop/${name}`))!.number)
    for (const partition of [0, 99, 255]) await sync.barrier(`${prefix}${partition}`, { namespace: 'shop' }).raise()
  }
  await streams.remove('shop/a', { group: 'x' })
  const withoutGroup = await sync.barriers()
  await streams.remove('shop/a')
  expect([withoutGroup.length, (await sync.barriers()).length]).toEqual([6, 3])
})

test('a table of more keys than one transaction may change is removed, and its neighbours stay', async () => {
  const { appOf } = await start({ limits: { transactionKeys: 8 } })
  const [app, foreign] = [appOf(), appOf({ namespace: 'other' })]
  for (const name of ['day-1', 'day0']) await app.records<number>(name).put('a', 1)
  await foreign.records<number>('day').put('a', 1)
  for (let n = 0; n < 10; n++) void app.records<number>('day').put(`${n}`, n, { ttlMs: 60_000 })
  expect([await app.removeTable('day'), await app.removeTable('day')]).toEqual([true, false])
  expect([await app.tables(), await foreign.tables()]).toEqual([['day-1', 'day0'], ['day']])
})

test('an app that only reads finds the records of a table that was made anew with other indexes', async () => {
  const { appOf } = await start()
  const writer = appOf()
  const users = appOf().records<Record<string, unknown>>('users', { indexes: ['age', 'city'] })
  expect(await ids(users.find({ where: { age: 36 } }))).toEqual([])
  await writer.removeTable('users')
  await writer.records<Record<string, unknown>>('users', { indexes: ['city'] }).put('ada', { age: 36, city: 'London' })
  expect(await ids(users.find({ where: { age: 36 } }))).toEqual(['ada'])
})

test('a table with damaged rows and a damaged layout is removed', async () => {
  const { node, appOf } = await start({ limits: { transactionKeys: 8 } })
  for (const id of ['', ...'abcdefghij'.split('')])
    await node.store.put(`${tablePrefix('default', 'users')}r${id}`, 'damaged')
  expect([await appOf().removeTable('users'), await appOf().tables()]).toEqual([true, []])
})

test('a node that closes withdraws the waiter of a login that nothing else refers to', async () => {
  const { node, world } = await start()
  await node.sync.lock('door')
  const waiting = node.as({ user: 'ada', authRevision: 0 }).sync.lock('door')
  const code = codeOf(waiting)
  await world.pass(100)
  collectGarbage()
  await node.close()
  expect(await code).toBe('LockLost')
  await expect(waiting).rejects.toThrow('closed while it waited')
})
