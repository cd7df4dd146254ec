/** A change that the cluster refuses for its size has already been shared in a mesh, with later ones that build on it. */
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { MeshFixture } from './fixture.ts'
import type { Device } from './fixture.ts'

const paste = (device: Device, kibibytes = 1100) =>
  device.note.change((doc) => doc.map('images').set('cat', new Uint8Array(kibibytes << 10)))
const refusals = ({ refused }: Device) =>
  refused.map(({ error, copy }) => [error.code, error.executed, copy.map('images').has('cat')])

function shedWithRoom(roomBytes: number) {
  const shed = new MeshFixture()
  shed.log.roomBytes = roomBytes
  return { shed, folds: shed.foldWhenHeld() }
}

/** Expects that the log and all devices have this text and no image, also after the cluster has got room for one. */
async function expectEverywhere(shed: MeshFixture, devices: readonly Device[], text: string): Promise<void> {
  await shed.time.pass(30_000)
  shed.log.roomBytes = Infinity
  const { revision } = shed.log
  await shed.time.pass(30_000)
  expect([shed.log.value('n'), shed.log.revision]).toEqual([{ body: text }, revision])
  for (const device of devices) expect(device.note.value()).toEqual({ body: text })
}

test.each([100, 1100])('a device with only the mesh gets one refusal for %i KiB, and goes on', async (kibibytes) => {
  const { shed, folds } = shedWithRoom(50_000)
  const [office, tablet, phone] = [await shed.device('a'), await shed.device('b'), await shed.device('c')]
  office.online()
  tablet.type('before')
  await shed.time.pass(5_000)
  const pasted = paste(tablet, kibibytes)
  await shed.time.pass(100)
  tablet.type(' after')
  await shed.time.pass(30_000)
  tablet.type(' later')
  await expectEverywhere(shed, [office, tablet, phone], 'before after later')
  expect([refusals(tablet), pasted.state, folds.count]).toEqual([[['LimitExceeded', 'no', true]], 'refused', 1])
})

test('so does one that was restarted before any device reached the cluster', async () => {
  const { shed } = shedWithRoom(50_000)
  const [office, first] = [await shed.device('a'), await shed.device('b')]
  first.type('before')
  paste(first)
  first.type(' after')
  await shed.time.pass(5_000)
  await first.kill()
  const tablet = await shed.device('b')
  await shed.time.pass(20_000)
  office.online()
  await expectEverywhere(shed, [office, tablet], 'before after')
  expect(refusals(tablet)).toEqual([['LimitExceeded', 'no', true]])
})

test('a device that reaches the cluster itself keeps the later changes that it has shared', async () => {
  const { shed } = shedWithRoom(50_000)
  const [office, tablet] = [await shed.device('a'), await shed.device('b')]
  tablet.type('before')
  paste(tablet)
  const later = tablet.type(' after')
  await shed.time.pass(5_000)
  expect(office.text).toBe('before after')
  tablet.online()
  await expectEverywhere(shed, [office, tablet], 'before after')
  expect([refusals(tablet), later.state]).toEqual([[['LimitExceeded', 'no', true]], 'anchored'])
})

test('a change that waits for a fold is not shared, so its refusal concerns nobody else', async () => {
  const { shed, folds } = shedWithRoom(50_000)
  const [office, tablet] = [await shed.device('a'), await shed.device('b')]
  for (const device of [office, tablet]) device.online()
  await shed.time.until(tablet.type('before').anchored())
  await shed.time.pass(5_000)
  const waits = new NitroError('Overloaded', 'a fold is due', { details: { reason: 'tail' } })
  shed.log.refusals.push(...Array.from({ length: 6 }, () => waits))
  paste(tablet, 100)
  tablet.type(' after')
  await expectEverywhere(shed, [office, tablet], 'before after')
  expect([refusals(tablet), office.warnings, folds.count]).toEqual([[['LimitExceeded', 'no', true]], [], 0])
})
