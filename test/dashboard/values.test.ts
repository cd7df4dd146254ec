import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { withContext, diffLines, textSpliceOf } from '../../src/platform/dashboard/data/diff.ts'
import { assign, checkUnchanged, fieldsOf, isEditable, parseValue } from '../../src/platform/dashboard/data/fields.ts'
import type { DocField } from '../../src/platform/dashboard/data/fields.ts'
import { bytesIn, draftOf, dump, indented } from '../../src/platform/dashboard/data/values.ts'

describe('values', () => {
  test('a draft that nobody touches gives the same bytes, and holds nothing that a text area would change', async () => {
    const bytes = fc
      .array(fc.constantFrom(97, 10, 13, 13, 0, 0xc3, 0xa9), { maxLength: 5 })
      .map((all) => Uint8Array.from(all))
    const holds = fc.property(bytes, (value) => {
      expect(bytesIn(draftOf(value))).toEqual(value)
      expect(draftOf(value).text).not.toMatch(/[\r\0]/)
    })
    await fc.assert(holds, { numRuns: 500 })
    expect(draftOf(utf8('a\r\nb'))).toEqual({ form: 'crlf', text: 'a\nb' })
    expect(bytesIn({ form: 'hex', text: '0a f' })).toBeUndefined()
  })

  test('JSON is indented as the platform does it, but long numbers keep their digits', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => indented(JSON.stringify(value)) === JSON.stringify(value, undefined, 2)),
    )
    expect(indented('[12345678901234567890, 1.0]')).toBe('[\n  12345678901234567890,\n  1.0\n]')
  })

  test('bytes are shown with their place and their ASCII', () => {
    expect(dump(utf8('ab\nd\0'), 4)).toBe('00000 61 62 0a 64 ab.d\n00004 00          .')
  })
})

describe('differences', () => {
  test('the lines give back both texts, also where comparing would cost too much', async () => {
    const text = fc.array(fc.constantFrom('a', 'b', 'c', '')).map((lines) => lines.join('\n'))
    const holds = fc.property(text, text, fc.constantFrom(-1, Infinity), (before, after, timeoutMs) => {
      const without = (kind: string): string =>
        diffLines(before, after, timeoutMs)
          .flatMap((line) => (line.kind === kind ? [] : line.text))
          .join('\n')
      expect([without('added'), without('removed')]).toEqual([before, after])
    })
    await fc.assert(holds)
  })

  test('two edits at both ends of a long text are shown as two edits', () => {
    const lines = Array.from({ length: 2_000 }, (_, at) => String(at))
    const edited = lines.with(1, 'x').with(1_998, 'y')
    const changed = diffLines(lines.join('\n'), edited.join('\n'), Infinity).filter(({ kind }) => kind !== 'same')
    expect(changed.map(({ kind, text }) => `${kind} ${text}`).join()).toBe('removed 1,added x,removed 1998,added y')
  })

  test('only changes and the lines near them are shown', () => {
    const lines = withContext(diffLines('1\n2\n3\n4\n5\n6\n7', '0\n1\n2\n3\n4\n5\n7', Infinity), 1)
    expect(lines.map(({ kind, text }) => `${kind} ${text}`)).toEqual([
      'added 0',
      'same 1',
      'gap ',
      'same 5',
      'removed 6',
      'same 7',
    ])
  })

  test('typing never cuts a character in two', () => {
    expect(textSpliceOf('a🙂b', 'a🙃b')).toEqual({ at: 1, removed: 2, added: 2 })
    expect(textSpliceOf('\u{1f642}', '\u{1fa42}')).toEqual({ at: 0, removed: 2, added: 2 })
  })
})

describe('documents', () => {
  function filled(): { readonly doc: Doc; readonly field: (name: string) => DocField } {
    const doc = new Doc({ replica: 1 })
    doc.text('body').insert(0, 'hello')
    doc.register('none').set([])
    doc.register('raw').set(Uint8Array.of(1))
    doc.counter('likes').add(2)
    doc.list('steps').push('a', 'b')
    doc.addWinsSet('tags').add('x')
    doc.map('about').set('owner', { name: 'ada' })
    doc.map('about').enableWinsFlag('open').enable()
    const fields = fieldsOf(doc, 100)
    return { doc, field: (name) => fields.find((one) => one.name === name) as DocField }
  }

  test('each value is found with its kind, and looking changes nothing', () => {
    const { doc, field } = filled()
    doc.commit()
    expect(fieldsOf(doc, 100).map(({ maps, name, kind }) => [...maps, name, kind].join(' '))).toEqual([
      ...['about open enableWinsFlag', 'about owner entry', 'body text', 'likes counter'],
      ...['none register', 'raw register', 'steps list', 'tags addWinsSet'],
    ])
    expect([fieldsOf(doc, 3).length, doc.commit()]).toEqual([3, undefined])
    expect([isEditable(field('raw')), isEditable(field('likes'))]).toEqual([false, true])
  })

  test('a value is not offered for editing if saving it would turn a bigint into a number', () => {
    const values = [{ id: 5n }, { id: 5 }, { id: 2n ** 53n + 1n }]
    const fields = values.map((value): DocField => ({ maps: [], name: 'one', kind: 'register', value }))
    expect(fields.map(isEditable)).toEqual([false, true, true])
  })

  test('a large integer that somebody types keeps its digits', () => {
    expect(parseValue('[9007199254740993]')).toEqual([9007199254740993n])
  })

  test('what others have added meanwhile stays, and other changes since the read are conflicts', () => {
    const { doc, field } = filled()
    doc.counter('likes').add(10)
    doc.addWinsSet('tags').add('theirs')
    const values: Record<string, Value> = { likes: 3, tags: ['y'], steps: ['a', 'c', 'b'], open: false, owner: 7 }
    for (const [name, value] of Object.entries(values)) assign(doc, field(name), value)
    expect([doc.counter('likes').value, doc.map('about').enableWinsFlag('open').value]).toEqual([13n, false])
    expect(doc.addWinsSet('tags').values().map(String).toSorted()).toEqual(['theirs', 'y'])
    expect(doc.value()).toMatchObject({ steps: ['a', 'c', 'b'], about: { owner: 7 } })
    for (const name of ['steps', 'open', 'owner'])
      expect(() => checkUnchanged(doc, field(name))).toThrow('had changed meanwhile')
    for (const name of ['likes', 'tags', 'none']) expect(() => checkUnchanged(doc, field(name))).not.toThrow()
    expect(() => assign(doc, field('likes'), '3')).toThrow('a whole number')
  })
})
