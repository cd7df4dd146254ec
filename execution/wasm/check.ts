/**
 * Validates the code of one WebAssembly function, an instruction at a time, with the algorithm from the appendix of the
 * specification. It also computes the fuel price of each instruction and the weight (an upper bound on the size) of the
 * function's stack frame.
 */
import {
  accessTypes,
  accessWidths,
  f32,
  f64,
  i32,
  i64,
  mergeShift,
  op,
  operators,
  prices,
  refusalOf,
  voidBlock,
} from './opcodes.ts'
import type { Reader } from './reader.ts'
import { constantAfter, constantType, valueType } from './sections.ts'
import type { Global, Sections, Signature } from './sections.ts'

/** The type of an operand in code that is never reached. */
const anyType = 0
const voidSignature: Signature = { takes: [], gives: [] }
/** The fixed part of a frame's weight: the return address and the added locals. */
const frameWeight = 24
/** How much a control instruction counts towards `wasmLimits.forks`, where that is not 1. */
const controlForks: Readonly<Record<number, number>> = {
  [op.block]: 0,
  [op.end]: 0,
  [op.loop]: 6,
  [op.if]: 3,
  [op.brIf]: 3,
  [op.call]: 2,
  [op.callIndirect]: 4,
}

interface Block extends Signature {
  readonly code: number
  /** The height of the operand stack at the start of the block. */
  readonly height: number
  /** Whether the start of the block is reachable. */
  readonly isEntered: boolean
  /** Whether the rest of the block follows an unconditional jump. */
  isUnreachable: boolean
}

/** All methods throw a `ValidationError`. */
export class Checker {
  /** The types of parameters and locals. */
  readonly locals: number[]
  /** Whether the last instruction must be emitted: it is reachable, or it ends a reachable block. */
  isLive = true
  /** The fuel for the last instruction. */
  price = 0
  /** The offset immediate of the last load or store. */
  offset = 0
  /** An estimate of the compiler's work, limited by `wasmLimits.tangle`. */
  complexity = 0
  private readonly module: Sections
  private readonly reader: Reader
  private readonly operands: number[] = []
  private readonly blocks: Block[] = []
  private block: Block
  private highest = 0
  private forks = 0
  /** Instructions whose value an optimizing compiler may compute early, or keep for a second use. */
  private values = 0

  /** The reader must be at the function's locals, and is left at its first instruction. */
  constructor(module: Sections, reader: Reader, { takes, gives }: Signature) {
    this.module = module
    this.reader = reader
    const { functionBytes, locals } = module.limits
    const length = reader.end - reader.at
    if (length > functionBytes) {
      reader.refuse(`the function has ${length} bytes, where ${functionBytes} are allowed; split it, or build for size`)
    }
    this.locals = [...takes]
    for (let groups = reader.count('groups of locals', locals); groups > 0; groups--) {
      const count = reader.u32()
      const type = valueType(reader)
      if (this.locals.length + count > locals) reader.refuse(`more than ${locals} locals; build with optimization`)
      for (let left = count; left > 0; left--) this.locals.push(type)
    }
    this.complexity = this.locals.length
    // The caller puts the parameters on the stack, and the function may copy them.
    this.values = 2 * takes.length
    this.block = { code: op.block, takes: [], gives, height: 0, isEntered: true, isUnreachable: false }
    this.blocks.push(this.block)
  }

  /** The blocks that are open, the function's own among them. */
  get depth(): number {
    return this.blocks.length
  }

  /** The fuel for moving all locals and operands where control flow merges. */
  get mergePrice(): number {
    return (this.locals.length + this.operands.length) >> mergeShift
  }

  /**
   * An upper bound on the words that any engine needs for a frame. `values` is halved because each spilled value needs
   * another instruction that uses it.
   */
  get weight(): number {
    return frameWeight + this.locals.length + this.highest + (this.values >> 1)
  }

  /** Validates the next instruction and returns its opcode. */
  next(): number {
    const { reader } = this
    reader.mark = reader.at
    this.isLive = this.block.isEntered && !this.block.isUnreachable
    this.price = prices.plain
    const code = reader.u8()
    const operator = operators[code]
    if (operator !== undefined) {
      if (operator.count === 2) this.pop(operator.takes)
      // In some versions of V8, the optimizer's time and memory are cubic in the number of these divisions.
      if (code === op.i64DivS) this.fork(18)
      this.compute(operator.takes, operator.gives, operator.price)
    } else if (code <= op.callIndirect) this.control(code)
    else if (code <= op.globalSet) this.variable(code)
    else if (code >= op.firstLoad && code <= op.memoryGrow) this.access(code)
    else if (code === op.prefix) return this.prefixed(reader.u32())
    else {
      this.push(constantType(code) ?? reader.refuse(refusalOf(code)))
      constantAfter(reader, code)
    }
    return code
  }

