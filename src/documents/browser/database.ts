/**
 * Offline storage for documents in browsers: implements `DocumentStorage` on three IndexedDB object stores.
 *
 *   store     key                 value
 *   records   name                the document's record
 *   lists     [name, list]        { name, list, holder }: the tab that owns the change list, or nobody
 *   items     [list, number]      one item of a change list
 *
 * A list changes owner within one transaction, so only one tab can win it. Every write checks that the tab is still the
 * owner, because another tab may have taken the list over while the browser had this one suspended. The former owner
 * then continues in a new list.
 */
import { NitroError } from '../../../base/index.ts'
import type { ChangeList, DocumentStorage } from '../offline/storage.ts'
import { resultOf, databaseError, transact } from './indexed-db.ts'
import type { Database, Durability, Mode, Store } from './indexed-db.ts'
import type { Tabs } from './tabs.ts'

export const stores = ['records', 'lists', 'items']
const nobody = ''

interface Row {
  readonly name: string
  readonly list: string
  readonly holder: string
}

interface Range {
  readonly lower: unknown
}
declare const IDBKeyRange: { bound(from: unknown, to: unknown): Range }

/** The range of keys whose first element is `part`. IndexedDB sorts arrays after all numbers and strings. */
const under = (part: string): Range => IDBKeyRange.bound([part], [part, []])

/** Copies a partial view, because browsers would store its whole underlying buffer. */
const withOwnBuffer = (bytes: Uint8Array): Uint8Array =>
  bytes.length === bytes.buffer.byteLength ? bytes : bytes.slice()

const read = ['readonly', 'relaxed'] as const
/**
 * For data that the log also has. A later strict write flushes it, and the journal items that it supersedes are removed
 * only by such a write.
 */
const copy = ['readwrite', 'relaxed'] as const
const change = ['readwrite', 'strict'] as const

export class DatabaseStorage implements DocumentStorage {
  readonly own: string
  readonly line: DocumentStorage['line']
  readonly isPersistent: (mayAsk: boolean) => Promise<boolean>
  private readonly name: string
  private readonly database: Database
  private readonly tabs: Tabs
  private readonly running = new Set<Promise<unknown>>()
  private begun = 0
  private endError: NitroError | undefined

  constructor(
    name: string,
    database: Database,
    own: string,
    tabs: Tabs,
    browser: Pick<DatabaseStorage, 'line' | 'isPersistent'>,
  ) {
    this.line = browser.line
    this.isPersistent = browser.isPersistent
    this.name = name
    this.database = database
    this.own = own
    this.tabs = tabs
    const lost = (): void => {
      const message = `the database ${name} was deleted, or the browser has closed it: reload the page`
      this.end(new NitroError('DirectoryUnusable', message))
    }
    database.addEventListener('close', lost)
    // Deleting the database blocks until every tab has closed it.
    database.addEventListener('versionchange', lost)
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.run(['records'], read, (records) => resultOf(records.get(name)) as Promise<Uint8Array | undefined>)
  }

  async write(name: string, record: Uint8Array): Promise<void> {
    await this.run(['records'], copy, (records) => resultOf(records.put(withOwnBuffer(record), name)))
  }

  async remove(name: string): Promise<void> {
    await this.run(['records'], copy, (records) => resultOf(records.delete(name)))
  }

