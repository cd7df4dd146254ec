/** The `documents` program: the updates that it accepts and rejects, and the watch events that it emits. */
import { describe, expect, test } from 'vitest'
import { latin1, utf8 } from '../../base/index.ts'
import { documentLimits } from '../../execution/index.ts'
import { DocumentBox, Writer, eventsOf, fold, hold, merge } from './documents-box.ts'
import { Box, codeOf, put } from './harness.ts'

describe('merging', () => {
  test('keeps what was sent, for everybody who reads it', () => {
    const box = new DocumentBox()
    const [ann, bob] = [new Writer(1), new Writer(2)]
    const first = box.merge('notes/1', ann.type('hello'), { fresh: 1 })
    expect(first).toEqual({ revision: 1, created: 1 })
    bob.doc.applyAll(box.read('notes/1').updates.map(({ update }) => update))
    expect(box.merge('notes/1', bob.type(' world'), { created: 1 })).toEqual({ revision: 2, created: 1 })
    expect(box.open('notes/1').text('body').toString()).toBe('hello world')
    expect(eventsOf(box)).toEqual(['1 created notes/1', '1 merged notes/1', '2 merged notes/1'])
    expect(box.list()).toMatchObject({ documents: [{ key: utf8('notes/1'), created: 1, changed: 2 }], more: false })
    expect(box.delete('notes/1')).toEqual({ revision: 3, deleted: true })
    expect(box.read('notes/1')).toMatchObject({ created: 0, updates: [] })
    expect(eventsOf(box, 3)).toEqual(['3 deleted notes/1'])
  })

  test('is unknown until flag 4 is on', () => {
    const box = new Box({ activate: false })
    expect(codeOf(box.run(merge('a', new Writer(1).type('a'))))).toBe('UnknownProgram')
  })

  test('survives a restart', () => {
    const box = new DocumentBox()
    const ann = new Writer(1)
    for (let i = 0; i < 5; i++) {
      box.merge('a', ann.type(`${i}`))
      box.run(put('k', 'v'))
      box.flush()
      const hash = box.hash()
      box.restart()
      expect(box.hash()).toBe(hash)
    }
    const { created, changed } = box.read('a')
    expect(codeOf(box.run(fold('a', { created, upTo: changed, document: ann.doc.encode() })))).toBe('ok')
    expect(box.open('a').text('body').toString()).toBe('01234')
    box.flush()
    const hash = box.hash()
    box.restart()
    expect(box.hash()).toBe(hash)
    expect(box.open('a').text('body').toString()).toBe('01234')
    box.merge('a', ann.type('5'))
    expect(box.open('a').text('body').toString()).toBe('012345')
  })
})

