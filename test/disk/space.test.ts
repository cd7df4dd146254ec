import { expect, test } from 'vitest'
import { NitroError, replaceFile, silentLogger, silentMetrics } from '../../base/index.ts'
import { DiskSpace, MemoryFiles, MemoryKvFactory, meteredFiles, meteredKv } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { ManualClock, settled } from '../replica/support.ts'

/** By default the reserve has 10,000 bytes, and the disk is short at 16,000 free bytes. */
async function setUp(capacityBytes = 80_000, shortBytes?: number) {
  const failing: string[] = []
  const operations: string[] = []
  const disk = new MemoryFiles({
    mayCrash: false,
    delay: async (operation) => {
      operations.push(operation)
      if (failing[0] === operation) throw new NitroError('DiskFull', `${failing.shift()} failed`)
    },
  })
  disk.capacityBytes = capacityBytes
  await disk.makeDirectory('data')
  const time = new ManualClock()
  const ports = {
    files: disk,
    clock: time,
    scheduler: time,
    random: seededRandom(1),
    logger: silentLogger,
    metrics: silentMetrics,
  }
  const space = await DiskSpace.open(ports, 'data', shortBytes)
  const pass = async (ms = 1_000) => {
    time.pass(ms)
    await settled()
    await space.refresh()
  }
  space.start()
  await pass()
  const fill = () => (disk.foreignBytes = capacityBytes - disk.usedBytes)
  const reserve = () => disk.image().get('data/reserve')?.length ?? 0
  return { disk, time, ports, space, files: meteredFiles(disk, space), failing, operations, pass, fill, reserve }
}

test('the level follows the own writes without waiting for a timer', async () => {
  const { space, files } = await setUp()
  const file = await files.open('data/file', { create: true })
  const began = {}
  for (let at = 0; at < 80_000; at += 500) {
    await file.write(at, new Uint8Array(500))
    began[space.level] ??= at
  }
  expect(began).toEqual({ ok: 0, short: 54_000, full: 75_000 })
  await expect(file.write(80_000, new Uint8Array(1))).rejects.toMatchObject({ code: 'DiskFull' })
})

test('a shortage ends only some way above the point where it began', async () => {
  const { disk, space, pass } = await setUp()
  const levels: string[] = []
  for (const free of [17_000, 15_000, 17_000, 19_000, 17_000]) {
    disk.foreignBytes = 70_000 - free
    await pass()
    levels.push(space.level)
  }
  expect(levels).toEqual(['ok', 'short', 'short', 'ok', 'ok'])
})

test('a large disk is not short with 512 MB free, unless the operator asks for more', async () => {
  for (const [shortBytes, level] of [
    [undefined, 'ok'],
    [1e9, 'short'],
  ] as const) {
    const { disk, space } = await setUp(1e12, shortBytes)
    disk.foreignBytes = 1e12 - 512e6 - space.limits.reserveBytes
    await space.refresh()
    expect(space.level).toBe(level)
  }
})

test('with plenty of room the reserve is written only after a minute, and closing leaves no timer', async () => {
  const { space, time, pass, reserve } = await setUp(1e12)
  expect(reserve()).toBe(0)
  await pass(60_000)
  expect(reserve()).toBeGreaterThan(0)
  await space.close()
  expect(time.armed).toBe(0)
})

test('a disk that cannot be measured is never short and gets no reserve', async () => {
  const { space, pass, reserve } = await setUp(Infinity)
  await pass(60_000)
  expect([space.level, reserve()]).toEqual(['ok', 0])
})

test('writes go on when another program fills the disk twice, and the reserve comes back', async () => {
  const { disk, space, files, pass, fill, reserve } = await setUp()
  const file = await files.open('data/file', { create: true })
  const kv = await meteredKv(new MemoryKvFactory(disk), space).open('data/db', { create: true })
  await pass()
  fill()
  await file.write(0, new Uint8Array(100))
  fill()
  await kv.batch([{ key: Uint8Array.of(1), value: undefined }], { sync: true })
  expect(space.level).toBe('short')
  disk.foreignBytes = 0
  await pass()
  expect([space.level, reserve()]).toEqual(['ok', 10_000])
})

test('a start on a disk without a free byte releases the reserve', async () => {
  const { space, ports, fill } = await setUp()
  await space.close()
  fill()
  expect(await DiskSpace.open(ports, 'data')).toMatchObject({ level: 'short', freeBytes: 10_000 })
})

test('a reserve that was deleted is not counted twice, and is written again', async () => {
  const { disk, space, pass, reserve } = await setUp()
  await disk.remove('data/reserve')
  await pass()
  expect([space.availableBytes, reserve()]).toEqual([80_000, 10_000])
})

test('a quota that the measurement does not show releases the whole reserve', async () => {
  const { files, failing, pass, reserve } = await setUp()
  const file = await files.open('data/file', { create: true })
  failing.push('write', 'write')
  await file.write(0, new Uint8Array(100))
  await pass()
  expect(reserve()).toBe(0)
})

test('a failed sync is never repeated, nor is a write that syncs', async () => {
  const { files, failing } = await setUp()
  const file = await files.open('data/file', { create: true, durableWrites: true })
  failing.push('write', 'sync')
  await expect(file.write(0, new Uint8Array(100))).rejects.toMatchObject({ code: 'DiskFull' })
  await expect(file.sync()).rejects.toMatchObject({ code: 'DiskFull' })
})

test('a file that keeps failing on a disk with room is given up', async () => {
  const { files, failing, pass } = await setUp()
  failing.push('sync', 'sync', 'sync', 'sync')
  const failure = replaceFile(files, 'data', 'file', new Uint8Array(1)).catch((error) => error.code)
  for (let round = 0; round < 4; round++) await pass()
  expect([await failure, failing]).toEqual(['DiskFull', ['sync']])
})

test('the room for deletes is part of the reserve for as long as there are keys', async () => {
  const { disk, space, pass, reserve } = await setUp()
  space.keepForDeletes(31_300)
  await pass()
  disk.foreignBytes = 25_000
  await pass()
  expect([space.level, reserve()]).toEqual(['short', 41_300])
  space.keepForDeletes(0)
  await pass()
  expect([space.level, reserve()]).toEqual(['ok', 10_000])
})

test('a disk is short of inodes only if it has had some', async () => {
  const { disk, space } = await setUp(1e12)
  const levels: string[] = []
  for (const freeFiles of [0, 10_000, 100, 0]) {
    disk.space = async () => ({ freeBytes: 1e11, totalBytes: 1e12, freeFiles })
    await space.refresh()
    levels.push(space.level)
  }
  expect(levels).toEqual(['ok', 'ok', 'short', 'full'])
})

test('with plenty of room the reserve grows by one synced step a second, and without pauses once room shrinks', async () => {
  const { disk, operations, pass, reserve } = await setUp(2 ** 33)
  const mebibytesAfter = async (...pauses: number[]) => {
    for (const ms of pauses) await pass(ms)
    return reserve() / 2 ** 20
  }
  expect(await mebibytesAfter(60_000, 0, 0)).toBe(1)
  expect(await mebibytesAfter(1_000, 0, 0)).toBe(2)
  expect(operations.filter((one) => one === 'sync')).toHaveLength(2)
  disk.foreignBytes = 7 * 2 ** 30
  expect(await mebibytesAfter(1_000, 0, 0)).toBe(5)
})