  names(prefix: string): Promise<readonly string[]> {
    // Names are latin1, so every name with the prefix sorts before this bound.
    const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`)
    return this.run(['records'], read, (records) => resultOf(records.getAllKeys(range)) as Promise<string[]>)
  }

  begin(name: string): Promise<ChangeList> {
    return this.guard(async () => new DatabaseList(this, name, this.newList(), 0))
  }

  async takeOver(name: string): Promise<readonly ChangeList[]> {
    const rows = await this.free(under(name))
    if (rows.length === 0) return []
    return this.run(['lists', 'items'], change, async (lists, items) => {
      const taken: ChangeList[] = []
      for (const { list, holder } of rows) {
        const row = (await resultOf(lists.get([name, list]))) as Row | undefined
        if (row?.holder !== holder) continue
        await resultOf(lists.put({ ...row, holder: this.own }, [name, list]))
        const last = (await resultOf(items.getAllKeys(under(list)))).at(-1) as [string, number] | undefined
        taken.push(new DatabaseList(this, name, list, (last?.[1] ?? 0) + 1))
      }
      return taken
    })
  }

  peek(name: string): Promise<readonly (readonly Uint8Array[])[]> {
    return this.run(['lists', 'items'], read, async (lists, items) => {
      const rows = (await resultOf(lists.getAll(under(name)))) as Row[]
      return Promise.all(rows.map(({ list }) => resultOf(items.getAll(under(list))) as Promise<Uint8Array[]>))
    })
  }

  async left(): Promise<readonly string[]> {
    return [...new Set((await this.free()).map(({ name }) => name))]
  }

  async close(): Promise<void> {
    this.end(new NitroError('Closed', 'the storage of documents was closed'))
    await Promise.allSettled(this.running)
  }

  newList(): string {
    return `${this.own}-${this.begun++}`
  }

  /** Runs one transaction. */
  run<T>(
    names: readonly string[],
    how: readonly [Mode, Durability],
    work: (...stores: Store[]) => Promise<T>,
  ): Promise<T> {
    return this.guard(() => transact(this.database, names, how, work))
  }

  private guard<T>(work: () => Promise<T>): Promise<T> {
    if (this.endError !== undefined) return Promise.reject(this.endError)
    const done = work().catch((error: unknown) => {
      throw this.endError ?? databaseError(error, this.name)
    })
    this.running.add(done)
    const ended = (): void => void this.running.delete(done)
    done.then(ended, ended)
    return done
  }

  /** Returns the lists that no live tab owns. */
  private async free(range?: Range): Promise<Row[]> {
    const rows = (await this.run(['lists'], read, (lists) => resultOf(lists.getAll(range)))) as Row[]
    const holders = new Set(rows.map(({ holder }) => holder))
    holders.delete(this.own)
    const hasNobody = holders.delete(nobody)
    const ended = new Set(holders.size === 0 ? [] : await this.guard(() => this.tabs.ended(holders)))
    if (hasNobody) ended.add(nobody)
    return rows.filter(({ holder }) => ended.has(holder))
  }

  private end(why: NitroError): void {
    if (this.endError !== undefined) return
    this.endError = why
    // Transactions in flight still complete.
    this.database.close()
    void Promise.allSettled(this.running).then(() => this.tabs.leave())
  }
}

class DatabaseList implements ChangeList {
  private readonly storage: DatabaseStorage
  private readonly name: string
  private list: string
  /** The number of the next item; 0 as long as nothing is stored. */
  private next: number

  constructor(storage: DatabaseStorage, name: string, list: string, next: number) {
    this.storage = storage
    this.name = name
    this.list = list
    this.next = next
  }

  items(): Promise<readonly Uint8Array[]> {
    return this.storage.run(
      ['items'],
      read,
      (items) => resultOf(items.getAll(under(this.list))) as Promise<Uint8Array[]>,
    )
  }

  append(item: Uint8Array): Promise<void> {
    return this.put([item], false)
  }

  replace(items: readonly Uint8Array[]): Promise<void> {
    return this.put(items, true)
  }

  async close(): Promise<void> {
    if (this.next === 0) return
    await this.storage.run(['lists'], change, async (lists) => {
      if (await this.isHeld(lists)) await resultOf(lists.put(this.row(this.list, nobody), [this.name, this.list]))
    })
  }

  private async put(added: readonly Uint8Array[], isWhole: boolean): Promise<void> {
    const { name, storage } = this
    const [list, next] = await storage.run(['lists', 'items'], change, async (lists, items) => {
      const isHeld = this.next > 0 && (await this.isHeld(lists))
      const list = isHeld || this.next === 0 ? this.list : storage.newList()
      if (isWhole && isHeld) await resultOf(items.delete(under(list)))
      let next = isHeld ? this.next : 1
      for (const item of added) await resultOf(items.put(withOwnBuffer(item), [list, next++]))
      if (added.length > 0) {
        if (!isHeld) await resultOf(lists.put(this.row(list, storage.own), [name, list]))
      } else if (isHeld) {
        await resultOf(lists.delete([name, list]))
      }
      return [list, added.length > 0 ? next : 0] as const
    })
    this.list = list
    this.next = next
  }

  private async isHeld(lists: Store): Promise<boolean> {
    const row = (await resultOf(lists.get([this.name, this.list]))) as Row | undefined
    return row?.holder === this.storage.own
  }

  private row(list: string, holder: string): Row {
    return { name: this.name, list, holder }
  }
}
