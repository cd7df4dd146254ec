/** A rewritten module that runs. Each call finds memory and globals as the start function has left them. */
import { NitroError, emptyBytes, messageOf } from '../../base/index.ts'
import type { Value, Wasm, WasmFunction } from '../../base/index.ts'
import { stops, storeBytesMax } from './additions.ts'
import { bulkShift, i64 } from './opcodes.ts'
import type { Sliced } from './rewrite.ts'
import type { Sections } from './sections.ts'

/** Ends a call with a code. It is no `Error`, which would take longer to make than most calls do. */
export class Stop {
  readonly code: string
  /** A part of the result. */
  readonly details: Value

  constructor(code: string, details: Value = null) {
    this.code = code
    this.details = details
  }
}

const outOfFuel = new Stop('OutOfFuel')
const outOfBounds = new Stop('OutOfBounds')
const tooDeep = new Stop('TooDeep')
const trap = new Stop('Trap')

/** What a module imports, by module and name. */
export type Imports = Record<string, Record<string, WasmFunction>>

type Exported = (...args: readonly (number | bigint)[]) => unknown
type Integer = (value?: number) => number

/** The error of a machine that can't run what every other one can. */
export function hostFailed(cause: unknown): NitroError {
  return new NitroError('HostFailed', `this process failed to run a module: ${messageOf(cause)}`, { cause })
}

export class Instance {
  readonly memory: Uint8Array
  /** The fuel that the last call has taken, with its wiping. All of it after a trap that left no count. */
  spent = 0
  private readonly wasm: Wasm
  private readonly exports: Readonly<Record<string, unknown>>
  private readonly fuel: number
  private readonly stack: number
  private readonly begin: (fuel: number, room: number) => void
  private readonly payFuel: Integer
  private readonly mark: Integer
  private readonly low: Integer
  private readonly high: Integer
  /** What a call finds in memory from `imageAt` on; all else is zero. */
  private image: Uint8Array = emptyBytes
  private imageAt = 0

  /** Throws `HostFailed`. */
  constructor(wasm: Wasm, compiled: object, imports: Imports, { limits }: Sections) {
    this.wasm = wasm
    this.fuel = limits.fuel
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

  exported(name: string): Exported {
    return this.exports[name] as Exported
  }

  /**
   * Enters each function without room, so that it ends at once. Engines compile a function when it is first entered, and a call must
   * not wait for that. Throws `HostFailed`.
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

  /** Runs the start function, and keeps what it leaves for all calls. Throws as {@link run}. */
  start({ data, start }: Sections): void {
    this.run(start === undefined ? () => undefined : this.exported(`~${start}`))
    this.keep(data.from, data.to)
  }

  /** Makes the globals and what the last run has written, and this range, the state that calls begin with. */
  keep(from = Infinity, to = 0): void {
    const [low, high] = this.written()
    const { image, imageAt } = this
    const begins = Math.min(from, low < high ? low : Infinity, image.length > 0 ? imageAt : Infinity)
    const ends = Math.max(to, low < high ? high : 0, imageAt + image.length)
    this.imageAt = Math.min(begins, ends)
    this.image = this.memory.slice(this.imageAt, ends)
    this.exported('~save')()
  }

  /** Runs a function, after which {@link wipe} or {@link keep} is due. Throws a `Stop`, `HostFailed`, or what an import has thrown. */
  run<Result>(work: () => Result): Result {
    this.begin(this.fuel, this.stack)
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
    if (thrown instanceof Stop || thrown instanceof NitroError) return thrown
    // The end of the engine's own stack comes at a depth that differs between members, so it must never be an answer.
    if (!(thrown instanceof this.wasm.RuntimeError)) return hostFailed(thrown)
    const stop = this.exported('~stop')()
    if (stop === stops.depth) return tooDeep
    if (stop !== stops.trap) this.spent = this.fuel
    return stop === stops.fuel ? outOfFuel : trap
  }

  /** Puts back what the last run has written. */
  wipe(): void {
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

  /** For imports: takes fuel. Throws a `Stop`. */
  pay(fuel: number): void {
    if (this.payFuel(Math.min(fuel, this.fuel + 1)) < 0) throw outOfFuel
  }

  /** For imports: the address at which a pointer and a length of the module begin. Throws a `Stop`. */
  within(pointer: number, length: number): number {
    if ((pointer >>> 0) + (length >>> 0) > this.memory.length) throw outOfBounds
    return pointer
  }

  /** For imports: writes as much as there is room for. Throws a `Stop`. */
  write(bytes: Uint8Array, pointer: number, room: number): void {
    const at = this.within(pointer, room)
    const length = Math.min(bytes.length, room)
    if (length === 0) return
    this.mark(at)
    this.mark(at + length - 1)
    this.memory.set(length === bytes.length ? bytes : bytes.subarray(0, length), at)
  }
}
