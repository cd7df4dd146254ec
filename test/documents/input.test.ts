/** Invalid arguments to the document API, and the size limit of a change. */
import { expect, test } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import { documentLimits } from '../../execution/index.ts'
import { largeDocumentLimits } from '../../execution/format/document-sizes-codec.ts'
import type { DocumentChanges, DocumentOptions, LiveDocument } from '../../src/api/index.ts'
import { unchanged } from '../../src/store/index.ts'
import { Fixture } from './fixture.ts'

/** Returns the code of the thrown or rejected error, or its name if it has no code. */
async function codeOf(work: () => unknown): Promise<string> {
  try {
    await work()
    return 'nothing'
  } catch (error) {
    return isNitroError(error) ? error.code : String(error)
  }
}

const add = (doc: DocumentChanges): void => doc.counter('n').add(1)

test('keys and options that make no sense are refused before anything is opened', async () => {
  const { documents } = new Fixture().process()
  const options: readonly unknown[] = [
    { initial: 5 },
    { initial: async (doc: DocumentChanges) => add(doc) },
    ...['7', -1, 1.5].map((lease) => ({ lease })),
    { signal: 5 },
  ]
  for (const wrong of options) {
    expect(await codeOf(() => documents.doc('n', wrong as DocumentOptions)), JSON.stringify(wrong)).toBe(
      'InvalidArgument',
    )
  }
  for (const key of ['\0n', 'half \ud800 a pair', new Uint8Array([0xff]), 5]) {
    expect(await codeOf(() => documents.doc(key as string)), String(key)).toBe('InvalidArgument')
  }
  for (const wrong of ['notes/', new Uint8Array([1]), null, { limit: 0 }]) {
    expect(await codeOf(() => documents.docs(wrong as object).next()), String(wrong)).toBe('InvalidArgument')
  }
  for (const key of ['', 'x'.repeat(4097), 'é'.repeat(2049)]) {
    expect(await codeOf(() => documents.doc(key))).toBe('KeyTooLarge')
  }
  const long = (doc: DocumentChanges): void => doc.text('t').insert(0, 'x'.repeat(largeDocumentLimits.updateBytes))
  expect(await codeOf(() => documents.doc('n', { initial: long }))).toBe('LimitExceeded')
})

test('what an open document can not do is refused at once, and changes nothing', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  const anything = note as unknown as Record<keyof LiveDocument, (...given: readonly unknown[]) => unknown>
  const later = async (doc: DocumentChanges): Promise<void> => add(doc)
  const wrong: readonly (() => unknown)[] = [
    () => anything.change(5),
    () => anything.exclusive(5),
    () => fixture.time.until(note.exclusive(later as unknown as () => void)),
    () => anything.on('changes', add),
    () => anything.on('change', undefined),
    () => anything.reach('7'),
    () => note.reach(NaN),
    () => note.change((doc) => doc.counter('n').add('1' as unknown as number)),
    () => unchanged('n' as unknown as LiveDocument),
  ]
  for (const call of wrong) expect(await codeOf(call), String(call)).toBe('InvalidArgument')
  const long = (doc: DocumentChanges): void => doc.register('r').set('x'.repeat(largeDocumentLimits.updateBytes))
  expect(await codeOf(() => note.change(long))).toBe('LimitExceeded')
  // A change is atomic, so no part of it is sent.
  const value = 'x'.repeat(largeDocumentLimits.updateBytes)
  const mixed: readonly ((doc: DocumentChanges) => void)[] = [
    (doc) => doc.register('r').set(value),
    (doc) => doc.map('m').register(value).set(1),
    (doc) => doc.list('l').insert(0, [1, { deep: [value] }]),
    (doc) => doc.movableList('l').insert(0, [value]),
    (doc) => doc.register('r').set(Array.from({ length: 2 ** 19 }, () => null)),
  ]
  for (const one of mixed) {
    const both = (doc: DocumentChanges): void => {
      add(doc)
      one(doc)
    }
    expect(await codeOf(() => note.change(both)), String(one)).toBe('LimitExceeded')
  }
  expect([note.value(), note.open, fixture.log.merges.length]).toEqual([{}, 0, 0])
  await fixture.time.until(note.change(add).anchored())
  expect(fixture.log.value('n')).toEqual({ n: 1 })
})

