import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { NitroError, hex, utf8 } from '../../base/index.ts'
import type { Files, Kv, KvChange, KvFactory } from '../../base/index.ts'
import { MemoryFiles, MemoryKvFactory, levelFactory, nodeCrypto, nodeFiles } from '../../src/disk/index.ts'
import { openSeparated } from '../../src/disk/values/separated.ts'
import type { SeparatedKv } from '../../src/disk/values/separated.ts'
import { testKv } from '../compliance/kv.ts'
import { seededRandom } from '../net/schedulers.ts'

const roots: string[] = []
afterAll(async () => {
  for (const root of roots) await rm(root, { recursive: true, force: true })
})

interface Place {
  readonly files: Files
  readonly kv: KvFactory
  readonly path: string
}
async function inMemory(): Promise<Place & { readonly files: MemoryFiles }> {
  const files = new MemoryFiles()
  await files.makeDirectory('root')
  return { files, kv: new MemoryKvFactory(files), path: 'root/db' }
}
async function onDisk(): Promise<Place> {
  const root = await mkdtemp(join(tmpdir(), 'separated-'))
  roots.push(root)
  return { files: nodeFiles, kv: levelFactory, path: `${root}/db` }
}
const ports = { crypto: nodeCrypto, longValueBytes: 4096, valueFileBytes: 32 << 20, hook: () => undefined }
function open({ files, kv, path }: Place, create: boolean): Promise<SeparatedKv> {
  return openSeparated({ ...ports, files, kv }, path, { create })
}
const asFactory = ({ files, kv }: Place): KvFactory => ({
  open: (path, options) => openSeparated({ ...ports, files, kv }, path, options),
})

testKv('separated, in memory', async () => {
  const place = await inMemory()
  return { factory: asFactory(place), path: place.path }
})
testKv('separated, in pieces of a few bytes', async () => {
  const { files, kv, path } = await inMemory()
  const small = { longValueBytes: 2, valueFileBytes: 5, pieceBytes: 3 }
  const factory: KvFactory = {
    open: (at, options) => openSeparated({ ...ports, ...small, files, kv }, at, options),
  }
  return { factory, path }
})
testKv('separated, classic-level', async () => {
  const place = await onDisk()
  return { factory: asFactory(place), path: place.path }
})

/** A value of some length that differs from others. */
function long(seed: number, length = 5000): Uint8Array {
  return Uint8Array.from({ length }, (_, at) => (at * 31 + seed * 17) % 256)
}
const put = (key: string, value: Uint8Array | undefined): KvChange => ({ key: utf8(key), value })
const get = (kv: Kv, key: string): Uint8Array | undefined => kv.getSync(utf8(key))
async function readAll(kv: { pages: Kv['pages'] }): Promise<Map<string, string>> {
  const out = new Map<string, string>()
  for await (const page of kv.pages()) for (const [key, value] of page) out.set(hex(key), hex(value))
  return out
}
const valueFiles = async ({ files, path }: Place): Promise<string[]> =>
  (await files.list(path)).filter((name) => name.startsWith('values-'))

