/**
 * The globals and functions that instrumentation adds to a WebAssembly module. They are appended after the module's
 * own, so that no index changes. They track a call's fuel, its remaining stack (`room`) and the memory range that it
 * has written, and hold the initial value of each mutable global.
 */
import type { CodeWriter } from './code-writer.ts'
import { wasmPageBytes } from './limits.ts'
import { i32, op } from './opcodes.ts'
import type { Sections, Signature } from './sections.ts'

/**
 * The values of the `stop` global, which records why a call trapped. `trap` is the module's own `unreachable`; 0 is any
 * other trap.
 */
export const stopReasons = { fuel: 1, depth: 2, trap: 3 } as const

/** The written range grows in steps of this many bytes, so that most stores already fall within it. */
const markBytes = 256
/** A store may reach so far beyond the address that was marked. */
export const storeBytesMax = 8

const globalNames = ['fuel', 'room', 'stop', 'low', 'high', 'pages'] as const

/** The added functions, which are exported with a `~` before their names. */
export const addedFunctions = {
  /** Resets the globals, and sets the fuel and stack budget for a call. */
  begin: { takes: [i32, i32], gives: [] },
  /** Saves the current globals as the initial values for every call. */
  save: { takes: [], gives: [] },
  /** Subtracts fuel and returns the remainder. */
  pay: { takes: [i32], gives: [i32] },
  /** Widens the written range to an address. */
  mark: { takes: [i32], gives: [] },
  low: { takes: [], gives: [i32] },
  high: { takes: [], gives: [i32] },
  stop: { takes: [], gives: [i32] },
} as const satisfies Record<string, Signature>

type FunctionName = keyof typeof addedFunctions

/** The indexes and the code of the additions to one module. */
export class Additions {
  readonly globals: Readonly<Record<(typeof globalNames)[number], number>>
  readonly functions: Readonly<Record<FunctionName, number>>
  /** The size of the memory. All of it is allocated at the start, so growing cannot fail on one member only. */
  readonly pages: number
  /** The function types with several results. Each gets an added block type with these results and no parameters. */
  readonly resultTypes: readonly Signature[]
  private readonly module: Sections
  /** The globals that change, each followed by the index of its copy. */
  private readonly copies: readonly (readonly [global: number, copy: number])[]

  constructor(module: Sections) {
    const { functions, globals, limits, memory, types } = module
    this.module = module
    this.globals = indexes(globalNames, globals.length)
    this.functions = indexes(Object.keys(addedFunctions) as FunctionName[], functions.length)
    this.pages = memory === undefined ? 0 : Math.min(memory.most ?? limits.pages, limits.pages)
    this.resultTypes = types.filter(({ gives }) => gives.length > 1)
    const changing = [...globals.flatMap(({ isMutable }, at) => (isMutable ? [at] : [])), this.globals.pages]
    this.copies = changing.map((global, at) => [global, globals.length + globalNames.length + at])
  }

  get globalCount(): number {
    return globalNames.length + this.copies.length
  }

  /** The types that are added: those of the functions, then the result types. */
  get types(): readonly Signature[] {
    return [...Object.values(addedFunctions), ...this.resultTypes.map(({ gives }) => ({ takes: [], gives }))]
  }

  /** The index of the added block type that has the results of this function type. */
  resultType(type: Signature): number {
    return this.module.types.length + Object.keys(addedFunctions).length + this.resultTypes.indexOf(type)
  }

  writeGlobals(out: CodeWriter): void {
    const { globals, memory } = this.module
    const integer = (value: number): unknown => out.op(i32, 1).int(value).op(op.end)
    for (const name of globalNames) integer(name === 'pages' ? (memory?.least ?? 0) : 0)
    for (const [global] of this.copies) {
      const own = globals[global]
      if (own === undefined) integer(memory?.least ?? 0)
      else out.raw(own.bytes)
    }
  }

  writeBodies(out: CodeWriter): void {
    const { fuel, high, low, room, stop } = this.globals
    const memoryBytes = this.pages * wasmPageBytes
    const bodies: Readonly<Record<FunctionName, () => unknown>> = {
      begin: () => {
        for (const [global, copy] of this.copies) out.getGlobal(copy).setGlobal(global)
        out.get(0).setGlobal(fuel).get(1).setGlobal(room).int(0).setGlobal(stop)
        out.int(memoryBytes).setGlobal(low).int(0).setGlobal(high)
      },
      save: () => {
        for (const [global, copy] of this.copies) out.getGlobal(global).setGlobal(copy)
      },
      pay: () => out.getGlobal(fuel).get(0).op(op.sub).setGlobal(fuel).getGlobal(fuel),
      mark: () => this.mark(out, 0),
      low: () => out.getGlobal(low),
      high: () => out.getGlobal(high),
      stop: () => out.getGlobal(stop),
    }
    for (const name of Object.keys(addedFunctions) as FunctionName[]) {
      const blank = out.placeholder()
      out.u8(0)
      bodies[name]()
      out.op(op.end).fillLength(blank)
    }
  }

  /** Widens the written range to the address in a local. A store beyond the memory traps, so such an address is passed over. */
  mark(out: CodeWriter, address: number): void {
    const { high, low } = this.globals
    out.get(address).int(this.pages * wasmPageBytes)
    out.op(op.ltU).when()
    out.get(address).int(-markBytes).op(op.and).getGlobal(low)
    out.get(address).getGlobal(low).op(op.ltU).op(op.select).setGlobal(low)
    out.get(address).int(-markBytes).op(op.and).int(markBytes).op(op.add).getGlobal(high)
    out.get(address).getGlobal(high).op(op.geU).op(op.select).setGlobal(high)
    out.op(op.end)
  }
}

function indexes<Name extends string>(names: readonly Name[], first: number): Record<Name, number> {
  return Object.fromEntries(names.map((name, at) => [name, first + at])) as Record<Name, number>
}
