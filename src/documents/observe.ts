/** Tells what happens to documents as the log has it: who changed what. For people who look on; programs open a document. */
import { fromLatin1, isNitroError, latin1, text, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import type { Patch } from '../../crdt/index.ts'
import { documentBounds, documentEventOf, documentsBounds } from '../../execution/format/document-codec.ts'
import type { Engine, RequestOptions, Store } from '../api/index.ts'
import { DocumentLog, openState } from './log.ts'

/** Something that happened to a document. */
export type DocumentNews =
  | { readonly type: 'created' | 'deleted'; readonly revision: number; readonly key: string }
  | {
      readonly type: 'changed'
      readonly revision: number
      readonly key: string
      /** Whose changes these are. A writer is one opening of the document in one process. */
      readonly writers: readonly number[]
      readonly patches: readonly Patch[]
    }

/** Documents that stay open to compare them with what comes. Another one is read again when it changes. */
const openMax = 32
/** The document is one of Yjs, or has been folded over this change since. Then nothing is known but that it changed. */
const unreadable: ReadonlySet<string> = new Set(['UnsupportedFormat', 'HistoryCompacted'])

export interface ObserveOptions extends RequestOptions {
  readonly key?: string | undefined
  /** All documents whose keys begin with this; of no effect beside `key`. */
  readonly prefix?: string | undefined
  /** Gets the revision after which changes are told. */
  readonly opened: (revision: number) => Promise<void>
}

/** Yields what happens to a document, or to those of a prefix, until the signal is aborted, which it throws. */
export async function* observeDocuments(
  { engine, store }: { readonly engine: Engine; readonly store: Pick<Store, 'watch'> },
  { key, prefix = '', opened, ...options }: ObserveOptions,
): AsyncGenerator<DocumentNews, void, undefined> {
  const documents = new Observed(engine, options)
  const [start, end] = key === undefined ? documentsBounds(latin1(utf8(prefix))) : documentBounds(latin1(utf8(key)))
  await using watch = store.watch({ start: fromLatin1(start), end: fromLatin1(end), signal: options.signal })
  await opened(await watch.opened)
  for await (const { revision, events } of watch) {
    for (const { type: kind, key, entry } of events) {
      const told = documentEventOf({ kind, key, entry, previous: undefined })
      if (told === undefined || told.type === 'released') continue
      const name = latin1(told.key)
      const about = { revision, key: text(told.key) }
      if (told.type === 'merged')
        yield { type: 'changed', ...about, ...(await documents.merge(name, revision, told.update)) }
      else {
        documents.begin(name, told.type === 'created')
        yield { type: told.type, ...about }
      }
    }
  }
}

/** The documents of which something was told, as they were then. */
class Observed {
  private readonly log: DocumentLog
  private readonly options: RequestOptions
  /** The one that changed last is the last. */
  private readonly open = new Map<string, Doc>()

  constructor(engine: Engine, options: RequestOptions) {
    this.log = new DocumentLog(engine)
    this.options = options
  }

  begin(name: string, isThere: boolean): void {
    this.open.delete(name)
    if (isThere) this.keep(name, new Doc({ replica: 0 }))
  }

  async merge(
    name: string,
    revision: number,
    update: Uint8Array,
  ): Promise<{ readonly writers: readonly number[]; readonly patches: readonly Patch[] }> {
    try {
      const doc = this.open.get(name) ?? (await this.before(name, revision))
      this.open.delete(name)
      this.keep(name, doc)
      const before = new Map(doc.version())
      const patches = doc.apply(update)
      const isNew = ([writer, events]: readonly [number, number]): boolean => events > (before.get(writer) ?? 0)
      return { writers: [...doc.version()].filter(isNew).map(([writer]) => writer), patches }
    } catch (error) {
      if (!isNitroError(error) || !unreadable.has(error.code)) throw error
      return { writers: [], patches: [] }
    }
  }

  /** The document as it was before this revision; or later, if it has been folded since: then nothing can be told of the change. */
  private async before(name: string, revision: number): Promise<Doc> {
    const { base, updates } = await this.log.read(name, 0, this.options)
    return openState({ base, updates: updates.filter((one) => one.revision < revision) }, { replica: 0 })
  }

  private keep(name: string, doc: Doc): void {
    this.open.set(name, doc)
    const [oldest] = this.open.keys()
    if (this.open.size > openMax && oldest !== undefined) this.open.delete(oldest)
  }
}
