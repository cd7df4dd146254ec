/** Another program fills the disk while a new member makes its first files, so before it has a reserve. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { restoreSnapshot } from '../../src/node/index.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { World } from './world.ts'

let world: World

beforeEach(() => {
  world = new World()
})

afterEach(() => world.stop())

/** Gives the node a disk that is full from the write with this number on. The count begins with the first file of the state. */
function fillAtWrite(name: string, number: number) {
  const disk = Object.assign(new MemoryFiles(), { capacityBytes: 100e9 })
  const checkRoom = disk.checkRoom.bind(disk)
  let writes = 0
  vi.spyOn(disk, 'checkRoom').mockImplementation((operation, bytes) => {
    const counts = bytes > 0 && (writes > 0 || operation.includes('/state/'))
    if (counts && ++writes === number) disk.foreignBytes = disk.capacityBytes
    checkRoom(operation, bytes)
  })
  world.disks.set(name, disk)
  return disk
}

const upTo = (last: number) => Array.from({ length: last }, (_, at) => at + 1)

async function expectToWaitForRoom(disk: MemoryFiles, opening: ReturnType<World['open']>) {
  await world.until(() => disk.foreignBytes > 0)
  await world.pass(3_000)
  disk.foreignBytes = 0
  await putAndClose(await opening)
}

async function putAndClose(node) {
  await node.ready()
  await node.store.put('key', 'value')
  await node.close()
}

describe.each([
  ['raft', 8],
  ['bft', 11],
] as const)('on %s', (consensus, writes) => {
  test.each(upTo(writes))('a founder whose write %i finds the disk full waits for room', async (number) => {
    world.usual = { consensus }
    await expectToWaitForRoom(fillAtWrite('a', number), world.open('a'))
    const node = await world.open('a')
    await node.ready()
    expect((await node.store.get('key')).text()).toBe('value')
    await node.close()
  })
})

test.each(upTo(6))('a joining member whose write %i finds the disk full waits for room', async (number) => {
  world.usual = { consensus: 'raft' }
  const [founder] = await world.form('a')
  await expectToWaitForRoom(fillAtWrite('b', number), world.open('b', { join: ['a:1'] }))
  expect((await founder.store.get('key')).text()).toBe('value')
  await founder.close()
})

test.each(upTo(8))('a founder that waits at write %i says so, and can be restarted', async (number) => {
  const disk = fillAtWrite('a', number)
  const logger = { ...silentLogger, warn: vi.fn(), child: () => logger }
  const waiting = await world.open('a', { logger })
  await world.pass(3_000)
  expect(logger.warn).toHaveBeenCalledWith(expect.anything(), 'the disk is full: waiting for room')
  await waiting.close()
  expect(await waiting.replica.stopped).toBeUndefined()
  disk.foreignBytes = 0
  await putAndClose(await world.open('a'))
})

test('a restored backup that does not fit on the disk ends the start', async () => {
  const [original] = await world.form('a')
  for (let at = 0; at < 20; at++) await original.store.put(`k${at}`, new Uint8Array(300_000))
  const chunks = []
  for await (const chunk of original.admin.snapshot()) chunks.push(chunk.slice())
  await original.close()
  const files = new MemoryFiles({ image: new Map([['backups/last', Buffer.concat(chunks)]]) })
  await restoreSnapshot({ files, file: 'backups/last', dataDir: 'data', name: 'b', listen: 'b:1' })
  files.capacityBytes = files.usedBytes + 3e6
  world.disks.set('b', files)
  await expect(world.form('b')).rejects.toMatchObject({ code: 'DiskFull' })
})
