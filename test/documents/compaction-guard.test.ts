/** What a read of the log says about the uncommitted changes of peers. */
import { expect, test } from 'vitest'
import { Fixture } from './fixture.ts'

test.each([
  ['unchanged', true],
  ['deleted', false],
  ['recreated', false],
])('the frontier of a document that is %s clears the changes of peers: %s', async (fate, isClear) => {
  const fixture = new Fixture()
  const { time, log } = fixture
  const { documents } = fixture.process(null)
  const write = async () => {
    const note = await fixture.open(documents)
    await time.until(note.change((doc) => doc.text('body').insert(0, 'x')).anchored())
    return note
  }
  const { watcher, sharing } = await write()
  // The handle has not heard of what follows.
  watcher.close()
  if (fate !== 'unchanged') await time.until(documents.deleteDoc('n'))
  if (fate === 'recreated') await write()
  await time.until(sharing.compactionGuard.read())
  expect(sharing.compactionGuard.isClear(log.revision)).toBe(isClear)
})
