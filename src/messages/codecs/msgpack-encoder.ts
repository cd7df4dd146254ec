/**
 * Encodes the values of service calls, events and records as MessagePack. Messages are slices of a shared buffer, like
 * Node's pooled Buffers.
 *
 * msgpackr cannot write these bytes, which are stored and which callers in other languages read: it drops the sign of
 * -0, writes integers from 2^32 on as floats, and has one table of extensions for the whole process.
 *
 *   number                     the shortest integer; a double if it is none
 *   bigint                     an integer of 64 bits if no number could hold it, otherwise an extension: so it stays a bigint
 *   Uint8Array, ArrayBuffer    bytes
 *   Date, Map, Set, undefined  extensions
 *   Error                      its name, message and own fields
 *   object                     its own fields, without those that are undefined; the result of `toJSON` if its class has one
 */
import {
  RefusedValue,
  isArrayBuffer,
  isBytes,
  isError,
  isNativeMap,
  isNativeSet,
  isPlainObject,
} from '../../../base/index.ts'
import { isDate } from './dates.ts'
import { depthMax, tooDeep, unsendable } from './errors.ts'
import { encodeError, fieldsOfInstance } from './instances.ts'
import { checkWellFormed } from './losses.ts'
import { extension } from './msgpack-types.ts'

const two32 = 0x1_0000_0000
const pieceBytes = 32 * 1024
const format = 'MessagePack'

const scratch = new DataView(new ArrayBuffer(8))

/** Up to this length a loop over ASCII is faster than a call of the platform's encoder. */
const shortMax = 16

class Encoder {
  private bytes = new Uint8Array(pieceBytes)
  /** The same memory, for the platform's fastest writer of texts. */
  private buffer = Buffer.from(this.bytes.buffer)
  /** Where the present message begins. */
  private from = 0
  private at = 0
  private isBusy = false

  encode(value: unknown): Uint8Array {
    // A getter or toJSON of a value may encode another one.
    if (this.isBusy) return new Encoder().encode(value)
    this.isBusy = true
    try {
      this.value(value, 0)
      const message = this.bytes.subarray(this.from, this.at)
      this.from = this.at
      return message
    } finally {
      if (this.bytes.length > pieceBytes) this.begin(pieceBytes)
      this.at = this.from
      this.isBusy = false
    }
  }

  private value(value: unknown, depth: number): void {
    switch (typeof value) {
      case 'string':
        return this.text(value)
      case 'number':
        return this.number(value)
      case 'object':
        if (value === null) return this.u8(0xc0)
        return this.object(value, depth)
      case 'boolean':
        return this.u8(value ? 0xc3 : 0xc2)
      case 'undefined':
        this.extension(extension.undefined, 1)
        return this.u8(0)
      case 'bigint':
        return this.bigint(value)
      default:
        throw unsendable(`a ${typeof value}`, format)
    }
  }

  private object(value: object, depth: number): void {
    if (depth >= depthMax) throw tooDeep(format)
    if (Array.isArray(value)) return this.list(value, depth)
    if (isPlainObject(value)) return this.fields(value as Record<string, unknown>, depth)
    if (isBytes(value)) return this.binary(value)
    if (isArrayBuffer(value)) return this.binary(new Uint8Array(value))
    if (isNativeMap(value)) return this.nested(extension.map, [...value].flat(1), depth, stepInMap)
    if (isNativeSet(value)) return this.nested(extension.set, [...value], depth)
    if (isDate(value)) return this.time(value)
    if (ArrayBuffer.isView(value)) throw unsendable(`a ${value.constructor.name}`, format)
    if (!isError(value)) return this.instance(value, depth)
    const start = this.at - this.from
    encodeError(value, (error) => {
      this.at = this.from + start
      this.instance(error, depth)
    })
  }

  private instance(value: object, depth: number): void {
    const { toJSON } = value as { readonly toJSON?: () => unknown }
    if (typeof toJSON === 'function') return this.value(toJSON.call(value), depth + 1)
    this.fields(fieldsOfInstance(value, format) as Record<string, unknown>, depth)
  }

