/**
 * The runner's on-disk cache of built code and installed packages: directories that are built once and looked up by
 * name. Each attempt gets a new directory, so a tool that outlives a killed runner does no harm, and builds know their
 * final path. The file `NAME.json` is written last and points to the complete directory.
 *
 * Syncing thousands of new files at once would stall a node on the same disk. They are synced later, after the
 * operating system has written them anyway. Until then, a reboot invalidates the entry.
 */
import { createHash, randomUUID } from 'node:crypto'
import {
  existsSync,
  fsync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { mkdir, open, readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { KeyedSemaphore } from './keyed-semaphore.ts'

interface Label {
  readonly directory: string
  /** The boot in which it was made; absent once its files are synced. */
  readonly boot?: string | undefined
}

export interface DirectoryCacheOptions {
  /** Identifies the current boot of the machine. */
  readonly boot: string
  /** Runs a task after the operating system has had time to write new files to disk. */
  readonly later: (task: () => Promise<void>) => void
}

const ending = '.json'

/** The platform and ABI for which native addons are built. */
export const platform: string = [process.platform, process.arch, process.versions.modules].join(' ')

/** Derives a cache key from these inputs. */
export function cacheKey(...parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 24)
}

export class DirectoryCache {
  readonly root: string
  private readonly options: DirectoryCacheOptions
  private readonly turns = new KeyedSemaphore(1)
  private readonly settling = new Set<string>()

  constructor(root: string, options: DirectoryCacheOptions) {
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
    return this.turns.run(name, signal, async () => use(this.found(name) ?? (await this.made(name, make))))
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
    this.syncLater(name, path)
    return path
  }

  /** Returns the directory for this name if it is complete. */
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
    if (label.boot !== undefined) this.syncLater(name, path)
    return path
  }

  private label(name: string, label: Label): void {
    const path = join(this.root, name + ending)
    writeFileSync(`${path}-new`, JSON.stringify(label))
    renameSync(`${path}-new`, path)
  }

  private syncLater(name: string, path: string): void {
    if (this.settling.has(path)) return
    this.settling.add(path)
    this.options.later(async () => {
      try {
        await syncTree(path)
        if (this.found(name) === path) this.label(name, { directory: basename(path) })
      } catch {
        // The directory has been removed, or will be rebuilt after the next boot.
      } finally {
        this.settling.delete(path)
      }
    })
  }

  /**
   * Removes incomplete entries, and all complete ones except `names` and the newest `spare` others. Entries in use are
   * kept.
   */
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
    // Remove the pointer files before the first await, so that no lookup finds a directory that is about to be deleted.
    for (const path of going) if (basename(path).includes(ending)) rmSync(path, { force: true })
    for (const path of going) if (!basename(path).includes(ending)) await remove(path)
  }
}

/** Ignores errors. The next sweep tries again. */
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
    await promisify(fsync)(file.fd)
  } finally {
    await file.close()
  }
}