test('a device brings back everything that it has made, also when that is longer than an update may be', async () => {
  const fixture = new Fixture()
  const first = fixture.process()
  const note = await fixture.open(first.documents)
  fixture.log.network = 'down'
  const part = 'x'.repeat(documentLimits.updateBytes / 8)
  for (let i = 0; i < 20; i++) {
    note.change((doc) => {
      doc.text('t').insert(0, part)
      add(doc)
    })
  }
  await fixture.time.pass(1_000)
  await first.crash()
  fixture.reconnect()
  const again = await fixture.open(fixture.process().documents)
  await fixture.time.pass(10_000)
  expect(again.open).toBe(0)
  expect(fixture.log.value('n')).toMatchObject({ n: 20 })
  expect((fixture.log.value('n') as { t: string }).t).toHaveLength(20 * part.length)
  expect(Math.max(...fixture.log.merges.map(({ update }) => update.length))).toBeLessThanOrEqual(
    documentLimits.updateBytes,
  )
})

test('a change whose parts are of very different length comes in whole', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  const value = 'x'.repeat(documentLimits.updateBytes * 0.7)
  const receipt = note.change((doc) => {
    for (let i = 0; i < 50; i++) doc.counter(`c${i}`).add(1)
    for (const key of ['a', 'b', 'c']) doc.map('m').set(key, value)
  })
  await fixture.time.until(receipt.anchored())
  expect(Math.max(...fixture.log.merges.map(({ update }) => update.length))).toBeLessThanOrEqual(
    documentLimits.updateBytes,
  )
  expect(fixture.log.value('n')).toEqual(note.value())
})

test('exclusive changes of one opening take turns and are not in each other’s way', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  await fixture.time.until(Promise.all(Array.from({ length: 120 }, () => note.exclusive(add))))
  expect(fixture.log.value('n')).toEqual({ n: 120 })
  expect(fixture.log.merges).toHaveLength(120)
})

test('an exclusive change waits for a compaction until its timeout', async () => {
  const fixture = new Fixture()
  const { log, time } = fixture
  const note = await fixture.open(fixture.process().documents)
  await time.until(note.exclusive(add))
  log.documents.get('n').isHeld = true
  await expect(time.until(note.exclusive(add, { timeoutMs: 1_000 }))).rejects.toMatchObject({ code: 'Overloaded' })
  time.after(3_000, () => log.fold('n'))
  await time.until(note.exclusive(add))
  expect(log.value('n')).toEqual({ n: 2 })
})

test('a cluster that was restored from a backup gets back what a device has', async () => {
  const fixture = new Fixture()
  const { log, time } = fixture
  const [ann, ben] = [await fixture.open(fixture.process().documents), await fixture.open(fixture.process().documents)]
  const write = (note: LiveDocument, text: string): Promise<unknown> =>
    time.until(note.change((doc) => doc.text('t').insert(0, text)).anchored())
  await write(ann, 'old ')
  await time.pass(100)
  log.fold('n')
  const backup = log.backup()
  await write(ben, 'newer ')
  await time.pass(100)
  await write(ann, 'newest ')
  await time.pass(100)
  log.restore(backup)
  await write(ann, 'after ')
  await time.pass(1_000)
  expect(log.value('n')).toEqual({ t: 'after newest newer old ' })
  expect([ann.value(), ben.value()]).toEqual([log.value('n'), log.value('n')])
})

test('who may neither write nor read any more is told so, and can not go on', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  await fixture.time.until(note.change(add).anchored())
  fixture.log.isForbidden = true
  const receipt = note.change(add)
  expect(await codeOf(() => fixture.time.until(receipt.anchored()))).toBe('PermissionDenied')
  expect(await codeOf(() => note.change(add))).toBe('PermissionDenied')
})
