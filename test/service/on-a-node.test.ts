/** What an app takes from its node, and what it says when it needs more. These nodes have real sockets and threads. */
import { runInThisContext } from 'node:vm'
import { afterEach, expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { connect, openNode } from '../../src/index.ts'
import { createApp, stored } from '../../src/platform/service/index.ts'
import { TrustWorld } from '../node/trust/world.ts'

const world = new TrustWorld()
const opened = []
const opens = (one) => (opened.push(one), one)
afterEach(async () => {
  for (const one of opened.splice(0).reverse()) await one.close()
  await world.close()
})

async function secured(options = {}) {
  const node = await world.node(options)
  await node.auth.userGrantRole('root', 'root')
  await node.auth.enable()
  return node
}

test('an app knows its namespace at once', async () => {
  const node = await world.node()
  const client = await world.client(node, await world.identity(node, { service: 'shop/web' }))
  for (const options of [{ cluster: node }, { cluster: node, namespace: 'bank' }, { cluster: client }]) {
    const app = opens(createApp(options))
    await node.store.txn().then(app.queue('mails').added(1)).commit()
  }
  for (const namespace of ['default', 'bank', 'shop']) {
    const mails = opens(createApp({ cluster: node, namespace })).queue('mails')
    expect(await mails.status()).toMatchObject({ waiting: 1 })
  }
})

test("an app logs to its own logger, else to its node's, else to that of its host", async () => {
  const lines = []
  const named = (name) => ({ ...silentLogger, child: undefined, warn: () => lines.push(name) })
  const host = { environment: {}, logger: named('host') }
  const [withLogger, without] = [opens(await openNode({ logger: named('node') })), opens(await openNode())]
  for (const options of [
    { cluster: withLogger, logger: named('own') },
    { cluster: withLogger },
    { cluster: without },
  ]) {
    // A setting that is no text gives a warning.
    await options.cluster.store.put('config/a', Uint8Array.of(0xff))
    await opens(createApp({ ...options, ports: { host } })).config({ sources: [stored('config/')] })
  }
  expect(lines).toEqual(['own', 'node', 'host'])
})

test('apps on a node in a thread hear each other although authentication is enabled, and use its logger', async () => {
  const errors = []
  const cluster = await secured({
    thread: true,
    logger: { ...silentLogger, child: undefined, error: (fields) => errors.push(fields) },
  })
  await opens(createApp({ cluster }))
    .subscribe('chat', (message) => Promise.reject(new Error(message)))
    .start()
  expect(await opens(createApp({ cluster })).broadcast('chat', 'hello')).toEqual({ delivered: 1, failed: 0 })
  await expect.poll(() => errors).toMatchObject([{ topic: 'chat', reason: expect.stringContaining('hello') }])
})

test('a caller that has an identity is told that the called app lacks one', async () => {
  const node = await secured()
  await opens(createApp({ cluster: node, name: 'stock' }))
    .handle({ count: () => 0 })
    .start()
  const { invite } = await node.trust.invite({ service: 'default/web', uses: 1 })
  const caller = opens(createApp({ cluster: opens(await connect({ invite })) }))
  await expect(caller.call('stock', 'count')).rejects.toThrow('The called app needs an identity too')
})

test('the lines in the error of a call between such apps make it work', async () => {
  const node = await secured()
  await opens(createApp({ cluster: node, name: 'stock' }))
    .handle({ count: () => 0 })
    .start()
  const refusal = await opens(createApp({ cluster: node, name: 'web' }))
    .call('stock', 'count')
    .catch((error) => error)
  const exposed = createApp({ cluster: node, name: 'stock', listen: '192.0.2.1:0' }).handle({ count: () => 0 })
  const insecure = await exposed.start().catch((error) => error)
  expect([refusal.code, insecure.code]).toEqual(['UserEmpty', 'InsecureAddress'])
  for (const app of opened.splice(0)) await app.close()

  const follow = async ({ message }) => {
    const lines = message.split('\n').slice(1).join('\n')
    const run = runInThisContext(`async (node, connect, createApp) => {\n${lines}\nreturn [cluster, app] }`)
    return (await run(node, connect, createApp)).map(opens)[1]
  }
  await (await follow(insecure)).handle({ count: (_, { user }) => `7 for ${user}` }).start()
  expect(await (await follow(refusal)).call('stock', 'count')).toBe('7 for default/web')
})
