/**
 * The WebAssembly instructions that deployed modules may use, with their operand types and fuel prices, and the error
 * messages for forbidden instructions.
 */

/** Types of values, as the binary form has them. */
export const [i32, i64, f32, f64] = [0x7f, 0x7e, 0x7d, 0x7c] as const

/** The type of a block without parameters or results. */
export const voidBlock = 0x40

export const op = {
  unreachable: 0x00,
  nop: 0x01,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  else: 0x05,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  select: 0x1b,
  typedSelect: 0x1c,
  localGet: 0x20,
  localSet: 0x21,
  localTee: 0x22,
  globalGet: 0x23,
  globalSet: 0x24,
  firstLoad: 0x28,
  firstStore: 0x36,
  lastStore: 0x3e,
  memorySize: 0x3f,
  memoryGrow: 0x40,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  ltS: 0x48,
  ltU: 0x49,
  gtU: 0x4b,
  geU: 0x4f,
  f32Eq: 0x5b,
  f64Eq: 0x61,
  add: 0x6a,
  sub: 0x6b,
  and: 0x71,
  or: 0x72,
  shl: 0x74,
  shrU: 0x76,
  i64DivS: 0x7f,
  f32Copysign: 0x98,
  f64Copysign: 0xa6,
  bitsOfF32: 0xbc,
  bitsOfF64: 0xbd,
  // Prefixed instructions are represented here as `prefix * 0x100 + number`.
  prefix: 0xfc,
  memoryCopy: 0xfc0a,
  memoryFill: 0xfc0b,
} as const

/** The fuel for instructions that are not in the table below. A unit is meant to take 4 ns at worst. */
export const prices = { plain: 1, load: 3, table: 2, call: 4, indirect: 8, grow: 4, bulk: 12, saturate: 4 } as const

/** Copying and filling cost a unit for each 2^3 bytes. */
export const bulkShift = 3

/**
 * Reading from this address on costs 2^5 more. The memory below it fits into the caches of a processor, and holds the
 * stack, the data and some heap of usual programs; a load that misses the caches takes fifty times as long as one that
 * does not.
 */
export const far = { address: 1536 * 1024, shift: 5 } as const

/**
 * Values may have to be moved at function entry and where control flow merges. That costs a unit per 2^5 locals and
 * operands.
 */
export const mergeShift = 5

/** An instruction without immediates that takes one or two values of a type and gives one. */
export interface Operator {
  readonly takes: number
  readonly count: number
  readonly gives: number
  readonly price: number
}

type Row = readonly [first: number, last: number, takes: number, count: number, gives: number, price: number]

/** Later rows correct earlier ones. */
const rows: readonly Row[] = [
  // comparisons
  [0x45, 0x45, i32, 1, i32, 1],
  [0x46, 0x4f, i32, 2, i32, 1],
  [0x50, 0x50, i64, 1, i32, 1],
  [0x51, 0x5a, i64, 2, i32, 1],
  [0x5b, 0x60, f32, 2, i32, 1],
  [0x61, 0x66, f64, 2, i32, 1],
  // integers, and their division
  [0x67, 0x69, i32, 1, i32, 1],
  [0x6a, 0x78, i32, 2, i32, 1],
  [0x6d, 0x70, i32, 2, i32, 12],
  [0x79, 0x7b, i64, 1, i64, 1],
  [0x7c, 0x8a, i64, 2, i64, 1],
  [0x7f, 0x82, i64, 2, i64, 24],
  // floats, their roots, products and quotients, which some processors take long for if they are denormal
  [0x8b, 0x91, f32, 1, f32, 2],
  [0x91, 0x91, f32, 1, f32, 10],
  [0x92, 0x98, f32, 2, f32, 2],
  [0x94, 0x95, f32, 2, f32, 8],
  [0x99, 0x9f, f64, 1, f64, 2],
  [0x9f, 0x9f, f64, 1, f64, 16],
  [0xa0, 0xa6, f64, 2, f64, 2],
  [0xa2, 0xa2, f64, 2, f64, 8],
  [0xa3, 0xa3, f64, 2, f64, 12],
  // conversions
  [0xa7, 0xa7, i64, 1, i32, 1],
  [0xa8, 0xa9, f32, 1, i32, 4],
  [0xaa, 0xab, f64, 1, i32, 4],
  [0xac, 0xad, i32, 1, i64, 1],
  [0xae, 0xaf, f32, 1, i64, 4],
  [0xb0, 0xb1, f64, 1, i64, 4],
  [0xb2, 0xb3, i32, 1, f32, 3],
  [0xb4, 0xb5, i64, 1, f32, 3],
  [0xb6, 0xb6, f64, 1, f32, 2],
  [0xb7, 0xb8, i32, 1, f64, 3],
  [0xb9, 0xba, i64, 1, f64, 3],
  [0xbb, 0xbb, f32, 1, f64, 2],
  [0xbc, 0xbc, f32, 1, i32, 1],
  [0xbd, 0xbd, f64, 1, i64, 1],
  [0xbe, 0xbe, i32, 1, f32, 1],
  [0xbf, 0xbf, i64, 1, f64, 1],
  // sign extensions
  [0xc0, 0xc1, i32, 1, i32, 1],
  [0xc2, 0xc4, i64, 1, i64, 1],
]