describe('an update is refused', () => {
  const begun = (): readonly [DocumentBox, Writer, number] => {
    const [box, ann] = [new DocumentBox(), new Writer(2)]
    return [box, ann, box.merge('a', ann.type('hello')).created]
  }

  test('for a document that was deleted, even if another one has its name', () => {
    const [box, ann, created] = begun()
    box.delete('a')
    expect(box.try(merge('a', ann.type('!'), { created }))).toBe('DocumentGone')
    box.merge('a', new Writer(3).type('another'))
    expect(box.try(merge('a', ann.type('!'), { created }))).toBe('DocumentGone')
    expect(box.try(merge('a', new Writer(4).type('x')))).toBe('ok')
  })

  test('if it is damaged, and the document stays', () => {
    const [box, ann] = begun()
    const update = ann.type(' world')
    for (const bytes of [update.slice(1), update.slice(0, -1), utf8('no update'), new Uint8Array()]) {
      expect(['NotCanonical', 'UnsupportedFormat']).toContain(box.try(merge('a', bytes)))
    }
    expect(box.open('a').text('body').toString()).toBe('hello')
  })

  test('if it builds on what the log does not have', () => {
    const [box, ann] = begun()
    const [first, second] = [ann.type('1'), ann.type('2')]
    expect(box.try(merge('a', second))).toBe('PastMissing')
    expect(box.try(merge('b', second))).toBe('PastMissing')
    expect([first, second].map((update) => box.try(merge('a', update)))).toEqual(['ok', 'ok'])
  })

  test('if it was made without what the document has forgotten', () => {
    const [box, ann] = begun()
    const bob = new Writer(3)
    bob.doc.merge(ann.doc)
    box.merge('a', ann.type('!'))
    expect(box.fold('a', (doc) => doc.compact(doc.version()))).toBe('ok')
    expect(box.try(merge('a', bob.type('?')))).toBe('HistoryCompacted')
    expect(box.try(merge('a', ann.type('.')))).toBe('ok')
  })

  test('if it would forget what a later update builds beside', () => {
    const [box, ann, created] = begun()
    const bob = new Writer(3)
    bob.doc.merge(ann.doc)
    box.merge('a', ann.type('!'))
    const { revision: upTo } = box.read('a')
    const doc = box.open('a')
    doc.compact(doc.version())
    const late = bob.type('?')
    box.merge('a', late)
    expect(box.try(fold('a', { created, upTo, document: doc.encode() }))).toBe('Conflict changed')
    expect(box.open('a').text('body').toString()).toContain('?')
    expect(box.try(merge('a', ann.type('.')))).toBe('ok')
  })

  test('for times more than five minutes ahead of the log', () => {
    const [box] = begun()
    const late = (replica: number, ms: number): Uint8Array =>
      new Writer(replica, () => ms).change((doc) => doc.register('r').set(1))
    expect(box.try(merge('a', late(3, 1_300_001)), 1_000_000)).toBe('InvalidArgument ahead')
    expect(box.try(merge('a', late(4, 1_300_000)), 1_000_000)).toBe('ok')
    // Later updates may continue from that timestamp, even if the log's clock was set back.
    expect(box.try(merge('a', late(5, 1_300_000)), 10)).toBe('ok')
    expect(box.try(merge('a', late(6, 1_300_002)), 10)).toBe('InvalidArgument ahead')
    box.flush()
    box.restart()
    expect(box.try(merge('a', late(7, 1_300_000)), 10)).toBe('ok')
  })

  test('if somebody else has the same replica id', () => {
    const [box] = begun()
    const twin = new Writer(2)
    expect(box.try(merge('a', twin.type('HELLO'), { fresh: 5 }))).toBe('Conflict replica')
  })

  test('if it had to be the first one since a revision, and was not', () => {
    const [box, ann, created] = begun()
    const bob = new Writer(3)
    bob.doc.merge(ann.doc)
    const { revision } = box.merge('a', ann.type('!'))
    const update = bob.type('?')
    expect(box.try(merge('a', update, { only: created }))).toBe('Conflict changed')
    expect(box.try(merge('a', update, { created, only: revision }))).toBe('ok')
  })

  test('if its author knew of no document, and the first change of the store has begun one', () => {
    const [box, , created] = begun()
    expect(created).toBe(1)
    expect(box.try(merge('a', new Writer(3).type('hello'), { only: 1 }))).toBe('Conflict changed')
  })

  test('under names that no key may have', () => {
    const [box, ann] = begun()
    for (const [name, code] of [
      ['', 'KeyTooLarge'],
      ['x'.repeat(4097), 'KeyTooLarge'],
      ['\0n', 'InvalidArgument reserved'],
    ] as const) {
      expect(box.try(merge(name, ann.type('.')))).toBe(code)
    }
  })
})

test('nobody hears what a document had before it was held and folded', () => {
  const [box, ann] = [new DocumentBox(), new Writer(2)]
  box.merge('a', ann.type('secret'))
  box.merge(
    'a',
    ann.change((doc) => doc.text('body').delete(0, 6)),
  )
  box.run(hold('a'))
  expect(box.fold('a')).toBe('ok')
  expect(() => eventsOf(box, 1)).toThrow('history begins at revision 4')
  expect(eventsOf(box, 4)).toEqual(['4 released a'])
  box.flush()
  box.restart()
  expect(() => eventsOf(box, 1)).toThrow('history begins at revision 4')
})

test('what is known is answered, and takes no room', () => {
  const [box, ann] = [new DocumentBox(), new Writer(2)]
  const update = ann.type('hello')
  const first = box.merge('a', update)
  box.merge('a', ann.type(' world'))
  expect(box.merge('a', update)).toEqual({ revision: 2, created: first.created })
  expect(box.read('a').updates).toHaveLength(2)
  expect(box.machine.revision).toBe(2)
})

describe('folding', () => {
  test('ends a hold, during which nobody can change the document', () => {
    const [box, ann] = [new DocumentBox(), new Writer(2)]
    expect(box.try(hold('a'))).toBe('DocumentGone')
    const { created } = box.merge('a', ann.type('hello'))
    expect([box.try(hold('a')), box.try(hold('a'))]).toEqual(['ok', 'ok'])
    const update = ann.type('!')
    expect(box.try(merge('a', update))).toBe('Overloaded folding')
    expect(box.fold('a')).toBe('ok')
    expect(box.try(merge('a', update))).toBe('ok')
    expect(eventsOf(box, 3)).toEqual(['3 released a', '4 merged a'])
    box.run(hold('a'))
    // A fold up to a revision before the hold does not release it.
    expect(box.try(fold('a', { created, upTo: 1, document: box.open('a').encode() }))).toBe('ok')
    expect(box.try(merge('a', ann.type('?')))).toBe('Overloaded folding')
    expect(box.try(fold('a', { created, upTo: 0, document: new Uint8Array() }))).toBe('ok')
    expect(box.read('a')).toMatchObject({ base: { upTo: 1 }, updates: [{ revision: 4 }] })
  })

  test('refuses what no document could be, and the document stays', () => {
    const [box, ann] = [new DocumentBox(), new Writer(2)]
    const { created } = box.merge('a', ann.type('hello'))
    for (const document of [utf8('damaged'), ann.doc.encode().slice(0, -9)]) {
      expect(box.try(fold('a', { created, upTo: 1, document }))).toBe('NotCanonical')
    }
    expect(box.try(fold('a', { created: 9, upTo: 1, document: ann.doc.encode() }))).toBe('DocumentGone')
    expect(box.try(fold('a', { created, upTo: 2, document: ann.doc.encode() }))).toBe('InvalidArgument')
    expect(box.open('a').text('body').toString()).toBe('hello')
  })

  test('leaves nothing of the old base, on disk neither', () => {
    const box = new DocumentBox({ capacity: undefined, garbageBytes: 1 })
    const ann = new Writer(2)
    for (let i = 0; i < 15; i++) {
      box.merge('a', ann.type(`${i}`.repeat(4000)))
      expect(box.fold('a', (doc) => doc.compact(doc.version()))).toBe('ok')
      box.flush()
    }
    const stored = [...box.disk.values()].reduce((sum, value) => sum + value.length, 0)
    expect(stored).toBeLessThan(3 * ann.doc.encode().length + 200_000)
  })
})

