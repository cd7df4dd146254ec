import { describe, expect, test, vi } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import type { DocumentChanges, LiveDocument } from '../../src/api/index.ts'
import { MemoryDisk, MemoryStorage } from '../../src/documents/offline/memory.ts'
import { Fixture } from './fixture.ts'

const type = (note: LiveDocument, text: string): void =>
  void note.change((doc) => doc.text('body').insert(doc.text('body').length, text))
const textOf = (note: LiveDocument): string => note.text('body').toString()

describe('a device', () => {
  test('has everything after a restart without a network, and sends what the log lacks', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    const first = fixture.process()
    const note = await fixture.open(first.documents)
    type(note, 'one ')
    await time.pass(3_000)
    log.network = 'down'
    type(note, 'two ')
    await time.pass(100)
    type(note, 'three')
    await time.pass(100)
    await first.crash()

    const second = fixture.process()
    const again = await fixture.open(second.documents)
    expect(textOf(again)).toBe('one two three')
    type(again, '!')
    await time.pass(100)
    log.network = 'up'
    second.documents.retryNow()
    await time.pass(3_000)
    expect(log.value('n')).toEqual({ body: 'one two three!' })
    expect([again.open, fixture.disk.lists.size]).toEqual([0, 0])
  })

  test.each(['down', 'deaf', 'up'])(
    'shows the changes of a handle that is still closing while the network is %s',
    async (network) => {
      const fixture = new Fixture()
      const { time, log } = fixture
      const { documents } = fixture.process()
      const note = await fixture.open(documents)
      type(note, 'one ')
      await time.pass(3_000)
      log.network = network
      type(note, 'two')
      void note.close()
      const beganMs = time.monotonicMs()
      const again = await time.until(documents.doc('n', { timeoutMs: 500 }))
      expect(textOf(again)).toBe('one two')
      expect(time.monotonicMs() - beganMs).toBeLessThan(1_000)
      fixture.reconnect()
      await time.pass(30_000)
      expect([log.value('n'), again.open]).toEqual([{ body: 'one two' }, 0])
    },
  )

  test.each(['its first record', 'a later record', 'a change'])(
    'keeps all offline edits after its disk was too full for %s',
    async (what) => {
      const fixture = new Fixture()
      const { time, log } = fixture
      const whileFullFor = async (step, work) => {
        const full = step === what && vi.spyOn(MemoryStorage.prototype, what === 'a change' ? 'run' : 'write')
        if (full) full.mockRejectedValue(new Error('the disk is full'))
        const result = await work()
        await time.pass(3_000)
        if (full) full.mockRestore()
        return result
      }
      const other = await fixture.open(fixture.process(new MemoryDisk()).documents)
      type(other, 'one ')
      await time.pass(3_000)
      const first = fixture.process()
      const note = await whileFullFor('its first record', () => fixture.open(first.documents))
      if (what === 'a later record') await whileFullFor(what, () => type(other, 'more '))
      log.network = 'down'
      if (what === 'a change') await whileFullFor(what, () => type(note, 'two '))
      type(note, 'three')
      await time.pass(100)
      await first.crash()
      expect(textOf(await fixture.open(fixture.process().documents))).toBe(textOf(note))
    },
  )

  test('sends what was left although nobody opens the document', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    log.network = 'down'
    const first = fixture.process()
    type(await fixture.open(first.documents), 'left')
    await time.pass(100)
    await first.crash()
    log.network = 'up'
    fixture.process()
    await time.pass(3_000)
    expect(log.value('n')).toEqual({ body: 'left' })
    expect(fixture.disk.lists.size).toBe(0)
  })

  test('shows what was left, whenever a program opens the document', async () => {
    for (let turns = 0; turns < 30; turns++) {
      const fixture = new Fixture()
      const { time, log } = fixture
      const first = fixture.process()
      const note = await fixture.open(first.documents)
      type(note, 'here')
      await time.pass(3_000)
      log.network = 'down'
      type(note, ' and there')
      await time.pass(100)
      await first.crash()
      log.network = 'up'
      const { documents } = fixture.process()
      // Meanwhile the device begins to send it by itself.
      for (let turn = 0; turn < turns; turn++) await Promise.resolve()
      expect(textOf(await fixture.open(documents)), `after ${turns} turns`).toBe('here and there')
    }
  })

  test('two tabs share it, and neither loses nor doubles anything', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    log.network = 'down'
    const tabs = [fixture.process(), fixture.process()]
    const notes: LiveDocument[] = []
    for (const { documents } of tabs) notes.push(await fixture.open(documents))
    for (const note of notes) note.change((doc) => doc.counter('edits').add(1))
    await time.pass(100)
    await tabs[0]?.crash()
    log.network = 'up'
    tabs[1]?.documents.retryNow()
    await time.pass(5_000)
    expect(log.value('n')).toEqual({ edits: 2 })
    expect(notes[1]?.counter('edits').value).toBe(2n)
  })

  test('a copy of a device sends the same changes, and they count once', async () => {
    const fixture = new Fixture()
    const { time, log, disk } = fixture
    log.network = 'down'
    const first = fixture.process()
    type(await fixture.open(first.documents), 'once')
    await time.pass(100)
    await first.crash()
    const copy = new MemoryDisk()
    for (const list of disk.lists) copy.lists.add({ ...list })
    log.network = 'up'
    const notes = [await fixture.open(fixture.process().documents), await fixture.open(fixture.process(copy).documents)]
    for (const note of notes) type(note, '!')
    await time.pass(5_000)
    expect(log.value('n')).toEqual({ body: 'once!!' })
    expect(notes.map(textOf)).toEqual(['once!!', 'once!!'])
  })

  test('keeps what its first changes build on, also when history is cut off while it is away', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    const far = await fixture.open(fixture.process(new MemoryDisk()).documents)
    type(far, 'shared ')
    await time.pass(100)
    const first = fixture.process()
    const note = await fixture.open(first.documents)
    log.network = 'down'
    type(note, 'mine')
    await time.pass(10)
    await first.crash()
    log.network = 'up'
    far.change((doc) => doc.text('body').insert(0, 'all '))
    await time.pass(100)
    log.fold('n', (doc) => doc.settle(doc.version()))
    const again = await fixture.open(fixture.process().documents)
    await time.pass(3_000)
    expect([textOf(again), fixture.disk.lists.size]).toEqual(['all shared mine', 0])
    expect(log.value('n')).toEqual({ body: 'all shared mine' })
  })

  test.each([
    { pace: 'every few seconds', pauseMs: 3_000 },
    { pace: 'within a second', pauseMs: 100 },
  ])(
    'keeps what waiting changes build on, when other tabs give the record new histories $pace',
    async ({ pauseMs }) => {
      const fixture = new Fixture()
      const { time, log } = fixture
      const first = fixture.process()
      const note = await fixture.open(first.documents)
      type(note, 'shared ')
      await time.pass(3_000)
      first.cut()
      type(note, 'mine')
      const far = await fixture.open(fixture.process(new MemoryDisk()).documents)
      for (const word of ['c ', 'b ', 'a ']) {
        far.change((doc) => doc.text('body').insert(0, word))
        await time.pass(200)
        log.fold('n', (doc) => doc.settle(doc.version()))
        const tab = fixture.process()
        log.network = 'down'
        const other = await fixture.open(tab.documents)
        other.change((doc) => doc.counter('tabs').add(1))
        fixture.reconnect()
        await time.pass(pauseMs)
        await tab.crash()
      }
      await first.crash()
      const again = await fixture.open(fixture.process().documents)
      await time.pass(3_000)
      expect([textOf(again), fixture.disk.lists.size]).toEqual(['a b c shared mine', 0])
      expect(log.value('n')).toEqual({ body: 'a b c shared mine', tabs: 3 })
    },
  )

  test('fills a document once, also when others began it and its first life was short', async () => {
    const fixture = new Fixture()
    const { time, log, disk } = fixture
    log.network = 'down'
    const first = fixture.process()
    const initial = (doc: DocumentChanges): void => doc.text('body').insert(0, 'Title ')
    const note = await time.until(first.documents.doc('n', { initial }))
    type(note, 'mine')
    await time.pass(1_000)
    await first.crash()
    log.network = 'up'
    const far = await fixture.open(fixture.process(new MemoryDisk()).documents)
    type(far, 'theirs ')
    await time.pass(100)
    log.fold('n', (doc) => doc.settle(doc.version()))
    disk.records.clear()
    const again = await fixture.open(fixture.process().documents)
    await time.pass(3_000)
    expect(log.value('n')).toEqual({ body: 'theirs mine' })
    expect([textOf(again), disk.lists.size]).toEqual(['theirs mine', 0])
  })

  test('a document that was deleted meanwhile does not come back, and its changes are handed out', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    const first = fixture.process()
    const note = await fixture.open(first.documents)
    type(note, 'old ')
    await time.pass(3_000)
    log.network = 'down'
    type(note, 'new')
    await time.pass(100)
    await first.crash()
    log.remove('n')
    log.network = 'up'
    const second = fixture.process()
    await time.pass(3_000)
    const again = await fixture.open(second.documents)
    const copies: string[] = []
    again.on('refused', ({ error, copy }) => {
      copies.push(`${isNitroError(error) ? error.code : ''}: ${copy.text('body').toString()}`)
    })
    await time.pass(1_000)
    expect(copies).toEqual(['DocumentGone: old new'])
    expect(log.value('n')).toBeUndefined()
    expect((await fixture.open(second.documents)).value()).toEqual({})
  })

  test.each(['new', 'older'])(
    'keeps nothing of a document (%s) for a page that reloads at its deletion',
    async (age) => {
      const fixture = new Fixture()
      const { time, log } = fixture
      const first = fixture.process()
      const note = await fixture.open(first.documents)
      let crashed: Promise<void> | undefined
      note.on('deleted', () => void (crashed = first.crash()))
      type(note, 'in the ')
      await time.pass(age === 'new' ? 0 : 3_000)
      type(note, 'log')
      await time.pass(300)
      expect(log.value('n')).toEqual({ body: 'in the log' })
      log.remove('n')
      log.tell()
      await time.pass(300)
      expect(crashed).toBeDefined()
      await crashed
      const again = await fixture.open(fixture.process().documents)
      const told: string[] = []
      again.on('refused', () => told.push('refused'))
      again.on('deleted', () => told.push('deleted'))
      await time.pass(3_000)
      expect([told, again.value()]).toEqual([[], {}])
    },
  )

  test('a document that is missing after its end does not get what was made before', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    const first = fixture.process()
    const note = await fixture.open(first.documents)
    type(note, 'old ')
    await time.pass(200)
    log.network = 'down'
    type(note, 'new')
    await time.pass(100)
    await first.crash()
    log.remove('n')
    log.network = 'up'
    const again = await fixture.open(fixture.process().documents)
    type(again, 'another')
    await time.pass(3_000)
    expect([textOf(again), log.value('n')]).toEqual(['another', { body: 'another' }])
  })

  test('keeps a prefix fresh, for when there is no network', async () => {
    const fixture = new Fixture()
    const { time, log } = fixture
    const elsewhere = fixture.process(null).documents
    const far = await fixture.open(elsewhere, 'notes/1')
    type(far, 'one')
    await time.pass(100)
    const { documents } = fixture.process()
    const kept = documents.keepDocs({ prefix: 'notes/' })
    await time.until(kept.fresh)
    type(far, ' more')
    type(await fixture.open(elsewhere, 'notes/2'), 'two')
    await time.pass(5_000)
    log.network = 'down'
    expect(textOf(await fixture.open(documents, 'notes/1'))).toBe('one more')
    expect(textOf(await fixture.open(documents, 'notes/2'))).toBe('two')
  })
})
