/**
 * Decides when a LevelDB database is worth compacting. LevelDB compacts only as it is written to, so after many deletes
 * an idle database would keep their room for ever.
 */
import type { KvChange, KvCompaction } from '../../../base/index.ts'

/** The operations of the database. Sizes are in bytes. */
export interface Compactable {
  valueBytes(key: Uint8Array): number
  tableBytes(): Promise<number>
  compact(): Promise<void>
}

/** The size of one deleted record in so many is looked up. */
const sampleEvery = 16
/** A usual compaction merges four write buffers with LevelDB's first level, which has this size. */
const firstLevelBytes = 10 << 20

export class LevelCompaction implements KvCompaction {
  private readonly database: Compactable
  private readonly bufferBytes: number
  private tableBytes = 0
  /** Bytes written since the tables were measured. */
  private writtenBytes = Infinity
  private deletes = 0
  /** An estimate of the bytes deleted since the last compaction. */
  private deletedBytes = 0

  constructor(database: Compactable, bufferBytes: number) {
    this.database = database
    this.bufferBytes = bufferBytes
  }

  get workingBytes(): number {
    return Math.min(this.tableBytes + this.bufferBytes, firstLevelBytes + 4 * this.bufferBytes)
  }

  get isDue(): boolean {
    return this.deletedBytes >= Math.max(this.bufferBytes / 2, this.tableBytes / 8)
  }

  beforeBatch(changes: readonly KvChange[]): void {
    for (const { key, value } of changes) {
      this.writtenBytes += key.length + (value?.length ?? 0)
      if (value !== undefined || ++this.deletes % sampleEvery !== 0) continue
      this.deletedBytes += sampleEvery * (key.length + this.database.valueBytes(key))
    }
  }

  async afterBatch(): Promise<void> {
    if (this.writtenBytes > this.bufferBytes / 2) await this.measure()
  }

  async run(): Promise<void> {
    this.deletedBytes = 0
    await this.database.compact()
    await this.measure()
  }

  private async measure(): Promise<void> {
    this.writtenBytes = 0
    this.tableBytes = await this.database.tableBytes()
  }
}
