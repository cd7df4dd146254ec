/**
 * Decodes untrusted MessagePack (https://github.com/msgpack/msgpack/blob/master/spec.md) in time and memory that are
 * proportional to its length. Nothing is allocated for a length before its bytes have been read, nesting is limited,
 * and no key can change a prototype.
 *
 * msgpackr's decoder cannot be bounded in this way: it recurses until the stack overflows, and no option turns off its
 * extensions, such as regular expressions and records. `test/base/msgpack.test.ts` shows both.
 */
import { latin1, plainBytes, strictText, text } from './bytes.ts'
import { cachedKey } from './msgpack-keys.ts'

/** What a protocol that uses MessagePack accepts. */
export interface MsgpackRules {
  /** How deeply arrays, maps and container extensions may be nested. */
  readonly depthMax: number
  /**
   * If true, invalid UTF-8 and the key `__proto__` are refused, and integers beyond 2^53 become bigints.
   * If false, the first is replaced by U+FFFD, the second is left out, and the third are rounded.
   */
  readonly isLossless: boolean
  /** Whether byte strings are copied. Otherwise they are views into the input. */
  readonly copiesBytes: boolean
  /** The extension types that are allowed, by their number as an unsigned byte. */
  readonly extensions: ReadonlyMap<number, MsgpackExtension>
  /** Creates the error for invalid input. */
  readonly refusal: (reason: string, offset: number) => Error
}

/** Converts the payload of an extension, which is either raw bytes or a nested array. */
export type MsgpackExtension =
  | { readonly ofBytes: (bytes: Uint8Array, refusal: (reason: string) => Error) => unknown }
  | { readonly ofItems: (items: readonly unknown[], refusal: (reason: string) => Error) => unknown }

const two32 = 0x1_0000_0000

/** Converts floating-point numbers: platforms store them little endian, the format has them big endian. */
const scratch = new DataView(new ArrayBuffer(8))

/** Up to this length ASCII is read without making a view for the platform's decoder. */
const shortMax = 24

/** Decodes one value, which must span all of `bytes`. Throws the error of `rules.refusal`. */
export function readMsgpack(bytes: Uint8Array, rules: MsgpackRules): unknown {
  const decoder = new Decoder(plainBytes(bytes), rules)
  const value = decoder.value(0)
  decoder.finish()
  return value
}

class Decoder {
  private readonly bytes: Uint8Array
  private readonly rules: MsgpackRules
  private at = 0

  constructor(bytes: Uint8Array, rules: MsgpackRules) {
    this.rules = rules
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
        return this.binary(this.u8())
      case 0xc5:
        return this.binary(this.u16())
      case 0xc6:
        return this.binary(this.u32())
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

  /** A 64-bit integer is a number if that is exact, because other encoders use this width for small values too. */
  private long(high: number): number | bigint {
    const low = this.u32()
    const value = high * two32 + low
    return Number.isSafeInteger(value) || !this.rules.isLossless ? value : (BigInt(high) << 32n) | BigInt(low)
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
      const value = this.value(depth + 1)
      if (key !== '__proto__') map[key] = value
    }
    return map
  }

  private key(depth: number): string {
    const { bytes, at } = this
    const length = (bytes[at] as number) - 0xa0
    if (length >= 0 && length < 32 && at + length < bytes.length) {
      const known = cachedKey(bytes, at + 1, length)
      if (known !== undefined) {
        this.at = at + 1 + length
        return known
      }
    }
    const key = this.value(depth + 1)
    // Some languages have maps with numbers as keys; in JavaScript these are the same properties.
    if (typeof key !== 'string' && typeof key !== 'number') throw this.refused('a key is no text')
    if (key === '__proto__' && this.rules.isLossless) throw this.refused('no field may be called __proto__')
    return String(key)
  }

  private checkItems(count: number, depth: number): void {
    const { depthMax } = this.rules
    if (depth >= depthMax) throw this.refused(`the message is nested more than ${depthMax} deep`)
    if (count > this.bytes.length - this.at) throw this.refused('the message ends too early')
  }

  private extended(length: number, depth: number): unknown {
    const type = this.u8()
    const from = this.at
    const payload = this.take(length)
    const extension = this.rules.extensions.get(type)
    const refusal = (reason: string): Error => this.refused(reason)
    if (extension === undefined) throw refusal(`there is no extension ${type}`)
    if ('ofBytes' in extension) return extension.ofBytes(payload, refusal)
    this.checkItems(0, depth)
    this.at = from
    const items = this.value(depth + 1)
    if (!Array.isArray(items) || this.at !== from + length) throw refusal(`extension ${type} must hold one array`)
    return extension.ofItems(items, refusal)
  }

  private binary(length: number): Uint8Array {
    const view = this.take(length)
    return this.rules.copiesBytes ? view.slice() : view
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
    if (!this.rules.isLossless) return text(part)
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
    return this.rules.refusal(why, this.at)
  }
}
