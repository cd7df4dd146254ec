/** What the state machine remembers of deleted Yjs documents. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import * as Y from 'yjs'
import { encodeValue, utf8 } from '../../base/index.ts'
import { WriterSearch } from '../../execution/documents/yjs-writers.ts'
import { flagsUpTo } from '../../execution/format/flags.ts'
import { decodeWriters, encodeUpdateArgs } from '../../execution/format/update-codec.ts'
import { encodeDocumentKey, encodeFoldArgs } from '../../execution/index.ts'
import { histories } from '../gateway/yjs/histories.ts'
import { activateCommand } from '../support/activation.ts'
import { DocumentHarness } from './documents-harness.ts'
import { call, payloadOf } from './harness.ts'

function updateBy(...writers: number[]): Uint8Array {
  const doc = new Y.Doc()
  for (const writer of writers) {
    doc.clientID = writer
    doc.getText().insert(0, 'x')
  }
  return Y.encodeStateAsUpdate(doc)
}

function found(update: Uint8Array, stepsMax = Infinity): number[] {
  const search = new WriterSearch(stepsMax)
  search.read(update)
  return [...search.writers]
}

function open(lastFlag = 22) {
  const harness = new DocumentHarness()
  payloadOf(harness.run(activateCommand({ programs: [], flags: flagsUpTo(lastFlag) })))
  const run = (method: string, args: Uint8Array) => payloadOf(harness.run(call('nitro documents', method, args)))
  const append = (name: string, update: Uint8Array) =>
    run('append', encodeUpdateArgs({ key: utf8(name), created: 0, update }))
  const writers = (name: string) =>
    decodeWriters(payloadOf(harness.machine.query('nitro documents', 'deletedWriters', encodeDocumentKey(utf8(name)))))
  return { harness, run, append, writers }
}

test('the search finds the writers that Yjs finds, and the first of them in a truncated update', async () => {
  const property = fc.property(histories, fc.nat(), ({ whole }, end) => {
    const expected = [...Y.parseUpdateMeta(whole).to.keys()]
    expect(found(whole)).toEqual(expected)
    const some = found(whole.subarray(0, end % whole.length))
    expect(some).toEqual(expected.slice(0, some.length))
  })
  await fc.assert(property, { numRuns: 30, seed: 1 })
})

test('the search ends when its steps are used up', () => {
  expect(found(updateBy(1, 2, 3, 4), 2)).toEqual([4, 3])
})

test('writers of the base, of updates and of earlier documents outlast a restart, except for the id of a template', () => {
  const { harness, run, append, writers } = open()
  append('a', updateBy(2001))
  harness.delete('a')
  const document = updateBy(0, 2002, 2003)
  append('a', document)
  const { created } = harness.read('a')
  run('replace', encodeFoldArgs({ key: utf8('a'), created, upTo: created, document }))
  append('a', updateBy(2004))
  harness.delete('a')
  harness.flush()
  harness.restart()
  expect([writers('a'), writers('b')]).toEqual([[2003, 2002, 2004, 2001], []])
})

test('the oldest deletions are forgotten first', () => {
  const { harness, append, writers } = open()
  payloadOf(harness.run(call('nitro cluster', 'configure', encodeValue({ quotaKeys: 200 }))))
  for (const name of ['a', 'b', 'c', 'b', 'd']) {
    append(name, updateBy(2001))
    harness.delete(name)
  }
  expect(['a', 'b', 'c', 'd'].map(writers)).toEqual([[], [2001], [], [2001]])
})

test('without flag 22 a deletion leaves nothing', () => {
  const { harness, append } = open(21)
  append('a', updateBy(2001))
  harness.delete('a')
  expect(harness.machine.state.index.size).toBe(0)
})