/** By opcode. */
export const operators: readonly (Operator | undefined)[] = Array.from({ length: 256 }, (_, code) => {
  const row = rows.findLast(([first, last]) => first <= code && code <= last)
  return row && { takes: row[2], count: row[3], gives: row[4], price: row[5] }
})

/** The type of each load and then of each store, from `op.firstLoad` on. */
export const accessTypes: readonly number[] = [
  i32,
  i64,
  f32,
  f64,
  i32,
  i32,
  i32,
  i32,
  i64,
  i64,
  i64,
  i64,
  i64,
  i64,
  i32,
  i64,
  f32,
  f64,
  i32,
  i32,
  i64,
  i64,
  i64,
]

/** Likewise the logarithm of their widths, which is the greatest alignment that they may name. */
export const accessWidths: readonly number[] = [2, 3, 2, 3, 0, 0, 1, 1, 0, 0, 1, 1, 2, 2, 2, 3, 2, 3, 0, 1, 0, 1, 2]

/** Why a part of WebAssembly is refused, and what to do. */
export const refusals = {
  simd: 'SIMD is not allowed; build without -msimd128',
  threads: 'threads are not allowed; build without -matomics and without shared memory',
  passive: 'passive segments are not allowed; build without -matomics and without shared memory',
  tailCalls: 'tail calls are not allowed; build without -mtail-call',
  exceptions: 'exceptions are not allowed; build with -fno-exceptions, or with panic=abort',
  references: 'references are not allowed; build without externref and without instructions for tables',
  collection: "the engine's garbage collection is not allowed; build for linear memory",
  wideMemory: '64-bit memory is not allowed; build for wasm32',
} as const

const refusedCodes: readonly (readonly [reason: string, codes: readonly number[]])[] = [
  [refusals.simd, [0xfd]],
  [refusals.threads, [0xfe]],
  [refusals.passive, [0xfc08, 0xfc09, 0xfc0c, 0xfc0d]],
  [refusals.tailCalls, [0x12, 0x13, 0x15]],
  [refusals.exceptions, [0x06, 0x07, 0x08, 0x09, 0x0a, 0x18, 0x19, 0x1f]],
  [refusals.references, [0x14, 0x25, 0x26, 0xd0, 0xd1, 0xd2, 0xd3, 0xd4, 0xd5, 0xd6, 0xfc0e, 0xfc0f, 0xfc10, 0xfc11]],
  [refusals.collection, [0xfb]],
]

/** The error message for a forbidden instruction. */
export function refusalOf(code: number): string {
  const known = refusedCodes.find(([, codes]) => codes.includes(code))
  return known?.[0] ?? `instruction 0x${code.toString(16)} is not known; build for WebAssembly 2.0 without SIMD`
}
