/** Restoring snapshots of etcd: what arrives in the state, and what is refused. */
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { NitroError, replaceFile } from '../../../base/index.ts'
import { maxValueBytes } from '../../../execution/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { MemoryFiles, MemoryKvFactory } from '../../../src/disk/index.ts'
import { World } from '../../node/world.ts'
import { database, deletion, lease, message, pageBytes, put, restore, revision, snapshot } from './snapshot-file.ts'
import { load } from './load.ts'

const usual = {
  key: Array.from({ length: 12 }, (_, at) => put(at + 2, `k${at}`, 'v', { lease: BigInt(at % 2) << 60n })),
  lease: [lease(1n << 60n, 30)],
  authUsers: [['root', message('root', '', ['root'])]],
  auth: [['authEnabled', '\x01']],
}

describe('the state', () => {
  test('has values that take several flushes, and progress is reported on the way', async () => {
    const values = Array.from({ length: 70 }, (_, at) => Buffer.alloc(50_000, at))
    const shares = []
    const key = values.map((value, at) => put(at + 2, `k${at + 10}`, value))
    const { records } = await load(snapshot({ key }), { onProgress: (share) => shares.push(share) })
    expect(values.filter((value, at) => !value.equals(records[at].value))).toHaveLength(0)
    expect(shares).toEqual(shares.toSorted((a, b) => a - b))
    expect(new Set(shares.map((share) => Math.floor(share * 4))).size).toBe(5)
  })

  test.each([
    ['a finished compaction', { meta: [['finishedCompactRev', revision(5e9)]] }],
    ['a scheduled compaction', { meta: [['scheduledCompactRev', revision(5e9)]] }],
    ['--bump-revision', { key: [put(2, 'a', ''), [revision(5e9), '']] }],
  ])('is at the revision that only %s has left', async (_, buckets) => {
    const { machine, records } = await load(snapshot({ key: [put(2, 'a', '')], ...buckets }))
    expect([machine.revision, records.length]).toEqual([5e9, 1])
  })

  test.for(['raft', 'bft'])(
    'founds a cluster on %s, in which leases end on time',
    async (consensus, { onTestFinished }) => {
      const world = new World()
      onTestFinished(() => world.stop())
      world.usual = { consensus }
      const names = ['a', 'b', 'c', 'd']
      const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
      for (const name of names) await restore(world.disk(name), snapshot(usual), { name, listen: peers[name], peers })
      const nodes = await world.form(...names)
      const { store } = nodes[0]
      await store.put('large', new Uint8Array(1_500_000))
      await world.pass(20_000)
      expect((await store.range({ prefix: 'k' })).count).toBe(12)
      await world.pass(20_000)
      expect((await store.range({ prefix: 'k' })).count).toBe(6)
      await Promise.all(nodes.map((node) => node.close()))
    },
  )
})

describe('a refusal', () => {
  const sound = snapshot(usual)

  test.each([
    [/cut within its first pages/, sound.subarray(0, 100)],
    [/cut: it has 2048 of/, sound.subarray(0, 2048)],
    [/checksum at its end is missing/, database(usual)],
    [/does not match the SHA-256/, sound.with(2000, 0xff)],
    [/does not match the SHA-256/, Buffer.concat([database(usual), Buffer.alloc(32)])],
    [/the file is empty/, Buffer.alloc(0)],
    [/name of the user "uuu/, snapshot({ authUsers: [['u'.repeat(300), '']] })],
    [/name of the role .* is not UTF-8/, snapshot({ authRoles: [[[0xff], '']] })],
    [
      /lease 1f has 25001 keys/,
      snapshot({ key: Array.from({ length: 25_001 }, (_, at) => put(at + 2, `k${at}`, '', { lease: 31n })) }),
    ],
    [/compressed with gzip/, gzipSync(sound)],
    [/of etcd "4.0.0"/, snapshot({ meta: [['storageVersion', '4.0.0']] })],
    [/"\\u0000a" begins with a zero byte/, snapshot({ key: [put(2, '\0a', '')] })],
    [/has 5000 bytes/, snapshot({ key: [put(2, 'k'.repeat(5000), '')] })],
    [/"big" has a value of/, snapshot({ key: [put(2, 'big', Buffer.alloc(maxValueBytes + 1))] })],
  ])('says %s, and leaves nothing behind', async (cause, bytes) => {
    const files = new MemoryFiles()
    await expect(restore(files, bytes)).rejects.toThrow(cause)
    expect(await files.list('data')).toEqual([])
  })

  test('does not follow from a key that is deleted since', async () => {
    expect((await load(snapshot({ key: [put(2, '\0a', ''), deletion(3, '\0a')] }))).records).toEqual([])
  })

  test('is all that damage can cause without the checksum, apart from other contents', async () => {
    const bytes = database(usual)
    expect((await load(bytes, { skipHashCheck: true })).records).toHaveLength(12)
    await fc.assert(
      fc.property(fc.nat(bytes.length / pageBytes - 1), fc.nat(150), fc.nat(255), async (page, at, byte) => {
        const outcome = await load(bytes.with(page * pageBytes + at, byte), { skipHashCheck: true }).then(
          () => 'loaded',
          (error) => error.code ?? error,
        )
        expect(outcome).toMatch(/^(?:loaded|SnapshotInvalid|LimitExceeded|Root|UserEmpty)/)
      }),
      { numRuns: 300 },
    )
  })

  test('by a full disk leaves only the file that keeps a node from starting empty', async () => {
    const files = new MemoryFiles()
    const rename = files.rename.bind(files)
    vi.spyOn(files, 'rename').mockImplementation((from, to) =>
      to === 'data/seed' ? Promise.reject(new NitroError('DiskFull', '')) : rename(from, to),
    )
    await expect(restore(files, sound)).rejects.toMatchObject({ code: 'DiskFull' })
    expect(await files.list('data')).toEqual(['seed-revision'])
  })
})

test("no empty member starts in the directory of an interrupted restore, or in etcd's", async () => {
  const files = new MemoryFiles()
  const ports = { files, kv: new MemoryKvFactory(files) }
  for (const directory of ['data', 'etcd/member/snap']) await files.makeDirectory(directory)
  await replaceFile(files, 'data', 'seed.tmp', Uint8Array.of(1))
  await replaceFile(files, 'etcd/member/snap', 'db', database(usual))
  await expect(openNode({ dataDir: 'data', ports })).rejects.toThrow('has not finished: run it again')
  await expect(openNode({ dataDir: 'etcd', ports })).rejects.toThrow('holds the data of etcd')
  expect((await restore(files, snapshot(usual))).etcd.keys).toBe(12)
})
