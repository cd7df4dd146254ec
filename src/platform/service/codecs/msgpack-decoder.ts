/**
 * Reads MessagePack from strangers (https://github.com/msgpack/msgpack/blob/master/spec.md). One pass reads and checks: no length is
 * believed that is larger than the bytes that are there, depth has a limit, and no key reaches a prototype.
 */
import { latin1, plainBytes, strictText } from '../../../../base/index.ts'
import { newDate } from './dates.ts'
import { keyCache } from './key-cache.ts'
import { extension } from './msgpack-types.ts'
import { depthMax, malformed } from './refusals.ts'

const two32 = 0x1_0000_0000

/** Converts floating-point numbers: platforms store them little endian, the format has them big endian. */
const scratch = new DataView(new ArrayBuffer(8))

/** Up to this length ASCII is read without making a view for the platform's decoder. */
const shortMax = 24

/** Reads one value from all of the bytes. Throws `InvalidArgument`. The value shares no memory with them. */
export function decodeMsgpack(bytes: Uint8Array): unknown {
  const decoder = new Decoder(plainBytes(bytes))
  const value = decoder.value(0)
  decoder.finish()
  return value
}

class Decoder {
  private readonly bytes: Uint8Array
  private at = 0

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  finish(): void {
    if (this.at !== this.bytes.length) throw this.refused('bytes follow the message')
  }

  value(depth: number): unknown {
    const head = this.u8()
    if (head <= 0x7f) return head
    if (head >= 0xe0) return head - 0x100
    if (head <= 0x8f) return this.map(head & 15, depth)
    if (head <= 0x9f) return this.list(head & 15, depth)
    if (head <= 0xbf) return this.text(head & 31)
    return this.typed(head, depth)
  }

  private typed(head: number, depth: number): unknown {
    switch (head) {
      case 0xc0:
        return null
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xc4: // bytes
        return this.take(this.u8()).slice()
      case 0xc5:
        return this.take(this.u16()).slice()
      case 0xc6:
        return this.take(this.u32()).slice()
      case 0xc7: // extensions: a length, then a type
        return this.extended(this.u8(), depth)
      case 0xc8:
        return this.extended(this.u16(), depth)
      case 0xc9:
        return this.extended(this.u32(), depth)
      case 0xd4: // extensions of 1, 2, 4, 8 and 16 bytes
      case 0xd5:
      case 0xd6:
      case 0xd7:
      case 0xd8:
        return this.extended(1 << (head - 0xd4), depth)
      case 0xd9: // strings
        return this.text(this.u8())
      case 0xda:
        return this.text(this.u16())
      case 0xdb:
        return this.text(this.u32())
      case 0xdc:
        return this.list(this.u16(), depth)
      case 0xdd:
        return this.list(this.u32(), depth)
      case 0xde:
        return this.map(this.u16(), depth)
      case 0xdf:
        return this.map(this.u32(), depth)
      default:
        return this.number(head)
    }
  }

  private number(head: number): number | bigint {
    switch (head) {
      case 0xca:
        scratch.setUint32(0, this.u32())
        return scratch.getFloat32(0)
      case 0xcb:
        scratch.setUint32(0, this.u32())
        scratch.setUint32(4, this.u32())
        return scratch.getFloat64(0)
      case 0xcc:
        return this.u8()
      case 0xcd:
        return this.u16()
      case 0xce:
        return this.u32()
      case 0xcf:
        return this.long(this.u32())
      case 0xd0:
        return (this.u8() << 24) >> 24
      case 0xd1:
        return (this.u16() << 16) >> 16
      case 0xd2:
        return this.u32() | 0
      case 0xd3:
        return this.long(this.u32() | 0)
      default:
        throw this.refused('this is no MessagePack')
    }
  }

  /** An integer of 64 bits: a number if a number can hold it exactly. Others may not know that we tell numbers from bigints. */
  private long(high: number): number | bigint {
    const low = this.u32()
    const value = high * two32 + low
    return Number.isSafeInteger(value) ? value : (BigInt(high) << 32n) | BigInt(low)
  }

  private list(count: number, depth: number): unknown[] {
    this.checkItems(count, depth)
    const list: unknown[] = []
    for (let i = 0; i < count; i++) list.push(this.value(depth + 1))
    return list
  }

