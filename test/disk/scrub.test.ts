/** Scrubbing of an open state database: LevelDB's files on a real disk, and records and long values in memory. */
import { mkdtempSync, readFileSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { NitroError, below, utf8 } from '../../base/index.ts'
import type { Files, KvFactory } from '../../base/index.ts'
import { verifyLog, verifyTable } from '../../src/disk/adapters/level-format.ts'
import { MemoryFiles, MemoryKvFactory, levelFactory, nodeCrypto, nodeFiles } from '../../src/disk/index.ts'
import { encodeInline } from '../../src/disk/values/pointer.ts'
import { openSeparated } from '../../src/disk/values/separated.ts'
import type { SeparatedKv } from '../../src/disk/values/separated.ts'
import { seededRandom } from '../net/schedulers.ts'

const sync = { sync: true }
const seed = 20_261_230
const record = (key: string, value?: string) => ({ key: utf8(key), value: value === undefined ? value : utf8(value) })

function open(files: Files, kv: KvFactory, path: string): Promise<SeparatedKv> {
  const ports = { files, kv, crypto: nodeCrypto, longValueBytes: 200, valueFileBytes: 1000, hook: () => undefined }
  return openSeparated(ports, path, { create: true })
}

/** Calls `between` after each step, and returns the number of steps. */
async function scrub(store: SeparatedKv, between?: () => Promise<unknown>): Promise<number> {
  let steps = 0
  for (const phase of [store.scrubRecords(), store.scrubValues()]) {
    while ((await phase.next()).done !== true) {
      steps++
      await between?.()
    }
  }
  return steps
}

function temporary(): string {
  const directory = mkdtempSync(join(tmpdir(), 'nitrostate-scrub-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

describe('the files of LevelDB', () => {
  /** Has a table with enough blocks for a compressed index, and a log of several blocks. */
  async function filled() {
    const path = join(temporary(), 'db')
    const store = await open(nodeFiles, levelFactory, path)
    onTestFinished(() => store.close())
    const records = (tag: string) =>
      Array.from({ length: 1500 }, (_, i) => record(`a key of a test ${i}`, `${tag} ${i}`.repeat(12)))
    await store.batch(records('old'), sync)
    await store.compaction?.run()
    await store.batch(records('new').slice(0, 500), sync)
    const file = (name: RegExp) => join(path, readdirSync(path).find((one) => name.test(one)) as string)
    return { store, file }
  }

  const flip = (path: string): void => {
    const bytes = readFileSync(path)
    bytes[Math.min(20, bytes.length - 2)] ^= 1
    writeFileSync(path, bytes, { flag: 'r+' })
  }

  test.each([
    ['a wrong byte in a table', /ldb$/, flip, false],
    ['a table that is cut', /ldb$/, (path: string) => truncateSync(path, 100), false],
    ['a table that is gone', /ldb$/, rmSync, false],
    ['a wrong byte in the log', /\.log$/, flip, true],
    ['a log that is gone', /\.log$/, rmSync, true],
    ['a wrong byte in the manifest', /^MANIFEST/, flip, true],
    ['a wrong byte in CURRENT', /^CURRENT$/, flip, true],
  ])('%s is found, although LevelDB has it in its caches', async (_, name, damage, isReadable) => {
    const { store, file } = await filled()
    await scrub(store)
    damage(file(name))
    await expect(scrub(store)).rejects.toMatchObject({ code: 'StateDamaged', details: { isReadable } })
  })

  test('a table or a log that a compaction removes during the pass is no damage', async () => {
    const { store } = await filled()
    let steps = 0
    await scrub(store, async () => steps++ === 0 && store.compaction?.run())
    expect(steps).toBeGreaterThan(1)
  })

  test(`every wrong bit of a table is found, but for the padding of its footer (seed ${seed})`, async () => {
    const table = readFileSync((await filled()).file(/ldb$/))
    const random = seededRandom(seed)
    for (let round = 0; round < 300; round++) {
      // The indexes and the footer are at the end.
      const at = round % 2 === 0 ? below(random, table.length - 48) : table.length - 44 - below(random, 600)
      const wrong = Uint8Array.from(table)
      wrong[at] ^= 1 << below(random, 8)
      expect(() => [...verifyTable(wrong)], `byte ${at}`).toThrow(NitroError)
    }
  })

  test(`a log may end anywhere, since it is being written (seed ${seed})`, async () => {
    const log = readFileSync((await filled()).file(/\.log$/))
    const random = seededRandom(seed)
    for (let round = 0; round < 100; round++)
      expect(() => [...verifyLog(log.subarray(0, below(random, log.length)))]).not.toThrow()
  })

  test('a read past the cache gives the bytes at any position, and fewer at the end', async () => {
    const path = join(temporary(), 'file')
    const bytes = seededRandom(seed).bytes(10_000)
    writeFileSync(path, bytes)
    for (const [at, length] of [
      [0, 0],
      [0, 4096],
      [1, 4096],
      [4095, 2],
      [8192, 5000],
      [9999, 1],
      [20_000, 5],
    ]) {
      expect(await nodeFiles.readUncached?.(path, at, length)).toEqual(bytes.slice(at, at + length))
    }
  })
})

describe('records and long values', () => {
  async function filled() {
    const files = new MemoryFiles()
    const factory = new MemoryKvFactory(files, undefined, 2)
    let inner
    const store = await open(files, { open: async (...given) => (inner = await factory.open(...given)) }, '/db')
    await store.batch(
      'abcdefg'.split('').map((key, i) => record(key, key.repeat(i % 2 === 0 ? 5 : 600))),
      sync,
    )
    return { files, store, inner }
  }

  test.each([
    ['wrong', { key: utf8('c'), value: encodeInline(utf8('ccccd')) }, /not what was written/],
    ['missing', record('c'), /1 of 7 records are missing/],
    ['missing at the end', record('g'), /1 of 7 records are missing/],
    ['back after its deletion', { key: utf8('x'), value: encodeInline(utf8('x')) }, /not what was written/],
  ])('a record that is %s is found', async (_, change, message) => {
    const { store, inner } = await filled()
    await inner.batch([change], sync)
    await expect(scrub(store)).rejects.toThrow(message)
  })

  test('a wrong byte in a file of values is found', async () => {
    const { files, store } = await filled()
    files.damage('/db/values-000001', (bytes) => void (bytes[700] ^= 1))
    await expect(scrub(store)).rejects.toThrow('the value at 600 in file 1 is not what was written')
  })

  test('a file of values that is gone is found, although it is still open', async () => {
    const { files, store } = await filled()
    await files.remove('/db/values-000002')
    await expect(scrub(store)).rejects.toThrow('file 2 of its values is not there')
  })

  test(`writes, deletes and shrinking between the steps are no damage, and never wait for the pass (seed ${seed})`, async () => {
    const { store } = await filled()
    const random = seededRandom(seed)
    const change = () =>
      record('abcdefghij'[below(random, 10)], [undefined, 'short', 'long'.repeat(100)][below(random, 3)])
    for (let round = 0; round < 100; round++) {
      await scrub(store, async () => {
        expect(store.hasViews).toBe(false)
        void store.batch([change(), change()], sync)
        void store.shrink(1000, 1000)
      })
    }
  })

  test('a store that closes in the middle of a pass is not taken for damaged', async () => {
    const { store } = await filled()
    await expect(scrub(store, () => store.close())).rejects.toMatchObject({ code: 'Closed' })
  })
})
