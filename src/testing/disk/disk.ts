/**
 * The disk of a simulated process. It outlives the process, and in a crash it loses data that was not synced.
 *
 * Every operation takes a random time, and its completion enters the process through the process's scheduler. So a killed process
 * never gets the completion, and an operation that was not finished has no effect.
 */
import { NitroError, below, latin1 } from '../../../base/index.ts'
import type { Files, KvFactory, Random } from '../../../base/index.ts'
import { MemoryFiles, MemoryKvFactory } from '../../disk/index.ts'
import type { Life } from '../runtime/process.ts'
import type { SeededRandom } from '../runtime/random.ts'
import type { VirtualTime } from '../runtime/virtual-time.ts'
import { LogAge } from './log-age.ts'
import { damageFile } from './damage.ts'
import type { Damage } from './damage.ts'
import { FaultyKvFactory } from './faulty-kv.ts'
import type { KvDamage } from './faulty-kv.ts'

/** How long operations take, in milliseconds. */
export interface DiskTiming {
  /** The time of all operations except syncs, uniform in [min, max). */
  readonly plainMs: readonly [min: number, max: number]
  readonly syncMs: readonly [min: number, max: number]
  /** The share of syncs that take up to `stallMs`. */
  readonly stallRate: number
  readonly stallMs: number
}

/** The timing of a decent SSD that stalls now and then. */
export const defaultDiskTiming: DiskTiming = { plainMs: [0.01, 0.1], syncMs: [0.2, 2], stallRate: 0.005, stallMs: 150 }

/** The operations that a hung disk does not complete. With `syncs`, the page cache still takes writes and answers reads. */
export type HangingOperations = 'all' | 'syncs'

export const syncError = 'input/output error'

export const fullError = 'disk quota exceeded'

const syncs = new Set(['sync', 'syncDirectory', 'batch'])
const growing = new Set(['write', 'batch', 'makeDirectory', 'truncate'])

/** Random numbers with which a crash loses nothing. */
const keepsAll: Random = { u32: () => 0xffff_ffff, bytes: (length) => new Uint8Array(length).fill(0xff) }

export class VirtualDisk {
  private readonly name: string
  private readonly time: VirtualTime
  private readonly random: SeededRandom
  private readonly timing: DiskTiming
  private readonly files: MemoryFiles
  private readonly kv: FaultyKvFactory
  private readonly age = new LogAge()
  private life: Life | undefined
  private powerLosses = 0
  private hanging: HangingOperations | undefined
  /** Completes the operations that hang, oldest first. */
  private readonly held: (() => void)[] = []
  /** Whether the next sync fails. */
  failing = false
  /** Whether writes fail although the disk reports free room, as under a quota of the file system. */
  full = false
  /** Whether syncs stall now and then, as the timing says. */
  stalls = true
  /** When the last hang ended, in true time; `Infinity` while it lasts. */
  hungUntilMs = 0
  /** When another program last took all room, the reserve's included, in true time. */
  exhaustedMs = -Infinity

  constructor(name: string, time: VirtualTime, random: SeededRandom, timing: DiskTiming = defaultDiskTiming) {
    this.name = name
    this.time = time
    this.random = random
    this.timing = timing
    this.files = new MemoryFiles({ delay: (operation, bytes) => this.delay(operation, bytes) })
    this.kv = new FaultyKvFactory(
      new MemoryKvFactory(this.files, (operation, bytes) => this.delay(operation, bytes)),
      random.split('state'),
    )
  }

  /** Makes the ports for one life of the process. */
  mount(life: Life): { readonly files: Files; readonly kv: KvFactory } {
    this.life = life
    return { files: this.watched(), kv: this.kv }
  }

  /** A power loss. Of the data that was not synced, a random part survives, sector by sector. */
  crash(): void {
    this.life = undefined
    this.powerLosses++
    this.files.crash(this.random)
  }

  /** The end of the process without a power loss. All written data survives; open files and locks do not. */
  release(): void {
    this.life = undefined
    this.files.crash(keepsAll)
  }

  /** The size of the disk, unlimited at first, and the room that other programs take. Tests may change both at any time. */
  get space(): Pick<MemoryFiles, 'capacityBytes' | 'foreignBytes' | 'usedBytes'> {
    return this.files
  }

