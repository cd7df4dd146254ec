import { expect, test } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import type { Files } from '../../base/index.ts'
import { CallJournal } from '../../src/replica/data/call-journal.ts'
import { headerBytes, recordBytes } from '../../src/replica/data/journal-format.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { World } from '../node/world.ts'

const path = 'data/calls'
const programs = [{ name: 'till', version: 1, methods: { charge: () => 1 } }]
const call = (index: number) => ({ program: 'till', version: 1, method: 'charge', index, position: 2 })
const disk = (image = new Map<string, Uint8Array>(), boot = 'first') =>
  Object.assign(new MemoryFiles({ image }), { bootId: async () => boot })
const digests = (journal: CallJournal, indexes = [1, 2, 3, 4]) => indexes.map((index) => journal.digestOf(call(index)))

async function open(files: Files): Promise<CallJournal> {
  await files.makeDirectory('data')
  const options = { directory: 'data', appliedIndex: 0, isAlone: true, pageRecords: 3 }
  return CallJournal.open({ ...options, files, logger: silentLogger, programs })
}

async function written(count = 4) {
  const files = disk()
  const journal = await open(files)
  for (let index = 1; index <= count; index++) journal.add(call(index), 10 * index, Math.max(index - 4, 0))
  journal.write()
  return { files, journal, bytes: files.image().get(path) as Uint8Array }
}

test('the file stays small, and keeps every call that is not obsolete', async () => {
  const { files, bytes } = await written(100)
  expect(bytes.length).toBeLessThanOrEqual(headerBytes + 9 * recordBytes)
  expect(digests(await open(files), [97, 98, 99, 100])).toEqual([970, 980, 990, 1000])
})

test('after a reboot calls may be missing, until a start has caught up', async () => {
  const { files } = await written()
  expect((await open(disk(files.image()))).mayLackCalls).toBe(false)
  const rebooted = disk(files.image(), 'second')
  await (await open(rebooted)).close()
  const journal = await open(rebooted)
  expect(journal.mayLackCalls).toBe(true)
  await journal.markComplete()
  await journal.close()
  expect((await open(disk(rebooted.image(), 'third'))).mayLackCalls).toBe(false)
})

test('a damaged or torn record costs only itself, and a damaged header no record', async () => {
  const { bytes } = await written()
  const openWith = (content: Uint8Array) => open(disk(new Map([[path, content]])))
  const flipped = (place: number) => bytes.map((byte, at) => (at === place ? byte ^ 0x80 : byte))
  for (let at = 1; at <= recordBytes; at++) {
    const journal = await openWith(flipped(bytes.length - at))
    expect([journal.mayLackCalls, ...digests(journal)]).toEqual([true, 10, 20, 30, undefined])
    expect(digests(await openWith(bytes.slice(0, -at)))).toEqual([10, 20, 30, undefined])
    expect(digests(await openWith(flipped(at)))).toEqual([10, 20, 30, 40])
  }
})

test('a full disk stops no call, and the next start knows that records are missing', async () => {
  const { files, journal } = await written()
  files.capacityBytes = files.usedBytes
  journal.add(call(5), 50, 0)
  journal.write()
  expect((await open(files)).mayLackCalls).toBe(true)
})

test('a journal that was cleared has only later records', async () => {
  const { files, journal } = await written()
  journal.clear()
  journal.add(call(2), 7, 0)
  journal.write()
  expect(digests(await open(files))).toEqual([undefined, 7, undefined, undefined])
})

test('a caller in the process gets its answer after the record is written', async () => {
  const world = new World()
  const node = await world.open('a', { programs })
  await node.programs.call('till', 'charge', null)
  expect(world.disk('a').image().get(path)).toHaveLength(headerBytes + recordBytes)
  await node.close()
  world.stop()
})

test.each([{}, { programs, dataDir: undefined }])(
  'a node with nothing to replay has no journal: %#',
  async (options) => {
    const world = new World()
    const node = await world.open('a', options)
    await node.ready()
    expect(
      world
        .disk('a')
        .paths()
        .filter((one) => one.endsWith('/calls')),
    ).toEqual([])
    await node.close()
    world.stop()
  },
)
