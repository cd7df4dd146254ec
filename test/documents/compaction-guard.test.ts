/** What a read of the log says about the uncommitted changes of peers. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { frontierCheckIn, spansIn } from '../../crdt/internal.ts'
import { foldDocument } from '../../src/documents/fold.ts'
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

async function withText() {
  onTestFinished(() => void vi.restoreAllMocks())
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process(null).documents)
  await fixture.time.until(note.change((doc) => doc.text('body').insert(0, 'x')).anchored())
  return { fixture, note }
}

test('reading the frontier does not merge the document', async () => {
  const { fixture, note } = await withText()
  const load = vi.spyOn(Doc.prototype, 'load')
  await fixture.time.until(note.sharing.compactionGuard.read())
  expect(note.sharing.compactionGuard.isClear(fixture.log.revision)).toBe(true)
  expect(load).not.toHaveBeenCalled()
})

test('the time limit of reach also holds for its read of the frontier', async () => {
  const { fixture, note } = await withText()
  note.watcher.close()
  const other = await fixture.open(fixture.process(null).documents)
  await fixture.time.until(other.change((doc) => doc.text('body').insert(0, 'y')).anchored())
  vi.spyOn(note.sharing, 'hasForeign', 'get').mockReturnValue(true)
  const read = vi.spyOn(note.parts.log, 'read')
  await fixture.time.until(note.reach(fixture.log.revision, { timeoutMs: 60_000 }))
  expect(read.mock.calls.map(([, , options]) => options)).toEqual([
    { timeoutMs: 60_000 },
    { timeoutMs: 60_000, consistency: 'committed' },
  ])
})

test('the bytes of a base tell which changes have not seen its frontier', () => {
  const type = (doc) => (doc.text('body').insert(0, 'x'), doc.commit())
  const [a, b, late] = [1, 2, 3].map((replica) => new Doc({ replica }))
  const updates = [type(a), type(b)]
  late.apply(updates[0])
  a.apply(updates[1])
  const changes = [type(late), type(a)].map(spansIn)
  const voided = (base) => changes.map(frontierCheckIn(base))
  const folded = (how) => foldDocument(new Uint8Array(), updates, how).document
  expect(voided(new Uint8Array())).toEqual([false, false])
  expect(voided(folded({ keepBytes: 1_000 }))).toEqual([false, false])
  expect(voided(folded('all'))).toEqual([true, false])
  expect(() => frontierCheckIn(folded('all').subarray(0, 9))).toThrow(expect.objectContaining({ code: 'NotCanonical' }))
})
