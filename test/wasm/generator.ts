/** Generates valid WebAssembly modules from a seed, using every allowed instruction. */
import { seededRandom } from '../../bench/harness/random.ts'
import { below } from '../../base/index.ts'
import type { Random } from '../../base/index.ts'
import { wasmPageBytes } from '../../execution/wasm/limits.ts'
import {
  accessTypes,
  accessWidths,
  f32,
  f64,
  i32,
  i64,
  op,
  operators,
  voidBlock,
} from '../../execution/wasm/opcodes.ts'
import type { Signature } from '../../execution/wasm/sections.ts'
import { binary, call, get, int, set, signed, times, unsigned, vector } from './binary.ts'
import type { Body, Bytes } from './binary.ts'

const valueTypes = [i32, i64, f32, f64] as const
const codesOf = (wanted: (code: number) => boolean): number[] => times(256, (code) => code).filter(wanted)
const operatorsFor = valueTypes.map((type) => codesOf((code) => operators[code]?.gives === type))
const loadsFor = valueTypes.map((type) =>
  codesOf((code) => code < op.firstStore && accessTypes[code - op.firstLoad] === type),
)
const stores = codesOf((code) => code >= op.firstStore && code <= op.lastStore)
/** Divisions and truncations. */
const mayTrap = (code: number): boolean =>
  [0x6d, 0x6e, 0x6f, 0x70, 0x7f, 0x80, 0x81, 0x82, 0xa8, 0xa9, 0xaa, 0xab, 0xae, 0xaf, 0xb0, 0xb1].includes(code)
const integers = [0n, 1n, -1n, 2n, 7n, 31n, 32n, 63n, 64n, 255n, 2n ** 31n - 1n, -(2n ** 31n), 2n ** 32n, -(2n ** 63n)]
const floats = [0, -0, 1, -1, 0.5, 2.5, 1e-310, 1e-42, 2 ** 31, -(2 ** 31) - 1, 2 ** 63, 2 ** 64, Infinity, -Infinity]
export const globalCount = 5

export interface GeneratedModule {
  /** Exports `f0` and so on, `g0` and so on, and `memory`. */
  readonly bytes: Uint8Array<ArrayBuffer>
  /** Which function to call, and with what. */
  readonly calls: readonly (readonly [name: string, args: readonly (number | bigint)[]])[]
  /** Whether its memory is fixed and it hides NaN bits itself, so that it behaves the same without instrumentation. */
  readonly isTame: boolean
}

export function generateModule(seed: number): GeneratedModule {
  return new Generator(seededRandom(seed)).module()
}

class Generator {
  private readonly random: Random
  private readonly isTame: boolean
  private readonly pages: number
  private readonly types: readonly Signature[]
  /** The index of the type of each function. */
  private readonly functions: readonly number[]
  private readonly globals: readonly number[]
  private current = 0
  /** The last five are scratch: one of each type, and the rounds that loops have left. */
  private locals: readonly number[] = []
  /** The value types that a branch to each label carries, innermost first. */
  private labels: readonly (readonly number[])[] = []

  constructor(random: Random) {
    this.random = random
    this.isTame = this.oneIn(2)
    this.pages = this.oneIn(12) ? 26 : 1 + this.below(2)
    const some = (most: number): number[] => times(this.below(most + 1), () => this.pick(valueTypes))
    this.types = [
      { takes: [], gives: [] },
      ...times(5, () => ({ takes: some(this.oneIn(8) ? 12 : 3), gives: some(3) })),
    ]
    this.functions = times(2 + this.below(4), () => this.below(this.types.length))
    this.globals = [...valueTypes, this.pick(valueTypes)]
  }

