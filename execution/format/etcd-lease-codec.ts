/**
 * The ids of the leases that a cluster has taken over from etcd. They have 64 bits there and 53 here, and clients that
 * outlive the move go on using them. So each id that does not fit gets a substitute from a block below 2^53. The
 * original ids are stored once, by the restore, as big-endian numbers in ascending order.
 */
import { keyTags, utf8 } from '../../base/index.ts'

export const etcdLeaseIdsKey: Uint8Array = utf8(`\0${keyTags.product}_etcd/lease-ids`)

const firstSubstitute = 2 ** 53 - 2 ** 32
const idBytes = 8

export class EtcdLeaseIds {
  /** The table of a cluster that did not come from etcd. */
  static readonly none: EtcdLeaseIds = new EtcdLeaseIds([])
  private readonly originals: readonly bigint[]
  private readonly substitutes: ReadonlyMap<bigint, number>

  private constructor(originals: readonly bigint[]) {
    this.originals = originals
    this.substitutes = new Map(originals.map((id, at) => [id, firstSubstitute + at]))
  }

  /** Makes the table for all leases of a snapshot. */
  static of(ids: readonly bigint[]): EtcdLeaseIds {
    return new EtcdLeaseIds(ids.filter((id) => id < 0 || id >= firstSubstitute).sort((a, b) => (a < b ? -1 : 1)))
  }

  static decode(value: Uint8Array | undefined): EtcdLeaseIds {
    if (value === undefined) return EtcdLeaseIds.none
    const view = new DataView(value.buffer, value.byteOffset, value.length)
    const length = Math.floor(value.length / idBytes)
    return new EtcdLeaseIds(Array.from({ length }, (_, at) => view.getBigInt64(at * idBytes)))
  }

  encode(): Uint8Array {
    const view = new DataView(new ArrayBuffer(this.originals.length * idBytes))
    for (const [at, id] of this.originals.entries()) view.setBigInt64(at * idBytes, id)
    return new Uint8Array(view.buffer)
  }

  get isEmpty(): boolean {
    return this.originals.length === 0
  }

  /** An unknown id above 2^53 is rounded, and so names no lease. */
  toStore(id: bigint): number {
    return this.substitutes.get(id) ?? Number(id)
  }

  toEtcd(id: number): number | bigint {
    return id < firstSubstitute ? id : (this.originals[id - firstSubstitute] ?? id)
  }
}
