/** Calls that an app makes while it starts. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../src/index.ts'
import { createApp } from '../../src/platform/service/index.ts'

let cluster
beforeAll(async () => {
  cluster = await openNode()
  await cluster.ready()
})
afterAll(() => cluster.close())

function appOf(name, hooks = {}, who = () => name) {
  const app = createApp({ name, cluster, plugins: [{ name: 'test', ...hooks }] }).handle({ who })
  onTestFinished(() => app.close())
  return app
}

test.each(['start', 'ready'])('the hook %s can call, list and broadcast', async (hook) => {
  await appOf('other')
    .subscribe('news', () => undefined)
    .start()
  const seen = []
  const run = async (app) =>
    seen.push(await app.call('other', 'who'), (await app.services())[0].name, await app.broadcast('news', 1))
  await appOf('own', { [hook]: run }).start()
  expect(seen).toEqual(['other', 'other', { delivered: 1, failed: 0 }])
})

test("the hook ready can call the app's own service, and start is told so", async () => {
  let answer
  await appOf('own', { ready: async (app) => (answer = await app.call('own', 'who')) }).start()
  expect(answer).toBe('own')
  const early = appOf('early', { start: (app) => app.call('early', 'who', 0, { timeoutMs: 1 }) })
  await expect(early.start()).rejects.toThrow('this app serves early, so a plugin can call it in ready')
})

test("a call of the app's own service waits for its start hooks and its registration", async () => {
  await appOf('other').start()
  let loaded
  const app = appOf('own', { start: async (self) => (loaded = await self.call('other', 'who')) }, () => loaded)
  const [, answer] = await Promise.all([app.start(), app.call('own', 'who')])
  expect(answer).toBe('other')
})