  private compute(takes: number, gives: number, price: number): void {
    this.pop(takes)
    this.push(gives)
    this.price = price
    this.values++
    // The expensive instructions are those that may trap or that engines expand into several.
    if (price >= prices.load) this.fork(price === prices.load ? 1 : 2)
    else if (takes !== gives && takes <= f32) this.fork(1)
  }

  private control(code: number): void {
    const { reader } = this
    if (code !== op.nop) this.addComplexity(code === op.loop ? 3 : 1, controlForks[code] ?? 1)
    switch (code) {
      case op.nop:
        return
      case op.unreachable:
        return this.jump([])
      case op.block:
      case op.loop:
      case op.if:
        return this.begin(code)
      case op.else:
      case op.end:
        return this.end(code)
      case op.br:
        return this.jump(this.label())
      case op.brIf: {
        const types = this.label()
        this.pop(i32)
        return this.apply({ takes: types, gives: types })
      }
      case op.brTable:
        return this.table()
      case op.return:
        return this.jump((this.blocks[0] as Block).gives)
      case op.call:
        return this.call(this.module.functions[this.module.functionAt(reader)] as Signature, prices.call)
      case op.callIndirect: {
        const type = this.module.typeAt(reader)
        if (reader.u32() !== 0 || this.module.table === undefined) reader.malformed('a call has no table')
        this.pop(i32)
        return this.call(type, prices.indirect)
      }
      default:
        reader.refuse(refusalOf(code))
    }
  }

  private call(type: Signature, price: number): void {
    this.apply(type)
    // Values that one call gives and the next takes are moved without an instruction of their own.
    this.price = price + (type.gives.length >> 1)
    this.values += 1 + 2 * type.gives.length
    this.fork((type.takes.length + type.gives.length) >> 3)
  }

  private begin(code: number): void {
    const { takes, gives } = this.blockType()
    if (code === op.if) this.pop(i32)
    this.popAll(takes)
    const { nesting } = this.module.limits
    if (this.blocks.length > nesting) this.reader.refuse(`more than ${nesting} nested blocks; split the function`)
    this.enter({ code, takes, gives, height: this.operands.length, isEntered: this.isLive, isUnreachable: false })
    if (code !== op.if) this.price = 0
  }

  private enter(block: Block): void {
    this.block = block
    this.blocks.push(this.block)
    for (const type of block.takes) this.push(type)
  }

  private blockType(): Signature {
    const { reader } = this
    const first = reader.peek()
    if (first > voidBlock && first < 0x80) return { takes: [], gives: [valueType(reader)] }
    const index = reader.signed(33)
    return first === voidBlock
      ? voidSignature
      : (this.module.types[index] ?? reader.malformed('a block has no known type'))
  }

  private end(code: number): void {
    const { block, reader } = this
    this.popAll(block.gives)
    if (this.operands.length !== block.height) reader.malformed('a block leaves values behind')
    this.blocks.pop()
    this.isLive = block.isEntered
    this.price = 0
    if (code === op.else) {
      if (block.code !== op.if) reader.malformed('an else has no if')
      return this.enter({ ...block, code, isUnreachable: false })
    }
    if (block.code === op.if && block.takes.join() !== block.gives.join()) reader.malformed('an if needs an else')
    this.block = this.blocks.at(-1) ?? block
    for (const type of block.gives) this.push(type)
    if (this.blocks.length === 0 && !reader.isDone) reader.malformed('a function goes on after its end')
  }

  /** Reads a label, and returns the types that a jump to it carries. */
  private label(): readonly number[] {
    const index = this.blocks.length - 1 - this.reader.u32()
    const block = this.blocks[index] ?? this.reader.malformed('a jump has no block')
    return block.code === op.loop ? block.takes : block.gives
  }

  private table(): void {
    const labels = new Set<readonly number[]>()
    const count = this.reader.count('cases', this.module.limits.elements)
    for (let left = count; left > 0; left--) labels.add(this.label())
    this.addComplexity(Math.min(count, this.blocks.length))
    this.fork(count >> 3)
    const last = this.label()
    this.pop(i32)
    for (const types of labels) {
      if (types.length !== last.length) this.reader.malformed('the cases of a jump differ in their values')
      const found = types.toReversed().map((type) => this.pop(type))
      for (const type of found.reverse()) this.push(type)
    }
    this.jump(last)
    this.price = prices.table + (32 - Math.clz32(count))
  }

