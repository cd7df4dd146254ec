import { afterEach, beforeEach, expect, test } from 'vitest'
import { isNitroError, silentLogger } from '../../base/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import type { Node, RestoreResult } from '../../src/node/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../src/disk/index.ts'
import { withoutClock } from '../support/restoring.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from './world.ts'

let world: World
const open = new Set<Node>()
let incarnations = 100

beforeEach(() => {
  world = new World()
})

afterEach(async () => {
  await Promise.all([...open].map((node) => node.close({ transfer: false })))
  open.clear()
  world.stop()
})

/**
 * Backs up a one-node cluster with `keys` keys to `backups/one` on the given disks. Returns its last revision and its
 * id.
 */
async function backUp(keys: number, ...disks: string[]): Promise<{ revision: number; clusterId: string }> {
  const [node] = (await world.form('old')) as [Node]
  for (let i = 0; i < keys; i++) await node.store.put(`k${i}`, `v${i}`)
  const chunks: Uint8Array[] = []
  for await (const chunk of node.admin.snapshot()) chunks.push(chunk)
  const each = async function* each(): AsyncIterable<Uint8Array> {
    yield* chunks
  }
  for (const disk of disks) {
    await world.disk(disk).makeDirectory('backups')
    await saveSnapshotFile(world.disk(disk), 'backups/one', each(), nodeCrypto)
  }
  const { revision, clusterId } = node.status()
  await node.close()
  world.disks.delete('old')
  return { revision, clusterId }
}

const restore = (name: string, peers?: Record<string, string>, keys?: string): Promise<RestoreResult> =>
  restoreSnapshot({
    ...withoutClock,
    file: 'backups/one',
    dataDir: 'data',
    name,
    listen: `${name}:1`,
    peers,
    keys,
    files: world.disk(name),
    crypto: nodeCrypto,
    random: seededRandom(incarnations++),
  })

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'none',
    (error: unknown) => (isNitroError(error) ? error.code : String(error)),
  )

test('two members restored from one file form a new cluster with its keys, far above its revisions', async () => {
  const before = await backUp(5, 'a', 'b')
  const peers = { a: 'a:1', b: 'b:1' }
  for (const name of ['a', 'b'])
    expect(await restore(name, peers)).toMatchObject({ revision: before.revision, clusterId: '' })
  const nodes = await world.form('a', 'b')
  for (const node of nodes) open.add(node)
  const [a, b] = nodes as [Node, Node]
  expect((await b.store.get('k3'))?.text()).toBe('v3')
  expect((await a.store.put('new', 'v')).revision).toBe(before.revision + 1_000_000_000 + 1)
  expect(a.status().clusterId).not.toBe(before.clusterId)
  await world.pass(200)
  const hashes = await Promise.all([a.admin.hash(), b.admin.hash()])
  expect(hashes[0]?.hash).toBe(hashes[1]?.hash)
  expect(await world.disk('a').list('data')).not.toContain('seed')
})

test.each([
  [5e9, 5e9],
  [7, 1e9 + 2],
])('with minRevision %i, the cluster continues after %i', async (minRevision, expected) => {
  await backUp(2, 'a')
  const files = world.disk('a')
  await restoreSnapshot({
    ...withoutClock,
    file: 'backups/one',
    dataDir: 'data',
    name: 'a',
    listen: 'a:1',
    files,
    minRevision,
  })
  const [node] = (await world.form('a')) as [Node]
  open.add(node)
  expect((await node.store.put('new', 'v')).revision).toBe(expected + 1)
  expect(await files.list('data')).not.toContain('seed-revision')
})

test.each([-5, 5])('a restored cluster warns only if it is ahead of the clock (%i min)', async (minutes) => {
  await backUp(2, 'a')
  world.time.wallMs = () => Date.UTC(2030, 0, 1) + world.time.monotonicMs()
  const minRevision = (Math.floor(world.time.wallMs()) + minutes * 60_000) * 1_000
  await restoreSnapshot({
    ...withoutClock,
    file: 'backups/one',
    dataDir: 'data',
    name: 'a',
    listen: 'a:1',
    files: world.disk('a'),
    minRevision,
  })
  const warnings = []
  const logger = { ...silentLogger, warn: (_, message) => warnings.push(message), child: () => logger }
  const node = await world.open('a', { logger })
  open.add(node)
  await node.ready()
  expect(warnings.some((one) => one.endsWith(`--min-revision ${minRevision + 1e9}`))).toBe(minutes > 0)
})