describe('the limits of documents', () => {
  const { updateBytes, wholeBytes, tailUpdates, baseBytes, foldedBytes, smallBytes } = documentLimits

  test('hold for one update, and for all since the last fold', () => {
    const box = new DocumentBox({ capacity: undefined })
    const overhead = new Writer(2).type('x'.repeat(updateBytes - 100)).length - (updateBytes - 100)
    const fits = 'x'.repeat(updateBytes - overhead)
    expect(box.try(merge('a', new Writer(2).type(`${fits}x`)))).toBe('LimitExceeded updateBytes')
    const many = Math.floor(wholeBytes / updateBytes) - 1
    for (let i = 0; i < many; i++) expect(box.try(merge('a', new Writer(100 + i).type(fits)))).toBe('ok')
    expect(box.try(merge('a', new Writer(3).type(fits)))).toBe('Overloaded tail')
    expect(box.open('a').text('body')).toHaveLength(fits.length * many)
    const { created, changed } = box.read('a')
    const document = new Uint8Array(foldedBytes + 1)
    expect(box.try(fold('a', { created, upTo: changed, document }))).toBe('LimitExceeded foldedBytes')
  })

  test('leave a document that is too large only small changes, which can make it smaller', () => {
    const [box, ann] = [new DocumentBox({ capacity: undefined }), new Writer(2)]
    const part = 'x'.repeat(100_000)
    for (let length = 0; length <= baseBytes; length += part.length) {
      expect(box.try(merge('a', ann.type(part)))).toBe('ok')
    }
    expect(box.fold('a')).toBe('ok')
    expect(box.try(merge('a', ann.type('y'.repeat(smallBytes))))).toBe('LimitExceeded baseBytes')
    const bob = new Writer(3)
    bob.doc.merge(box.open('a'))
    const shorter = bob.change((doc) => doc.text('body').delete(0, 200_000))
    expect(box.try(merge('a', shorter))).toBe('ok')
    expect(box.fold('a', (doc) => doc.settle(doc.version()))).toBe('ok')
    expect(box.try(merge('a', bob.type('z'.repeat(smallBytes))))).toBe('ok')
  })

  test('hold for the number of updates', () => {
    const [box, ann] = [new DocumentBox({ capacity: undefined }), new Writer(2)]
    for (let i = 0; i < tailUpdates; i += 1024) {
      const updates = Array.from({ length: 1024 }, () => merge('a', ann.type('x')))
      expect(new Set(box.apply(updates).map(codeOf))).toEqual(new Set(['ok']))
    }
    const update = ann.type('x')
    expect(box.try(merge('a', update))).toBe('Overloaded tail')
    expect(box.fold('a')).toBe('ok')
    expect(box.try(merge('a', update))).toBe('ok')
  })
})

test('a list has pages, and reads nothing but what it shows', () => {
  const box = new DocumentBox()
  const names = ['a', 'a/1', 'a/2', 'b', 'b\0', 'b\0\0']
  for (const name of names) for (let i = 0; i < 3; i++) box.merge(name, new Writer(i).type(name))
  const seen: string[] = []
  for (let after = '', more = true; more; after = seen.at(-1) ?? '') {
    const page = box.list('', after, 2)
    seen.push(...page.documents.map(({ key }) => latin1(key)))
    more = page.more
  }
  expect(seen).toEqual(names)
  expect(box.list('a/').documents.map(({ key }) => latin1(key))).toEqual(['a/1', 'a/2'])
})

test('documents are apart from keys, and a backup that is restored keeps both', () => {
  const box = new DocumentBox()
  box.merge('a', new Writer(2).type('document'))
  box.run(put('a', 'key'))
  expect(box.get('a')).toBe('key')
  box.machine.raiseRevision(1000)
  box.flush()
  box.restart()
  expect(box.machine.revision).toBe(1002)
  expect(box.open('a').text('body').toString()).toBe('document')
  expect(() => eventsOf(box, 1)).toThrow('history begins at revision 1002')
})
