/**
 * A CRDT document that has dropped all history below a compaction frontier: the information and operations that remain,
 * and the updates that it rejects.
 */
import { describe, expect, test } from 'vitest'
import { ByteReader, isNitroError } from '../../base/index.ts'
import { readUpdate } from '../../crdt/codec/update.ts'
import { readFrontier } from '../../crdt/doc/snapshot.ts'
import { shapesOf } from '../../crdt/doc/state.ts'
import { openEnvelope } from '../../crdt/doc/envelope.ts'
import { Doc } from '../../crdt/index.ts'
import type { Version } from '../../crdt/index.ts'
import { survivingMarks } from '../../crdt/text/snapshot-marks.ts'
import { openAgainAndAgain } from './laws/openings.ts'
import { codeOf, must } from './support.ts'

/** A document with a half-deleted text, compacted up to its latest version. */
function settled(): { doc: Doc; before: Version; old: Uint8Array } {
  const doc = new Doc({ replica: 1 })
  doc.text('t').insert(0, 'a secret note')
  const old = must(doc.commit())
  doc.text('t').delete(2, 7)
  doc.map('m').set('k', 'v')
  const before = doc.version()
  doc.commit()
  doc.settle(doc.version())
  return { doc, before, old }
}

describe('a document that has forgotten everything', () => {
  test('has its values, and no deleted text in its bytes', () => {
    const { doc } = settled()
    expect(doc.value()).toEqual({ m: { k: 'v' }, t: 'a note' })
    expect(doc.events).toBe(0)
    expect(Buffer.from(doc.encode()).includes('secret')).toBe(false)
    expect(Doc.decode(doc.encode(), { replica: 2 }).value()).toEqual(doc.value())
  })

  test('goes on under the same handles, with its listeners and undo', () => {
    const doc = new Doc({ replica: 1 })
    const [text, list] = [doc.text('t'), doc.movableList('l')]
    const stack = doc.undoStack()
    text.insert(0, 'first')
    doc.commit()
    const frontier = doc.version()
    list.push(1, 2)
    doc.map('m').set('k', 1)
    doc.commit()
    let told = 0
    doc.on(() => told++)
    doc.settle(frontier)
    text.insert(5, '!')
    doc.commit()
    expect([text.toString(), told, doc.value()]).toEqual(['first!', 1, { l: [1, 2], m: { k: 1 }, t: 'first!' }])
    expect([stack.undo(), stack.undo()]).toEqual([true, true])
    expect(doc.value()).toEqual({ t: 'first' })
    // Text typed below the compaction frontier is no longer known as an edit.
    expect(stack.undo()).toBe(false)
    expect([stack.redo(), stack.redo()]).toEqual([true, true])
    expect(doc.value()).toEqual({ l: [1, 2], m: { k: 1 }, t: 'first!' })
  })

  test('gives nothing from below its floor', () => {
    const { doc, before } = settled()
    expect(doc.since(before)).toEqual(new Doc({ replica: 3 }).since(new Map()))
    expect(codeOf(() => doc.since(new Map([[1, 3]])))).toBe('HistoryCompacted')
    expect(codeOf(() => doc.at(new Map([[1, 3]])))).toBe('HistoryCompacted')
    expect(codeOf(() => new Doc({ replica: 3 }).merge(doc))).toBe('HistoryCompacted')
    expect(doc.at(before).value()).toEqual(doc.value())
  })

  test('skips what it had, and refuses what was made without it', () => {
    const { doc, old } = settled()
    const bytes = doc.encode()
    expect(doc.apply(old)).toEqual([])
    const other = new Doc({ replica: 2 })
    other.map('m').set('k', 'late')
    expect(codeOf(() => doc.apply(must(other.commit())))).toBe('HistoryCompacted')
    expect([doc.encode(), doc.pending]).toEqual([bytes, 0])
  })

  test('refuses to bring back text that it has forgotten', () => {
    const doc = new Doc({ replica: 1 })
    const stack = doc.undoStack()
    doc.text('t').insert(0, 'note')
    doc.commit()
    doc.text('t').delete(0, 4)
    doc.commit()
    const log = doc.fork(9)
    log.settle(log.version())
    stack.undo()
    expect(codeOf(() => log.apply(must(doc.commit())))).toBe('HistoryCompacted')
  })

  test('keeps its floor below an edit that was taken back above it', () => {
    const doc = new Doc({ replica: 1 })
    const stack = doc.undoStack()
    doc.map('m').set('first', 1)
    doc.text('t').insert(0, 'note')
    doc.commit()
    const before = doc.version()
    doc.text('t').delete(0, 4)
    doc.commit()
    const middle = doc.version()
    stack.undo()
    doc.commit()
    doc.settle(middle)
    expect(doc.settledAt).toEqual(before)
    expect(doc.value()).toEqual({ m: { first: 1 }, t: 'note' })
  })

  test('does not forget changes that nobody else has', () => {
    const doc = new Doc({ replica: 1 })
    doc.counter('n').add(1)
    expect(codeOf(() => doc.settle(doc.version()))).toBe('InvalidArgument')
    doc.commit()
    doc.settle(doc.version())
    expect(doc.counter('n').value).toBe(1n)
  })

  test('is refused whole by whoever knows only earlier formats', () => {
    const update = openEnvelope(settled().doc.encode(), undefined)
    expect(update[0]).toBe(3)
  })
})

