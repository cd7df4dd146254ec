/**
 * Directories that are made once and found again by a name. Each attempt has a directory of its own, so a tool that outlives a killed
 * runner disturbs nobody, and builds know their final path. The file `NAME.json`, written last, says which one is whole.
 *
 * To sync thousands of new files at once would stall a node on the same disk. They are synced later, when the system has written them
 * anyway; until then a directory counts only as long as the machine has not started anew.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { mkdir, open, readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { Turns } from './turns.ts'

interface Label {
  readonly directory: string
  /** The boot in which it was made; absent once its files are synced. */
  readonly boot?: string | undefined
}

export interface ShelfOptions {
  /** What tells this start of the machine from others. */
  readonly boot: string
  /** Runs a task when the system has had time to write what was made. */
  readonly later: (task: () => Promise<void>) => void
}

const ending = '.json'

export class Shelf {
  private readonly root: string
  private readonly options: ShelfOptions
  private readonly turns = new Turns(1)
  private readonly settling = new Set<string>()

  constructor(root: string, options: ShelfOptions) {
    this.root = root
    this.options = options
    mkdirSync(root, { recursive: true })
  }

  /** Calls `use` with the directory of this name, which `make` fills first if there is none. Names are letters and digits. */
  with<T>(
    name: string,
    signal: AbortSignal,
    make: (directory: string) => Promise<void>,
    use: (directory: string) => Promise<T>,
  ): Promise<T> {
    return this.turns.take(name, signal, async () => use(this.found(name) ?? (await this.made(name, make))))
  }

  private async made(name: string, make: (directory: string) => Promise<void>): Promise<string> {
    const path = join(this.root, `${name}-${randomUUID().slice(0, 8)}`)
    try {
      await mkdir(path, { recursive: true })
      await make(path)
      this.label(name, { directory: basename(path), boot: this.options.boot })
    } catch (error) {
      await remove(path)
      throw error
    }
    this.settle(name, path)
    return path
  }

  /** The directory of this name, if it is whole. */
  found(name: string): string | undefined {
    let label: Label
    let path: string
    try {
      label = JSON.parse(readFileSync(join(this.root, name + ending), 'utf8')) as Label
      path = join(this.root, label.directory)
    } catch {
      return undefined
    }
    if (!existsSync(path) || (label.boot ?? this.options.boot) !== this.options.boot) return undefined
    if (label.boot !== undefined) this.settle(name, path)
    return path
  }

  private label(name: string, label: Label): void {
    const path = join(this.root, name + ending)
    writeFileSync(`${path}-new`, JSON.stringify(label))
    renameSync(`${path}-new`, path)
  }

  private settle(name: string, path: string): void {
    if (this.settling.has(path)) return
    this.settling.add(path)
    this.options.later(async () => {
      try {
        await syncTree(path)
        if (this.found(name) === path) this.label(name, { directory: basename(path) })
      } catch {
        // It was removed meanwhile, or is made again after the next boot.
      } finally {
        this.settling.delete(path)
      }
    })
  }

  /** Removes what is half made, and all whole ones but those named and the newest `spare` others. What is in use at this moment stays. */
  async keepOnly(names: ReadonlySet<string>, spare: number): Promise<void> {
    if (!existsSync(this.root)) return
    const files = readdirSync(this.root).filter((file) => !this.turns.has(file.split(/[-.]/, 1).join('')))
    const whole = files.flatMap((file) => {
      const name = basename(file, ending)
      const path = file.endsWith(ending) ? this.found(name) : undefined
      return path === undefined ? [] : [{ name, path, atMs: statSync(path).mtimeMs }]
    })
    const others = whole.filter(({ name }) => !names.has(name)).sort((a, b) => b.atMs - a.atMs)
    const kept = [...whole.filter(({ name }) => names.has(name)), ...others.slice(0, spare)]
    const staying = new Set(kept.flatMap(({ name, path }) => [name + ending, basename(path)]))
    const going = files.filter((file) => !staying.has(file)).map((file) => join(this.root, file))
    // Before anything is awaited, so that nobody finds what is about to go.
    for (const path of going) if (basename(path).includes(ending)) rmSync(path, { force: true })
    for (const path of going) if (!basename(path).includes(ending)) await remove(path)
  }
}

/** What can't be removed at this moment is tried again with the next sweep. */
async function remove(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true }).catch(() => {})
}

async function syncTree(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) await syncTree(path)
    else if (entry.isFile()) await sync(path)
  }
  await sync(directory)
}

async function sync(path: string): Promise<void> {
  const file = await open(path)
  try {
    await file.sync()
  } finally {
    await file.close()
  }
}
