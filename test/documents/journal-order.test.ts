/** A document handle's journal keeps its writes in order when the disk is slower than the program. */
import { expect, test } from 'vitest'
import { Journal, readJournal } from '../../src/documents/offline/journal.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'

test.each([
  ['begun anew', (journal: Journal) => journal.restart(2, [], [], false)],
  ['cleared', (journal: Journal) => journal.clear()],
])('a change is kept that is made while its list waits to be %s', async (_, replace) => {
  const list = await new MemoryStorage(new MemoryDisk()).begin('n')
  const journal = new Journal(list, () => expect.unreachable())
  journal.add(Uint8Array.of(1))
  void replace(journal)
  journal.add(Uint8Array.of(2))
  await journal.flush()
  expect(readJournal(await list.items())?.updates).toEqual([Uint8Array.of(2)])
})
