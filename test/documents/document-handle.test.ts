import { describe, expect, test } from 'vitest'
import type { NitroError } from '../../base/index.ts'
import { isNitroError, utf8 } from '../../base/index.ts'
import { encodeDocumentRead } from '../../execution/format/document-codec.ts'
import type { DocumentChange, DocumentChanges, Engine, LiveDocument } from '../../src/api/index.ts'
import { Documents } from '../../src/documents/index.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { FakeLog } from './fake-log.ts'

interface Fixture {
  readonly time: VirtualTime
  readonly log: FakeLog
  /** Another process. */
  readonly process: () => Documents
}

function fixture(): Fixture {
  const time = new VirtualTime()
  const log = new FakeLog(time)
  let seed = 1
  const process = (): Documents =>
    new Documents({ engine: log, ports: { clock: time, scheduler: time, random: seededRandom(seed++) } })
  return { time, log, process }
}

async function codeOf(work: Promise<unknown>): Promise<string> {
  const error: unknown = await work.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  return isNitroError(error) ? error.code : String(error)
}

const textOf = (doc: LiveDocument): string => doc.text('body').toString()

describe('opening at a member that is behind', () => {
  const meanwhiles = {
    'others have gone on': async (note: LiveDocument) =>
      void (await note.change((doc) => doc.text('body').insert(1, 'b')).anchored()),
    'it was deleted, and began anew': async (_note: LiveDocument, documents: Documents) => {
      await documents.deleteDoc('n')
      await (await documents.doc('n')).change((doc) => doc.text('body').insert(0, 'new')).anchored()
    },
  }

  test.each(Object.entries(meanwhiles))('%s', async (_name, meanwhile) => {
    const { time, log, process } = fixture()
    const documents = process()
    const note = await time.until(documents.doc('n'))
    await time.until(note.change((doc) => doc.text('body').insert(0, 'a')).anchored())
    const old = await time.until(log.query('nitro documents', 'read', encodeDocumentRead(utf8('n'), 0)))
    await time.until(meanwhile(note, documents))
    const behind: Engine = {
      command: (program, method, args) => log.command(program, method, args),
      watch: (...args) => log.watch(...args),
      query: (program, method, args, options) =>
        options?.consistency === 'committed' ? Promise.resolve(old) : log.query(program, method, args),
    }
    const ports = { clock: time, scheduler: time, random: seededRandom(9) }
    const opened = await time.until(new Documents({ engine: behind, ports }).doc('n'))
    expect(opened.value()).toEqual(log.value('n'))
    expect(opened.revision).toBe(log.revision)
  })
})