describe.each([
  ['memory', inMemory],
  ['classic-level', onDisk],
])('long values apart: %s', (_, setUp) => {
  it('reads values of every length back, at once, in pages, and after it was opened again', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    const lengths = [0, 1, 4095, 4096, 4097, 131_072, 1_100_000]
    await kv.batch(
      lengths.map((length) => put(`k${length}`, long(length, length))),
      { sync: true },
    )
    const check = async (store: SeparatedKv): Promise<void> => {
      const all = await readAll(store)
      for (const length of lengths) {
        const value = hex(long(length, length))
        expect([hex(get(store, `k${length}`) as Uint8Array), all.get(hex(utf8(`k${length}`)))]).toEqual([value, value])
      }
      expect(all.size).toBe(lengths.length)
    }
    await check(kv)
    await kv.close()
    const again = await open(place, false)
    await readAll(again)
    await check(again)
    await again.close()
  })

  it('lends the bytes of a page until the next, and reads what lies side by side at once', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    const names = Array.from({ length: 300 }, (_, at) => `k${String(at).padStart(3, '0')}`)
    await kv.batch(
      names.map((name, at) => put(name, long(at, at % 7 === 0 ? 100 : 5000 + at))),
      { sync: true },
    )
    await kv.close()
    let reads = 0
    const counting: Files = {
      ...place.files,
      list: (path) => place.files.list(path),
      remove: (path) => place.files.remove(path),
      open: async (path, options) => {
        const handle = await place.files.open(path, options)
        const read = handle.read.bind(handle)
        return Object.assign(handle, { read: (...args: Parameters<typeof read>) => (reads++, read(...args)) })
      },
    }
    const again = await openSeparated({ ...ports, files: counting, kv: place.kv }, place.path, { create: false })
    const seen: string[] = []
    const rooms = new Set<unknown>()
    for await (const page of again.pages()) {
      for (const [key, value] of page) {
        const at = names.indexOf(Buffer.from(key).toString())
        expect(hex(value)).toBe(hex(long(at, at % 7 === 0 ? 100 : 5000 + at)))
        seen.push(names[at] as string)
        if (value.length > 4096) rooms.add(value.buffer)
      }
    }
    expect(seen).toEqual(names)
    expect(rooms.size).toBe(1)
    expect(reads).toBeLessThan(60)
    await again.close()
  })

  it('reads parts of values, in files and in the database, as far as they go', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    await kv.batch([put('a', long(1)), put('b', Uint8Array.of(1, 2, 3, 4)), put('c', long(3))], { sync: true })
    const part = (store: SeparatedKv, key: string, offset: number, length: number): string | undefined => {
      const bytes = store.getPartSync(utf8(key), offset, length)
      return bytes === undefined ? undefined : hex(bytes)
    }
    const check = (store: SeparatedKv): void => {
      expect(part(store, 'a', 10, 5)).toBe(hex(long(1).subarray(10, 15)))
      expect(part(store, 'c', 4990, 50)).toBe(hex(long(3).subarray(4990)))
      expect([
        part(store, 'a', 6000, 5),
        part(store, 'b', 1, 2),
        part(store, 'b', 3, 9),
        part(store, 'd', 0, 1),
      ]).toEqual(['', '0203', '04', undefined])
    }
    check(kv)
    await kv.close()
    const again = await open(place, false)
    await readAll(again)
    check(again)
    await again.close()
  })

  it('removes a file when the last value in it is gone or replaced, and never the one that it writes to', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    const size = 9 << 20
    for (let at = 0; at < 7; at++) await kv.batch([put(`k${at}`, new Uint8Array(size).fill(at))], { sync: true })
    expect(await valueFiles(place)).toEqual(['values-000001', 'values-000002'])
    await kv.batch([put('k0', undefined), put('k1', undefined), put('k2', long(9))], { sync: true })
    expect(await valueFiles(place)).toHaveLength(2)
    await kv.batch([put('k3', undefined)], { sync: true })
    expect(await valueFiles(place)).toEqual(['values-000002'])
    for (let at = 2; at < 7; at++) await kv.batch([put(`k${at}`, undefined)], { sync: true })
    expect(await valueFiles(place)).toHaveLength(1)
    await kv.close()
  })

  it('keeps what a snapshot may read until the snapshot is closed', async () => {
    const place = await setUp()
    const first = await open(place, true)
    await first.batch([put('a', long(1)), put('b', long(2))], { sync: true })
    await first.close()
    const kv = await open(place, false)
    await readAll(kv)
    const snapshot = kv.snapshot()
    await kv.batch([put('a', undefined), put('b', long(3))], { sync: true })
    expect(await readAll(snapshot)).toEqual(
      new Map([
        [hex(utf8('a')), hex(long(1))],
        [hex(utf8('b')), hex(long(2))],
      ]),
    )
    expect(await valueFiles(place)).toEqual(['values-000001', 'values-000002'])
    await snapshot.close()
    expect(await valueFiles(place)).toEqual(['values-000002'])
    expect(hex(get(kv, 'b') as Uint8Array)).toBe(hex(long(3)))
    await kv.close()
  })

  it('ends only a snapshot that is not read, whose reader then fails', async () => {
    const kv = await open(await setUp(), true)
    await kv.batch([put('a', long(1))], { sync: true })
    const [busy, stalled] = [kv.snapshot(), kv.snapshot().pages()[Symbol.asyncIterator]()]
    await stalled.next()
    for (let round = 0; round < 3; round++) {
      await kv.endUnreadViews()
      expect((await readAll(busy)).size).toBe(1)
    }
    await busy.close()
    expect(kv.hasViews).toBe(false)
    await expect(stalled.next()).rejects.toThrow('stalled')
    await kv.close()
  })

  it('removes files that no record names, but only once it is told that all records were read', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    await kv.batch([put('a', long(1))], { sync: true })
    await kv.close()
    const stray = await place.files.open(`${place.path}/values-000007`, { create: true })
    await stray.close()
    const again = await open(place, false)
    await readAll(again)
    expect(await valueFiles(place)).toEqual(['values-000001', 'values-000007'])
    await again.removeOrphanFiles()
    expect(await valueFiles(place)).toEqual(['values-000001'])
    await again.batch([put('b', long(2))], { sync: true })
    expect(await valueFiles(place)).toEqual(['values-000001', 'values-000008'])
    await again.close()
  })

  it.each([
    ['is cut short', (bytes: Uint8Array) => bytes.subarray(0, 4999)],
    ['has a wrong bit', (bytes: Uint8Array) => bytes.map((byte, at) => (at === 77 ? byte ^ 4 : byte))],
    ['is gone', () => undefined],
  ])('is damaged when a file %s', async (__, change) => {
    const place = await setUp()
    const kv = await open(place, true)
    await kv.batch([put('a', long(1))], { sync: true })
    await kv.close()
    const path = `${place.path}/values-000001`
    const bytes = change((await place.files.readFile(path)) as Uint8Array)
    await place.files.remove(path)
    if (bytes !== undefined) {
      const file = await place.files.open(path, { create: true })
      await file.write(0, bytes)
      await file.close()
    }
    const again = await open(place, false)
    await expect(readAll(again)).rejects.toMatchObject({ code: 'StateDamaged' })
    expect(() => get(again, 'a')).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    await again.close()
  })

  it('is damaged when a record is neither a value nor a place', async () => {
    const place = await setUp()
    const below = await place.kv.open(place.path, { create: true })
    await below.batch([put('a', Uint8Array.of(1, 2)), put('b', new Uint8Array(0))], { sync: true })
    await below.close()
    const kv = await open(place, false)
    for (const key of ['a', 'b']) {
      expect(() => get(kv, key)).toThrow(expect.objectContaining({ code: 'StateDamaged' }))
    }
    await kv.close()
  })

  it('reads nothing any more after a close', async () => {
    const place = await setUp()
    const kv = await open(place, true)
    await kv.batch([put('a', long(1))], { sync: true })
    const snapshot = kv.snapshot()
    await snapshot.close()
    await kv.close()
    await expect(kv.batch([put('b', long(2))], { sync: true })).rejects.toMatchObject({ code: 'Closed' })
  })
})

