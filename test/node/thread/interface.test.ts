/** Every interface of a node works across threads. Virtual time does not reach a thread, so no test here depends on time. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { NitroError, silentLogger, silentMetrics } from '../../../base/index.ts'
import { anonymous, openNode } from '../../../src/node/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { storeSuite } from '../../compliance/store.ts'

const logger = { ...silentLogger, info: vi.fn(), warn: vi.fn() }
const counted = new Set()
let node

beforeAll(async () => {
  const metrics = { ...silentMetrics, add: (name) => counted.add(name) }
  node = await openNode({ thread: true, programs: new URL('programs.ts', import.meta.url), logger, metrics })
  await node.ready()
})
afterAll(() => node.close())

describe('the store', () => {
  storeSuite(async () => {
    await node.store.deleteRange({ all: true })
    return { store: node.store, close: () => Promise.resolve() }
  })
})

test('the position is as new as the last answer, and status and metrics follow by themselves', async () => {
  const { revision } = await node.store.put('a', '1')
  expect(node.position().revision).toBe(revision)
  await expect.poll(() => node.status()).toMatchObject({ revision, ready: true })
  expect(counted.size).toBeGreaterThan(0)
})

test('a watch that is read late gets more events than its credit, in order', async () => {
  const { revision } = await node.store.put('before', '')
  const watch = node.store.watch({ prefix: 'w/', fromRevision: revision + 1 })
  const written = []
  for (let at = 0; at < 24; at++) written.push((await node.store.put('w/1', new Uint8Array(200_000))).revision)
  const seen = []
  for await (const batch of watch) if (seen.push(batch.revision) === written.length) break
  expect(seen).toEqual(written)
})

test('a mirror follows its collection, and the revisions of other keys', async () => {
  const numbers = node.store.collection('numbers/')
  await using mirror = await numbers.mirror()
  await numbers.put('a', 1)
  await mirror.reach((await node.store.put('other', '')).revision)
  expect([...mirror]).toEqual([['a', 1]])
})

test('documents share changes and presence', async () => {
  await using ann = await node.store.doc('note')
  await using ben = await node.as(anonymous).store.doc('note')
  const { revision } = await ann.change((doc) => doc.text('body').insert(0, 'hello')).anchored()
  await ben.reach(revision)
  expect(ben.value()).toEqual({ body: 'hello' })
  ann.presence.set('ann')
  await expect.poll(() => [...ben.presence.others().values()]).toEqual(['ann'])
})

test('a lock passes from one holder to the next', async () => {
  const first = await node.sync.lock('job')
  const waiting = node.sync.lock('job')
  await first.unlock()
  await using second = await waiting
  expect(second.token).toBeGreaterThan(first.token)
})

test('programs have typed calls, their own errors and guards', async () => {
  expect(await node.programs.sample.double(21)).toBe(42)
  await expect(node.programs.sample.refuse()).rejects.toMatchObject({ code: 'ProgramError' })
  await expect(node.programs.sample.dice()).rejects.toMatchObject({ code: 'NonDeterministic' })
})

test('administrative calls keep their results and errors, and take options that cannot be cloned', async () => {
  const options = { signal: new AbortController().signal, _callback() {} }
  expect(await node.admin.members(options)).toMatchObject([{ name: 'node' }])
  expect(await node.trust.invites()).toEqual([])
  await expect(node.admin.removeMember('nobody')).rejects.toBeInstanceOf(NitroError)
  await expect(node.admin.hash({ signal: 1 })).rejects.toMatchObject({ code: 'InvalidArgument' })
  let bytes = 0
  for await (const chunk of node.admin.snapshot()) bytes += chunk.length
  expect(bytes).toBeGreaterThan(0)
})

test('an aborted call rejects with the reason of its signal', async () => {
  const aborter = new AbortController()
  const call = node.admin.usage({ signal: aborter.signal })
  aborter.abort('enough')
  await expect(call).rejects.toBe('enough')
})

test('an act runs here and is recorded there', async () => {
  const [actor, deed] = [
    { user: 'ann', by: 'process', address: '' },
    { act: 'sweep', object: '' },
  ]
  const error = new NitroError('NotFound', 'no broom')
  expect(await node.act(actor, deed, async () => deed)).toBe(deed)
  await expect(node.act(actor, deed, () => Promise.reject(error))).rejects.toBe(error)
  expect(logger.info).toHaveBeenCalledWith(expect.objectContaining({ ...deed, outcome: 'done' }), 'administrative act')
  expect(logger.warn).toHaveBeenCalledWith(expect.objectContaining({ outcome: 'NotFound' }), expect.any(String))
})

test('an app takes the node as its cluster', async () => {
  await using app = createApp({ name: 'hello', cluster: node, logger: silentLogger }).handle({ greet: () => 'hello' })
  await app.start()
  expect(await app.call('hello', 'greet', {})).toBe('hello')
})

test('a principal has only its own permissions, and the owner has all', async () => {
  const { auth } = node
  await auth.userAdd('root', { noPassword: true })
  await auth.userGrantRole('root', 'root')
  await auth.userAdd('ann', { password: 'secret' })
  await auth.roleAdd('own')
  await auth.roleGrantPermission('own', { access: 'write', key: 'ann' })
  await auth.userGrantRole('ann', 'own')
  await auth.enable()
  const { token } = await auth.authenticate('ann', 'secret')
  const principal = await auth.principalOf(token)
  const ann = node.as(principal)
  const denied = { code: 'PermissionDenied' }

  expect(await auth.principalOf(token)).toBe(principal)
  expect(await auth.principalOf(undefined)).toBe(anonymous)
  expect(await auth.who(token)).toEqual({ user: 'ann' })
  await ann.store.put('ann', '1')
  await node.store.put('ben', '1')
  await expect(ann.store.put('ben', '2')).rejects.toMatchObject(denied)
  const { details } = await ann.store.put('sessions/=id', '').catch((error) => error)
  expect([details.key, Object.keys(details).includes('key')]).toEqual([new TextEncoder().encode('sessions/=id'), false])
  await expect(ann.store.get('ben')).rejects.toMatchObject(denied)
  await expect(ann.store.watch({ prefix: 'ben' }).next()).rejects.toMatchObject(denied)
  await expect(ann.admin.snapshot().next()).rejects.toMatchObject(denied)
  await expect(ann.auth.roleAdd('more')).rejects.toMatchObject(denied)
  expect(() => auth.requireRoot(principal)).toThrow('only root')
  // The authority that signs logins is created in the background.
  await expect.poll(() => auth.loginKeys()).toMatchObject([{ alg: 'ES256', use: 'sig' }])
  expect(auth.devices.challenge('device')).toEqual(expect.any(String))
  expect(() => auth.callerOf({})).toThrow('another thread')
  await auth.disable()
  expect(auth.loginKeys()).toEqual([])
})

test.each([
  [{ http() {} }, 'http cannot be used with thread'],
  [{ ports: {} }, 'ports cannot be used with thread'],
  [{ programs: [{}] }, 'import.meta.url'],
  [{ datadir: 'data' }, 'dataDir'],
  [{ limits: { keyBytes() {} } }, 'limits: with thread, it must be plain data'],
])('the options %o are refused', async (options, text) => {
  await expect(openNode({ thread: true, ...options })).rejects.toMatchObject({
    code: 'InvalidArgument',
    message: expect.stringContaining(text),
  })
})
