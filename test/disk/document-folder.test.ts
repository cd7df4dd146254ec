import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { NitroError, below, concatBytes, fromLatin1, latin1, utf8 } from '../../base/index.ts'
import type { Files, Kv, KvFactory, Random } from '../../base/index.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { openFolder } from '../../src/disk/device.ts'
import { encodeItem } from '../../src/disk/documents/file-format.ts'
import { FolderStorage } from '../../src/disk/documents/folder.ts'
import { MemoryFiles, MemoryKvFactory, levelFactory, nodeFiles } from '../../src/disk/index.ts'
import type { MemoryDelay } from '../../src/disk/index.ts'
import { storageCases } from '../compliance/document-storage.ts'
import type { StorageFixture, StorageUser } from '../compliance/document-storage.ts'
import { seededRandom } from '../net/schedulers.ts'

function temporary(): string {
  const path = mkdtempSync(join(tmpdir(), 'nitrostate-documents-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return path
}

/** Processes that share a folder. A killed one loses its locks, and closes nothing. */
class FolderFixture implements StorageFixture {
  private readonly path: string
  private readonly files: Files
  private readonly kv: KvFactory
  private readonly random: Random
  private begun = 1000

  constructor(path: string, files: Files, kv: KvFactory, random: Random = seededRandom(1)) {
    this.path = path
    this.files = files
    this.kv = kv
    this.random = random
  }

  async begin(): Promise<StorageUser> {
    const name = `${this.begun++}-1`
    const locks: Kv[] = []
    const kv: KvFactory = {
      open: async (path, options) => {
        const lock = await this.kv.open(path, options)
        locks.push(lock)
        return lock
      },
    }
    const process = { name, has: (holder: string) => holder.startsWith(`${name}-`) }
    const storage = await FolderStorage.open(this.path, { files: this.files, kv, random: this.random, process })
    return { storage, kill: async () => void (await Promise.all(locks.map((lock) => lock.close()))) }
  }

  pause(): Promise<void> {
    return Promise.resolve()
  }
}

function memoryFixture(): StorageFixture {
  const disk = new MemoryDisk()
  return {
    begin: async () => {
      const storage = new MemoryStorage(disk)
      return { storage, kill: () => storage.close() }
    },
    pause: () => Promise.resolve(),
  }
}

function folderInMemory(delay?: MemoryDelay, random?: Random): { files: MemoryFiles; scene: FolderFixture } {
  const files = new MemoryFiles(delay === undefined ? {} : { delay })
  return { files, scene: new FolderFixture('notes', files, new MemoryKvFactory(files), random) }
}

const fixtures: Readonly<Record<string, () => StorageFixture>> = {
  'in memory': memoryFixture,
  'in a folder': () => new FolderFixture(join(temporary(), 'notes'), nodeFiles, levelFactory),
  'in a folder in memory': () => folderInMemory().scene,
}

describe.each(Object.entries(fixtures))('a storage of documents %s', (_, fixtureOf) => {
  test.each(storageCases)('$name', async ({ run }) => {
    await expect(run(fixtureOf())).resolves.toBeUndefined()
  })
})

describe('a folder of documents', () => {
  test('loses nothing that it has confirmed, whenever the power fails', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const random = seededRandom(seed)
      let left = 5 + below(random, 60)
      const { files, scene } = folderInMemory(async () => {
        if (left-- <= 0) throw new NitroError('DiskFailed', 'no power')
      }, random)
      // The acknowledged content, and the content after the write in flight. Either may be found.
      let items: string[] = []
      let next = items
      let [record, nextRecord] = ['', '']
      try {
        const { storage } = await scene.begin()
        const list = await storage.begin('n')
        for (let step = 0; ; step++) {
          const text = String(step).repeat(1 + below(random, 700))
          const kind = below(random, 4)
          if (kind === 0) {
            nextRecord = text
            await storage.write('n', fromLatin1(text))
            record = text
          } else if (kind === 1) {
            next = [text, 'more']
            await list.replace(next.map(fromLatin1))
          } else {
            next = [...items, text]
            await list.append(fromLatin1(text))
          }
          items = next
        }
      } catch (error) {
        expect(error, `seed ${seed}`).toMatchObject({ code: 'DiskFailed' })
      }
      files.crash(random)
      left = Infinity
      const { storage } = await scene.begin()
      const found: string[] = []
      for (const list of await storage.takeOver('n')) {
        found.push(...(await list.items()).map((item) => latin1(item)))
        await list.append(utf8('after'))
        expect((await list.items()).length, `seed ${seed}`).toBe(found.length + 1)
      }
      expect([items, next], `seed ${seed}`).toContainEqual(found)
      const kept = await storage.read('n')
      expect([record, nextRecord], `seed ${seed}`).toContain(kept === undefined ? '' : latin1(kept))
    }
  })

  test('goes on after a full disk, without the item that had no room', async () => {
    let isFull = false
    const { scene } = folderInMemory(async (operation) => {
      if (isFull && (operation === 'write' || operation === 'open')) throw new NitroError('DiskFull', 'no room')
    })
    const { storage } = await scene.begin()
    const list = await storage.begin('n')
    await list.append(utf8('a'))
    isFull = true
    await expect(list.append(utf8('b'))).rejects.toMatchObject({ code: 'DiskFull' })
    await expect(list.replace([utf8('b')])).rejects.toMatchObject({ code: 'DiskFull' })
    await expect(storage.write('n', utf8('b'))).rejects.toMatchObject({ code: 'DiskFull' })
    isFull = false
    await list.append(utf8('c'))
    expect((await list.items()).map((item) => latin1(item))).toEqual(['a', 'c'])
  })

  test('never takes the rest of a torn item for another one', async () => {
    const { files, scene } = folderInMemory()
    const ann = await scene.begin()
    await (await ann.storage.begin('n')).append(utf8('one'))
    await ann.kill()
    // As long as the next item, then something that looks like an item.
    const torn = concatBytes([new Uint8Array(encodeItem(utf8('two')).length).fill(1), encodeItem(utf8('ghost'))])
    const path = files.paths().find((one) => one.includes('/changes/') && !one.endsWith('.mirror')) as string
    const file = await files.open(path)
    await file.write(await file.size(), torn)
    const ben = await scene.begin()
    await (await ben.storage.takeOver('n'))[0]?.append(utf8('two'))
    await ben.kill()
    const [list] = await (await scene.begin()).storage.takeOver('n')
    expect((await list?.items())?.map((item) => latin1(item))).toEqual(['one', 'two'])
  })

  test('gives an app that starts again all that it has left, however many documents it opens at once', async () => {
    const { scene } = folderInMemory()
    const ann = await scene.begin()
    const ben = await scene.begin()
    const names = ['a', 'b', 'c']
    for (const name of names) await (await ann.storage.begin(name)).append(utf8(name))
    await ann.kill()
    const lists = await Promise.all(names.map((name) => ben.storage.takeOver(name)))
    expect(lists.map(({ length }) => length)).toEqual([1, 1, 1])
  })

  test('reads a list whole, whichever of its bytes are damaged', async () => {
    for (let at = 0; at < 42; at++) {
      const { files, scene } = folderInMemory()
      const lists = () => files.paths().filter((path) => path.includes('~'))
      const ann = await scene.begin()
      const list = await ann.storage.begin('n')
      for (const item of ['one', 'two', 'three']) await list.append(utf8(item))
      await ann.kill()
      files.damage(
        lists().find((path) => !path.endsWith('.mirror')),
        (bytes) => bytes.fill(0xee, at, at + 9),
      )
      const [again] = await (await scene.begin()).storage.takeOver('n')
      await again.append(utf8('four'))
      expect([(await again.items()).map((item) => latin1(item)).join(), again.isDamaged]).toEqual([
        'one,two,three,four',
        false,
      ])
      await again.replace([])
      expect(lists()).toEqual([])
    }
  })

  test('removes the mirror of a list that an older release has removed', async () => {
    const { files, scene } = folderInMemory()
    const { storage } = await scene.begin()
    for (const item of ['one', 'two']) await (await storage.begin('n')).append(utf8(item))
    await files.remove(files.paths().find((path) => /~.*~/.test(path)))
    await storage.takeOver('n')
    expect(files.paths().filter((path) => path.endsWith('.mirror'))).toHaveLength(1)
  })

  test('reads a list up to damage in both copies, keeps its file, and takes a damaged record for none', async () => {
    const { files, scene } = folderInMemory()
    const ann = await scene.begin()
    const list = await ann.storage.begin('n')
    for (const item of ['one', 'two', 'three']) await list.append(utf8(item))
    await ann.storage.write('n', utf8('record'))
    await ann.kill()
    const pathOf = (part: string): string => files.paths().find((path) => path.includes(part)) as string
    await (await files.open(pathOf('.mirror'))).sync()
    for (const path of files.paths().filter((one) => one.includes('~')))
      files.damage(path, (bytes) => (bytes[latin1(bytes).indexOf('two')] = 0))
    files.damage(pathOf('notes/documents/n'), (bytes) => (bytes[latin1(bytes).indexOf('record')] = 0))
    const { storage } = await scene.begin()
    const [again] = await storage.takeOver('n')
    await again?.append(utf8('four'))
    expect((await again?.items())?.map((item) => latin1(item))).toEqual(['one', 'four'])
    await again?.replace([])
    expect(latin1(await files.readFile(pathOf('.damaged')))).toContain('three')
    expect(await storage.read('n')).toBeUndefined()
  })

  test('finds what an ended process has left, also while others look for it at the same time', async () => {
    const files = new MemoryFiles()
    let failures = 0
    const crowded: Files = Object.assign(Object.create(files) as Files, {
      // Somebody else has put a file there since the directory was read.
      remove: async (path: string): Promise<void> => {
        if (path.includes('processes/1000') && failures++ < 1) throw new NitroError('DiskFailed', 'ENOTEMPTY')
        await files.remove(path)
      },
    })
    const scene = new FolderFixture('notes', crowded, new MemoryKvFactory(files))
    const ended = await scene.begin()
    // It looks for others before the other one ends.
    const next = await scene.begin()
    await (await ended.storage.begin('n')).append(utf8('left'))
    await ended.kill()
    const [list] = await next.storage.takeOver('n')
    expect(await list?.items()).toEqual([utf8('left')])
    expect(failures).toBeGreaterThan(0)
  })

  test('is for its user alone, has readable names, and leaves nothing of processes that have closed it', async () => {
    const path = join(temporary(), 'a', 'notes')
    const storage = await openFolder(path)
    await storage.write('notes/7', utf8('a'))
    const list = await storage.begin('notes/7')
    await list.append(utf8('b'))
    const other = await openFolder(path)
    expect(await other.takeOver('notes/7')).toEqual([])
    await Promise.all([storage.close(), other.close()])
    const mode = (file: string): string => (statSync(join(path, file)).mode & 0o777).toString(8)
    expect([mode('.'), mode('documents'), mode('documents/notes%2f7')]).toEqual(['700', '700', '600'])
    expect(readdirSync(path)).toEqual(['changes', 'documents', 'processes'])
    expect(readdirSync(join(path, 'processes'))).toEqual([])
  })

  test('that is a file is refused with its path', async () => {
    const path = join(temporary(), 'notes')
    writeFileSync(path, 'text')
    await expect(openFolder(path)).rejects.toMatchObject({
      code: 'DirectoryUnusable',
      message: expect.stringContaining(path),
    })
    expect(statSync(path).isFile()).toBe(true)
  })
})
