/**
 * Compliance suite for documents, run against the stores of nodes and clients. `open` returns two stores of one
 * cluster.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import { isNitroError } from '../../base/index.ts'
import type { DocumentChange, DocumentStore, Leases, LiveDocument, Store } from '../../src/api/index.ts'
import { put, unchanged } from '../../src/store/index.ts'

export interface OpenDocuments {
  readonly store: Store
  readonly leases: Leases
  /** The store of another process. */
  readonly other: DocumentStore
}

let names = 0

/** Registers the suite. */
export function documentsSuite(open: () => Promise<OpenDocuments>): void {
  let fixture: OpenDocuments
  beforeAll(async () => {
    fixture = await open()
  })

  /** The same new document in both stores. */
  const both = async (): Promise<readonly [LiveDocument, LiveDocument]> => {
    const key = `notes/${++names}`
    return [await fixture.store.doc(key), await fixture.other.doc(key)]
  }
  const codeOf = async (work: Promise<unknown>): Promise<string> => {
    const error: unknown = await work.then(
      () => undefined,
      (reason: unknown) => reason,
    )
    return isNitroError(error) ? error.code : String(error)
  }

  describe('documents', () => {
    test('what two change at once merges, and both are told', async () => {
      const [ann, ben] = await both()
      const heard: DocumentChange['origin'][] = []
      ben.on('change', ({ origin }) => heard.push(origin))
      const first = ann.change((doc) => doc.text('body').insert(0, 'hello'))
      const second = ben.change((doc) => doc.counter('edits').add(1))
      expect([ann.value(), ben.value()]).toEqual([{ body: 'hello' }, { edits: 1 }])
      const revision = Math.max((await first.anchored()).revision, (await second.anchored()).revision)
      await Promise.all([ann.reach(revision), ben.reach(revision)])
      expect(ann.value()).toEqual({ body: 'hello', edits: 1 })
      expect(ben.value()).toEqual(ann.value())
      expect(heard).toEqual(['local', 'remote'])
      expect((await ben.read()).value()).toEqual(ann.value())
      await Promise.all([ann.close(), ben.close()])
    })

    test('a document and a key of one name never meet', async () => {
      const [note] = await both()
      await note.change((doc) => doc.register('a').set(1)).anchored()
      expect(await fixture.store.get(note.key)).toBeUndefined()
      await note.close()
    })

    test('documents are listed by key, in pages as long as one asks for', async () => {
      const prefix = `list${++names}/`
      for (const name of ['b', 'a', 'c']) {
        await using note = await fixture.store.doc(prefix + name)
        await note.change((doc) => doc.register('name').set(name)).anchored()
      }
      const listed = async (limit?: number): Promise<string[]> => {
        const keys: string[] = []
        for await (const { key } of fixture.other.docs({ prefix, limit })) keys.push(key.slice(prefix.length))
        return keys
      }
      expect(await listed()).toEqual(['a', 'b', 'c'])
      expect(await listed(2)).toEqual(['a', 'b'])
    })

    test('an exclusive change runs on the newest state, and again when somebody comes first', async () => {
      const [ann, ben] = await both()
      const spend = (note: LiveDocument): Promise<{ readonly revision: number }> =>
        note.exclusive((doc) => doc.register('left').set(Number(doc.register('left').get() ?? 10) - 1))
      const done = await Promise.all([spend(ann), spend(ben), spend(ann), spend(ben)])
      await ann.reach(Math.max(...done.map(({ revision }) => revision)))
      expect(ann.register('left').get()).toBe(6)
      await Promise.all([ann.close(), ben.close()])
    })

    test('what fills a missing document is there once, whoever does it', async () => {
      const key = `filled/${++names}`
      const initial = (doc: { text(name: string): { insert(at: number, text: string): void } }): void =>
        doc.text('body').insert(0, '# Title')
      const notes = await Promise.all([fixture.store.doc(key, { initial }), fixture.other.doc(key, { initial })])
      const receipts = notes.map((note) => note.change((doc) => doc.counter('open').add(1)).anchored())
      const revisions = (await Promise.all(receipts)).map(({ revision }) => revision)
      for (const note of notes) await note.reach(Math.max(...revisions))
      expect(notes.map((note) => note.value())).toEqual(Array(2).fill({ body: '# Title', open: 2 }))
      await using late = await fixture.other.doc(key, { initial: (doc) => doc.text('body').insert(0, 'other') })
      expect(late.text('body').toString()).toBe('# Title')
      await Promise.all(notes.map((note) => note.close()))
    })

    test('a deleted document is gone for everybody', async () => {
      const [ann, ben] = await both()
      const { revision } = await ann.change((doc) => doc.counter('edits').add(1)).anchored()
      await ben.reach(revision)
      const gone = new Promise<void>((resolve) => void ben.on('deleted', resolve))
      expect(await fixture.store.deleteDoc(ann.key)).toMatchObject({ deleted: true })
      await gone
      expect(() => ben.change((doc) => doc.counter('edits').add(1))).toThrow('deleted')
      expect(await fixture.store.deleteDoc(ann.key)).toMatchObject({ deleted: false })
    })

    test('undoing takes back own changes only', async () => {
      const [ann, ben] = await both()
      const undo = ann.undoStack()
      ann.change((doc) => doc.text('body').insert(0, 'ann '))
      const { revision } = await ann.change((doc) => doc.register('a').set(1)).anchored()
      await ben.reach(revision)
      const late = await ben.change((doc) => doc.text('body').insert(4, 'ben')).anchored()
      await ann.reach(late.revision)
      expect([undo.undo(), undo.undo(), undo.undo()]).toEqual([true, true, false])
      expect(ann.value()).toEqual({ body: 'ben' })
      expect(undo.redo()).toBe(true)
      expect(ann.text('body').toString()).toBe('ann ben')
      await Promise.all([ann.close(), ben.close()])
    })

    test('a transaction can ask whether a document is unchanged', async () => {
      const [ann, ben] = await both()
      const { revision } = await ann.change((doc) => doc.register('bid').set(5)).anchored()
      await ben.reach(revision)
      const decide = (note: LiveDocument): Promise<{ readonly succeeded: boolean }> =>
        fixture.store
          .txn()
          .if(unchanged(note))
          .then(put(`highest/${note.key}`, String(note.register('bid').get())))
          .commit()
      expect(await decide(ben)).toMatchObject({ succeeded: true })
      const seen = { key: ben.key, createRevision: ben.createRevision, revision: ben.revision }
      const receipt = ann.change((doc) => doc.register('bid').set(6))
      expect(() => unchanged(ann)).toThrow('anchored')
      await receipt.anchored()
      const late = await fixture.store.txn().if(unchanged(seen)).then(put('late', '')).commit()
      expect(late.succeeded).toBe(false)
      await Promise.all([ann.close(), ben.close()])
    })

    test('a transaction can build on an exclusive change at once', async () => {
      const [ann, ben] = await both()
      await ann.exclusive((doc) => doc.register('state').set('closed'))
      const result = fixture.store.txn().if(unchanged(ann)).then(put('winner', 'ann')).commit()
      expect(await result).toMatchObject({ succeeded: true })
      await Promise.all([ann.close(), ben.close()])
    })

    test('a document ends with the lease that it began with', async () => {
      const key = `leased/${++names}`
      const { id: lease } = await fixture.leases.grant({ ttlMs: 60_000 })
      await using note = await fixture.store.doc(key, { lease })
      await note.change((doc) => doc.counter('edits').add(1)).anchored()
      const gone = new Promise<void>((resolve) => void note.on('deleted', resolve))
      await fixture.leases.revoke(lease)
      await gone
      expect((await note.read()).createRevision).toBe(0)
    })

    test('a change that is longer than an update may be goes in parts', async () => {
      const [ann, ben] = await both()
      const long = 'x'.repeat(270_000)
      const { revision } = await ann.change((doc) => doc.text('body').insert(0, long)).anchored()
      await ben.reach(revision)
      expect(ben.text('body').length).toBe(long.length)
      await Promise.all([ann.close(), ben.close()])
    })

    test('wrong names and options are refused at once', async () => {
      const { store } = fixture
      expect(await codeOf(store.doc(''))).toBe('KeyTooLarge')
      expect(await codeOf(store.doc('a'.repeat(5_000)))).toBe('KeyTooLarge')
      expect(await codeOf(store.doc(Uint8Array.of(0xff, 0xfe)))).toBe('InvalidArgument')
      expect(await codeOf(store.doc(7 as never))).toBe('InvalidArgument')
      expect(() => store.keepDocs({ prefix: 'a' })).toThrow('storage')
    })
  })
}
