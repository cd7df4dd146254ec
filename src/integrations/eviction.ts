/**
 * Deletes the entries of caches that were written longest ago. It measures what is stored, so it does not matter who wrote an entry.
 *
 * An entry says whether it is lasting, and lasting entries are neither measured nor deleted. Entries of release 0.5.0 do not say it. They
 * count as lasting in a namespace that has a lasting entry, or a lasting Keyv on this node or client.
 *
 * Several processes may evict at once. They pick the same entries, and an entry that is gone already counts as freed.
 */
import { concatBytes, utf8 } from '../../base/index.ts'
import type { BytesLike, Entry, Store } from '../api/index.ts'
import { del, hostOf, key as keyTest, timeOf, txn } from '../store/index.ts'
import { Pacer } from '../waiting/index.ts'
import type { KeySpace } from './key-space.ts'

/** An amount of data, as quotas count it. */
export interface Size {
  readonly bytes: number
  readonly keys: number
}

interface Candidate {
  readonly key: string
  readonly modRevision: number
  readonly bytes: number
}

/** What a quota counts for a record beside its key and value. */
const recordBytes = 56
const deletesPerRequest = 100
const requestsAtOnce = 8

const lastingMark = utf8('{"isLasting":true')
const evictableMark = utf8('{"isLasting":false')
const createPrefixes = (): Set<string> => new Set()

/** The prefixes that this node or client knows to hold lasting data. */
function lastingPrefixes(store: Store): Set<string> {
  return hostOf(store).shared(createPrefixes, store)
}

/** From now on, this node or client evicts only those entries of a key space that are marked as evictable. */
export function noteLasting({ store, prefix }: KeySpace): void {
  lastingPrefixes(store).add(prefix)
}

function hasMark({ value }: Entry, mark: Uint8Array): boolean {
  return mark.every((byte, at) => value[at] === byte)
}

export function storedBytes(key: BytesLike, value: BytesLike): number {
  return recordBytes + lengthOf(key) + lengthOf(value)
}

function lengthOf(data: BytesLike): number {
  return (typeof data === 'string' ? utf8(data) : data).length
}

export class Eviction {
  readonly #store: Store
  readonly #pacer: Pacer
  readonly #candidatesMax: number
  readonly #pageEntries: number

  /** `candidatesMax` bounds the memory. To evict more entries than that, the caches are read again. */
  constructor(store: Store, candidatesMax: number = 50_000, pageEntries: number = 1000) {
    this.#store = store
    this.#pacer = new Pacer(timeOf(store))
    this.#candidatesMax = candidatesMax
    this.#pageEntries = pageEntries
  }

  /**
   * `excessOf` gets the evictable bytes under all these prefixes, and says how much has to go. `beforeDelete` gets the newest of the
   * entries that are about to go.
   */
  async run(
    prefixes: readonly string[],
    excessOf: (bytes: number) => Size | Promise<Size>,
    beforeDelete?: (newest: Candidate) => Promise<void>,
  ): Promise<void> {
    for (;;) {
      const { bytes, oldest } = await this.#measure(prefixes)
      const excess = { ...(await excessOf(bytes)) }
      const chosen: Candidate[] = []
      for (const candidate of oldest) {
        if (excess.bytes <= 0 && excess.keys <= 0) break
        chosen.push(candidate)
        excess.bytes -= candidate.bytes
        excess.keys--
      }
      const newest = chosen.at(-1)
      if (beforeDelete && newest) await beforeDelete(newest)
      const deleted = await this.#delete(chosen)
      if (deleted === 0 || chosen.length < this.#candidatesMax) return
    }
  }

  /** Each page is read at the newest revision, so that compaction cannot end the loop. */
  async #measure(prefixes: readonly string[]): Promise<{ bytes: number; oldest: Candidate[] }> {
    const oldest: Candidate[] = []
    let bytes = 0
    let newestRevision = Infinity
    const trim = (): void => {
      oldest.sort((a, b) => a.modRevision - b.modRevision)
      newestRevision = oldest.splice(this.#candidatesMax)[0]?.modRevision ?? newestRevision
    }
    for (const prefix of prefixes) {
      const end = `${prefix.slice(0, -1)}>`
      const hasLasting = lastingPrefixes(this.#store).has(prefix)
      for (let start: BytesLike | undefined = prefix; start !== undefined;) {
        const { entries, more } = await this.#store.range({ start, end, limit: this.#pageEntries })
        await this.#pacer.turn()
        if (!hasLasting && entries.some((entry) => hasMark(entry, lastingMark))) {
          // The earlier pages may have had entries without a mark.
          lastingPrefixes(this.#store).add(prefix)
          return this.#measure(prefixes)
        }
        for (const entry of entries) {
          if (hasLasting && !hasMark(entry, evictableMark)) continue
          const { modRevision } = entry
          const size = storedBytes(entry.key, entry.value)
          bytes += size
          // The bytes of the key would keep its whole page in memory.
          if (modRevision < newestRevision) oldest.push({ key: entry.keyText(), modRevision, bytes: size })
        }
        if (oldest.length >= 2 * this.#candidatesMax) trim()
        const last: Uint8Array | undefined = more ? entries.at(-1)?.key : undefined
        start = last && concatBytes([last, Uint8Array.of(0)])
      }
    }
    trim()
    return { bytes, oldest }
  }

  /** Spares the entries that have been written again. Resolves with the number of those that it has deleted. */
  async #delete(candidates: readonly Candidate[]): Promise<number> {
    let deleted = 0
    let next = 0
    const work = async (): Promise<void> => {
      while (next < candidates.length) {
        const deletes = candidates
          .slice(next, (next += deletesPerRequest))
          .map(({ key, modRevision }) => txn().if(keyTest(key).mod.eq(modRevision)).then(del(key)))
        const { results } = await this.#store
          .txn()
          .then(...deletes)
          .commit()
        deleted += results.filter(({ succeeded }) => succeeded).length
      }
    }
    await Promise.all(Array.from({ length: requestsAtOnce }, work))
    return deleted
  }
}
