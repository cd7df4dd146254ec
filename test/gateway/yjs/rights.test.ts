/** Yjs editors in an encrypted cluster with authentication enabled. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentLogger, systemClock } from '../../../base/index.ts'
import type { Access } from '../../../src/api/index.ts'
import { clientOfEditors } from '../../../src/cli/gateway/yjs.ts'
import { connect } from '../../../src/client/index.ts'
import type { YjsGateway } from '../../../src/platform/gateway/yjs/index.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
let gateway: YjsGateway
let aheadMs = 0
beforeEach(async () => {
  aheadMs = 0
  const clock = { monotonicMs: () => systemClock.monotonicMs() + aheadMs, wallMs: () => systemClock.wallMs() + aheadMs }
  await world.open(true, { ports: { clock }, authTokenTtlMs: 60_000 })
  gateway = await world.gateway()
})
afterEach(() => world.close())

const user = (name: string, access: Access): Promise<string> => world.user(name, access)

test('a reader sees edits and makes none, until rights change', async () => {
  const { auth } = world.node
  const ann = await world.page(gateway, 'a', await user('ann', 'readwrite'))
  const ben = await world.page(gateway, 'a', await user('ben', 'read'))
  ann.type('a')
  await world.until(() => ben.text === 'a')
  expect(ben.denials).toEqual([])
  ben.type('b')
  await world.until(() => ben.denials.length > 0)
  expect(ben.denials).toEqual(['PermissionDenied: the edit is not saved: ben has no role that may write the key "a"'])
  expect([ann.text, await world.logged('a')]).toEqual(['a', 'a'])
  await auth.roleGrantPermission('ben', { access: 'readwrite', key: 'a' })
  ben.type('c')
  await world.until(() => (world.tick(), ann.text === 'abc'))
  await auth.roleRevokePermission('ann', 'a')
  ben.type('d')
  expect([await ann.closed, ann.text]).toEqual([4403, 'abc'])
  await world.until(async () => (await world.logged('a')) === 'abcd')
})

test('who may not read gets a denial, and nothing of a document that others have open', async () => {
  const ann = await world.page(gateway, 'a', await user('ann', 'readwrite'))
  ann.type('secret')
  await world.until(async () => (await world.logged('a')) === 'secret')
  const refusals = [
    [await user('eve', 'write'), 4403, 'may read'],
    ['invented', 4401, 'InvalidAuthToken'],
    [undefined, 4401, 'log in'],
  ] as const
  for (const [token, code, reason] of refusals) {
    const page = await world.page(gateway, 'a', token)
    expect([await page.closed, page.text, page.denials]).toEqual([code, '', [expect.stringContaining(reason)]])
  }
  const { endpoints, identity } = world.reached
  await using reader = await connect({
    endpoints,
    encryption: identity?.encryption,
    token: await user('public', 'read'),
  })
  expect((await world.page(gateway, 'a')).text).toBe('secret')
  const log = await reader.store.updates('a')
  await expect(log.fold(await log.read(), Uint8Array.of(0, 0))).rejects.toThrow('may write')
})

test('a connection ends with its token: after a new password, and after its time', async () => {
  const ann = await world.page(gateway, 'a', await user('ann', 'read'))
  const token = await user('ben', 'read')
  const ben = await world.page(gateway, 'a', token)
  await world.node.auth.userChangePassword('ann', 'another')
  expect([await ann.closed, ann.denials]).toEqual([
    4401,
    [expect.stringMatching(/^InvalidAuthToken: .*; log in again$/)],
  ])
  // Log time follows in small steps only.
  for (; aheadMs < 62_000; aheadMs += 50) await world.node.store.put('time', 'passes')
  await expect(world.node.auth.who(token)).rejects.toThrow('token')
  world.tick()
  expect(await ben.closed).toBe(4401)
})

test('a token that was checked while permissions were off ends when they are on again', async () => {
  const cluster = clientOfEditors(world.reached)
  const ann = await world.page(await world.gateway({ cluster }), 'a', await user('ann', 'read'))
  await world.node.auth.disable()
  await cluster.review()
  await world.node.auth.enable()
  await cluster.review()
  expect(await ann.closed).toBe(4401)
})

test('cursors outlive the user who opened the document, who sees no more of them without the right', async () => {
  const reader = async (name: string) => world.page(gateway, 'a', await user(name, 'read'))
  const [ann, ben, cem] = [await reader('ann'), await reader('ben'), await reader('cem')]
  const seen: unknown[] = []
  const cursorAt = (page: typeof ann) => page.provider.awareness.getStates().get(ben.doc.clientID)?.['at']
  ann.provider.awareness.on('change', () => seen.push(cursorAt(ann)))
  ben.provider.awareness.setLocalState({ at: 1 })
  await world.until(() => seen.includes(1))
  await world.node.auth.roleRevokePermission('ann', 'a')
  ben.provider.awareness.setLocalState({ at: 2 })
  await world.until(() => cursorAt(cem) === 2)
  expect([await ann.closed, seen.includes(2)]).toEqual([4403, false])
})

test('refused tokens and edits are logged, and a flood of the former is cut off and hides none of the latter', async () => {
  const lines: object[] = []
  const logging = await world.gateway({
    logger: { ...silentLogger, warn: (fields) => void lines.push(fields) },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
  })
  for (const name of 'aabcdefghijklmnopq') await (await world.page(logging, name, 'invented')).closed
  expect(lines).toMatchObject(Array.from('abcdefghijklmnop', (document) => ({ document, code: 'InvalidAuthToken' })))
  expect(JSON.stringify(lines)).not.toContain('invented')
  const ben = await world.page(logging, 'a', await user('ben', 'read'))
  ben.type('b')
  await world.until(() => ben.denials.length > 0)
  expect(lines.slice(16)).toMatchObject([{ document: 'a', user: 'ben', code: 'PermissionDenied' }])
})
