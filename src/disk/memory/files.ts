/**
 * An in-memory implementation of the `Files` port for tests and in-memory nodes. A simulated crash loses data that was
 * not synced.
 *
 * Content: a write changes the current image at once and marks 512-byte sectors as dirty; `sync` makes them durable.
 * Names: creations, renames and removals in a directory are kept as a list until `syncDirectory`. A crash without
 * randomness loses everything that was not synced. With randomness, each dirty sector is kept or lost on its own, and a
 * prefix of each directory's name changes survives. A sector is never half written, and directories themselves are
 * durable when made.
 */
import type { FileHandle, FileSystemSpace, Files, OpenFileOptions, Random } from '../../../base/index.ts'
import { NitroError, assert, below, compareBytes, emptyBytes, utf8 } from '../../../base/index.ts'
import { GrowingBytes } from './growing-bytes.ts'

/** The size of the unit that a disk writes as a whole or not at all. */
export const sectorBytes = 512

/**
 * Called before each operation takes effect, with the operation's name, the number of bytes that it moves and its path. The operation
 * waits for the promise returned; if the promise rejects, the operation fails without effect.
 */
export type MemoryDelay = (operation: string, bytes: number, path: string) => Promise<void>

/** Content that exists as long as a name on a {@link MemoryFiles} does: the store of a {@link MemoryKv}. */
export interface Attachment {
  /** The room that the content takes on the disk. */
  readonly bytes: number
  /** Loses the content that was not synced. */
  crash(random?: Random): void
}

class Inode {
  current: GrowingBytes
  durable: GrowingBytes
  readonly dirty = new Set<number>()
  attachment: Attachment | undefined

  private readonly mayCrash: boolean

  /** `content` is durable from the start. */
  constructor(mayCrash: boolean, content: Uint8Array = emptyBytes) {
    this.mayCrash = mayCrash
    this.current = new GrowingBytes(content.slice())
    this.durable = new GrowingBytes(mayCrash ? content.slice() : emptyBytes)
  }

  write(offset: number, data: Uint8Array): void {
    if (offset + data.length > this.current.length) this.resize(offset + data.length)
    this.current.view.set(data, offset)
    if (!this.mayCrash) return
    for (let sector = Math.floor(offset / sectorBytes); sector * sectorBytes < offset + data.length; sector++) {
      this.dirty.add(sector)
    }
  }

  resize(size: number): void {
    const { length } = this.current
    this.current.resize(size)
    if (!this.mayCrash) return
    const from = Math.floor(Math.min(size, length) / sectorBytes)
    for (let sector = from; sector * sectorBytes < Math.max(size, length); sector++) this.dirty.add(sector)
  }

  sync(): void {
    if (!this.mayCrash) return
    // Bytes that were added since the last sync are in dirty sectors.
    this.durable.resize(this.current.length)
    const current = this.current.view
    const durable = this.durable.view
    for (const sector of this.dirty) {
      const start = sector * sectorBytes
      if (start < durable.length) durable.set(current.subarray(start, start + sectorBytes), start)
    }
    this.dirty.clear()
  }

  crash(random: Random | undefined): void {
    const kept = random === undefined ? [] : [...this.dirty].filter(() => below(random, 2) === 1)
    // the size is metadata: it survives or not, independently of the content
    const size = random !== undefined && below(random, 2) === 1 ? this.current.length : this.durable.length
    const next = new Uint8Array(size)
    next.set(this.durable.view.subarray(0, size))
    for (const sector of kept) {
      const start = sector * sectorBytes
      if (start < size) next.set(this.current.view.subarray(start, Math.min(start + sectorBytes, size)), start)
    }
    this.current = new GrowingBytes(next)
    this.durable = new GrowingBytes(next.slice())
    this.dirty.clear()
    this.attachment?.crash(random)
  }
}

/** One atomic change of a directory's names; undefined removes a name. */
type NameChange = ReadonlyMap<string, Inode | undefined>

interface Directory {
  names: Map<string, Inode>
  durable: Map<string, Inode>
  pending: NameChange[]
}

function split(path: string): readonly [directory: string, name: string] {
  const at = path.lastIndexOf('/')
  return at < 0 ? ['', path] : [path.slice(0, at), path.slice(at + 1)]
}

export interface MemoryFilesOptions {
  readonly delay?: MemoryDelay
  /** Files that are there and durable from the start: contents by path. */
  readonly image?: ReadonlyMap<string, Uint8Array>
  /** Whether the disk can lose power or be damaged. With false, no second copy of everything is kept. Default: true. */
  readonly mayCrash?: boolean
}

/** The Files port in memory. One instance is one disk; it outlives the nodes that crash on it. */
export class MemoryFiles implements Files {
  /** The size of the disk, which may change at any time. A write beyond it fails with `DiskFull`, without effect. */
  capacityBytes = Infinity
  /** The room that other programs take. */
  foreignBytes = 0
  private readonly directories = new Map<string, Directory>()
  private readonly delay: MemoryDelay | undefined
  private readonly mayCrash: boolean
  private generation = 0