it('has all of a synced batch after a loss of power, whatever the disk kept of what came after it', async () => {
  for (let seed = 0; seed < 40; seed++) {
    const place = await inMemory()
    let state = seed * 2_654_435_761
    const random = {
      u32: () => (state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0),
      bytes: (length: number) => new Uint8Array(length),
    }
    const kv = await open(place, true)
    for (let at = 0; at < 5; at++)
      await kv.batch([put(`k${at}`, long(at)), put(`k${at - 3}`, undefined)], { sync: true })
    // This batch is in flight when the power fails.
    const lost = kv.batch([put('k9', long(9, 20_000)), put('k4', undefined)], { sync: true })
    for (let turns = 0; turns < seed % 8; turns++) await Promise.resolve()
    place.files.crash(random)
    await lost.catch(() => undefined)
    const again = await open(place, false)
    const all = await readAll(again)
    for (let at = 2; at < 4; at++) expect(all.get(hex(utf8(`k${at}`)))).toBe(hex(long(at)))
    // all of the last batch or nothing of it
    const isWhole = all.has(hex(utf8('k9')))
    expect(all.get(hex(utf8('k9')))).toBe(isWhole ? hex(long(9, 20_000)) : undefined)
    expect(all.get(hex(utf8('k4')))).toBe(isWhole ? undefined : hex(long(4)))
    await again.removeOrphanFiles()
    await again.close()
  }
})

it('moves values that stay out of files whose other values are gone, and loses none', async () => {
  const place = await inMemory()
  const { files, kv: factory, path } = place
  const small = { ...ports, files, kv: factory, longValueBytes: 50, valueFileBytes: 1000, pieceBytes: 100 }
  const kv = await openSeparated(small, path, { create: true })
  const wanted = new Map<string, string>()
  for (let i = 0; i < 100; i++) {
    // Each file gets one long-lived value. Sometimes the batch that relocates a value also overwrites it.
    const stays = [`stays${i}`, ...(i % 3 === 0 ? [`stays${i >> 1}`] : [])]
    await kv.batch([...stays.map((key) => put(key, long(i, 50))), put('passes', long(i, 950))], { sync: true })
    for (const key of stays) wanted.set(hex(utf8(key)), hex(long(i, 50)))
  }
  await kv.batch([put('passes', undefined)], { sync: true })
  expect((await valueFiles(place)).length).toBeLessThan(20)
  expect(await readAll(kv)).toEqual(wanted)
  await kv.close()
  const again = await openSeparated(small, path, { create: false })
  expect(await readAll(again)).toEqual(wanted)
  await again.close()
})

