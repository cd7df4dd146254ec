/** A document handle's journal keeps its writes in order when the disk is slower than the program. */
import { expect, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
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

test('a request that is refused while its document closes does not make the stored changes count as unsaved', async () => {
  const storage = new MemoryStorage(new MemoryDisk())
  const errors: unknown[] = []
  const list = await storage.begin('n')
  const journal = new Journal(list, (error) => errors.push(error))
  journal.add(Uint8Array.of(1))
  await journal.sending(1)
  await journal.close()
  // A list in a folder refuses writes from here on.
  vi.spyOn(list, 'append').mockRejectedValue(new NitroError('Closed', 'this list of changes was closed'))
  await journal.sending(0)

  expect([journal.isBehind, errors]).toEqual([false, []])
  const [left] = await storage.takeOver('n')
  expect(readJournal(await left.items())).toMatchObject({ sent: 1, updates: [Uint8Array.of(1)] })
})