describe('changes on their way into the log', () => {
  test('the first change leaves at once, later ones together', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('notes/7'))
    const first = note.change((doc) => doc.text('body').insert(0, 'a'))
    expect(first.state).toBe('local')
    expect(textOf(note)).toBe('a')
    await Promise.resolve()
    for (const letter of 'bcd') note.change((doc) => doc.text('body').insert(0, letter))
    const last = note.change((doc) => doc.counter('edits').add(1))
    expect(note.open).toBe(5)
    const { revision } = await time.until(last.anchored())
    expect(log.merges).toHaveLength(2)
    expect(log.merges.map(({ fresh }) => fresh)).toEqual([1, 4])
    expect(first.state).toBe('anchored')
    expect(note.open).toBe(0)
    expect(revision).toBe(log.revision)
    expect(log.value('notes/7')).toEqual({ body: 'dcba', edits: 1 })
  })

  test('who types without a pause sends ten times a second', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('n'))
    for (let key = 0; key < 50; key++) {
      note.change((doc) => doc.counter('keys').add(1))
      await time.pass(20)
    }
    await time.pass(100)
    expect(log.value('n')).toEqual({ keys: 50 })
    expect(log.merges.length).toBe(11)
  })

  test('who waits for a change does not wait for others to gather', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('n'))
    const startMs = time.monotonicMs()
    for (let key = 0; key < 50; key++) await time.until(note.change((doc) => doc.counter('keys').add(1)).anchored())
    expect(time.monotonicMs() - startMs).toBeLessThan(100)
    expect(log.merges.length).toBe(50)
  })

  test('changes that are made together leave together, also by many who each wait for their own', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('n'))
    const typist = async (letter: string): Promise<void> => {
      for (let key = 0; key < 3; key++) await note.change((doc) => doc.text('body').insert(0, letter)).anchored()
    }
    await time.until(Promise.all(['a', 'b', 'c', 'd'].map(typist)))
    expect(log.merges.map(({ fresh }) => fresh)).toEqual([4, 4, 4])
    expect(log.value('n')).toEqual({ body: 'dcba'.repeat(3) })
  })

  test('what one process changes, another one is told of', async () => {
    const { time, process } = fixture()
    const [ann, ben] = [await time.until(process().doc('n')), await time.until(process().doc('n'))]
    const heard: DocumentChange[] = []
    ben.on('change', (change) => heard.push(change))
    const body = ben.text('body')
    await time.until(ann.change((doc) => doc.text('body').insert(0, 'hello')).anchored())
    await time.pass(10)
    expect(body.toString()).toBe('hello')
    expect(heard).toMatchObject([{ origin: 'remote', patches: [{ type: 'sequence' }] }])
    expect(ben.createRevision).toBe(ann.createRevision)
    await time.until(ben.change((doc) => doc.text('body').insert(5, ' you')).anchored())
    await time.pass(10)
    expect(textOf(ann)).toBe('hello you')
    expect(heard.map(({ origin }) => origin)).toEqual(['remote', 'local'])
  })

  test('without a network changes wait, and a sending without an answer is repeated, and counts once', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('n'))
    log.network = 'down'
    const receipt = note.change((doc) => doc.counter('edits').add(1))
    await time.pass(20_000)
    expect(receipt.state).toBe('local')
    log.network = 'deaf'
    await time.pass(20_000)
    expect(log.merges.length).toBeGreaterThan(1)
    note.change((doc) => doc.counter('edits').add(1))
    log.network = 'up'
    await time.until(receipt.anchored())
    await time.pass(1_000)
    expect(note.open).toBe(0)
    expect(log.value('n')).toEqual({ edits: 2 })
    // Only events that nobody can have seen count as fresh.
    expect(log.merges.map(({ fresh }) => fresh).slice(0, 3)).toEqual([1, 0, 0])
  })

  test('a change that throws has changed nothing, nor has one that returns a promise', async () => {
    const { time, log, process } = fixture()
    const note = await time.until(process().doc('n'))
    await time.until(note.change((doc) => doc.text('body').insert(0, 'kept')).anchored())
    const heard: DocumentChange[] = []
    note.on('change', (change) => heard.push(change))
    const body = note.text('body')
    const fail = (): void => {
      note.change((doc) => {
        doc.text('body').delete(0, 4)
        doc.fence('text', 'body')
        throw new Error('no')
      })
    }
    expect(fail).toThrow('no')
    const later = async (doc: DocumentChanges): Promise<void> => doc.text('body').delete(0, 4)
    expect(() => note.change(later as unknown as () => void)).toThrow('async')
    expect([body.toString(), note.open, heard]).toEqual(['kept', 0, []])
    expect(() => body.insert(0, 'x')).toThrow('for reading only')
    await time.until(note.change((doc) => doc.text('body').insert(4, '!')).anchored())
    expect(log.value('n')).toEqual({ body: 'kept!' })
    expect(body.toString()).toBe('kept!')
  })

  test('a deleted document refuses open changes with a copy, and takes no others', async () => {
    const { time, log, process } = fixture()
    const documents = process()
    const note = await time.until(documents.doc('n'))
    await time.until(note.change((doc) => doc.counter('edits').add(1)).anchored())
    const events: string[] = []
    note.on('refused', ({ error, copy }) =>
      events.push(`refused ${(error as NitroError).code} ${copy.counter('edits').value}`),
    )
    note.on('deleted', () => events.push('deleted'))
    log.network = 'down'
    const receipt = note.change((doc) => doc.counter('edits').add(1))
    log.remove('n')
    log.network = 'up'
    expect(await codeOf(time.until(receipt.anchored()))).toBe('DocumentGone')
    expect(events).toEqual(['refused DocumentGone 2', 'deleted'])
    expect(() => note.change((doc) => doc.counter('edits').add(1))).toThrow('open it again')
    const again = await time.until(documents.doc('n'))
    expect(again.value()).toEqual({})
  })
})
