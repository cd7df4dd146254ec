/** A document storage in memory, for tests. Several processes share a {@link MemoryDisk}, each through a storage of its own. */
import { NitroError } from '../../../base/index.ts'
import type { ChangeList, DocumentStorage } from './storage.ts'

interface StoredList {
  readonly name: string
  items: readonly Uint8Array[]
  holder: DocumentStorage | undefined
}

/** The data that outlives a simulated process. */
export class MemoryDisk {
  readonly records = new Map<string, Uint8Array>()
  readonly lists = new Set<StoredList>()
}

export class MemoryStorage implements DocumentStorage {
  private readonly disk: MemoryDisk
  private isClosed = false

  constructor(disk: MemoryDisk = new MemoryDisk()) {
    this.disk = disk
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.run(() => this.disk.records.get(name))
  }

  write(name: string, record: Uint8Array): Promise<void> {
    return this.run(() => void this.disk.records.set(name, new Uint8Array(record)))
  }

  remove(name: string): Promise<void> {
    return this.run(() => void this.disk.records.delete(name))
  }

  names(prefix: string): Promise<readonly string[]> {
    // Latin1 names have the order of their bytes.
    return this.run(() => [...this.disk.records.keys()].filter((name) => name.startsWith(prefix)).sort())
  }

  begin(name: string): Promise<ChangeList> {
    return this.run(() => this.hold({ name, items: [], holder: undefined }))
  }

  takeOver(name: string): Promise<readonly ChangeList[]> {
    return this.run(() =>
      this.free()
        .filter((list) => list.name === name)
        .map((list) => this.hold(list)),
    )
  }

  peek(name: string): Promise<readonly (readonly Uint8Array[])[]> {
    return this.run(() => [...this.disk.lists].filter((list) => list.name === name).map(({ items }) => items))
  }

  left(): Promise<readonly string[]> {
    return this.run(() => [...new Set(this.free().map(({ name }) => name))])
  }

  close(): Promise<void> {
    this.isClosed = true
    for (const list of this.disk.lists) if (list.holder === this) list.holder = undefined
    return Promise.resolve()
  }

  private free(): StoredList[] {
    return [...this.disk.lists].filter(({ holder }) => holder === undefined)
  }

  private hold(list: StoredList): ChangeList {
    const { lists } = this.disk
    list.holder = this
    const replace = (items: readonly Uint8Array[]): void => {
      list.items = items.map((item) => new Uint8Array(item))
      if (items.length === 0) lists.delete(list)
      else lists.add(list)
    }
    return {
      items: () => this.run(() => list.items),
      append: (item) => this.run(() => replace([...list.items, item])),
      replace: (items) => this.run(() => replace(items)),
      close: () =>
        this.run(() => {
          list.holder = undefined
        }),
    }
  }

  private run<T>(work: () => T): Promise<T> {
    if (this.isClosed) return Promise.reject(new NitroError('Closed', 'the storage was closed'))
    return Promise.resolve().then(work)
  }
}
