/** How a node in a worker thread opens, stops and dies. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { BroadcastChannel } from 'node:worker_threads'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openNode } from '../../../src/node/index.ts'
import { sessionStore } from '../../../src/integrations/index.ts'
import { freePorts } from '../../e2e/harness/ports.ts'

const programs = new URL('programs.ts', import.meta.url)
let dataDir

beforeEach(() => void (dataDir = mkdtempSync(`${tmpdir()}/nitrostate-thread-`)))
afterEach(() => rmSync(dataDir, { recursive: true }))

test('a closed node has finished the calls of its stores and refuses requests, and its data opens on the main thread', async () => {
  const node = await openNode({ thread: true, dataDir })
  await node.store.put('a', '1')
  const sessions = sessionStore(node.store)
  for (const user of ['ann', 'ben']) void sessions.set('id', { cookie: {}, user })
  await Promise.all([node.close(), node.close()])
  await node.close()

  expect(await node.stopped).toBeUndefined()
  expect(node.status().role).toBe('stopped')
  await expect(node.store.get('a')).rejects.toMatchObject({ code: 'Closed' })
  await expect(node.ready()).rejects.toMatchObject({ code: 'Closed' })
  await using again = await openNode({ dataDir })
  expect((await again.store.get('a')).text()).toBe('1')
  expect(await sessionStore(again.store).get('id')).toMatchObject({ user: 'ben' })
})

test('a second opener on any thread is refused, and the directory stays locked against other processes', async () => {
  await using _ = await openNode({ thread: true, dataDir })
  const path = `${dataDir}/lock`
  for (const thread of [true, false]) {
    await expect(openNode({ thread, dataDir })).rejects.toMatchObject({ code: 'DirectoryLocked', details: { path } })
  }
  const opener = `new (require('classic-level').ClassicLevel)(${JSON.stringify(path)}).open()`
  expect(String(spawnSync(process.execPath, ['-e', opener]).stderr)).toContain('LEVEL_LOCKED')
})

test('a node that meets another cluster behind its list ends the sessions of the application', async () => {
  const discover = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  const replica = (at) => ({ discover, joinSecret: 'x'.repeat(32), listen: discover[at], dataDir: `${dataDir}/r${at}` })
  for (const at of [0, 1]) {
    await using alone = await openNode({ dataDir: replica(at).dataDir })
    await alone.ready()
  }
  await using node = await openNode({ ...replica(0), thread: true })
  const { signal } = await node.session({ ttlMs: 3_600_000 })
  const lost = once(signal, 'abort')
  await using _ = await openNode(replica(1))
  await lost
  expect(signal.reason.message).toContain('only 1 of the 3 listed addresses')
})

test('a module of programs that is missing is named', async () => {
  await expect(openNode({ thread: true, programs: 'missing.js' })).rejects.toThrow('programs: cannot load missing.js')
})

test.each([
  ['error', 'a fault in the thread'],
  ['exit', 'code 3'],
])('after an %s in the thread, all that waits is settled and the directory is free', async (fault, text) => {
  const node = await openNode({ thread: true, dataDir, programs })
  await node.store.put('a', '1')
  const lock = await node.sync.lock('job')
  const waiting = Promise.allSettled([node.store.watch({ prefix: 'b' }).next(), node.sync.lock('job')])
  const faults = new BroadcastChannel('faults')
  faults.postMessage(fault)
  faults.close()

  const reason = await node.stopped
  expect(reason).toMatchObject({ code: 'Internal', message: expect.stringContaining(text) })
  expect(await waiting).toMatchObject([{ reason: { code: 'Closed' } }, { reason: { code: 'LockLost' } }])
  expect(lock.signal.aborted).toBe(true)
  expect(node.status()).toMatchObject({ role: 'stopped', ready: false })
  await expect(node.ready()).rejects.toBe(reason)
  await node.close()
  await using again = await openNode({ thread: true, dataDir, programs })
  expect((await again.store.get('a')).text()).toBe('1')
})

test('an endless query is interrupted, and the node goes on', async () => {
  await using node = await openNode({ thread: true, programs, callTimeoutMs: 500 })
  await expect(node.programs.sample.endless()).rejects.toThrow('interrupted')
  expect(await node.programs.sample.double(1)).toBe(2)
})

test('a member in a thread joins a cluster, and stops with its reason when it is removed', async () => {
  await using first = await openNode({ name: 'a', listen: '127.0.0.1:0' })
  await first.ready()
  await using second = await openNode({
    thread: true,
    name: 'b',
    listen: '127.0.0.1:0',
    join: [first.address],
    learner: true,
  })
  await second.ready()
  await second.store.put('a', '1')
  await first.admin.removeMember('b')
  expect(await second.stopped).toMatchObject({ code: 'Removed' })
})
