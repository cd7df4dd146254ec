/** Requests at the edges of etcd's API. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { fromJsonText, toJson } from '../../../src/platform/gateway/etcd/schema/json.ts'
import { without } from '../../support/protocol.ts'
import { bytes, openWorld } from './world.ts'
import type { World } from './world.ts'

let world: World
beforeEach(async () => {
  world = await openWorld()
})
afterEach(() => world.close())

const key = bytes('key')
const put = () => world.caller.ok('etcdserverpb.KV/Put', 'PutRequest', { key })

test('revisions 0 and 1 can be compacted until a later one is', async () => {
  const compact = async (revision: number) =>
    (await world.caller.call('etcdserverpb.KV/Compact', 'CompactionRequest', { revision })).code
  expect([await compact(0), await compact(1)]).toEqual([0, 0])
  await put()
  expect([await compact(2), await compact(1), await compact(0)]).toEqual([0, 11, 11])
})

test('watch ids keep all 64 bits', async () => {
  const call = world.caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  for (const watch_id of [2n ** 53n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)]) {
    call.send({ create_request: { key, watch_id } })
    expect(await call.next()).toMatchObject({ watch_id, created: true, canceled: false })
    for (const text of [`${watch_id}`, `"${watch_id}"`]) {
      const request = fromJsonText('WatchRequest', `{"cancel_request": {"watch_id": ${text}}}`)
      expect(toJson('WatchRequest', request)).toEqual({ cancel_request: { watch_id: String(watch_id) } })
    }
  }
  const watch_id = 2n ** 53n + 1n
  call.send({ create_request: { key, watch_id } })
  expect((await call.next()).cancel_reason).toContain('duplicate')
  call.send({ cancel_request: { watch_id } })
  expect(await call.next()).toMatchObject({ watch_id, canceled: true })
})

test('a watch from a negative revision is refused as compacted', async () => {
  await put()
  const call = world.caller.open('etcdserverpb.Watch/Watch', 'WatchRequest')
  call.send({ create_request: { key, start_revision: -1 } })
  expect(await call.next()).toMatchObject({ canceled: true, cancel_reason: expect.stringContaining('compacted') })
})

test.skipIf(without('users'))('a user may read an empty range, and revision 1, within a permission', async () => {
  const { auth } = world.node
  await auth.userAdd('root', { noPassword: true })
  await auth.userGrantRole('root', 'root')
  await auth.userAdd('ada', { password: 'secret' })
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'read', key })
  await auth.userGrantRole('ada', 'app')
  await auth.enable()
  const { token } = await auth.authenticate('ada', 'secret')
  const read = async (request) =>
    (await world.caller.call('etcdserverpb.KV/Range', 'RangeRequest', request, { token })).code
  for (const rest of [{ range_end: bytes('a') }, { revision: 1 }])
    expect([await read({ key, ...rest }), await read({ key: bytes('other'), ...rest })]).toEqual([0, 7])
})
