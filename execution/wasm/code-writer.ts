/** A byte writer for WebAssembly instructions, used to emit the instrumented copy of a deployed module. */
import { ByteWriter } from '../../base/index.ts'
import { op, voidBlock } from './opcodes.ts'

/** A placeholder holds a LEB128 number below 2^27, whether it is read as signed or unsigned. */
const placeholderBytes = 4

/** The methods for instructions can be chained. */
export class CodeWriter extends ByteWriter {
  /** An instruction, and its index if it has one. */
  op(code: number, index?: number): this {
    this.u8(code)
    if (index !== undefined) this.uint(index)
    return this
  }

  get(local: number): this {
    return this.op(op.localGet, local)
  }

  set(local: number): this {
    return this.op(op.localSet, local)
  }

  tee(local: number): this {
    return this.op(op.localTee, local)
  }

  getGlobal(global: number): this {
    return this.op(op.globalGet, global)
  }

  setGlobal(global: number): this {
    return this.op(op.globalSet, global)
  }

  /** Begins an `if` without a result. */
  when(): this {
    return this.op(op.if, voidBlock)
  }

  int(value: number): this {
    return this.op(op.i32Const).signed(value)
  }

  signed(value: number): this {
    let rest = value | 0
    for (; rest < -0x40 || rest >= 0x40; rest >>= 7) this.u8((rest & 0x7f) | 0x80)
    return this.op(rest & 0x7f)
  }

  /** Reserves space for a number that is known later, and returns its offset. */
  placeholder(): number {
    this.u32(0)
    return this.length - placeholderBytes
  }

  fill(placeholder: number, value: number): void {
    for (let at = 0; at < placeholderBytes; at++) {
      this.bytes[placeholder + at] = ((value >> (7 * at)) & 0x7f) | (at < placeholderBytes - 1 ? 0x80 : 0)
    }
  }

  /** Fills a placeholder with the length of all that was written after it. */
  fillLength(placeholder: number): void {
    this.fill(placeholder, this.length - placeholder - placeholderBytes)
  }

  /** Pads the output with `nop` up to this length. */
  nopsUpTo(length: number): this {
    if (length <= this.length) return this
    this.reserve(length - this.length)
    this.bytes.fill(op.nop, this.length, length)
    this.length = length
    return this
  }

  copy(bytes: Uint8Array, from: number, to: number): void {
    this.reserve(to - from)
    for (let at = from; at < to; at++) this.bytes[this.length++] = bytes[at] as number
  }
}
