/**
 * The limits on the size, structure and execution of deployed WebAssembly modules. They affect results, so they are
 * fixed by flag 8, and other values need another flag. The structural limits bound the time and memory for compiling
 * the worst module, and are below every engine's own limits.
 */
import { moduleLimits } from '../format/module-codec.ts'

/** Fixed by the format. */
export const wasmPageBytes = 65_536

/** Bounds of a module and of its calls. */
export const wasmLimits = {
  /** A module without its custom sections. */
  bytes: moduleLimits.bytes,
  sections: 100,
  /** V8 keeps each type that it has seen until the process ends, so these two are low. */
  types: 200,
  /** Parameters and results of all types together. */
  typeValues: 2000,
  parameters: 64,
  results: 16,
  imports: 100,
  functions: 8192,
  globals: 1000,
  exports: 1000,
  /** The size of the table, and the total number of elements in all segments. */
  elements: 10_000,
  dataSegments: 10_000,
  /** Pages of memory. */
  pages: 256,
  functionBytes: 128 * 1024,
  /** Per function, including its parameters. */
  locals: 1024,
  operands: 1024,
  /** The nesting depth of blocks. */
  nesting: 1024,
  /**
   * The complexity of one function: its branches, blocks, calls and stores, each multiplied by the locals and operands
   * that a compiler must track there.
   */
  tangle: 1_000_000,
  /** Per function, a weighted count of the instructions that branch, call, may trap or are instrumented. */
  forks: 10_000,
  fuel: moduleLimits.fuel as number,
  /** The total weight of the stack frames of a call. A unit is at most 10 bytes of the engine's stack. */
  stack: 65_536,
}

/** As {@link wasmLimits}; tests have others. */
export type WasmLimits = Readonly<typeof wasmLimits>