  private list(list: readonly unknown[], depth: number, stepOf?: typeof stepInMap): void {
    this.head(list.length, 0x90, 0xdc)
    // Not forEach: it leaves out holes.
    for (let i = 0; i < list.length; i++) {
      try {
        this.value(list[i], depth + 1)
      } catch (thrown) {
        throw RefusedValue.at(thrown, stepOf?.(list, i) ?? i)
      }
    }
  }

  private fields(map: Readonly<Record<string, unknown>>, depth: number): void {
    const keys = Object.keys(map)
    const start = this.at - this.from
    this.head(keys.length, 0x80, 0xde)
    let absent = 0
    for (const key of keys) {
      const value = map[key]
      if (value === undefined) {
        absent++
        continue
      }
      try {
        // The decoder refuses this name, so a record or event with it could never be read.
        if (key === '__proto__') throw unsendable('a field named __proto__', format)
        this.text(key)
        this.value(value, depth + 1)
      } catch (thrown) {
        throw RefusedValue.at(thrown, key)
      }
    }
    if (absent > 0) this.recount(this.from + start, keys.length - absent)
  }

  /** Corrects the number of fields of a map that begins at `at`. */
  private recount(at: number, count: number): void {
    const head = this.bytes[at] as number
    if (head < 0x90) this.bytes[at] = 0x80 | count
    else if (head === 0xde) this.view().setUint16(at + 1, count)
    else this.view().setUint32(at + 1, count)
  }

  /** An extension that holds a list. */
  private nested(type: number, items: readonly unknown[], depth: number, stepOf?: typeof stepInMap): void {
    if (depth + 1 >= depthMax) throw tooDeep(format)
    this.reserve(6)
    const start = this.at - this.from
    this.at += 6
    this.list(items, depth + 1, stepOf)
    const at = this.from + start
    this.bytes[at] = 0xc9
    this.view().setUint32(at + 1, this.at - at - 6)
    this.bytes[at + 5] = type
  }

  private number(value: number): void {
    if (!Number.isSafeInteger(value) || (value === 0 && 1 / value < 0)) {
      scratch.setFloat64(0, value)
      this.u8(0xcb)
      this.u32(scratch.getUint32(0))
      return this.u32(scratch.getUint32(4))
    }
    if (value >= 0) {
      if (value < 0x80) return this.u8(value)
      if (value < 0x100) return this.typed(0xcc, value, 1)
      if (value < 0x1_0000) return this.typed(0xcd, value, 2)
      if (value < two32) return this.typed(0xce, value, 4)
      this.u8(0xcf)
    } else {
      if (value >= -0x20) return this.u8(value)
      if (value >= -0x80) return this.typed(0xd0, value, 1)
      if (value >= -0x8000) return this.typed(0xd1, value, 2)
      if (value >= -0x8000_0000) return this.typed(0xd2, value, 4)
      this.u8(0xd3)
    }
    this.u32(Math.floor(value / two32))
    this.u32(value)
  }

  private bigint(value: bigint): void {
    const isNumber = value >= BigInt(Number.MIN_SAFE_INTEGER) && value <= BigInt(Number.MAX_SAFE_INTEGER)
    const isSigned = BigInt.asIntN(64, value) === value
    if (!isNumber && (isSigned || BigInt.asUintN(64, value) === value)) {
      this.u8(isSigned ? 0xd3 : 0xcf)
      this.u32(Number(BigInt.asUintN(32, value >> 32n)))
      return this.u32(Number(BigInt.asUintN(32, value)))
    }
    let length = 8
    while (BigInt.asIntN(8 * length, value) !== value) length *= 2
    const hex = BigInt.asUintN(8 * length, value)
      .toString(16)
      .padStart(2 * length, '0')
    this.extension(extension.bigint, length)
    this.raw(Buffer.from(hex, 'hex'))
  }

  private time(time: Date): void {
    const ms = time.getTime()
    if (Number.isNaN(ms)) throw unsendable('an invalid Date', format)
    const seconds = Math.floor(ms / 1000)
    this.extension(extension.time, 12)
    this.u32((ms - 1000 * seconds) * 1e6)
    this.u32(Math.floor(seconds / two32))
    this.u32(seconds)
  }

