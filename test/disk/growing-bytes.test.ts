import { expect, test } from 'vitest'
import { MemoryFiles } from '../../src/disk/index.ts'
import { GrowingBytes } from '../../src/disk/memory/growing-bytes.ts'

test('bytes that are cut off and added again are zeros, whatever there was', () => {
  const bytes = new GrowingBytes(Uint8Array.of(1, 2, 3, 4, 5))
  for (const size of [4, 6, 1, 3, 0, 2]) bytes.resize(size)
  expect([...bytes.view]).toEqual([0, 0])
  bytes.view.set([7, 8])
  bytes.resize(9)
  expect([bytes.length, ...bytes.view]).toEqual([9, 7, 8, 0, 0, 0, 0, 0, 0, 0])
})

test('a file that is appended to piece by piece is not copied for each piece', async () => {
  const files = new MemoryFiles()
  await files.makeDirectory('d')
  const file = await files.open('d/f', { create: true })
  const pieces = 20_000
  const piece = new Uint8Array(1_000).fill(7)
  // Twenty megabytes: copied whole each time these would be 200 GB.
  for (let at = 0; at < pieces; at++) await file.write(at * piece.length, piece)
  await file.sync()
  await files.syncDirectory('d')
  files.crash()
  const kept = await files.readFile('d/f')
  expect([kept?.length, kept?.at(0), kept?.at(-1)]).toEqual([pieces * piece.length, 7, 7])
})