  module(): GeneratedModule {
    const { functions, globals, isTame, pages, types } = this
    const start = functions.lastIndexOf(0)
    const bytes = binary({
      types,
      functions: functions.map((type, at) => this.body(type, at)),
      table: [...functions.keys()],
      memory: [isTame ? pages : 1, pages],
      globals: globals.map((type) => [type, this.constant(type)]),
      exports: [
        ...functions.map((_, at) => [`f${at}`, 0, at] as const),
        ...globals.map((_, at) => [`g${at}`, 3, at] as const),
        ['memory', 2, 0],
      ],
      ...(start > 0 ? { start } : {}),
      data: times(this.below(3), () => [this.pick([0, 40, 250, 1000, wasmPageBytes - 48]), [...this.random.bytes(48)]]),
    })
    const calls = times(6, () => {
      const index = this.below(functions.length)
      const argument = (type: number): number | bigint =>
        type === i64 ? this.pick(integers) : type === i32 ? this.below(300) : this.pick([...floats, NaN])
      return [`f${index}`, this.typeOf(index).takes.map(argument)] as const
    })
    return { bytes, calls, isTame }
  }

  private body(type: number, index: number): Body {
    const { takes, gives } = this.typeOf(index)
    const locals = [...valueTypes, ...times(this.oneIn(10) ? 70 : 2, () => this.pick(valueTypes)), ...valueTypes, i32]
    this.current = index
    this.locals = [...takes, ...locals]
    this.labels = [gives]
    const code = [int(1 + this.below(12)), set(this.locals.length - 1), this.statements(3, 6), this.values(gives, 3)]
    return { type, locals, code }
  }

  private statements(depth: number, most = 3): Bytes {
    return times(1 + this.below(most), () => this.statement(depth))
  }

  private statement(depth: number): Bytes {
    const type = this.pick(valueTypes)
    const value = (): Bytes => this.value(type, depth)
    const drops = (types: readonly number[]): Bytes => types.toReversed().map((one) => set(this.local(one)))
    const label = this.below(this.labels.length)
    const carried = this.labels[label] as readonly number[]
    switch (this.below(depth > 0 ? 15 : 7)) {
      case 0:
      case 1:
        return [value(), set(this.local(type))]
      case 2:
        return [value(), op.globalSet, this.globals.lastIndexOf(type)]
      case 3:
      case 4:
        return this.store(depth)
      case 5:
        return this.oneIn(2) ? this.store(depth) : this.storeOfNaNs()
      case 6:
        return this.oneIn(2) ? [value(), op.drop, op.nop] : this.bulk()
      case 7:
        return [this.values(carried, depth - 1), this.rarely(), op.brIf, label, drops(carried)]
      case 8:
        return [this.rarely(), op.if, voidBlock, this.within([], () => [this.jump(depth), this.dead(depth)]), op.end]
      case 9:
      case 10: {
        const callee = this.callee()
        return callee === undefined ? [] : [this.call(callee, depth), drops(this.typeOf(callee).gives)]
      }
      case 11:
        return this.cases(depth)
      default: {
        const index = this.below(this.types.length)
        const signature = this.types[index] as Signature
        return [this.values(signature.takes, depth - 1), this.block(index, signature, depth), drops(signature.gives)]
      }
    }
  }

  private block(blockType: number, { takes, gives }: Signature, depth: number): Bytes {
    const kind = this.pick([op.block, op.loop, op.if])
    const rounds = this.locals.length - 1
    const again = (): Bytes => [
      [this.values(takes, 0), get(rounds), int(1), op.sub, op.localTee, rounds, int(0), this.oneIn(30) ? 0x47 : 0x4a],
      [op.brIf, 0, takes.map(() => op.drop)],
    ]
    const inside = (): Bytes =>
      this.within(kind === op.loop ? takes : gives, () => [
        takes.toReversed().map((type) => set(this.local(type))),
        [this.statements(depth - 1), kind === op.loop ? again() : [], this.values(gives, depth - 1)],
      ])
    if (kind !== op.if) return [kind, blockType, inside(), op.end]
    const hasElse = takes.join() !== gives.join() || this.oneIn(2)
    return [this.value(i32, depth - 1), kind, blockType, inside(), hasElse ? [op.else, inside()] : [], op.end]
  }

