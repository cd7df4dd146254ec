/**
 * Instruments one WebAssembly function so that it runs deterministically and within limits. The code is copied as it is
 * validated, with these changes:
 *
 * - Each basic block starts by subtracting its fuel. Fuel is kept in a local and passed through a global around calls.
 *   It is checked wherever work can repeat: in loops, at function entry and exit, and before a bulk copy or fill.
 * - Each function subtracts its frame's weight from the stack budget.
 * - Each store first adds its address to the written range (a *mark*), so that memory can be reset after the call.
 * - NaNs are canonicalized wherever their bits could be observed.
 * - Unreachable code is dropped.
 */
import { stopReasons } from './additions.ts'
import type { Additions } from './additions.ts'
import { Checker } from './check.ts'
import type { CodeWriter } from './code-writer.ts'
import { wasmPageBytes } from './limits.ts'
import { accessTypes, bulkShift, f32, f64, far, i32, i64, op, voidBlock } from './opcodes.ts'
import type { Reader } from './reader.ts'
import type { Sections, Signature } from './sections.ts'

/** The added locals, as offsets after the function's own. `low` and `span` cache a part of the written range. */
const scratch = { fuel: 0, low: 1, span: 2, address: 3, length: 4, source: 5, value: 6 } as const
/** From `scratch.value` on, there is one of each. */
const valueTypes: readonly number[] = [i32, i64, f32, f64]
/**
 * Even a rare call in a loop makes engines spill the loop's values. Inline marks avoid the call but are long, so only a
 * few stores get them.
 */
const inlineMarksMax = 16
/**
 * V8 inlines functions of up to 500 bytes, which would enlarge the caller's frame beyond its computed weight. Shorter
 * functions are padded to this length.
 */
const bodyBytesMin = 512
const canonicalF32 = Uint8Array.of(op.f32Const, 0, 0, 0xc0, 0x7f)
const canonicalF64 = Uint8Array.of(op.f64Const, 0, 0, 0, 0, 0, 0, 0xf8, 0x7f)

export class Instrumenter {
  readonly checker: Checker
  private readonly reader: Reader
  private readonly out: CodeWriter
  private readonly added: Additions
  /** The index of the first added local. */
  private readonly first: number
  private readonly fuel: number
  private readonly lengthPlaceholder: number
  private readonly weightPlaceholder: number
  /** The offset of the placeholder for the current basic block's price; -1 between blocks. */
  private pricePlaceholder = -1
  private price = 0
  /** How many more stores mark without a call. */
  private inlineMarks = inlineMarksMax
  private hasLoop = false

  /** Throws a `ValidationError`. */
  constructor(module: Sections, added: Additions, reader: Reader, type: Signature, out: CodeWriter) {
    const checker = new Checker(module, reader, type)
    this.checker = checker
    this.reader = reader
    this.out = out
    this.added = added
    this.first = checker.locals.length
    this.fuel = this.first + scratch.fuel
    this.lengthPlaceholder = out.placeholder()
    this.declareLocals([
      ...checker.locals.slice(type.takes.length),
      ...Array<number>(scratch.value).fill(i32),
      ...valueTypes,
    ])
    const { fuel, room } = added.globals
    out.getGlobal(room).op(op.i32Const)
    this.weightPlaceholder = out.placeholder()
    out.op(op.sub).setGlobal(room).getGlobal(room)
    this.stopIfNegative(stopReasons.depth)
    out.getGlobal(fuel).set(this.fuel)
    this.chargeAndCheck(4 * checker.mergePrice)
    // Every way out of the function ends this block.
    out.op(op.block)
    if (type.gives.length > 1) out.signed(added.resultType(type))
    else out.u8(type.gives[0] ?? voidBlock)
  }

  private declareLocals(types: readonly number[]): void {
    const starts = types.flatMap((type, at) => (type === types[at - 1] ? [] : [at]))
    this.out.uint(starts.length)
    for (const [group, at] of starts.entries()) {
      this.out.uint((starts[group + 1] ?? types.length) - at)
      this.out.u8(types[at] as number)
    }
  }

  /** Processes the next instruction. Returns false after the last one. Throws a `ValidationError`. */
  step(): boolean {
    const { checker, out, reader } = this
    const code = checker.next()
    if (!checker.isLive) return true
    this.charge(checker.price)
    if (this.before(code)) out.copy(reader.bytes, reader.mark, reader.at)
    if (checker.depth > 0) this.after(code)
    else this.finish()
    return checker.depth > 0
  }

  /** Emits the code that precedes an instruction. Returns false if that code replaces the instruction. */
  private before(code: number): boolean {
    const { added, checker, out } = this
    if (code >= op.firstStore && code <= op.lastStore) this.beforeStore(accessTypes[code - op.firstLoad] as number)
    else if (code >= op.firstLoad && code < op.firstStore) this.chargeIfFar(checker.offset)
    else if (code === op.bitsOfF32 || code === op.f32Copysign) this.canonical(f32)
    else if (code === op.bitsOfF64 || code === op.f64Copysign) this.canonical(f64)
    else if (code === op.call || code === op.callIndirect) out.get(this.fuel).setGlobal(added.globals.fuel)
    else if (code === op.memoryCopy || code === op.memoryFill) this.beforeBulk(code)
    else if (code === op.unreachable) {
      out.get(this.fuel).setGlobal(added.globals.fuel).int(stopReasons.trap).setGlobal(added.globals.stop)
    } else {
      if (code === op.return) out.op(op.br, checker.depth - 1)
      else if (code === op.memorySize) out.getGlobal(added.globals.pages)
      else if (code === op.memoryGrow) this.grow()
      else return true
      return false
    }
    return true
  }

