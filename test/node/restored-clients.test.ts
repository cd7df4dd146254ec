/** Clients run on while a restored cluster takes the addresses of their own. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import { clientHello, connectSession } from '../../net/index.ts'
import type { Session } from '../../net/index.ts'
import { MemoryStorage } from '../../src/documents/offline/memory.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import type { NodeOptions } from '../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { seededRandom } from '../net/schedulers.ts'
import { BftWorld, encrypted } from './trust/bft-world.ts'
import type { Member } from './trust/bft-world.ts'

const all = ['a', 'b', 'c']

let world: BftWorld
beforeEach(() => {
  world = new BftWorld()
  world.usual = { consensus: 'raft' }
})
afterEach(() => world[Symbol.asyncDispose]())

function recording(lines: string[]): Logger {
  const record: Logger['warn'] = ({ reason = '' }, message) => void lines.push(`${message}: ${String(reason)}`)
  const logger: Logger = { ...silentLogger, warn: record, error: record, child: () => logger }
  return logger
}

/** Founds a cluster and takes a backup. `replace` destroys the cluster, and restores the backup at some of its addresses. */
async function backedUp() {
  const nodes = (await world.form(...all)) as [Member, Member, Member]
  await nodes[0].store.collection('m/').put('k', 'before')
  const chunks: Uint8Array[] = []
  for await (const chunk of nodes[0].admin.snapshot()) chunks.push(chunk)
  const replace = async (names: readonly string[], options?: NodeOptions): Promise<Member> => {
    await Promise.all(nodes.map((node) => node.close({ transfer: false })))
    world.disks.clear()
    const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    const restored: Member[] = []
    for (const [at, name] of names.entries()) {
      const files = world.disk(name)
      await files.makeDirectory('backups')
      await saveSnapshotFile(
        files,
        'backups/one',
        (async function* () {
          yield* chunks
        })(),
        nodeCrypto,
      )
      const random = seededRandom(100 + at)
      await restoreSnapshot({
        ...withoutClock,
        file: 'backups/one',
        dataDir: 'data',
        name,
        listen: `${name}:1`,
        peers,
        files,
        random,
      })
      restored.push(await world.open(name, { peers, ...options }))
    }
    await Promise.all(restored.map((node) => node.ready()))
    return restored[0] as Member
  }
  return { node: nodes[0], replace }
}

test.each([
  ['all addresses', all],
  ['one of three addresses', ['a']],
])('restored at %s, a lock is lost at once, and requests, watches and mirrors say why', async (_, names) => {
  const { replace } = await backedUp()
  const logged: string[] = []
  const client = await world.client(all, { logger: recording(logged) })
  const session = await client.session({ ttlMs: 600_000 })
  const lock = await client.sync.lock('job', { session })
  await client.store.collection('m/').put('k', 'after')
  const mirror = await client.store.collection('m/').mirror()
  let ended: unknown
  const events = client.store.watch({ prefix: 'm/' })[Symbol.asyncIterator]()
  events.next().catch((error: unknown) => (ended = error))
  const node = await replace(names)
  await world.pass(1_500)
  expect([session.state, lock.signal.aborted]).toEqual(['lost', true])
  expect((await node.sync.lock('job')).token).toBeGreaterThan(lock.token)
  await world.pass(15_000)
  const refusal = { code: 'WrongCluster', message: expect.stringContaining('restart this program') }
  expect(ended).toMatchObject(refusal)
  expect(mirror.snapshot()).toMatchObject({ stale: true, error: refusal })
  await expect(client.store.put('k', 'v')).rejects.toMatchObject(refusal)
  expect(logged.filter((line) => line.startsWith('another cluster has replaced'))).toHaveLength(1)
})

test('a document that is only read warns once that it gets no more changes, also if it is opened later', async () => {
  const { replace } = await backedUp()
  const warned: unknown[] = []
  const client = await world.client(all, {
    storage: 'notes',
    ports: { ...world.clientPorts, openStorage: async () => new MemoryStorage() },
    onWarning: ({ key, reason, error }) => void warned.push([key, reason, error]),
  })
  await client.store.doc('before')
  await replace(all)
  await world.pass(15_000)
  await client.store.doc('after')
  await world.pass(15_000)
  const error = { code: 'WrongCluster', message: expect.stringContaining('reload the page') }
  expect(warned).toMatchObject(['before', 'after'].map((key) => [key, 'unsent', error]))
})

test('a client with an identity learns that the restored cluster has another authority', async () => {
  world.usual = { ...world.usual, ...encrypted }
  const { node, replace } = await backedUp()
  const client = await world.client(all, { identity: await world.identity(node, { user: 'ada', role: 'root' }) })
  let ended: unknown
  const events = client.store.watch({ prefix: 'm/' })[Symbol.asyncIterator]()
  events.next().catch((error: unknown) => (ended = error))
  await replace(['a'])
  await world.pass(15_000)
  expect(ended).toMatchObject({ code: 'WrongCluster', message: expect.stringContaining('new invite') })
})

test('a long outage alone ends no watch and no session', async () => {
  const nodes = await world.form(...all)
  const client = await world.client(all)
  const session = await client.session({ ttlMs: 600_000 })
  const next = client.store.watch({ key: 'k' })[Symbol.asyncIterator]().next()
  await world.pass(100)
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  await world.pass(30_000)
  await world.form(...all)
  await client.store.put('k', 'v')
  expect([(await next).done, session.state]).toEqual([false, 'held'])
})

async function greet(clusterId: Uint8Array): Promise<Session> {
  const link = await world.network.transport('client').dial('a:1', { timeoutMs: 1_000 })
  const hello = { ...clientHello('stranger', new Uint8Array(16)), clusterId }
  return connectSession(link, hello, { scheduler: world.time, timeoutMs: 1_000, verify: () => undefined })
}

test('a node names each client of another cluster once', async () => {
  const logged: string[] = []
  const node = await world.open('a', { peers: { a: 'a:1' }, logger: recording(logged) })
  await node.ready()
  for (let round = 0; round < 2; round++) (await greet(new Uint8Array(32).fill(1))).close()
  expect(logged).toEqual([expect.stringContaining('a client of another cluster')])
})
