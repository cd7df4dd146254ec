/** Reads how full a cluster is, by its quotas and by the disk and memory of its members, and converts that into entries of a cache. */
import type { Headroom } from '../api/codec.ts'
import type { ReadOptions } from '../api/index.ts'
import type { StoreSpace } from '../store/index.ts'
import type { Size } from './eviction.ts'

/** A quota, or the room that a resource gives the state. */
interface Limit {
  readonly unit: keyof Size
  /** Infinite where there is none. */
  readonly most: number
  readonly live: number
  /** What deleted data still takes. */
  readonly history: number
}

/** The memory of a key and its share of a lease. Values are on disk. */
const memoryPerKey = 256

export class SpaceReading {
  static readonly unlimited: SpaceReading = new SpaceReading([], false)
  /** The share of the fullest limit that live data takes. Infinite while the cluster refuses growth for lack of disk or memory. */
  readonly level: number
  /** The same with the history, which no eviction shortens. */
  readonly levelWithHistory: number
  readonly #limits: readonly Limit[]

  static async of(space: StoreSpace, options?: ReadOptions): Promise<SpaceReading> {
    const answers = Promise.all([space.settings(options), space.usage(options), space.headrooms()])
    const [{ quotaBytes, quotaKeys }, { bytes, keys, shortages }, headrooms] = await answers
    const limits: Limit[] = [
      { unit: 'bytes', most: quotaBytes || Infinity, live: bytes, history: 0 },
      { unit: 'keys', most: quotaKeys || Infinity, live: keys, history: 0 },
      limitOf('bytes', headrooms.disk, 1),
      limitOf('keys', headrooms.memory, memoryPerKey),
    ]
    const isShort = shortages.some(({ blocksGrowth }) => blocksGrowth)
    return new SpaceReading(limits, isShort)
  }

  private constructor(limits: readonly Limit[], isShort: boolean) {
    this.#limits = limits
    this.level = isShort ? Infinity : this.#greatest(({ live, most }) => live / most)
    this.levelWithHistory = isShort ? Infinity : this.#greatest(({ live, history, most }) => (live + history) / most)
  }

  /** By how much an entry can raise the level. It may need a lease, which counts as a key. */
  shareOf(bytes: number): number {
    return this.#greatest(({ unit, most }) => (unit === 'bytes' ? bytes : 2) / most)
  }

  /** What has to be deleted to reach a level. */
  excessOver(level: number): Size {
    const excess = (wanted: keyof Size): number =>
      this.#greatest(({ unit, live, most }) => (unit === wanted ? live - level * most : 0))
    return { bytes: excess('bytes'), keys: excess('keys') }
  }

  #greatest(measure: (limit: Limit) => number): number {
    return this.#limits.reduce((greatest, limit) => Math.max(greatest, measure(limit)), 0)
  }
}

function limitOf(unit: keyof Size, { live, history, spare }: Headroom, bytesPerUnit: number): Limit {
  const most = Math.max(live + history + spare, 1) / bytesPerUnit
  return { unit, most, live: live / bytesPerUnit, history: history / bytesPerUnit }
}