  constructor(options: MemoryFilesOptions = {}) {
    this.delay = options.delay
    this.mayCrash = options.mayCrash ?? true
    for (const [path, content] of options.image ?? []) {
      const [directory, name] = split(path)
      const inode = new Inode(this.mayCrash, content)
      this.addDirectory(directory)
      this.change(directory, new Map([[name, inode]]))
      this.settle(directory)
    }
  }

  /** The current content of every file, by path. */
  image(): Map<string, Uint8Array> {
    const out = new Map<string, Uint8Array>()
    for (const [directory, { names }] of this.directories) {
      for (const [name, inode] of names) out.set(`${directory}/${name}`, inode.current.view.slice())
    }
    return out
  }

  /** The room that files and stores take. */
  get usedBytes(): number {
    let bytes = 0
    for (const { names } of this.directories.values()) {
      for (const { current, attachment } of names.values()) bytes += current.length + (attachment?.bytes ?? 0)
    }
    return bytes
  }

  private get freeBytes(): number {
    const { capacityBytes } = this
    return capacityBytes === Infinity ? Infinity : Math.max(0, capacityBytes - this.foreignBytes - this.usedBytes)
  }

  /** Takes no time, since a system answers this from memory. */
  async space(): Promise<FileSystemSpace | undefined> {
    return this.capacityBytes === Infinity ? undefined : { freeBytes: this.freeBytes, totalBytes: this.capacityBytes }
  }

  /** Throws `DiskFull` unless `bytes` more fit on the disk. */
  checkRoom(operation: string, bytes: number): void {
    if (bytes > 0 && bytes > this.freeBytes) throw new NitroError('DiskFull', `${operation}: no space left on device`)
  }

  paths(): string[] {
    return [...this.directories].flatMap(([directory, { names }]) =>
      [...names.keys()].map((name) => `${directory}/${name}`),
    )
  }

  /** Damages a file on the medium, unnoticed by anyone who has it open: `change` gets the file's durable bytes. */
  damage(path: string, change: (bytes: Uint8Array) => void): void {
    assert(this.mayCrash, 'a disk that does not crash has no medium to damage')
    const [directory, name] = split(path)
    const inode = this.directories.get(directory)?.names.get(name)
    if (inode === undefined) throw notFound('damage', path)
    const current = inode.current.view
    const durable = inode.durable.view
    const before = durable.slice()
    change(durable)
    for (let at = 0; at < durable.length && at < current.length; at++) {
      if (durable[at] !== before[at]) current[at] = durable[at] as number
    }
  }

  /** Loses power: un-synced data and names are lost, or with `random` partly kept. All open handles become useless. */
  crash(random?: Random): void {
    assert(this.mayCrash, 'a disk that does not crash has nothing to go back to')
    this.generation++
    const crashed = new Set<Inode>()
    for (const directory of this.directories.values()) {
      const keep = random === undefined ? 0 : below(random, directory.pending.length + 1)
      for (const change of directory.pending.slice(0, keep)) apply(directory.durable, change)
      directory.pending = []
      directory.names = new Map(directory.durable)
      for (const inode of directory.names.values()) {
        if (!crashed.has(inode)) inode.crash(random)
        crashed.add(inode)
      }
    }
  }

  async open(path: string, options: OpenFileOptions = {}): Promise<FileHandle> {
    await this.delay?.('open', 0, path)
    const [directory, name] = split(path)
    let inode = this.directories.get(directory)?.names.get(name)
    if (options.create === true) {
      if (inode !== undefined) throw new NitroError('DiskFailed', `open ${path}: the file exists`)
      if (!this.directories.has(directory)) throw notFound('open', path)
      inode = new Inode(this.mayCrash)
      this.change(directory, new Map([[name, inode]]))
    }
    if (inode === undefined) throw notFound('open', path)
    return this.handle(inode, path)
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    const [directory, name] = split(path)
    const inode = this.directories.get(directory)?.names.get(name)
    await this.delay?.('read', inode?.current.length ?? 0, path)
    return inode?.current.view.slice()
  }

  async list(directory: string): Promise<string[]> {
    await this.delay?.('list', 0, directory)
    const names = new Set(this.directories.get(directory)?.names.keys())
    for (const path of this.directories.keys()) {
      if (path.startsWith(`${directory}/`)) names.add(path.slice(directory.length + 1).split('/')[0] as string)
    }
    return [...names].toSorted((a, b) => compareBytes(utf8(a), utf8(b)))
  }

  async makeDirectory(directory: string): Promise<void> {
    await this.delay?.('makeDirectory', 0, directory)
    this.addDirectory(directory)
  }

  async rename(from: string, to: string): Promise<void> {
    await this.delay?.('rename', 0, from)
    if (this.directories.has(from)) return this.renameDirectory(from, to)
    const [fromDirectory, fromName] = split(from)
    const [toDirectory, toName] = split(to)
    const inode = this.directories.get(fromDirectory)?.names.get(fromName)
    if (inode === undefined || !this.directories.has(toDirectory)) throw notFound('rename', from)
    if (fromDirectory === toDirectory) {
      const change = new Map<string, Inode | undefined>([[fromName, undefined]])
      this.change(toDirectory, change.set(toName, inode))
    } else {
      this.change(toDirectory, new Map([[toName, inode]]))
      this.change(fromDirectory, new Map([[fromName, undefined]]))
    }
  }

