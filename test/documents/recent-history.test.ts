/** Documents that are opened with `history: 'recent'`. */
import { expect, onTestFinished, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { World } from '../node/world.ts'
import { eventsOf, forgetAll, image, setUp } from './recent-fixture.ts'

test('the history of a client levels off while a real node folds its document', async () => {
  const world = new World()
  onTestFinished(() => world.stop())
  await using _node = (await world.form('a'))[0]
  await using client = await world.connect('a')
  await using note = await client.store.doc('n', { history: 'recent' })
  for (let edit = 0; edit < 100; edit++) {
    await note.change((doc) => doc.map('m').set('image', image.with(0, edit))).anchored()
    await world.pass(200)
  }
  expect(note.value().m.image[0]).toBe(99)
  expect(eventsOf(note)).toBeLessThan(30)
})

test('undo steps stay while the cluster has discarded nothing', async () => {
  const { log, open, commit } = setUp()
  const note = await open('recent')
  const undo = note.undoStack()
  await commit(note, (doc) => doc.text('body').insert(0, 'x'))
  log.fold('n')
  await commit(note, (doc) => doc.map('m').set('image', image))
  expect([undo.undo(), undo.undo(), note.value()]).toEqual([true, true, {}])
})

test('a writer that the cluster has forgotten drops its history too, and writes on', async () => {
  const { log, open, commit, wait } = setUp()
  const note = await open('recent')
  await commit(note, (doc) => doc.counter('n').add(1))
  for (let writers = 0; writers < 1010; writers++) {
    const other = await open()
    await commit(other, (doc) => doc.counter('n').add(1))
    await other.close()
    if (writers % 50 === 0) log.fold('n', forgetAll)
  }
  log.fold('n', forgetAll)
  const { base } = log.documents.get('n')
  expect(Doc.decode(base, { replica: 0 }).version().has(note.pipeline.writer.replica)).toBe(false)
  await commit(await open(), (doc) => doc.map('m').set('image', image))
  await wait()
  expect(eventsOf(note)).toBe(1)
  await commit(note, (doc) => doc.counter('n').add(1))
  expect([note.value().n, log.value('n').n]).toEqual([1012, 1012])
})

test.each([1, 2, 3, 4, 5, 6])('each edit counts once through outages and compactions, seed %i', async (seed) => {
  const { fixture, log, open, wait, commit } = setUp(seed)
  const random = seededRandom(seed)
  const notes = [await open('recent'), await open('recent'), await open('recent')]
  await commit(notes[0], (doc) => doc.text('body').insert(0, '.'))
  const receipts = []
  for (let edit = 0; edit < 200; edit++) {
    const run = (doc) => {
      doc.counter('n').add(1)
      doc.text('body').insert(random.u32() % doc.text('body').length, 'x')
      doc.map('m').set('image', image.subarray(0, 20_000))
    }
    receipts.push(notes[random.u32() % 3].change(run))
    if (random.u32() % 8 === 0) log.fold('n', forgetAll)
    if (random.u32() % 20 === 0) log.network = random.u32() % 2 === 0 ? 'down' : 'deaf'
    else fixture.reconnect()
    await wait(random.u32() % 12)
  }
  fixture.reconnect()
  await fixture.time.until(Promise.all(receipts.map((receipt) => receipt.anchored())))
  await wait(1_000)
  const inCluster = eventsOf(await open('all'))
  expect(inCluster).toBeLessThan(3 * 200)
  const results = notes.map((note) => [note.value().n, note.text('body').length, eventsOf(note)])
  expect(results).toEqual(notes.map(() => [200, 201, inCluster]))
})

test('a wrong value is refused', async () => {
  await expect(setUp().open('latest')).rejects.toThrow("'all' or 'recent'")
})

const bytesOn = ({ records, lists }) =>
  [...records.values(), ...[...lists].flatMap(({ items }) => items)].reduce((sum, { length }) => sum + length, 0)
const rewrite = (doc) => {
  doc.counter('n').add(1)
  doc.map('m').set('image', image.subarray(0, 20_000).with(0, Number(doc.counter('n').value)))
}

test.each(['stays open', 'is opened briefly', 'is under a kept prefix'])(
  'the storage of a document that %s levels off',
  async (how) => {
    const { fixture, log, open, wait, commit } = setUp()
    const { documents } = fixture.process()
    const writer = await open()
    if (how === 'is under a kept prefix') documents.keepDocs({ prefix: '', history: 'recent' })
    let note
    for (let edit = 0; edit < 40; edit++) {
      if (how === 'is opened briefly' || (how === 'stays open' && edit === 0)) {
        await fixture.time.until(Promise.resolve(note?.close()))
        note = await fixture.time.until(documents.doc('n', { history: 'recent' }))
      }
      await commit(writer, rewrite)
      await wait(6_000)
      log.fold('n', forgetAll)
    }
    expect(bytesOn(fixture.disk)).toBeLessThan(300_000)
    log.network = 'down'
    expect((await fixture.open(fixture.process().documents)).value().n).toBe(40)
  },
)

test.each([1, 2, 3, 4])('each stored edit counts once through crashes and compactions, seed %i', async (seed) => {
  const { fixture, log, wait } = setUp(seed)
  const random = seededRandom(seed)
  for (let run = 0; run < 6; run++) {
    const { documents, crash } = fixture.process()
    const note = await fixture.time.until(documents.doc('n', { history: 'recent' }))
    for (let edit = 0; edit < 20; edit++) {
      if (edit === 18) log.network = ['up', 'down', 'deaf'][random.u32() % 3]
      note.change(rewrite)
      await wait(1 + (random.u32() % 60))
      if (log.documents.has('n') && random.u32() % 3 === 0) log.fold('n', forgetAll)
    }
    await crash()
    fixture.reconnect()
  }
  fixture.process()
  await wait(5_000)
  expect([log.value('n').n, fixture.warnings]).toEqual([120, []])
})

test('the journal of a writer who never pauses levels off', async () => {
  const { fixture, log, wait } = setUp()
  const note = await fixture.time.until(fixture.process().documents.doc('n', { history: 'recent' }))
  for (let edit = 0; edit < 1_000; edit++) {
    note.change((doc) => doc.map('m').set('image', image.subarray(0, 1_000)))
    await wait(1)
    if (edit % 50 === 49) log.fold('n', forgetAll)
  }
  expect(bytesOn({ records: [], lists: fixture.disk.lists })).toBeLessThan(400_000)
})