it('keeps the files that a batch without a sync has emptied, since a crash brings their pointers back', async () => {
  const place = await inMemory()
  const kv = await openSeparated({ ...ports, ...place, valueFileBytes: 1 }, place.path, { create: true })
  await kv.batch([put('a', long(1)), put('b', long(2))], { sync: true })
  const synced = await readAll(kv)
  await kv.batch([put('a', undefined)], { sync: false })
  await place.files.syncDirectory(place.path)
  place.files.crash()
  expect(await readAll(await open(place, false))).toEqual(synced)
})

it('shrinks a file that is far larger than the free room, and loses nothing if power fails at any step', async () => {
  for (let operations = 0, isDone = false; !isDone; operations++) {
    let left = Infinity
    const delay = async () => {
      if (left-- <= 0) throw new Error('no power')
    }
    const files = new MemoryFiles({ delay })
    const place = { files, kv: new MemoryKvFactory(files, delay), path: 'db' }
    const kv = await open(place, true)
    await kv.batch(
      [0, 1, 2, 3, 4, 5].map((at) => put(`k${at}`, long(at))),
      { sync: true },
    )
    await kv.batch([put('k1', undefined)], { sync: true })
    const wanted = await readAll(kv)
    files.capacityBytes = files.usedBytes + 6_000
    left = operations
    const shrinkAll = async () => {
      while (kv.fileUsage.deadBytes > 0) await kv.shrink(20_000, 6_000)
      isDone = files.usedBytes < 26_000
    }
    const outcome = await shrinkAll().catch((error) => error.message)
    expect(outcome).toBe(isDone ? undefined : 'no power')
    left = Infinity
    files.crash(seededRandom(operations))
    expect(await readAll(await open(place, false))).toEqual(wanted)
  }
})

it('gives back the room of short values, which LevelDB keeps after they are deleted', async () => {
  const place = await onDisk()
  const random = seededRandom(1)
  const keys = Array.from({ length: 1_000 }, (_, at) => `k${at}`)
  const first = await open(place, true)
  await first.batch(
    keys.map((key) => put(key, random.bytes(3_000))),
    { sync: true },
  )
  expect(first.compaction.isDue).toBe(false)
  await first.close()
  const kv = await open(place, false)
  await kv.batch(
    keys.map((key) => put(key, undefined)),
    { sync: true },
  )
  const tables = async () => (await nodeFiles.list(place.path)).filter((name) => name.endsWith('.ldb')).length
  expect([kv.compaction.isDue, await tables()]).toEqual([true, 1])
  await kv.compaction.run()
  expect([kv.compaction.isDue, await tables()]).toEqual([false, 0])
  await kv.close()
})

it.each(['before', 'after'])(
  'reopening completes a batch that failed %s it was stored, and ends views',
  async (when) => {
    const place = await onDisk()
    let isFull = false
    const failing: KvFactory = {
      async open(path, options) {
        const kv = await levelFactory.open(path, options)
        const batch = kv.batch.bind(kv)
        kv.batch = async (...args) => {
          if (!isFull || when === 'after') await batch(...args)
          if (isFull) throw new NitroError('DiskFull', 'no space left')
        }
        return kv
      },
    }
    const store = await openSeparated({ ...ports, ...place, kv: failing, valueFileBytes: 1 }, place.path, {
      create: true,
    })
    const put = (key: string, byte: number) =>
      store.batch([{ key: utf8(key), value: new Uint8Array(5_000).fill(byte) }], { sync: true })
    await put('a', 1)
    const view = store.snapshot()
    isFull = true
    await expect(put('a', 2)).rejects.toMatchObject({ code: 'DiskFull' })
    await expect(store.reopen()).rejects.toMatchObject({ code: 'DiskFull' })
    isFull = false
    await expect(put('b', 3)).rejects.toMatchObject({ code: 'DiskFull' })
    await expect(view.pages()[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: 'Unavailable' })
    await view.close()
    await store.reopen()
    await put('b', 3)
    expect([store.getSync(utf8('a'))?.[0], store.getSync(utf8('b'))?.[0]]).toEqual([2, 3])
    expect(store.fileUsage).toEqual({ liveBytes: 10_000, deadBytes: 0 })
    await store.close()
  },
)
