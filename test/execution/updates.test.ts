/** Documents of kind 2 (logs of opaque updates) in the state machine. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import { encodeUpdateArgs } from '../../execution/format/update-codec.ts'
import { documentLimits, encodeFoldArgs, unfoldedDocuments } from '../../execution/index.ts'
import { DocumentBox, Writer, fold, hold, merge } from './documents-box.ts'
import { call } from './harness.ts'

const { baseBytes, wholeBytes, tailUpdates } = documentLimits
const append = (key: string, update: string, created = 0): Uint8Array =>
  call('nitro documents', 'append', encodeUpdateArgs({ key: utf8(key), created, update: utf8(update) }))
const replace = (key: string, created: number, upTo: number, base: string): Uint8Array =>
  call('nitro documents', 'replace', encodeFoldArgs({ key: utf8(key), created, upTo, document: utf8(base) }))

test('the two kinds take no commands of each other, also after a restart, and the leader leaves kind 2 alone', () => {
  const box = new DocumentBox()
  const typed = new Writer(2).type('x')
  box.run(append('ours', 'of the other kind at first'))
  box.delete('ours')
  const { created } = box.merge('ours', typed)
  box.run(append('yjs', 'a'))
  for (let round = 0; round < 2; round++) {
    const wrong = [append('ours', 'a'), replace('ours', created, created, 'a'), hold('yjs')]
    wrong.push(fold('yjs', { created: created + 1, upTo: created + 1, document: typed }))
    expect(wrong.map((command) => box.try(command))).toEqual(wrong.map(() => 'UnsupportedFormat'))
    expect(box.try(merge('yjs', typed))).toBe('DocumentGone')
    expect(box.list().documents.map(({ kind }) => kind)).toEqual([1, 2])
    expect([...unfoldedDocuments(box.machine.documents)].map(({ name }) => name)).toEqual(['ours'])
    box.flush()
    box.restart()
  }
})

test('an update, a base and the whole are taken up to their limits', () => {
  const box = new DocumentBox()
  expect(box.try(append('a', 'x'.repeat(baseBytes + 1)))).toBe('LimitExceeded baseBytes')
  expect(box.try(append('a', 'x'.repeat(baseBytes)))).toBe('ok')
  expect(box.try(replace('a', 1, 1, 'x'.repeat(baseBytes + 1)))).toBe('LimitExceeded baseBytes')
  expect(box.try(replace('a', 1, 2, 'x'))).toBe('InvalidArgument')
  expect(box.try(replace('a', 1, 1, 'x'.repeat(baseBytes)))).toBe('ok')
  const room = wholeBytes - (box.list().documents[0]?.sizeBytes ?? 0)
  expect(box.try(append('a', 'x'.repeat(room + 1)))).toBe('LimitExceeded wholeBytes')
  expect(box.try(append('a', 'x'.repeat(room)))).toBe('ok')
  expect(box.try(append('a', 'x'))).toBe('Overloaded tail')
})

test('a full tail takes updates again after a fold', () => {
  const box = new DocumentBox()
  for (let i = 1; i < tailUpdates; i++) box.run(append('a', 'x'))
  const commands = [append('a', 'x'), append('a', 'x'), replace('a', 1, 1, 'x'), append('a', 'x')]
  expect(commands.map((command) => box.try(command))).toEqual(['ok', 'Overloaded tail', 'ok', 'ok'])
})

test('racing folds lose and double nothing, through deletions and restarts', () => {
  const kinds = fc.constantFrom('append', 'append', 'append', 'read', 'read', 'fold', 'fold', 'restart', 'delete')
  const property = fc.property(fc.array(fc.tuple(kinds, fc.nat(2)), { minLength: 60, maxLength: 80 }), (steps) => {
    const [box, steady] = [new DocumentBox(), new DocumentBox()]
    const run = (command: Uint8Array): void => expect(box.try(command)).toBe(steady.try(command))
    const folds = new Map<number, Uint8Array>()
    let expected = ''
    for (const [at, [kind, guest]] of steps.entries()) {
      const { created, revision, base, updates } = box.read('a')
      const whole = [base?.document ?? utf8(''), ...updates.map(({ update }) => update)]
        .map((one) => text(one))
        .join('')
      expect(whole).toBe(expected)
      if (kind === 'append') {
        run(append('a', `${at} `, created))
        expected += `${at} `
      } else if (kind === 'read') folds.set(guest, replace('a', created, revision, whole))
      else if (kind === 'fold') run(folds.get(guest) ?? replace('a', created, 0, 'of nothing'))
      else if (kind === 'restart') {
        box.flush()
        box.restart()
      } else if (guest === 0) {
        expect(box.delete('a')).toEqual(steady.delete('a'))
        expected = ''
      }
    }
    expect(box.hash()).toBe(steady.hash())
  })
  fc.assert(property, { numRuns: 20, seed: 37 })
})
