/** Reads the protobuf messages in etcd's database by their field numbers. They have only integers and byte strings. */
import { emptyBytes } from '../../../base/index.ts'
import { damaged } from './bolt.ts'

const wireTypes = { varint: 0, bytes: 2 } as const

export class StoredMessage {
  private readonly integers = new Map<number, bigint>()
  private readonly strings: (readonly [field: number, bytes: Uint8Array])[] = []

  /** Throws `SnapshotInvalid`. */
  constructor(bytes: Uint8Array) {
    let at = 0
    const varint = (): bigint => {
      for (let value = 0n, shift = 0n; shift < 70n && at < bytes.length; shift += 7n) {
        const byte = bytes[at++] as number
        value |= BigInt(byte & 0x7f) << shift
        if (byte < 0x80) return value
      }
      throw damaged('a number has no end')
    }
    while (at < bytes.length) {
      const tag = Number(varint())
      const value = varint()
      if ((tag & 7) === wireTypes.varint) this.integers.set(tag >>> 3, BigInt.asIntN(64, value))
      else if ((tag & 7) !== wireTypes.bytes || value > bytes.length - at) throw damaged('a record is malformed')
      else this.strings.push([tag >>> 3, bytes.subarray(at, (at += Number(value)))])
    }
  }

  int64(field: number): bigint {
    return this.integers.get(field) ?? 0n
  }

  /** Throws `SnapshotInvalid` unless the number is from 0 to 2^53. */
  count(field: number): number {
    const value = Number(this.int64(field))
    if (!Number.isSafeInteger(value) || value < 0) throw damaged('a record has an impossible number')
    return value
  }

  /** A view into the message. */
  bytes(field: number): Uint8Array {
    return this.repeated(field).at(-1) ?? emptyBytes
  }

  repeated(field: number): Uint8Array[] {
    return this.strings.filter(([number]) => number === field).map(([, bytes]) => bytes)
  }
}
