/** What rebasing much offline work costs, and what it leaves behind. */
import { expect, test, vi } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Rebaser } from '../../crdt/internal.ts'
import { SequenceHistory } from '../../crdt/rebase/sequence-history.ts'
import { seededRandom } from '../net/schedulers.ts'
import { Fixture } from './fixture.ts'

test.each([1, 37, 99])(
  'edits at steps of %i in a passage that others have replaced are rebased once, in a few passes',
  async (step) => {
    const fixture = new Fixture()
    const { log, time } = fixture
    const length = 10_000
    const office = await fixture.open(fixture.process(null).documents)
    await time.until(office.change((doc) => doc.text('t').insert(0, `<${'.'.repeat(length)}>`)).anchored())
    const { documents } = fixture.process()
    const note = await fixture.open(documents)
    log.network = 'down'
    for (let at = 1; at < 100; at++)
      note.change((doc) => doc.text('t').insert(100 * ((at * step) % 100), String(at % 10)))
    const wanted = note.text('t').toString().replaceAll('.', '')
    await time.until(documents.close())
    log.network = 'up'
    office.change((doc) => doc.text('t').delete(1, length))
    await time.until(office.change((doc) => doc.text('t').insert(1, 'new')).anchored())
    log.fold('n', (doc) => doc.settle(doc.version()))
    log.compacted = log.revision - 1

    let steps = 0
    const { beside } = SequenceHistory.prototype
    using _counting = vi.spyOn(SequenceHistory.prototype, 'beside').mockImplementation(function* (
      this: unknown,
      ...args
    ) {
      for (const unit of beside.apply(this, args)) {
        steps++
        yield unit
      }
    })
    using rebases = vi.spyOn(Rebaser.prototype, 'finish')
    await fixture.open(fixture.process().documents)
    await time.pass(3_000)
    expect(log.value('n').t.replace('new', '')).toBe(wanted)
    expect.soft(rebases).toHaveBeenCalledOnce()
    expect(steps).toBeLessThan(30 * length)
  },
)

test('deleted content that a substitute has repeated is dropped with the history', () => {
  const random = seededRandom(1)
  const secret = (): string => Buffer.from(random.bytes(3_000)).toString('base64')
  const [source, target] = [new Doc({ replica: 1 }), new Doc({ replica: 2 })]
  source.text('t').insert(0, secret())
  source.list('l').push(secret())
  source.map('m').set('k', secret())
  source.text('t').delete(0, 4_000)
  source.list('l').delete(0, 1)
  source.map('m').delete('k')
  source.commit()
  const rebaser = new Rebaser(source, target, { random: () => random.u32(), nowMs: 0 })
  rebaser.repeat({ replica: 1, from: 0, upTo: source.events }, true)
  expect(target.encode().length).toBeGreaterThan(9_000)
  target.settle(target.version())
  expect(target.encode().length).toBeLessThan(500)
})
