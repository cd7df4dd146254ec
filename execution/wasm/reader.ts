/**
 * Reads the integers, names and vectors of the WebAssembly binary format. Invalid input throws a {@link
 * ValidationError}.
 */
import { strictText } from '../../base/index.ts'

/** A rule that a module breaks, and where. */
export class ValidationError extends Error {
  /** The offset in the module, or undefined if the error concerns the whole module. */
  readonly byte: number | undefined
  /** The index of the function that contains the error. */
  inFunction: number | undefined

  constructor(reason: string, byte?: number) {
    super(reason)
    this.byte = byte
  }
}

export class Reader {
  readonly bytes: Uint8Array
  readonly end: number
  at: number
  /** The start of the item being read, which errors report as their offset. */
  mark: number

  constructor(bytes: Uint8Array, at = 0, end: number = bytes.length) {
    this.bytes = bytes
    this.at = at
    this.mark = at
    this.end = end
  }

  get isDone(): boolean {
    return this.at === this.end
  }

  refuse(reason: string): never {
    throw new ValidationError(reason, this.mark)
  }

  /** Throws for bytes that no compiler would produce. */
  malformed(what: string): never {
    return this.refuse(`${what}; the module is damaged, so build it again`)
  }

  u8(): number {
    if (this.at >= this.end) this.malformed('it ends too early')
    return this.bytes[this.at++] as number
  }

  /** The next byte, which stays unread. */
  peek(): number {
    const byte = this.u8()
    this.at--
    return byte
  }

  u32(): number {
    let value = 0
    for (let shift = 0; ; shift += 7) {
      const byte = this.u8()
      if (shift === 28 && byte > 0x0f) this.malformed('an integer is too long')
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value >>> 0
    }
  }

  /** A signed integer of so many bits. Beyond 53 bits the value is not exact. */
  signed(bits: 32 | 33 | 64): number {
    let value = 0
    for (let shift = 0, scale = 1; ; shift += 7, scale *= 0x80) {
      const byte = this.u8()
      if (shift + 7 >= bits) {
        // The bits that are left over repeat the sign.
        const rest = byte >> (bits - shift - 1)
        if (rest !== 0 && rest !== 0x7f >> (bits - shift - 1)) this.malformed('an integer is too long')
      }
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return byte < 0x40 ? value : value - scale * 0x80
    }
  }

  skip(length: number): void {
    if (length > this.end - this.at) this.malformed('it ends too early')
    this.at += length
  }

  /** Returns a reader for a length-prefixed byte range, and skips that range. */
  sized(): Reader {
    const length = this.u32()
    this.skip(length)
    return new Reader(this.bytes, this.at - length, this.at)
  }

  /** The unread bytes. */
  rest(): Uint8Array {
    return this.bytes.subarray(this.at, this.end)
  }

  name(): string {
    const bytes = this.sized().rest()
    try {
      return strictText(bytes)
    } catch {
      return this.malformed('a name is not UTF-8')
    }
  }

  /** A count, which must not be above `max`. */
  count(what: string, max: number): number {
    const count = this.u32()
    if (count > this.end - this.at) this.malformed('it ends too early')
    if (count > max) this.refuse(`${count} ${what}, where ${max} are allowed`)
    return count
  }

  vector<T>(what: string, max: number, read: () => T): T[] {
    return Array.from({ length: this.count(what, max) }, () => {
      this.mark = this.at
      return read()
    })
  }
}
