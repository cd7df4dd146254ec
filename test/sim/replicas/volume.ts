/** The disk of a replica. It follows the identity that is stored on it, and the files that were set aside. */
import type { Files, KvFactory } from '../../../base/index.ts'
import { readIdentity } from '../../../src/disk/index.ts'
import type { Identity } from '../../../src/disk/index.ts'
import { VirtualDisk } from '../../../src/testing/disk/disk.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import { KeptData } from './checks.ts'
import type { World } from './world.ts'

export const dataDir = 'data'
const identityPath = `${dataDir}/identity`
const setAsidePath = `${dataDir}/set-aside`

export class Volume {
  readonly disk: VirtualDisk
  readonly data: KeptData
  /** The last readable identity. */
  identity: Identity | undefined
  /** Whether a fault has damaged the files of this identity. */
  isDamaged = false
  hasOldFiles = false
  private readonly world: World
  private readonly random: SeededRandom

  constructor(name: string, world: World, random: SeededRandom) {
    this.world = world
    this.random = random
    this.disk = new VirtualDisk(name, world.time, random.split('disk'))
    const report = world.reportOf('data is not discarded early')
    this.data = new KeptData(
      (cluster) => world.mayReset(cluster),
      (what) => report(`${name} ${what}`),
      world.exempt,
    )
  }

  /** Flips bits in a file whose path in the directory begins like this. */
  damage(prefix: 'identity' | 'keys' | 'log/wal'): void {
    this.isDamaged = true
    this.disk.damageFile('rot', this.random, (path) => path.startsWith(`${dataDir}/${prefix}`))
  }

  mount(life: Life): { readonly files: Files; readonly kv: KvFactory } {
    const { files, kv } = this.disk.mount(life)
    const inspecting = async <T>(path: string, operation: Promise<T>): Promise<T> => {
      const result = await operation
      if (path === identityPath || path.startsWith(setAsidePath)) await this.inspect(files)
      return result
    }
    return {
      kv,
      files: {
        ...files,
        readFile: (path) => inspecting(path, files.readFile(path)),
        rename: (from, to) => inspecting(to, files.rename(from, to)),
        remove: (path) => inspecting(path, files.remove(path)),
      },
    }
  }

  /** Reads an image of the disk, which takes no virtual time. */
  private async inspect(files: Files): Promise<void> {
    const image = this.disk.image()
    const hadOldFiles = this.hasOldFiles
    this.hasOldFiles = [...image.keys()].some((path) => path.startsWith(setAsidePath) && path.includes('/log/'))
    if (this.hasOldFiles && !hadOldFiles) this.world.reached('healing: old files are set aside')
    if (hadOldFiles && !this.hasOldFiles) this.data.deleted()
    const readFile = (path: string): Promise<Uint8Array | undefined> => Promise.resolve(image.get(path))
    const identity = await readIdentity({ ...files, readFile }, dataDir).catch(() => undefined)
    if (identity === undefined) return
    if (identity.name !== this.identity?.name) {
      this.isDamaged = false
      this.data.renewed(this.hasOldFiles)
    }
    this.identity = identity
  }
}
