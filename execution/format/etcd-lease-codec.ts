/**
 * The ids of the leases that a cluster has taken over from etcd. They have 64 bits there and 53 here, and clients that
 * outlive the move go on using them. So each id that does not fit gets a substitute from a block below 2^53. The
 * original ids are stored once, by the restore, as big-endian numbers in ascending order.
 */
import { concatBytes, keyTags, utf8 } from '../../base/index.ts'
import { encodeKeepAliveArgs } from './lease-codec.ts'

export const etcdLeaseIdsKey: Uint8Array = utf8(`\0${keyTags.product}_etcd/lease-ids`)
/** Lists the ids that needed no substitute, in the same form. */
export const etcdKeptLeaseIdsKey: Uint8Array = utf8(`\0${keyTags.product}_etcd/lease-ids-kept`)

const firstSubstitute = 2 ** 53 - 2 ** 32
const idBytes = 8

export class EtcdLeaseIds {
  /** The table of a cluster that did not come from etcd. */
  static readonly none: EtcdLeaseIds = new EtcdLeaseIds([], [])
  private readonly originals: readonly bigint[]
  private readonly substitutes: ReadonlyMap<bigint, number>
  private readonly kept: ReadonlySet<number>

  private constructor(originals: readonly bigint[], kept: readonly bigint[]) {
    this.originals = originals
    this.substitutes = new Map(originals.map((id, at) => [id, firstSubstitute + at]))
    this.kept = new Set(kept.map(Number))
  }

  /** Makes the table for all leases of a snapshot. */
  static of(ids: readonly bigint[]): EtcdLeaseIds {
    const sorted = [...ids].sort((a, b) => (a < b ? -1 : 1))
    return new EtcdLeaseIds(
      sorted.filter((id) => !fits(id)),
      sorted.filter(fits),
    )
  }

  static decode(originals: Uint8Array | undefined, kept?: Uint8Array): EtcdLeaseIds {
    return new EtcdLeaseIds(decodeIds(originals), decodeIds(kept))
  }

  /** The keys to store, with their values. */
  encode(): readonly { readonly key: Uint8Array; readonly value: Uint8Array }[] {
    return [
      { key: etcdLeaseIdsKey, value: encodeIds(this.originals) },
      { key: etcdKeptLeaseIdsKey, value: encodeIds(Array.from(this.kept, BigInt)) },
    ].filter(({ value }) => value.length > 0)
  }

  get hasImported(): boolean {
    return !this.isEmpty || this.kept.size > 0
  }

  /** Whether a lease from etcd got this id in the store. Another lease may have the id by now. */
  isImported(id: number): boolean {
    return id < firstSubstitute ? this.kept.has(id) : id < firstSubstitute + this.originals.length
  }

  /** Whether no id has a substitute. */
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

/** Arguments of lease.keepAlive that renew a lease only if it came from etcd. */
export function encodeImportedKeepAliveArgs(id: number): Uint8Array {
  return concatBytes([encodeKeepAliveArgs([id]), Uint8Array.of(1)])
}

function fits(id: bigint): boolean {
  return id >= 0 && id < firstSubstitute
}

function decodeIds(value: Uint8Array | undefined): bigint[] {
  if (value === undefined) return []
  const view = new DataView(value.buffer, value.byteOffset, value.length)
  return Array.from({ length: Math.floor(value.length / idBytes) }, (_, at) => view.getBigInt64(at * idBytes))
}

function encodeIds(ids: readonly bigint[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(ids.length * idBytes))
  for (const [at, id] of ids.entries()) view.setBigInt64(at * idBytes, id)
  return new Uint8Array(view.buffer)
}
