/** Where the errors of callbacks go when no caller receives them. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { connect } from '../../src/client/index.ts'
import { whenAborted } from '../../src/waiting/index.ts'
import { World } from '../node/world.ts'

let world
let node
let client
let log
let warn
beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  log = vi.fn()
  warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  // The test runner listens for rejections, unlike most programs.
  vi.spyOn(process, 'listenerCount').mockImplementation((event) =>
    /^un(handled|caught)/.test(String(event)) ? 0 : process.listeners(event).length,
  )
  client = await connect({ endpoints: ['a:1'], ports: world.clientPorts, logger: { ...silentLogger, error: log } })
})
afterEach(async () => {
  vi.restoreAllMocks()
  await client.close()
  await node.close()
  world.stop()
})

const group = { group: 'g', items: ['p0'] }
function throws() {
  throw new TypeError('broken')
}
const rejects = async () => throws()

const callbacks = {
  work: (fail) => client.sync.assign(group, fail),
  onError: (onError) => client.sync.assign({ ...group, onError }, () => JSON.parse('?')),
  'work that cleans up': async (fail) => {
    const member = client.sync.assign(group, ({ signal }) => whenAborted(signal).then(fail))
    await world.until(() => member.owned.length > 0)
    await member.leave()
  },
  'a listener of a mirror': async (fail) => {
    const mirror = await client.store.collection('c/').mirror()
    const unsubscribe = mirror.subscribe(fail)
    await client.store.put('c/a', '1')
    await world.pass(100)
    unsubscribe()
  },
  'a listener of a document': async (fail) => {
    const doc = await client.store.doc('d')
    doc.on('change', fail)
    doc.change((changes) => changes.map('m').set('k', 1))
  },
}

test.each(
  Object.keys(callbacks).flatMap((name) => [
    [name, throws],
    [name, rejects],
  ]),
)('the error of %s is logged once: %o', async (name, fail) => {
  await callbacks[name](fail)
  await world.pass(500)
  expect(log.mock.calls).toMatchObject([
    [{ reason: 'broken', stack: expect.stringContaining('throws') }, expect.any(String)],
  ])
  expect(warn).not.toHaveBeenCalled()
})

test('a thrown value that cannot be looked at is logged too', async () => {
  const { proxy, revoke } = Proxy.revocable(new Error('hidden'), {})
  revoke()
  await callbacks['work that cleans up'](() => Promise.reject(proxy))
  expect(log).toHaveBeenCalledExactlyOnceWith(expect.anything(), 'the work on an item has failed')
})

test('a rejection of onInvalid is logged', async () => {
  await client.store.put('c/a', '?')
  for await (const _ of client.store.collection('c/').list({ onInvalid: rejects })) expect.unreachable()
  await world.pass(1)
  expect(log).toHaveBeenCalledOnce()
})

test('an error that onError takes is not logged', async () => {
  const onError = vi.fn()
  client.sync.assign({ ...group, onError }, throws)
  await world.pass(500)
  expect(onError.mock.calls).toEqual([[expect.any(TypeError)]])
  expect(log).not.toHaveBeenCalled()
})

test.each(['is missing', 'throws'])('if the logger %s, the error is a process warning', async (how) => {
  log.mockImplementation(throws)
  await using other = await world.connect('a')
  const { sync } = how === 'throws' ? client : other
  sync.assign(group, throws)
  await world.pass(500)
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/group: g, item: p0, reason: broken/), 'NitroStateWarning']])
})

test.each(['leaves', 'closes'])('nothing is reported when a member %s', async (how) => {
  const member = client.sync.assign(group, ({ signal }) => whenAborted(signal).then(() => signal.throwIfAborted()))
  await world.pass(500)
  await (how === 'leaves' ? member.leave() : client.close())
  await world.pass(3_000)
  expect([...log.mock.calls, ...warn.mock.calls]).toEqual([])
})

test.each(['retryCount', 'retryDelay', 'retryJitter', 'driftFactor', 'automaticExtensionThreshold'])(
  "Redlock's %s is refused",
  async (name) => {
    await expect(client.sync.lock('x', { [name]: 0 })).rejects.toThrow(`${name}: lock has no such option`)
  },
)

test.each([
  ['{ status: 500, text: "busy", request: ... }', { status: 500, text: 'busy', request: { token: 'secret' } }],
  ['[object Object]', Object.defineProperty({}, 'status', { enumerable: true, get: throws })],
])('a job that throws a plain object is listed and logged with %s', async (reason, thrown) => {
  const job = client.sync.once({ name: 'j', everyMs: 1_000 }, vi.fn().mockRejectedValue(thrown))
  await world.until(() => log.mock.calls.length > 0)
  await job.stop()
  expect(log.mock.calls[0][0]).toMatchObject({ reason })
  expect(await client.sync.jobs()).toMatchObject([{ lastRun: { error: reason } }])
})
