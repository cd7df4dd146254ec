/**
 * What a module may be and do. These decide answers, so they belong to the rules of flag 8: other values need another flag. The bounds
 * of the shape keep the time and memory small that an engine takes to compile the worst module, and lie below those of every engine.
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
  /** Places of the table, and what all segments put there. */
  elements: 10_000,
  dataSegments: 10_000,
  /** Pages of memory. */
  pages: 256,
  functionBytes: 128 * 1024,
  /** Of a function, with its parameters. */
  locals: 1024,
  operands: 1024,
  /** Blocks within blocks. */
  nesting: 1024,
  /** Of a function: its branches, blocks, calls and stores, each times the locals and operands that a compiler has to follow there. */
  tangle: 1_000_000,
  /** Of a function: its instructions that branch, call, may trap or get code added, some of them counted several times. */
  forks: 10_000,
  fuel: moduleLimits.fuel as number,
  /** What the frames of a call may weigh together. A unit is at most 10 bytes of the engine's stack. */
  stack: 65_536,
}

/** As {@link wasmLimits}; tests have others. */
export type WasmLimits = Readonly<typeof wasmLimits>
