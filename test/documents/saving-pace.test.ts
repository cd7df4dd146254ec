/** A device spends a bounded share of its time on encoding a large document. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Journal } from '../../src/documents/offline/journal.ts'
import { Fixture } from './fixture.ts'

test('a change that a slow cluster leaves pending gets its snapshot at the pace of the saves', async () => {
  onTestFinished(() => void vi.restoreAllMocks())
  const fixture = new Fixture()
  const { time } = fixture
  let spentMs = 0
  const [now, { encode }] = [time.monotonicMs.bind(time), Doc.prototype]
  vi.spyOn(time, 'monotonicMs').mockImplementation(() => now() + spentMs)
  vi.spyOn(Doc.prototype, 'encode').mockImplementation(function (this: Doc) {
    spentMs += 500
    return encode.call(this)
  })
  const snapshots = vi.spyOn(Journal.prototype, 'appendSnapshot')
  const device = fixture.process()
  const note = await fixture.open(device.documents)
  const type = () => note.change((doc) => doc.text('body').insert(0, 'a'))
  await time.until(type().anchored())
  await time.pass(20_000)

  device.cut()
  type()
  await time.pass(4_000)
  expect(snapshots).not.toHaveBeenCalled()
  await time.pass(2_000)
  expect(snapshots).toHaveBeenCalledOnce()
})