  private cases(depth: number, open = 0): Bytes {
    if (open >= 4)
      return [
        this.value(i32, depth - 1),
        int(7),
        op.and,
        op.brTable,
        vector(times(this.below(8), () => this.below(4))),
        3,
      ]
    return [op.block, voidBlock, this.within([], () => this.cases(depth, open + 1)), op.end, this.statement(0)]
  }

  private jump(depth: number): Bytes {
    const label = this.below(this.labels.length)
    const carried = this.labels[label] as readonly number[]
    const alike = [...this.labels.keys()].filter((at) => this.labels[at]?.join() === carried.join())
    if (this.oneIn(6)) return op.unreachable
    if (this.oneIn(3)) return [this.values(this.labels.at(-1) ?? [], depth - 1), op.return]
    if (this.oneIn(2)) return [this.values(carried, depth - 1), op.br, label]
    return [this.values(carried, depth - 1), this.value(i32, 0), op.brTable, vector(alike), label]
  }

  /** Unreachable code after a branch, where operands may be missing. */
  private dead(depth: number): Bytes {
    return this.oneIn(2)
      ? []
      : [this.pick([op.select, op.add, 0xa0, op.bitsOfF32]), op.drop, this.statements(depth - 1)]
  }

  private store(depth: number): Bytes {
    const code = this.pick(stores)
    const type = accessTypes[code - op.firstLoad] as number
    return [this.address(), this.seen(type, this.value(type, depth)), this.access(code)]
  }

  /** Compilers differ in which of two NaNs they propagate, and in their constant folding. */
  private storeOfNaNs(): Bytes {
    const [type, store, firstOperator] = this.oneIn(2) ? [f32, 0x38, 0x92] : [f64, 0x39, 0xa0]
    const operand = (): Bytes => (this.oneIn(2) ? this.constant(type, true) : this.value(type, 0))
    const value = [operand(), operand(), firstOperator + this.below(6)]
    return [this.address(), this.seen(type, value), this.access(store)]
  }

  private access(code: number): Bytes {
    const offset = this.oneIn(300)
      ? 2 ** 32 - 1 - this.below(9)
      : this.oneIn(6)
        ? this.below(wasmPageBytes / 2)
        : this.below(3)
    return [code, this.below((accessWidths[code - op.firstLoad] as number) + 1), unsigned(this.oneIn(2) ? 0 : offset)]
  }

  /** An address that is computed, or near a boundary of the memory or of its dirty-tracking blocks. */
  private address(): Bytes {
    const end = this.pages * wasmPageBytes
    if (this.oneIn(60)) return int(this.pick([end, 2 ** 32]) - this.below(12))
    if (this.oneIn(3)) return [this.value(i32, 0), int(this.pick([0xff, 0x7fff, 0x18_7fff % end])), op.and]
    return int(Math.max(0, this.pick([0, 0, 256, 512, 1024, end - 0x8010]) - this.below(9)))
  }

  private bulk(): Bytes {
    const length = this.oneIn(30) ? this.value(i32, 0) : int(this.pick([0, 1, 8, 255, 256, 257, 3000]))
    if (this.oneIn(2)) return [this.address(), this.value(i32, 0), length, op.prefix, 11, 0]
    return [this.address(), this.address(), length, op.prefix, 10, 0, 0]
  }

  /** Mostly a later function, so that most calls end. */
  private callee(): number | undefined {
    const later = this.functions.length - this.current - 1
    if (this.oneIn(20)) return this.below(this.functions.length)
    return later === 0 ? undefined : this.current + 1 + this.below(later)
  }

  private call(callee: number, depth: number): Bytes {
    const args = this.values(this.typeOf(callee).takes, depth - 1)
    if (this.oneIn(2)) return [args, call(callee)]
    const place = this.oneIn(15) ? this.below(this.functions.length + 2) : callee
    return [args, int(place), op.callIndirect, this.functions[callee] as number, 0]
  }

  private values(types: readonly number[], depth: number): Bytes {
    return types.map((type) => this.value(type, depth))
  }

