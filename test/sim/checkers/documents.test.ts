/** Tests the document checkers with logs and facts that satisfy their properties, and with ones that violate them. */
import { expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import { documentBounds, encodeDocumentBase } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { LiveDocument } from '../../../src/api/index.ts'
import { AnchoredChangesStay } from '../../simulator/checkers/documents/anchored-stay.ts'
import { ChangesCountOnce } from '../../simulator/checkers/documents/count-once.ts'
import { DeletedDocumentsStay } from '../../simulator/checkers/documents/deleted-stay.ts'
import { DocumentsConverge } from '../../simulator/checkers/documents/documents-converge.ts'
import type { DocumentFact } from '../../simulator/checkers/documents/facts.ts'
import { FoldsKeepValues } from '../../simulator/checkers/documents/folds-keep.ts'
import { DocumentLog } from '../../simulator/checkers/documents/log.ts'
import { markChange } from '../../simulator/checkers/documents/change-markers.ts'
import { RefusalsReported } from '../../simulator/checkers/documents/refusals-reported.ts'
import { must } from '../../crdt/support.ts'
import { entry, uncounted } from './fixtures.ts'

const [start] = documentBounds('note')
const updateKey = `${start.slice(0, -1)}\x01${'\0'.repeat(8)}`
const change = (change: string, created = 0): DocumentFact => ({
  kind: 'document changed',
  by: 'phone',
  document: 'note',
  created,
  change,
})
const anchored = (change: string, created = 1): DocumentFact => ({
  kind: 'change anchored',
  by: 'phone',
  document: 'note',
  created,
  change,
})

/** A log with one document, all its checkers, and one writer. */
class World {
  readonly found: string[] = []
  readonly log = new DocumentLog()
  readonly writer = new Doc({ replica: 7 })
  private readonly report = (what: string): void => void this.found.push(what)
  readonly converge = this.log.add(new DocumentsConverge(this.log, this.report))
  readonly once = this.log.add(new ChangesCountOnce(this.report))
  readonly anchored = new AnchoredChangesStay(this.log, this.report)
  readonly refused = new RefusalsReported(this.log, this.report, uncounted)
  readonly deleted = this.log.add(new DeletedDocumentsStay(this.report))
  readonly folds = this.log.add(new FoldsKeepValues(this.report, uncounted))
  private revision = 0
  private created = 0
  private base = { value: encodeDocumentBase({ kind: 1, upTo: 0, document: new Uint8Array() }), upTo: 0, mod: 0 }
  private updates: { readonly revision: number }[] = []

  tell(...facts: readonly DocumentFact[]): void {
    for (const fact of facts) for (const each of [this.anchored, this.refused, this.deleted]) each.told(fact)
  }

  /** Makes a change with this id on the writer's copy, and returns the update without sending it. */
  made(change: string, run: (doc: Doc) => void = () => undefined): Uint8Array {
    return must(
      this.writer.transact((doc) => {
        markChange(doc, change)
        run(doc)
      }),
    )
  }

  merge(update: Uint8Array): void {
    const isNew = this.created === 0
    const events = [{ kind: 'put', key: updateKey, value: () => update }]
    if (isNew) events.unshift({ kind: 'put', key: start, value: () => new Uint8Array() })
    this.apply(events, () => {
      if (isNew) this.created = this.base.mod = this.revision
      this.updates.push({ revision: this.revision })
    })
  }

  end(): void {
    this.created = 0
    this.updates = []
    this.apply([{ kind: 'delete', key: start, value: () => new Uint8Array() }])
  }

  /** Replaces the updates by a new base. */
  fold(document: Uint8Array, upTo = this.revision): void {
    this.apply([], () => {
      this.base = { value: encodeDocumentBase({ kind: 1, upTo, document }), upTo, mod: this.revision }
      this.updates = this.updates.filter(({ revision }) => revision > upTo)
    })
  }

  /** Applies one entry with two changes and a fold that compacts them, so the checkers never see them. */
  skip(): void {
    this.revision += 2
    this.apply([], undefined, this.revision + 1)
  }

  private apply(
    events: readonly { kind: string; key: string; value(): Uint8Array }[],
    done = (): void => {},
    documentCompactRevision = 0,
  ): void {
    const revision = ++this.revision
    done()
    const { base, updates, created } = this
    const documents = {
      state: { keys: { record: () => 1 }, records: { mod: () => base.mod }, valueOf: () => base.value },
      find: () => (created === 0 ? undefined : { base: 1, upTo: base.upTo, tail: { updates } }),
    }
    const machine = {
      revision,
      documentCompactRevision,
      documents,
      visitEvents(_from: number, visit: (event: object) => boolean) {
        for (const event of events) visit({ revision, ...event })
      },
    }
    this.log.applied('n1', entry(revision, 1), machine as unknown as Machine)
  }
}

test('documents whose changes arrive once, are folded and stay are as they should be', () => {
  const world = new World()
  world.tell(change('a'), change('b'))
  world.merge(world.made('a', (doc) => doc.text('body').insert(0, 'a b ')))
  world.tell(anchored('a'))
  const { writer } = world
  world.fold(writer.encode())
  world.merge(world.made('b', (doc) => doc.list('items').push('b')))
  writer.settle(writer.version())
  world.fold(writer.encode())
  world.refused.settled()
  world.anchored.check('note', 1, writer)
  expect([world.folds.folds, world.folds.floors]).toEqual([2, 1])
  expect(world.found).toEqual([])
})

test('an update without its past is seen, and a copy that differs', () => {
  const world = new World()
  const first = world.made('a')
  const second = world.made('b')
  world.merge(second)
  expect(world.found).toEqual(['the log took an update of note at 1, but it builds on what the log does not have'])
  world.merge(first)
  const note = (parts: Partial<LiveDocument>): LiveDocument =>
    Object.assign(world.writer.fork(8), {
      key: 'note',
      open: 0,
      createRevision: 1,
      ...parts,
    }) as unknown as LiveDocument
  expect(world.converge.difference(note({}))).toBeUndefined()
  expect(world.converge.difference(note({ open: 2 }))).toBe('2 changes of note are open')
  expect(world.converge.difference(note({ createRevision: 4 }))).toMatch(/that of revision 4, and in the log that of 1/)
  world.made('c')
  expect(world.converge.difference(note({}))).toBe('note differs from the log: it lacks [] and has [c] in addition')
})

test('what counts twice is seen: changes, words and elements', () => {
  const twice = (run: (doc: Doc) => void): string[] => {
    const world = new World()
    world.merge(world.made('a', run))
    return world.found
  }
  expect(twice((doc) => doc.counter('count').add(1))).toEqual(['note in the log at 1: 1 changes count 2 times'])
  expect(twice((doc) => doc.counter('filled').add(2))).toEqual(['note in the log at 1: it was filled 2 times'])
  expect(twice((doc) => doc.text('body').insert(0, 'a b a '))).toEqual([
    'note in the log at 1: the word a is there twice',
  ])
  expect(twice((doc) => doc.list('items').push('x', 'x'))).toEqual([
    'note in the log at 1: the element x is there twice',
  ])
})

test('an anchored change must be in the log, and stay there', () => {
  const world = new World()
  world.merge(world.made('a'))
  world.tell(anchored('a'), anchored('b'))
  expect(world.found).toEqual(['phone was told that the log has b in note of revision 1, and it does not'])
  world.found.length = 0
  world.anchored.check('note', 1, new Doc({ replica: 1 }))
  expect(world.found).toContain('the log had a of phone in note, and has lost it')
})

test('nobody claims a loss when a part of the log was not seen: another document may have the name', () => {
  const world = new World()
  world.merge(world.made('a'))
  world.tell(anchored('a'))
  world.skip()
  world.anchored.check('note', 1, new Doc({ replica: 1 }))
  expect(world.found).toEqual([])
})

test('a change may only vanish with what it was on', () => {
  const wrote: DocumentFact = { kind: 'device wrote', by: 'phone' }
  const over = (isLost: boolean): DocumentFact => ({ kind: 'writer over', by: 'phone', isLost })
  const told: DocumentFact = {
    kind: 'changes refused',
    by: 'phone',
    document: 'note',
    code: 'DocumentGone',
    changes: ['a'],
  }
  const vanished = (...facts: readonly DocumentFact[]): string[] => {
    const world = new World()
    world.tell(...facts)
    world.refused.settled()
    return world.found
  }
  expect(vanished(change('a'), over(false))).toEqual([])
  expect(vanished(change('a'), wrote, over(true))).toEqual([])
  expect(vanished(change('a'), wrote, told)).toEqual([])
  expect(vanished(change('a'), wrote, over(false))).toEqual([
    'a of phone in note is not in the log, and nobody was told',
  ])
})

test('a change of a deleted document must not come into the next one', () => {
  const world = new World()
  world.merge(world.made('a'))
  world.tell(change('b', 1))
  world.end()
  world.merge(world.writer.since(new Map()))
  expect(world.found).toEqual([])
  world.made('b')
  world.merge(world.writer.since(new Map([[7, world.writer.events - 2]])))
  expect(world.found).toEqual(['b was made in note of revision 1, and came into that of 3 at 4'])
})

test('a base that lacks something, or updates that are gone, are seen', () => {
  const folded = (run: (world: World) => void): string[] => {
    const world = new World()
    world.merge(world.made('a', (doc) => doc.text('body').insert(0, 'word ')))
    run(world)
    return world.found
  }
  expect(folded((world) => world.fold(new Doc({ replica: 1 }).encode())).join()).toMatch(
    /^the fold of note at 2: .* instead of/,
  )
  expect(folded((world) => world.fold(utf8('nonsense'))).join()).toMatch(/^the fold of note at 2: it can't be opened/)
  const late = folded((world) => {
    const before = world.writer.encode()
    world.merge(world.made('b'))
    world.fold(before)
  })
  expect(late.join()).toMatch(/^the fold of note at 3: /)
})
