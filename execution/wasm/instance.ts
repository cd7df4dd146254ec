/**
 * A running instance of an instrumented WebAssembly module. Memory and globals are reset between calls, so every call
 * begins in the state that the start function and `_initialize` left.
 */
import { NitroError, emptyBytes, messageOf } from '../../base/index.ts'
import type { Value, Wasm, WasmFunction } from '../../base/index.ts'
import { stopReasons, storeBytesMax } from './additions.ts'
import { bulkShift, i64 } from './opcodes.ts'
import type { Sliced } from './rewrite.ts'
import type { Sections } from './sections.ts'

/** Thrown to end a call with an error code. It is not an `Error`, because creating one takes longer than most calls. */
export class CallAbort {
  readonly code: string
  /** A part of the result. */
  readonly details: Value

  constructor(code: string, details: Value = null) {
    this.code = code
    this.details = details
  }
}

const outOfFuel = new CallAbort('OutOfFuel')
const outOfBounds = new CallAbort('OutOfBounds')
const tooDeep = new CallAbort('TooDeep')
const trap = new CallAbort('Trap')

/** The imports of a module, by module name and function name. */
export type Imports = Record<string, Record<string, WasmFunction>>

type ExportedFunction = (...args: readonly (number | bigint)[]) => unknown
type Integer = (value?: number) => number

/** The error for a local failure to run a module, which other members may run successfully. */
export function hostFailed(cause: unknown): NitroError {
  return new NitroError('HostFailed', `this process failed to run a module: ${messageOf(cause)}`, { cause })
}

export class Instance {
  readonly memory: Uint8Array
  /** The fuel used by the last call, including the reset of memory. A trap that loses the count uses all fuel. */
  spent = 0
  private readonly wasm: Wasm
  private readonly exports: Readonly<Record<string, unknown>>
  private readonly defaultFuel: number
  /** The fuel with which the last run began. */
  private fuel = 0
  private readonly stack: number
  private readonly begin: (fuel: number, room: number) => void
  private readonly payFuel: Integer
  private readonly mark: Integer
  private readonly low: Integer
  private readonly high: Integer
  /** The initial memory contents of every call, from `imageAt` on. All other memory is zero. */
  private image: Uint8Array = emptyBytes
  private imageAt = 0

  /** Throws `HostFailed`. */
  constructor(wasm: Wasm, compiled: object, imports: Imports, { limits }: Sections) {
    this.wasm = wasm
    this.defaultFuel = limits.fuel
    this.stack = limits.stack
    try {
      this.exports = new wasm.Instance(compiled, imports).exports
    } catch (error) {
      throw hostFailed(error)
    }
    this.memory = new Uint8Array((this.exports['~memory'] as { readonly buffer: ArrayBuffer }).buffer)
    this.begin = this.exported('~begin')
    this.payFuel = this.exported('~pay') as Integer
    this.mark = this.exported('~mark') as Integer
    this.low = this.exported('~low') as Integer
    this.high = this.exported('~high') as Integer
  }

  exported(name: string): ExportedFunction {
    return this.exports[name] as ExportedFunction
  }

  /**
   * Enters each function with a stack budget of 0, so that it traps at once. Engines compile a function when it is
   * first entered, and a call must not wait for that. Throws `HostFailed`.
   */
  *warm({ functions, imports }: Sections): Sliced<void> {
    for (const [index, { takes }] of functions.entries()) {
      if (index < imports.length) continue
      this.begin(0, 0)
      try {
        this.exported(`~${index}`)(...takes.map((type) => (type === i64 ? 0n : 0)))
      } catch (error) {
        if (!(error instanceof this.wasm.RuntimeError)) throw hostFailed(error)
      }
      yield
    }
  }

  /** Runs the start function and saves the resulting state for all calls. Throws as {@link run}. */
  start({ data, start }: Sections): void {
    this.run(start === undefined ? () => undefined : this.exported(`~${start}`))
    this.snapshot(data.from, data.to)
  }

  /**
   * Saves the globals, the memory written by the last run, and the given memory range as the initial state of every
   * call.
   */
  snapshot(from = Infinity, to = 0): void {
    const [low, high] = this.written()
    const { image, imageAt } = this
    const begins = Math.min(from, low < high ? low : Infinity, image.length > 0 ? imageAt : Infinity)
    const ends = Math.max(to, low < high ? high : 0, imageAt + image.length)
    this.imageAt = Math.min(begins, ends)
    this.image = this.memory.slice(this.imageAt, ends)
    this.exported('~save')()
  }

  /**
   * Runs a function. {@link restore} or {@link snapshot} must follow. Throws a `CallAbort`, `HostFailed`, or the error
   * of an import.
   */
  run<Result>(work: () => Result, fuel: number = this.defaultFuel): Result {
    this.fuel = fuel
    this.begin(fuel, this.stack)
    try {
      const result = work()
      this.pay(0)
      this.spent = this.fuel - this.payFuel(0)
      return result
    } catch (thrown) {
      this.spent = Math.min(this.fuel, this.fuel - this.payFuel(0))
      throw this.reasonOf(thrown)
    }
  }

  private reasonOf(thrown: unknown): unknown {
    if (thrown instanceof CallAbort || thrown instanceof NitroError) return thrown
    // The engine's own stack overflows at a depth that differs between members, so that must never become a result.
    if (!(thrown instanceof this.wasm.RuntimeError)) return hostFailed(thrown)
    const stop = this.exported('~stop')()
    if (stop === stopReasons.depth) return tooDeep
    if (stop !== stopReasons.trap) this.spent = this.fuel
    return stop === stopReasons.fuel ? outOfFuel : trap
  }

  /** Resets the memory that the last run has written. */
  restore(): void {
    const [from, to] = this.written()
    if (from >= to) return
    const { image, imageAt, memory } = this
    memory.fill(0, from, to)
    const first = Math.max(from, imageAt)
    const last = Math.min(to, imageAt + image.length)
    if (first < last) memory.set(image.subarray(first - imageAt, last - imageAt), first)
    this.spent += (to - from) >> bulkShift
  }

  private written(): readonly [from: number, to: number] {
    return [this.low(), Math.min(this.high() + storeBytesMax, this.memory.length)]
  }

  /** For host functions: charges fuel. Throws a `CallAbort`. */
  pay(fuel: number): void {
    if (this.payFuel(Math.min(fuel, this.fuel + 1)) < 0) throw outOfFuel
  }

  /** For host functions: checks that a range is within the memory, and returns its address. Throws a `CallAbort`. */
  checkBounds(pointer: number, length: number): number {
    if ((pointer >>> 0) + (length >>> 0) > this.memory.length) throw outOfBounds
    return pointer
  }

  /** For host functions: writes at most `room` bytes to the memory. Throws a `CallAbort`. */
  write(bytes: Uint8Array, pointer: number, room: number): void {
    const at = this.checkBounds(pointer, room)
    const length = Math.min(bytes.length, room)
    if (length === 0) return
    this.mark(at)
    this.mark(at + length - 1)
    this.memory.set(length === bytes.length ? bytes : bytes.subarray(0, length), at)
  }
}
