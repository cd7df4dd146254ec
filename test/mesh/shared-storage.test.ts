/** Two processes share one storage. One has stored a peer's edit, and the other the same edit after it was rebased. */
import { expect, test } from 'vitest'
import { MeshFixture } from './fixture.ts'

/** Returns a third process, which has opened that storage offline. */
async function reopened() {
  const fixture = new MeshFixture()
  const { time, log, disks } = fixture
  const [peer, first] = [await fixture.device('a'), await fixture.device('b')]
  for (const device of [peer, first]) device.online()
  peer.type('[start]')
  await time.pass(3_000)
  for (const device of [peer, first]) device.online(false)
  peer.type('[peer]')
  await time.pass(3_000)
  first.type('[first]')
  await time.pass(3_000)
  expect(first.text).toBe('[start][peer][first]')
  await peer.kill()

  // The first process is frozen, so it keeps its journal.
  fixture.kill('b')
  disks.set('c', disks.get('b'))
  const second = await fixture.device('c')
  second.online()
  second.type('[second]')
  await time.pass(3_000)
  fixture.forget()
  const returned = await fixture.device('a')
  returned.online()
  await time.pass(5_000)
  expect(editsIn(second.text)).toEqual(['first', 'peer', 'second', 'start'])
  await Promise.all([first.kill(), second.kill(), returned.kill()])
  return { time, log, disk: disks.get('b'), device: await fixture.device('b') }
}

const editsIn = (text) => text.match(/\w+/g).sort()

test('once the device is online, it and the log have every edit once', async () => {
  const { time, log, disk, device } = await reopened()
  device.type('[third]')
  device.online()
  await time.pass(10_000)
  expect(editsIn(device.text)).toEqual(['first', 'peer', 'second', 'start', 'third'])
  expect(log.value('n')).toEqual({ body: device.text })
  expect([device.refused, disk.lists.size]).toEqual([[], 0])
})

test('the device shows every edit once while it is still offline', async () => {
  const { device } = await reopened()
  expect(editsIn(device.text)).toEqual(['first', 'peer', 'second', 'start'])
  expect([device.text.includes('[peer][first]'), device.warnings]).toEqual([true, []])
})
