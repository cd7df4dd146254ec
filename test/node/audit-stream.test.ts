import { afterEach, beforeEach, expect, test } from 'vitest'
import { connect } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { decodeMsgpack } from '../../src/wire/msgpack.ts'
import { World } from './world.ts'

let world: World
beforeEach(() => void (world = new World()))
afterEach(() => world.stop())

async function actsOf({ streams }: Node): Promise<unknown[]> {
  await world.pass(500)
  return (await streams.read('nitro/audit', { from: 1 })).events.map(({ value }) => decodeMsgpack(value))
}

test('the acts at any member are in one stream, without their secrets', async () => {
  const nodes = await world.form('a', 'b', 'c')
  const [a, b, c] = nodes as [Node, Node, Node]
  await a.auth.userAdd('ada', { password: 'secret' })
  await world.pass(500)
  await expect(b.auth.userDelete('nobody')).rejects.toMatchObject({ code: 'UserNotFound' })
  const acts = await actsOf(c)
  expect(acts).toMatchObject([
    { member: 'a', act: 'auth.userAdd', object: 'ada', by: 'process', outcome: 'done', index: expect.any(Number) },
    { member: 'b', act: 'auth.userDelete', object: 'nobody', outcome: 'UserNotFound' },
  ])
  expect(JSON.stringify(acts)).not.toContain('secret')
  await Promise.all(nodes.map((node) => node.close()))
})

test('an act right before the node closes is there, once', async () => {
  const node = await world.open('a')
  await node.auth.roleAdd('r')
  await node.close()
  const again = await world.open('a')
  expect(await actsOf(again)).toMatchObject([{ act: 'auth.roleAdd', object: 'r' }])
  await again.close()
})

test('of a flood of refusals sixty a minute are told and the rest is counted, and what is done gets through', async () => {
  const node = await world.open('a')
  for (let i = 0; i < 100; i++) await node.auth.userDelete('nobody').catch(() => undefined)
  await node.auth.roleAdd('r')
  await world.pass(60_000)
  const acts = await actsOf(node)
  expect(acts).toHaveLength(62)
  expect(acts.slice(-2)).toMatchObject([{ act: 'auth.roleAdd' }, { act: 'audit.missed', count: 40 }])
  await node.close()
})

test('who may write the streams of a namespace can read the audit at most, and no stream of another one', async () => {
  const node = await world.open('a')
  const { auth } = node
  await auth.userAdd('root', { password: 'root' })
  await auth.userGrantRole('root', 'root')
  await auth.userAdd('ada', { password: 'ada' })
  await auth.roleAdd('r')
  await auth.roleGrantPermission('r', { access: 'readwrite', key: '\0nnitro/streams/', rangeEnd: '\0nnitro/streams0' })
  await auth.roleGrantPermission('r', { access: 'read', key: '\0nshop/streams/', rangeEnd: '\0nshop/streams0' })
  await auth.userGrantRole('ada', 'r')
  await auth.enable()
  for (const name of ['shop/orders', 'bank/orders']) await node.streams.append(name, [{ value: '1' }])
  const client = await connect({ endpoints: ['a:1'], user: 'ada', password: 'ada', ports: world.clientPorts })
  const { store, streams } = client
  const outcome = (work: Promise<unknown>) =>
    work.then(
      () => 'ok',
      (error: { code: string }) => error.code,
    )
  const listed = async (prefix: string): Promise<void> => {
    for await (const { name } of streams.list({ prefix })) expect(name).toContain(prefix)
  }
  const tried = async (name: string): Promise<string[]> => [
    await outcome(streams.read(name, { from: 1 })),
    await outcome(streams.begin(name, 'g', 1)),
    await outcome(listed(`${name.split('/')[0]}/`)),
    await outcome(
      store
        .txn()
        .then(streams.appended(name, [{ value: 'x' }]))
        .commit(),
    ),
    await outcome(streams.append(name, [{ value: 'x' }])),
    await outcome(streams.remove(name)),
  ]
  const denied = 'PermissionDenied'
  await node.streams.set('nitro/own', {})
  expect(await tried('nitro/own')).toEqual(['ok', 'ok', 'ok', 'ok', 'ok', 'ok'])
  expect(await tried('nitro/audit')).toEqual(['ok', 'ok', 'ok', denied, denied, denied])
  expect(await tried('shop/orders')).toEqual(['ok', 'ok', 'ok', denied, denied, denied])
  expect(await tried('bank/orders')).toEqual([denied, denied, denied, denied, denied, denied])
  expect(await outcome(listed(''))).toBe(denied)
  await client.close()
  await node.close()
})