  private extension(type: number, length: number): void {
    const short = [1, 2, 4, 8, 16].indexOf(length)
    if (short >= 0) this.u8(0xd4 + short)
    else this.typed(length < 0x100 ? 0xc7 : 0xc9, length, length < 0x100 ? 1 : 4)
    this.u8(type)
  }

  private binary(bytes: Uint8Array): void {
    const { length } = bytes
    if (length < 0x100) this.typed(0xc4, length, 1)
    else if (length < 0x1_0000) this.typed(0xc5, length, 2)
    else this.typed(0xc6, length, 4)
    this.raw(bytes)
  }

  private raw(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    this.bytes.set(bytes, this.at)
    this.at += bytes.length
  }

  private text(text: string): void {
    const { length } = text
    if (length <= shortMax && this.ascii(text)) return
    // A unit of UTF-16 takes at most three bytes. The text is written behind room for the longest head, then moved.
    this.reserve(5 + 3 * length)
    const start = this.at + 5
    const written = this.buffer.write(text, start)
    if (written !== length) checkWellFormed(text, format)
    if (written < 0x20) this.u8(0xa0 | written)
    else if (written < 0x100) this.typed(0xd9, written, 1)
    else if (written < 0x1_0000) this.typed(0xda, written, 2)
    else this.typed(0xdb, written, 4)
    this.bytes.copyWithin(this.at, start, start + written)
    this.at += written
  }

  /** Writes a short text if it is ASCII, and says whether it was. */
  private ascii(text: string): boolean {
    const { length } = text
    this.reserve(2 + length)
    const { bytes } = this
    let at = this.at
    if (length < 0x20) bytes[at++] = 0xa0 | length
    else {
      bytes[at++] = 0xd9
      bytes[at++] = length
    }
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i)
      if (code >= 0x80) return false
      bytes[at++] = code
    }
    this.at = at
    return true
  }

  /** The head of a list or map: `few` holds up to 15 items, `many` and the type after it have lengths of 2 and 4 bytes. */
  private head(count: number, few: number, many: number): void {
    if (count < 16) this.u8(few | count)
    else if (count < 0x1_0000) this.typed(many, count, 2)
    else this.typed(many + 1, count, 4)
  }

  private typed(type: number, value: number, length: 1 | 2 | 4): void {
    this.reserve(5)
    const { bytes } = this
    bytes[this.at++] = type
    for (let shift = 8 * (length - 1); shift >= 0; shift -= 8) bytes[this.at++] = value >>> shift
  }

  private u8(value: number): void {
    if (this.at === this.bytes.length) this.reserve(1)
    this.bytes[this.at++] = value
  }

  private u32(value: number): void {
    this.reserve(4)
    const { bytes } = this
    bytes[this.at++] = value >>> 24
    bytes[this.at++] = value >>> 16
    bytes[this.at++] = value >>> 8
    bytes[this.at++] = value
  }

  private view(): DataView {
    return new DataView(this.bytes.buffer)
  }

  /** Makes room. If the piece is full, the present message moves to the beginning of a new one. */
  private reserve(more: number): void {
    if (this.at + more <= this.bytes.length) return
    const begun = this.bytes.subarray(this.from, this.at)
    const needed = begun.length + more
    this.begin(needed <= pieceBytes / 2 ? pieceBytes : 2 * needed)
    this.bytes.set(begun)
    this.at = begun.length
  }

  private begin(length: number): void {
    this.bytes = new Uint8Array(length)
    this.buffer = Buffer.from(this.bytes.buffer)
    this.from = 0
  }
}

/** The step of a path for an index into a Map's alternating keys and values: the key if it can be shown, else the entry's position. */
function stepInMap(items: readonly unknown[], index: number): string | number {
  const key = items[index - (index % 2)]
  return typeof key === 'string' || typeof key === 'number' ? key : Math.floor(index / 2)
}

const encoder = new Encoder()

/** The bytes of a value. Throws `NotCanonical` for a part that would be lost, and for too deep a nesting. */
export function encodeMsgpack(value: unknown): Uint8Array {
  return encoder.encode(value)
}