describe('the newest writers', () => {
  /** A document edited by `writers` writers, one after the other. */
  function crowd(writers: number): Doc {
    let update: Uint8Array | undefined
    const log = new Doc({ replica: 0 })
    const core = log['core']
    for (let replica = 1; replica <= writers; replica++) {
      Object.assign(core, { replica })
      core.allGiven()
      log.text('t').insert(0, 'x')
      update = log.commit()
    }
    expect(update).toBeDefined()
    Object.assign(core, { replica: 0 })
    return log
  }

  test('are 1,000; what an earlier one makes next is refused', () => {
    const whole = crowd(1100)
    const early = whole.fork(0)
    Object.assign(early['core'], { replica: 100 })
    early['core'].allGiven()
    const log = Doc.decode(whole.encode(), { replica: 0 })
    log.settle(log.version())
    expect([log.settledAt.size, [...log.settledAt.keys()][0]]).toEqual([1000, 101])
    early.text('t').insert(0, 'y')
    const next = must(early.commit())
    expect(codeOf(() => log.apply(next))).toBe('HistoryCompacted')
    whole.apply(next)
    expect(codeOf(() => log.merge(whole))).toBe('HistoryCompacted')
    // One of the newest writers continues to edit.
    Object.assign(whole['core'], { replica: 1100 })
    const late = Doc.decode(log.encode(), { replica: 1100 })
    late.text('t').insert(0, 'z')
    log.apply(must(late.commit()))
    expect(log.text('t').length).toBe(1101)
  })

  test('are enough to tell what a document with a floor lacks', () => {
    const whole = crowd(1100)
    const log = Doc.decode(whole.encode(), { replica: 0 })
    log.settle(log.version())
    const writer = whole.fork(5000)
    writer.text('t').insert(0, 'new')
    expect(writer.since(log.version())).toEqual(must(writer.commit()))
    expect(log.merge(writer)).toHaveLength(1)
    expect(log.text('t').toString()).toBe(writer.text('t').toString())
  })

  test('and the heads can be read without the document', () => {
    const { doc } = settled()
    const { ground } = readUpdate(new ByteReader(openEnvelope(doc.encode(), undefined)), shapesOf)
    expect(readFrontier(must(ground))).toEqual({ counts: new Map([[1, 21]]), heads: [{ rid: 1, seq: 20 }] })
  })
})

describe('marks that nobody can see', () => {
  const mark = (start: number, end: number, value: string | null, key = 'bold') => ({
    key,
    value,
    start,
    end,
    name: undefined,
  })

  test('are those under later ones, those without text, and those that take away nothing', () => {
    const [low, left, right] = [mark(1, 8, 'a'), mark(0, 4, 'b'), mark(4, 9, 'c')]
    expect(survivingMarks([low, left, right])).toEqual([left, right])
    expect(survivingMarks([left, right, low])).toEqual([left, right, low])
    expect(survivingMarks([mark(3, 3, 'a'), mark(5, 3, 'a'), mark(0, 3, null)])).toEqual([])
    const [bold, hole] = [mark(0, 9, 'a'), mark(3, 5, null)]
    expect(survivingMarks([bold, hole, mark(3, 5, null, 'link')])).toEqual([bold, hole])
    expect(survivingMarks([bold, mark(0, 9, null)])).toEqual([])
  })

  test('are found in little time among very many', () => {
    const marks = Array.from({ length: 20_000 }, (_none, i) => mark(i, 40_001 - i, i % 2 === 0 ? null : 'x'))
    expect(survivingMarks(marks)).toHaveLength(19_999)
  })
})

test('a document stays small that is opened again and again', () => {
  const { most, settled: left, failures } = openAgainAndAgain(1000, 1)
  expect(failures).toEqual([])
  expect(most).toBeGreaterThan(left)
})

test('errors name the event', () => {
  const { doc } = settled()
  const other = new Doc({ replica: 2 })
  other.map('m').set('k', 'late')
  try {
    doc.apply(must(other.commit()))
  } catch (error) {
    expect(isNitroError(error) && error.details).toEqual({ rid: 2, seq: 0 })
  }
  expect.assertions(1)
})