  private value(type: number, depth: number): Bytes {
    const place = i32 - type
    if (depth <= 0 || this.oneIn(8)) {
      if (this.oneIn(5)) return [op.globalGet, this.globals.indexOf(type)]
      return this.oneIn(2) ? this.constant(type) : get(this.local(type))
    }
    const inner = (of: number): Bytes => this.value(of, depth - 1)
    switch (this.below(16)) {
      case 0:
      case 1:
        return [this.address(), this.access(this.pick(loadsFor[place] ?? []))]
      case 2:
        return [inner(type), inner(type), inner(i32), this.oneIn(2) ? op.select : [op.typedSelect, 1, type]]
      case 3:
        return [inner(type), op.localTee, this.local(type)]
      case 4:
        return this.block(type, { takes: [], gives: [type] }, depth - 1)
      case 5: {
        if (type !== i32 && type !== i64) return inner(type)
        const number = 4 * place + this.below(4)
        return [inner((number & 2) === 0 ? f32 : f64), op.prefix, number]
      }
      case 6:
        if (type !== i32) return inner(type)
        return this.oneIn(2) ? [op.memorySize, 0] : [int(this.pick([0, 1, 1, 30, -1])), op.memoryGrow, 0]
      default:
        return this.operation(type, depth - 1)
    }
  }

  private operation(type: number, depth: number): Bytes {
    const code = this.pick(operatorsFor[i32 - type] ?? [])
    if (mayTrap(code) && !this.oneIn(6)) return this.operation(type, depth)
    const { count, takes } = operators[code] as NonNullable<(typeof operators)[number]>
    const showsBits = ([op.bitsOfF32, op.bitsOfF64, op.f32Copysign, op.f64Copysign] as number[]).includes(code)
    return [
      count === 2 ? this.value(takes, depth) : [],
      showsBits ? this.seen(takes, this.value(takes, depth)) : this.value(takes, depth),
      code,
    ]
  }

  /** Wraps a value whose bits are observable. With `isTame`, a NaN is replaced by 1. */
  private seen(type: number, value: Bytes): Bytes {
    if (!this.isTame || type === i32 || type === i64) return value
    const scratch = this.locals.length - 5 + i32 - type
    const isNumber = [get(scratch), get(scratch), type === f32 ? op.f32Eq : op.f64Eq]
    return [value, op.localTee, scratch, int(1), type === f32 ? 0xb2 : 0xb7, isNumber, op.select]
  }

  private constant(type: number, isNaN: boolean = this.oneIn(4)): Bytes {
    const bytes = Buffer.from(this.random.bytes(type === i32 || type === f32 ? 4 : 8))
    const code = op.i32Const + i32 - type
    if (type === i32) return int(this.oneIn(3) ? bytes.readInt32LE() : Number(BigInt.asIntN(32, this.pick(integers))))
    if (type === i64) return [code, signed(this.oneIn(3) ? bytes.readBigInt64LE() : this.pick(integers))]
    // A NaN with any sign and payload, quiet or not.
    const [at, exponent] = [bytes.length - 2, type === f32 ? 0x7f81 : 0x7ff1]
    if (isNaN) bytes.writeUInt16LE(bytes.readUInt16LE(at) | exponent, at)
    else if (!this.oneIn(4)) bytes[type === f32 ? 'writeFloatLE' : 'writeDoubleLE'](this.pick(floats))
    return [code, [...bytes]]
  }

  private rarely(): Bytes {
    return [this.value(i32, 1), int(3), op.and, int(1), 0x46]
  }

  private within(label: readonly number[], make: () => Bytes): Bytes {
    const { labels } = this
    this.labels = [label, ...labels]
    const bytes = make()
    this.labels = labels
    return bytes
  }

  private local(type: number): number {
    return this.pick([...this.locals.keys()].slice(0, -5).filter((at) => this.locals[at] === type))
  }

  private typeOf(index: number): Signature {
    return this.types[this.functions[index] as number] as Signature
  }

  private below(bound: number): number {
    return below(this.random, bound)
  }

  private oneIn(bound: number): boolean {
    return this.below(bound) === 0
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T
  }
}