  /** Makes operations hang until {@link resume}, also those that have begun and those of a later process. */
  hang(operations: HangingOperations): void {
    this.hanging = operations
    this.hungUntilMs = Infinity
  }

  /** Completes the operations that hang, unless their process has ended. */
  resume(): void {
    this.hanging = undefined
    this.hungUntilMs = Math.min(this.hungUntilMs, this.time.nowMs)
    for (const complete of this.held.splice(0)) complete()
  }

  /** The content of all files, by path. */
  image(): ReadonlyMap<string, Uint8Array> {
    return this.files.image()
  }

  /** Corrupts the next record that is read from the state. */
  rotState(): void {
    this.kv.rotten = true
  }

  /** Damages the state. The damage takes effect when the state is opened next. */
  damageState(damage: KvDamage): void {
    this.kv.ordered = damage
  }

  /** Damages at once one of the files that `choose` accepts. Returns its path, or undefined if there was nothing to damage. */
  damageFile(damage: Damage, random: SeededRandom, choose: (path: string) => boolean): string | undefined {
    return damageFile(this.files, random, damage, choose, (path, sector) => this.age.aged(path, sector))
  }

  /** Replaces the first occurrence of some bytes in a file by as many others, unnoticed by the process. */
  overwrite(path: string, from: Uint8Array, to: Uint8Array): void {
    this.files.damage(path, (bytes) => {
      const at = latin1(bytes).indexOf(latin1(from))
      if (at >= 0) bytes.set(to, at)
    })
  }

  private delay(kind: string, bytes: number): Promise<void> {
    const { random, timing, life } = this
    const sync = syncs.has(kind)
    const [min, max] = sync ? timing.syncMs : timing.plainMs
    let ms = random.between(min, max) + bytes / 200_000
    if (sync && this.stalls && random.chance(timing.stallRate)) ms += below(random, timing.stallMs)
    const fails = sync && this.failing
    if (fails) this.failing = false
    return new Promise((resolve, reject) => {
      const complete = (): void => {
        const hangs = this.hanging === 'all' || (this.hanging === 'syncs' && sync)
        if (hangs) return void this.held.push(() => life?.enter(kind, 0, complete))
        if (fails) reject(new NitroError('DiskFailed', `${kind}: ${syncError}`))
        else if (this.full && growing.has(kind)) reject(new NitroError('DiskFull', `${kind}: ${fullError}`))
        else resolve()
      }
      life?.enter(kind, ms, complete)
    })
  }

  /** The files, wrapped so that the trace gets the bytes of every write, and the age of the log's sectors is noted. */
  private watched(): Files {
    const { files, age } = this
    return {
      open: async (path, options) => {
        const file = await files.open(path, options)
        const handle = age.watch(path, file, options?.create === true)
        return {
          size: () => handle.size(),
          read: (offset, length, room) => handle.read(offset, length, room),
          readSync: (offset, length) => this.kv.read(handle.readSync(offset, length)),
          write: (offset, data) => {
            this.time.trace.add(this.time.nowMs, this.name, 'write', data)
            return handle.write(offset, data)
          },
          writeSync: (offset, data) => {
            if (this.full) throw new NitroError('DiskFull', `write: ${fullError}`)
            file.writeSync?.(offset, data)
            this.time.trace.add(this.time.nowMs, this.name, 'write', data)
          },
          writeParts: (offset, parts) => {
            for (const part of parts) this.time.trace.add(this.time.nowMs, this.name, 'write', part)
            return handle.writeParts(offset, parts)
          },
          sync: () => handle.sync(),
          truncate: (size) => handle.truncate(size),
          close: () => handle.close(),
        }
      },
      readFile: (path) => files.readFile(path),
      list: (directory) => files.list(directory),
      makeDirectory: (directory) => files.makeDirectory(directory),
      rename: async (from, to) => {
        await files.rename(from, to)
        age.renamed(from, to)
      },
      remove: (path) => files.remove(path),
      syncDirectory: (directory) => files.syncDirectory(directory),
      space: () => files.space(),
      bootId: async () => String(this.powerLosses),
    }
  }
}