  /** Like the creation and removal of a directory, this is durable at once. */
  private renameDirectory(from: string, to: string): void {
    if (!this.directories.has(split(to)[0])) throw notFound('rename', from)
    if (this.directories.has(to)) throw new NitroError('DiskFailed', `rename ${from}: ${to} exists`)
    for (const [path, directory] of [...this.directories]) {
      if (path !== from && !path.startsWith(`${from}/`)) continue
      this.directories.delete(path)
      this.directories.set(to + path.slice(from.length), directory)
    }
  }

  async remove(path: string): Promise<void> {
    await this.delay?.('remove', 0, path)
    const [directory, name] = split(path)
    if (this.directories.get(directory)?.names.has(name) === true) this.change(directory, new Map([[name, undefined]]))
    for (const under of [...this.directories.keys()]) {
      if (under === path || under.startsWith(`${path}/`)) this.directories.delete(under)
    }
  }

  async syncDirectory(directory: string): Promise<void> {
    await this.delay?.('syncDirectory', 0, directory)
    if (!this.directories.has(directory)) throw notFound('sync directory', directory)
    this.settle(directory)
  }

  /** Ties `attachment` to a durable name, creating it. */
  attach(path: string, attachment: Attachment): void {
    const [directory, name] = split(path)
    this.addDirectory(directory)
    const inode = new Inode(this.mayCrash)
    inode.attachment = attachment
    this.change(directory, new Map([[name, inode]]))
    this.settle(directory)
  }

  /** The attachment that was tied to a name, if the name still exists. */
  attached(path: string): Attachment | undefined {
    const [directory, name] = split(path)
    return this.directories.get(directory)?.names.get(name)?.attachment
  }

  private addDirectory(directory: string): void {
    for (let at = directory; at !== '' && !this.directories.has(at); at = split(at)[0]) {
      this.directories.set(at, { names: new Map(), durable: new Map(), pending: [] })
    }
    if (directory === '' && !this.directories.has('')) {
      this.directories.set('', { names: new Map(), durable: new Map(), pending: [] })
    }
  }

  private change(path: string, change: NameChange): void {
    const directory = this.directories.get(path)
    if (directory === undefined) throw notFound('change', path)
    apply(directory.names, change)
    directory.pending.push(change)
  }

  private settle(path: string): void {
    const directory = this.directories.get(path)
    if (directory === undefined) return
    directory.durable = new Map(directory.names)
    directory.pending = []
  }

  private handle(inode: Inode, path: string): FileHandle {
    const generation = this.generation
    let closed = false
    const check = (operation: string): void => {
      if (generation === this.generation && !closed) return
      throw new NitroError('DiskFailed', `${operation} ${path}: the handle is ${closed ? 'closed' : 'lost in a crash'}`)
    }
    const enter = async (operation: string, bytes: number): Promise<void> => {
      if (generation === this.generation && !closed) await this.delay?.(operation, bytes, path)
      check(operation)
    }
    const checkEnd = (end: number): void => this.checkRoom(`write ${path}`, end - inode.current.length)
    return {
      async size() {
        await enter('size', 0)
        return inode.current.length
      },
      async read(offset, length, room) {
        await enter('read', length)
        const bytes = inode.current.view.subarray(offset, offset + length)
        if (room === undefined || room.length < length) return bytes.slice()
        room.set(bytes)
        return room.subarray(0, bytes.length)
      },
      readSync(offset, length) {
        check('read')
        return inode.current.view.slice(offset, offset + length)
      },
      async write(offset, data) {
        await enter('write', data.length)
        checkEnd(offset + data.length)
        inode.write(offset, data)
      },
      writeSync(offset, data) {
        check('write')
        checkEnd(offset + data.length)
        inode.write(offset, data)
      },
      async writeParts(offset, parts) {
        await enter('write', totalLength(parts))
        checkEnd(offset + totalLength(parts))
        let at = offset
        for (const part of parts) {
          inode.write(at, part)
          at += part.length
        }
      },
      sync: async () => {
        try {
          await enter('sync', inode.dirty.size * sectorBytes)
        } catch (error) {
          // As on Linux: after a failed sync, the data count as written, and a later successful sync says nothing of their loss.
          if (generation === this.generation && !closed) inode.dirty.clear()
          throw error
        }
        inode.sync()
      },
      async truncate(size) {
        await enter('truncate', 0)
        checkEnd(size)
        inode.resize(size)
      },
      async close() {
        await enter('close', 0)
        closed = true
      },
    }
  }
}

function apply(names: Map<string, Inode>, change: NameChange): void {
  for (const [name, inode] of change) {
    if (inode === undefined) names.delete(name)
    else names.set(name, inode)
  }
}

function totalLength(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

function notFound(operation: string, path: string): NitroError {
  return new NitroError('NotFound', `${operation} ${path}: no such file or directory`)
}