  private jump(types: readonly number[]): void {
    this.popAll(types)
    this.operands.length = this.block.height
    this.block.isUnreachable = true
  }

  private variable(code: number): void {
    const { reader } = this
    if (code === op.drop) {
      this.pop(anyType)
      return
    }
    if (code === op.select || code === op.typedSelect) return this.select(code)
    if (code < op.localGet) reader.refuse(refusalOf(code))
    if (code <= op.localTee) {
      const type = this.locals[reader.u32()] ?? reader.malformed('a local is named that is not there')
      if (code !== op.localGet) this.pop(type)
      if (code !== op.localSet) this.push(type)
      return
    }
    const global: Global = this.module.globals[reader.u32()] ?? reader.malformed('a global is named that is not there')
    this.values++
    if (code === op.globalGet) this.push(global.type)
    else if (global.isMutable) this.pop(global.type)
    else reader.malformed('a constant is changed')
  }

  private select(code: number): void {
    const { reader } = this
    if (code === op.typedSelect && reader.u32() !== 1) reader.malformed('a select has not one type')
    const named = code === op.typedSelect ? valueType(reader) : anyType
    this.pop(i32)
    const known = this.pop(named) || named
    this.push(this.pop(known) || known)
    this.values++
    this.addComplexity(1)
  }

  private access(code: number): void {
    const { reader } = this
    if (code >= op.memorySize) {
      this.memory(1)
      if (code === op.memorySize) this.push(i32)
      else this.compute(i32, i32, prices.grow)
      return this.addComplexity(1)
    }
    this.memory(0)
    const type = accessTypes[code - op.firstLoad] as number
    if (reader.u32() > (accessWidths[code - op.firstLoad] as number)) reader.malformed('an alignment is too great')
    this.offset = reader.u32()
    if (code < op.firstStore) return this.compute(i32, type, prices.load)
    this.pop(type)
    this.pop(i32)
    this.price = prices.load
    this.values++
    this.addComplexity(1)
  }

  /** Checks that the module has a memory, and reads this many memory indexes. */
  private memory(indexes: number): void {
    const { reader } = this
    if (this.module.memory === undefined) reader.malformed('there is no memory')
    for (let left = indexes; left > 0; left--) if (reader.u8() !== 0) reader.malformed('there is only one memory')
  }

  private prefixed(number: number): number {
    const code = op.prefix * 0x100 + Math.min(number, 0xff)
    if (number < 8) this.compute((number & 2) === 0 ? f32 : f64, number < 4 ? i32 : i64, prices.saturate)
    else if (code === op.memoryCopy || code === op.memoryFill) {
      this.memory(code === op.memoryCopy ? 2 : 1)
      this.popAll([i32, i32, i32])
      this.price = prices.bulk
      this.values += 12
    } else this.reader.refuse(refusalOf(code))
    this.addComplexity(number < 8 ? 1 : 4)
    return code
  }

  private fork(ways: number): void {
    this.forks += ways
    if (this.forks <= this.module.limits.forks) return
    this.reader.refuse('the function has too many branches, calls, loads and stores; split it, or build for size')
  }

  private addComplexity(ways: number, forks: number = ways): void {
    this.fork(forks)
    this.complexity += ways * (frameWeight + this.locals.length + this.operands.length)
    if (this.complexity <= this.module.limits.tangle) return
    this.reader.refuse('the function has too many branches for its locals; split it, or build with optimization')
  }

  private apply({ takes, gives }: Signature): void {
    this.popAll(takes)
    for (const type of gives) this.push(type)
  }

  private push(type: number): void {
    const height = this.operands.push(type)
    if (height <= this.highest) return
    this.highest = height
    const { operands } = this.module.limits
    if (height > operands) this.reader.refuse(`more than ${operands} operands at a time; split the expression`)
  }

  private popAll(types: readonly number[]): void {
    for (let at = types.length - 1; at >= 0; at--) this.pop(types[at] as number)
  }

  /** Pops an operand and returns its type. */
  private pop(wanted: number): number {
    if (this.operands.length === this.block.height) {
      return this.block.isUnreachable ? anyType : this.reader.malformed('an operand is missing')
    }
    const type = this.operands.pop() as number
    if (type !== wanted && type !== anyType && wanted !== anyType) this.reader.malformed('an operand has a wrong type')
    return type
  }
}