test('members that were restored with different minRevision do not form a cluster', async () => {
  await backUp(1, 'a', 'b')
  const peers = { a: 'a:1', b: 'b:1' }
  for (const [name, minRevision] of Object.entries({ a: 5e9, b: 6e9 })) {
    const files = world.disk(name)
    await restoreSnapshot({
      ...withoutClock,
      file: 'backups/one',
      dataDir: 'data',
      name,
      listen: `${name}:1`,
      peers,
      files,
      minRevision,
    })
    open.add(await world.open(name, { peers }))
  }
  await world.pass(5_000)
  expect([...open].map((node) => node.status().clusterId)).toEqual(['', ''])
})

test('a restore with the wrong keys leaves nothing from which a member could start without them', async () => {
  await backUp(1, 'a')
  const files = world.disk('a')
  const options = {
    ...withoutClock,
    file: 'backups/one',
    dataDir: 'data',
    name: 'a',
    listen: 'a:1',
    files,
    crypto: nodeCrypto,
  }
  await expect(restoreSnapshot({ ...withoutClock, ...options, keys: 'elsewhere' })).rejects.toThrow(
    'elsewhere has no keys',
  )
  expect(await files.list('data')).toEqual([])
})

test('a single restored member knows its cluster id beforehand, and keeps its data over a restart', async () => {
  await backUp(3, 'a')
  const { clusterId, records } = await restore('a')
  expect(records).toBeGreaterThan(0)
  let node = await world.open('a')
  await node.ready()
  expect(node.status().clusterId).toBe(clusterId)
  await node.store.put('more', 'v')
  await node.close()
  node = await world.open('a')
  open.add(node)
  await node.ready()
  expect((await node.store.range({ countOnly: true })).count).toBe(4)
})

test('members restored from different backups, or from none, do not form', async () => {
  await backUp(3, 'a')
  await backUp(4, 'b')
  const peers = { a: 'a:1', b: 'b:1' }
  await restore('a', peers)
  await restore('b', peers)
  const nodes = await Promise.all(['a', 'b'].map((name) => world.open(name, { peers })))
  for (const node of nodes) open.add(node)
  await world.pass(3_000)
  expect(nodes.map((node) => node.status().role)).toEqual(['bootstrapping', 'bootstrapping'])
  expect(await codeOf((nodes[0] as Node).store.put('a', 'b', { timeoutMs: 100 }))).toBe('Timeout')
})

test('a directory in use, a damaged backup and a wrong list of peers are refused', async () => {
  await backUp(3, 'a')
  expect(await codeOf(restore('a', { b: 'b:1' }))).toBe('InvalidArgument')
  const file = await world.disk('a').open('backups/one')
  const bytes = (await world.disk('a').readFile('backups/one')) as Uint8Array
  const at = bytes.length >> 1
  await file.write(at, Uint8Array.of((bytes[at] as number) ^ 1))
  expect(await codeOf(restore('a'))).toBe('SnapshotInvalid')
  await file.write(at, bytes.subarray(at, at + 1))
  await file.close()
  await restore('a')
  expect(await codeOf(restore('a'))).toBe('InvalidArgument')
})

test('a restore that is refused for its keys leaves nothing, so the next one finds an empty directory', async () => {
  await backUp(3, 'a')
  expect(await codeOf(restore('a', undefined, 'nowhere'))).toBe('InvalidArgument')
  expect(await world.disk('a').list('data')).toEqual([])
  await restore('a')
})

test('a new volume, which has the folder lost+found, takes a restore and keeps that folder', async () => {
  await backUp(3, 'a')
  await world.disk('a').makeDirectory('data/lost+found')
  await restore('a')
  const [node] = (await world.form('a')) as [Node]
  open.add(node)
  expect((await node.store.range({ countOnly: true })).count).toBe(3)
  expect(await world.disk('a').list('data')).toContain('lost+found')
})
