/** The last change of each record in a chain. Keys stay in memory, and values go to an encrypted scratch file. */
import { concatBytes, fromLatin1, latin1, plainBytes } from '../../../../base/index.ts'
import type { FileHandle, KvRecord, Random } from '../../../../base/index.ts'
import { scratchCipher } from '../../../disk/index.ts'
import { changesIn } from '../changes-file.ts'

export class Overlay {
  private readonly scratch: FileHandle
  private readonly cipher: ReturnType<typeof scratchCipher>
  /** A deleted record has no place. */
  private readonly places = new Map<string, { readonly offset: number; readonly length: number } | undefined>()
  private size = 0

  constructor(scratch: FileHandle, random?: Random) {
    this.cipher = scratchCipher(random)
    this.scratch = scratch
  }

  /** Takes encoded batches, which are newer than all before. */
  async add(batches: Uint8Array): Promise<void> {
    const last = new Map<string, Uint8Array | undefined>()
    for (const { key, value } of changesIn(batches)) last.set(latin1(key), value)
    const start = this.size
    for (const [key, value] of last) {
      this.places.set(key, value && { offset: this.size, length: value.length })
      this.size += value?.length ?? 0
    }
    const values = concatBytes([...last.values()].filter((value) => value !== undefined))
    if (values.length > 0) await this.scratch.write(start, this.cipher(values, start))
  }

  /** Undefined if the record was deleted, or never changed. */
  get(key: string): Uint8Array | undefined {
    const place = this.places.get(key)
    return place && plainBytes(this.cipher(this.scratch.readSync(place.offset, place.length), place.offset))
  }

  /** The records of the base with the changes applied, in key order. */
  async *over(base: AsyncIterable<KvRecord>): AsyncIterable<KvRecord> {
    const pending = [...this.places.keys()].toSorted().toReversed()
    for await (const record of base) {
      const key = latin1(record[0])
      if (this.places.has(key)) continue
      yield* this.take(pending, key)
      yield record
    }
    yield* this.take(pending)
  }

  /** `pending` has its lowest key last. */
  private *take(pending: string[], below?: string): Iterable<KvRecord> {
    for (let key = pending.at(-1); key !== undefined && (below === undefined || key < below); key = pending.at(-1)) {
      pending.pop()
      const value = this.get(key)
      if (value !== undefined) yield [fromLatin1(key), value]
    }
  }
}
