/** Documents of kind 2 (logs of opaque updates) in the state machine. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import { encodeUpdateArgs } from '../../execution/format/update-codec.ts'
import { documentLimits, encodeFoldArgs, unfoldedDocuments } from '../../execution/index.ts'
import { DocumentHarness, Writer, fold, hold, merge } from './documents-harness.ts'
import { call } from './harness.ts'

const { baseBytes, wholeBytes, tailUpdates } = documentLimits
const append = (key: string, update: string, created = 0): Uint8Array =>
  call('nitro documents', 'append', encodeUpdateArgs({ key: utf8(key), created, update: utf8(update) }))
const replace = (key: string, created: number, upTo: number, base: string): Uint8Array =>
  call('nitro documents', 'replace', encodeFoldArgs({ key: utf8(key), created, upTo, document: utf8(base) }))

test('the two kinds take no commands of each other, also after a restart, and the leader leaves kind 2 alone', () => {
  const harness = new DocumentHarness()
  const typed = new Writer(2).type('x')
  harness.run(append('ours', 'of the other kind at first'))
  harness.delete('ours')
  const { created } = harness.merge('ours', typed)
  harness.run(append('yjs', 'a'))
  for (let round = 0; round < 2; round++) {
    const wrong = [append('ours', 'a'), replace('ours', created, created, 'a'), hold('yjs')]
    wrong.push(fold('yjs', { created: created + 1, upTo: created + 1, document: typed }))
    expect(wrong.map((command) => harness.try(command))).toEqual(wrong.map(() => 'UnsupportedFormat'))
    expect(harness.try(merge('yjs', typed))).toBe('DocumentGone')
    expect(harness.list().documents.map(({ kind }) => kind)).toEqual([1, 2])
    expect([...unfoldedDocuments(harness.machine.documents)].map(({ name }) => name)).toEqual(['ours'])
    harness.flush()
    harness.restart()
  }
})

test('an update, a base and the whole are taken up to their limits', () => {
  const harness = new DocumentHarness()
  expect(harness.try(append('a', 'x'.repeat(baseBytes + 1)))).toBe('LimitExceeded baseBytes')
  expect(harness.try(append('a', 'x'.repeat(baseBytes)))).toBe('ok')
  expect(harness.try(replace('a', 1, 1, 'x'.repeat(baseBytes + 1)))).toBe('LimitExceeded baseBytes')
  expect(harness.try(replace('a', 1, 2, 'x'))).toBe('InvalidArgument')
  expect(harness.try(replace('a', 1, 1, 'x'.repeat(baseBytes)))).toBe('ok')
  const room = wholeBytes - (harness.list().documents[0]?.sizeBytes ?? 0)
  expect(harness.try(append('a', 'x'.repeat(room + 1)))).toBe('LimitExceeded wholeBytes')
  expect(harness.try(append('a', 'x'.repeat(room)))).toBe('ok')
  expect(harness.try(append('a', 'x'))).toBe('Overloaded tail')
})

test('a full tail takes updates again after a fold', () => {
  const harness = new DocumentHarness()
  for (let i = 1; i < tailUpdates; i++) harness.run(append('a', 'x'))
  const commands = [append('a', 'x'), append('a', 'x'), replace('a', 1, 1, 'x'), append('a', 'x')]
  expect(commands.map((command) => harness.try(command))).toEqual(['ok', 'Overloaded tail', 'ok', 'ok'])
})

test('racing folds lose and double nothing, through deletions and restarts', async () => {
  const kinds = fc.constantFrom('append', 'append', 'append', 'read', 'read', 'fold', 'fold', 'restart', 'delete')
  const property = fc.property(fc.array(fc.tuple(kinds, fc.nat(2)), { minLength: 60, maxLength: 80 }), (steps) => {
    const [harness, steady] = [new DocumentHarness(), new DocumentHarness()]
    const run = (command: Uint8Array): void => expect(harness.try(command)).toBe(steady.try(command))
    const folds = new Map<number, Uint8Array>()
    let expected = ''
    for (const [at, [kind, client]] of steps.entries()) {
      const { created, revision, base, updates } = harness.read('a')
      const whole = [base?.document ?? utf8(''), ...updates.map(({ update }) => update)]
        .map((one) => text(one))
        .join('')
      expect(whole).toBe(expected)
      if (kind === 'append') {
        run(append('a', `${at} `, created))
        expected += `${at} `
      } else if (kind === 'read') folds.set(client, replace('a', created, revision, whole))
      else if (kind === 'fold') run(folds.get(client) ?? replace('a', created, 0, 'of nothing'))
      else if (kind === 'restart') {
        harness.flush()
        harness.restart()
      } else if (client === 0) {
        expect(harness.delete('a')).toEqual(steady.delete('a'))
        expected = ''
      }
    }
    expect(harness.hash()).toBe(steady.hash())
  })
  await fc.assert(property, { numRuns: 20, seed: 37 })
})
