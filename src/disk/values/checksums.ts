/**
 * Remembers a checksum of each record of a database, as it was loaded or written. A scan can then tell a record that is
 * wrong, missing or back from an earlier time, whatever its kind. It needs no snapshot: records may change between its pages.
 */
import { latin1 } from '../../../base/index.ts'
import type { Crypto, KvRecord } from '../../../base/index.ts'

export class RecordChecksums {
  private readonly crypto: Crypto
  /**
   * By key. The numbers are signed, which keeps them small integers. There are several maps, because one holds at most 2^24
   * entries, and each key that expires has a record for its lease.
   */
  private readonly maps = Array.from({ length: 32 }, () => new Map<string, number>())
  /** The scan has seen all keys below this one. */
  cursor = ''
  /** How many keys there are below the cursor. */
  private seen = 0

  constructor(crypto: Crypto) {
    this.crypto = crypto
  }

  loaded(key: string, stored: Uint8Array): void {
    if (!this.mapOf(key).has(key)) this.written(key, stored)
  }

  /** `stored` is undefined for a delete. */
  written(key: string, stored: Uint8Array | undefined): void {
    const checksums = this.mapOf(key)
    const before = checksums.size
    if (stored === undefined) checksums.delete(key)
    else checksums.set(key, this.crypto.crc32(stored) | 0)
    if (key < this.cursor) this.seen += checksums.size - before
  }

  beginScan(): void {
    this.cursor = ''
    this.seen = 0
  }

  /** Takes the present records from the cursor on; none at the end. Returns what is wrong, if anything. */
  scan(page: readonly KvRecord[]): string | undefined {
    for (const [keyBytes, stored] of page) {
      const key = latin1(keyBytes)
      if (key < this.cursor || this.mapOf(key).get(key) !== (this.crypto.crc32(stored) | 0))
        return 'a record is not what was written'
      this.cursor = `${key}\0`
      this.seen++
    }
    const size = this.maps.reduce((sum, map) => sum + map.size, 0)
    return page.length > 0 || this.seen === size ? undefined : `${size - this.seen} of ${size} records are missing`
  }

  private mapOf(key: string): Map<string, number> {
    return this.maps[key.charCodeAt(key.length - 1) & (this.maps.length - 1)] as Map<string, number>
  }
}
