/** Random inputs for commands: mostly those that fit a state, sometimes extreme ones, and mutations of encoded arguments. */
import {
  ByteWriter,
  below,
  concatBytes,
  decodeValue,
  encodeValue,
  isBytes,
  isNitroError,
  utf8,
} from '../../../base/index.ts'

const extremeNumbers = [0, 1, 2, 255, 256, 65_536, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 52, 2 ** 53 - 2, 2 ** 53 - 1]
const oddTexts = [
  '',
  '\0',
  '\0mhcounter',
  '\0p/',
  '/',
  'a\0b',
  'é€😀',
  '\ufeffa',
  '__proto__',
  'constructor',
  'root',
  'user/',
  'é/€',
]
const extremeTexts = [
  ...oddTexts,
  'a'.repeat(256),
  'a'.repeat(1024),
  'a'.padEnd(4096, '\0'),
  'a' + '😀'.repeat(40),
  'a'.repeat(70_000),
]
const extremeBytes = [Uint8Array.of(0xff, 0xc0), ...extremeTexts.map((one) => utf8(one))]

export class Inputs {
  readonly random
  /** How often a field gets an extreme value. */
  oddness = 0
  /** For each field so far, how many extreme values it has. */
  readonly extremeCounts: number[] = []
  /** One field that gets one of its extreme values, while all others stay as the seed makes them. */
  forced: { readonly at: number; readonly extreme: number } | undefined

  constructor(random) {
    this.random = random
  }

  private field(usual, extremes) {
    const value = this.random.pick(this.flag(this.oddness) || usual.length === 0 ? extremes : usual)
    const at = this.extremeCounts.push(extremes.length) - 1
    return this.forced?.at === at ? extremes[this.forced.extreme] : value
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
    return this.field(usual, extremeNumbers)
  }

  text(...usual: string[]): string {
    return this.field(usual, extremeTexts)
  }

  bytes(...usual: string[]): Uint8Array {
    return this.field(
      usual.map((one) => utf8(one)),
      extremeBytes,
    )
  }

  /** One of a few ids or keys of this length. */
  filled(length: number): Uint8Array {
    const [zeros, ...usual] = [0, 1, 2, 3].map((byte) => new Uint8Array(length).fill(byte))
    return this.field(usual, [zeros, new Uint8Array(), extremeBytes.at(-1)])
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
