/** Random inputs for commands: mostly those that fit a state, sometimes extreme ones, and mutations of encoded arguments. */
import { ByteWriter, below, concatBytes, decodeValue, encodeValue, isBytes, isNitroError, utf8 } from '../../../base/index.ts'

const extremeNumbers = [0, 1, 2, 255, 256, 65_536, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 52, 2 ** 53 - 2, 2 ** 53 - 1]
const extremeTexts = ['', '\0', '\0mhcounter', '\0p/', '/', 'a\0b', 'é€😀', '\ufeffa', '__proto__', 'constructor', 'root', 'user/', 'é/€']
const extremeLengths = [64, 256, 257, 1024, 4096, 4097, 70_000]

export class Inputs {
  readonly random
  /** How often a field gets an extreme value. */
  oddness = 0

  constructor(random) {
    this.random = random
  }

  private get isOdd(): boolean {
    return this.random.chance(this.oddness)
  }

  pick(...items) {
    return this.random.pick(items)
  }

  flag(probability = 0.5): boolean {
    return this.random.chance(probability)
  }

  list(most: number, make) {
    return Array.from({ length: below(this.random, most + 1) }, make)
  }

  number(...usual: number[]): number {
    return this.random.pick(this.isOdd || usual.length === 0 ? extremeNumbers : usual)
  }

  text(...usual: string[]): string {
    if (usual.length > 0 && !this.isOdd) return this.pick(...usual)
    return this.flag(0.6) ? this.pick(...extremeTexts) : 'a'.padEnd(this.pick(...extremeLengths), this.pick('a', '\0', '€'))
  }

  bytes(...usual: string[]): Uint8Array {
    return this.isOdd && this.flag(0.3) ? Uint8Array.of(0xff, 0xc0) : utf8(this.text(...usual))
  }

  /** One of a few ids or keys of this length. */
  filled(length: number): Uint8Array {
    if (this.isOdd) return new Uint8Array(this.pick(length, length, 0, 5000)).fill(this.pick(0, 255))
    return new Uint8Array(length).fill(this.pick(1, 2, 3))
  }

  /** Changes one part of a canonical value, or else a few bytes. */
  mutated(bytes: Uint8Array): Uint8Array {
    try {
      if (this.flag(0.8)) return encodeValue(this.mutatedValue(decodeValue(bytes)))
    } catch (error) {
      if (!isNitroError(error)) throw error
    }
    const at = below(this.random, bytes.length + 1)
    const number = new ByteWriter()
    number.uint(this.number())
    const flipped = Uint8Array.of(bytes[at] ^ (1 << below(this.random, 8)))
    // Nested structures become very deep if their beginning is repeated.
    const repeated = concatBytes(Array.from({ length: this.flag(0.1) ? 20_000 : 2 }, () => bytes.subarray(at, at + 3)))
    const inserted = this.pick(flipped, flipped, number.take(), this.random.bytes(1), new Uint8Array(), repeated)
    return concatBytes([bytes.subarray(0, at), inserted, bytes.subarray(at + this.pick(0, 1, 1, 1, 1, bytes.length))])
  }

  private mutatedValue(value) {
    const keys = typeof value === 'object' && value !== null && !isBytes(value) ? Object.keys(value) : []
    if (keys.length === 0 || this.flag(0.1))
      return this.pick(null, true, -1, -0, 0.5, 1e300, this.number(), this.text(), this.bytes(), [], [value, value], {})
    const key = this.pick(...keys)
    return Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: this.mutatedValue(value[key]) })
  }
}