  private after(code: number): void {
    if (code === op.call || code === op.callIndirect) this.out.getGlobal(this.added.globals.fuel).set(this.fuel)
    if (code < op.loop || code > op.return) return
    this.endBasicBlock()
    if (code === op.end) this.charge(this.checker.mergePrice)
    if (code !== op.loop) return
    this.chargeAndCheck(1 + this.checker.mergePrice)
    this.hasLoop = true
  }

  private finish(): void {
    const { checker, out } = this
    const { fuel, room } = this.added.globals
    this.endBasicBlock()
    out.get(this.fuel)
    this.stopIfNegative(stopReasons.fuel)
    out.get(this.fuel).setGlobal(fuel).getGlobal(room).int(checker.weight).op(op.add).setGlobal(room)
    out.nopsUpTo(this.lengthPlaceholder + bodyBytesMin).op(op.end)
    out.fill(this.weightPlaceholder, checker.weight)
    out.fillLength(this.lengthPlaceholder)
  }

  private charge(price: number): void {
    if (price > 0 && this.pricePlaceholder < 0) this.beginBasicBlock(op.localSet)
    this.price += price
  }

  private chargeAndCheck(price: number): void {
    this.beginBasicBlock(op.localTee)
    this.stopIfNegative(stopReasons.fuel)
    this.price += price
  }

  private beginBasicBlock(keep: number): void {
    const { fuel, out } = this
    out.get(fuel).op(op.i32Const)
    this.pricePlaceholder = out.placeholder()
    out.op(op.sub).op(keep, fuel)
  }

  private endBasicBlock(): void {
    if (this.pricePlaceholder >= 0) this.out.fill(this.pricePlaceholder, this.price)
    this.pricePlaceholder = -1
    this.price = 0
  }

  private stopIfNegative(stop: number): void {
    this.out.int(0).op(op.ltS).when().int(stop).setGlobal(this.added.globals.stop).op(op.unreachable).op(op.end)
  }

  /** Charges extra for a read from a high address (see `far`). The address is on top of the stack and stays there. */
  private chargeIfFar(offset: number): void {
    const { added, fuel, out } = this
    if (added.pages * wasmPageBytes <= far.address) return
    const source = this.first + scratch.source
    out
      .tee(source)
      .get(fuel)
      .get(source)
      .int(Math.max(0, far.address - offset))
    out.op(op.geU).int(far.shift).op(op.shl).op(op.sub).set(fuel)
  }

  private valueOf(type: number): number {
    return this.first + scratch.value + valueTypes.indexOf(type)
  }

  /** If address plus offset wraps around, the wrong address is marked. That is harmless, because the store traps. */
  private beforeStore(type: number): void {
    const { added, checker, first, out } = this
    const address = first + scratch.address
    const low = first + scratch.low
    const span = first + scratch.span
    if (type === f32 || type === f64) this.canonical(type)
    out.set(this.valueOf(type)).tee(address).get(address)
    if (checker.offset !== 0) out.int(checker.offset).op(op.add).tee(address)
    out.get(low).op(op.sub).get(span).op(op.geU).when()
    if (this.hasLoop && this.inlineMarks-- > 0) added.mark(out, address)
    else out.get(address).op(op.call, added.functions.mark)
    out.getGlobal(added.globals.high).getGlobal(added.globals.low).tee(low).op(op.sub).set(span).op(op.end)
    out.get(this.valueOf(type))
  }

  /** A copy or a fill that does not fit writes nothing. */
  private beforeBulk(code: number): void {
    const { added, first, fuel, out } = this
    const address = first + scratch.address
    const source = first + scratch.source
    const length = first + scratch.length
    out.set(length)
    if (code === op.memoryCopy) this.chargeIfFar(0)
    out.set(source).tee(address)
    out.get(fuel).get(length).int(bulkShift).op(op.shrU).op(op.sub).tee(fuel)
    this.stopIfNegative(stopReasons.fuel)
    out.get(address).op(op.call, added.functions.mark)
    out.get(address).get(length).op(op.add).int(1).op(op.sub).op(op.call, added.functions.mark)
    out.get(source).get(length)
  }

  /** Replaces `memory.grow` with a counter. It yields the old size, or -1 if the new size would exceed the maximum. */
  private grow(): void {
    const { added, out } = this
    const { pages } = added.globals
    const more = this.first + scratch.length
    out.tee(more).int(added.pages).getGlobal(pages).op(op.sub).op(op.gtU).op(op.if, i32).int(-1).op(op.else)
    out.getGlobal(pages).getGlobal(pages).get(more).op(op.add).setGlobal(pages).op(op.end)
  }

  private canonical(type: number): void {
    const { out } = this
    const value = this.valueOf(type)
    out.tee(value).raw(type === f32 ? canonicalF32 : canonicalF64)
    out.get(value).get(value)
    out.op(type === f32 ? op.f32Eq : op.f64Eq).op(op.select)
  }
}