  private map(count: number, depth: number): Record<string, unknown> {
    this.checkItems(2 * count, depth)
    const map: Record<string, unknown> = {}
    for (let i = 0; i < count; i++) {
      const key = this.key(depth)
      map[key] = this.value(depth + 1)
    }
    return map
  }

  private key(depth: number): string {
    const { bytes, at } = this
    const length = (bytes[at] as number) - 0xa0
    if (length >= 0 && length < 32 && at + length < bytes.length) {
      const known = keyCache.get(bytes, at + 1, length)
      if (known !== undefined) {
        this.at = at + 1 + length
        return known
      }
    }
    const key = this.value(depth + 1)
    // Some languages have maps with numbers as keys; in JavaScript these are the same properties.
    if (typeof key !== 'string' && typeof key !== 'number') throw this.refused('a key is no text')
    if (key === '__proto__') throw this.refused('no field may be called __proto__')
    return String(key)
  }

  private checkItems(count: number, depth: number): void {
    if (depth >= depthMax) throw this.refused(`the message is nested more than ${depthMax} deep`)
    if (count > this.bytes.length - this.at) throw this.refused('the message ends too early')
  }

  private extended(length: number, depth: number): unknown {
    const type = this.u8()
    const from = this.at
    const data = this.take(length)
    if (type !== extension.map && type !== extension.set) return this.simple(type, data)
    this.at = from
    const items = this.value(depth + 1)
    if (!Array.isArray(items) || this.at !== from + length) throw this.refused('a Map or Set is damaged')
    if (type === extension.set) return new Set(items)
    if (items.length % 2 !== 0) throw this.refused('a Map is damaged')
    const map = new Map<unknown, unknown>()
    for (let i = 0; i < items.length; i += 2) map.set(items[i], items[i + 1])
    return map
  }

  private simple(type: number, data: Uint8Array): unknown {
    switch (type) {
      case extension.undefined:
        return undefined
      case extension.bigint:
        return this.bigint(data)
      case extension.time:
        return this.time(data)
      default:
        throw this.refused(`there is no extension ${type}`)
    }
  }

  /** Two's complement, big endian. */
  private bigint(data: Uint8Array): bigint {
    if (data.length === 0) throw this.refused('a bigint is empty')
    const hex = Buffer.from(data.buffer, data.byteOffset, data.length).toString('hex')
    return BigInt.asIntN(8 * data.length, BigInt(`0x${hex}`))
  }

  private time(data: Uint8Array): Date {
    const view = new DataView(data.buffer, data.byteOffset, data.length)
    if (data.length === 4) return newDate(1000 * view.getUint32(0))
    if (data.length === 8) {
      const nanos = view.getUint32(0)
      return newDate(1000 * ((nanos & 3) * two32 + view.getUint32(4)) + Math.floor((nanos >>> 2) / 1e6))
    }
    if (data.length !== 12) throw this.refused('a time is damaged')
    return newDate(1000 * Number(view.getBigInt64(4)) + Math.floor(view.getUint32(0) / 1e6))
  }

  private text(length: number): string {
    const { bytes, at: from } = this
    const end = from + length
    if (length <= shortMax) {
      let at = from
      while (at < end && (bytes[at] as number) < 0x80) at++
      if (at === end) {
        this.at = end
        return latin1(bytes, from, end)
      }
    }
    return this.utf8(this.take(length))
  }

  private utf8(part: Uint8Array): string {
    try {
      return strictText(part)
    } catch {
      throw this.refused('a text is no UTF-8')
    }
  }

  private take(length: number): Uint8Array {
    const from = this.at
    if (length > this.bytes.length - from) throw this.refused('the message ends too early')
    this.at = from + length
    return this.bytes.subarray(from, this.at)
  }

  private u8(): number {
    const byte = this.bytes[this.at]
    if (byte === undefined) throw this.refused('the message ends too early')
    this.at++
    return byte
  }

  private u16(): number {
    return this.u8() * 0x100 + this.u8()
  }

  private u32(): number {
    return this.u16() * 0x1_0000 + this.u16()
  }

  private refused(why: string): Error {
    return malformed(`invalid MessagePack at byte ${this.at}: ${why}`, this.at)
  }
}
