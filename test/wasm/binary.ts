/**
 * Encodes WebAssembly modules directly as bytes, where they are too many or too large for the text format. It shares no
 * code with the product.
 */
import { op } from '../../execution/wasm/opcodes.ts'
import type { Signature } from '../../execution/wasm/sections.ts'

/** Bytes, in any nesting. */
export type Bytes = number | readonly Bytes[]

export interface Body {
  readonly type: number
  readonly locals?: readonly number[]
  /** Without the last `end`. */
  readonly code: Bytes
}

export interface Parts {
  readonly types: readonly Signature[]
  readonly functions: readonly Body[]
  /** The functions in the table, which has one extra slot. */
  readonly table?: readonly number[]
  readonly memory?: readonly [least: number, most?: number]
  /** Each is mutable, and begins with this constant. */
  readonly globals?: readonly (readonly [type: number, constant: Bytes])[]
  readonly exports?: readonly (readonly [name: string, kind: number, index: number])[]
  readonly start?: number
  readonly data?: readonly (readonly [at: number, bytes: Bytes])[]
}

export function flat(bytes: Bytes, into: number[] = []): number[] {
  if (typeof bytes === 'number') into.push(bytes)
  else for (const part of bytes) flat(part, into)
  return into
}

export function unsigned(value: number): Bytes {
  return value < 0x80 ? value : [(value & 0x7f) | 0x80, unsigned(value >>> 7)]
}

export function signed(value: bigint): Bytes {
  const low = Number(value & 0x7fn)
  return value >= -0x40n && value < 0x40n ? low : [low | 0x80, signed(value >> 7n)]
}

export const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at))
export const int = (value: number): Bytes => [op.i32Const, signed(BigInt(value | 0))]
export const get = (local: number): Bytes => [op.localGet, unsigned(local)]
export const set = (local: number): Bytes => [op.localSet, unsigned(local)]
export const call = (index: number): Bytes => [op.call, unsigned(index)]
export const vector = (items: readonly Bytes[]): Bytes => [unsigned(items.length), items]
export const sized = (bytes: Bytes): Bytes => vector(flat(bytes))
export const header: Bytes = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]

/** Encodes a module. By default, its first function is exported as the method `run`. */
export function binary(parts: Parts): Uint8Array<ArrayBuffer> {
  const { types, functions, table, memory, globals = [], exports = [['run', 0, 0]], start, data = [] } = parts
  const section = (id: number, items: readonly Bytes[]): Bytes => (items.length === 0 ? [] : [id, sized(vector(items))])
  const sections = {
    types: types.map(({ takes, gives }) => [0x60, vector(takes), vector(gives)]),
    functions: functions.map(({ type }) => unsigned(type)),
    table: table === undefined ? [] : [[0x70, 0, unsigned(table.length + 1)]],
    memory: memory === undefined ? [] : [[memory.length - 1, memory.map((pages = 0) => unsigned(pages))]],
    globals: globals.map(([type, constant]) => [type, 1, constant, op.end]),
    exports: exports.map(([name, kind, index]) => [sized([...Buffer.from(name)]), kind, unsigned(index)]),
    elements: table === undefined ? [] : [[0, int(0), op.end, vector(table.map(unsigned))]],
    code: functions.map(({ locals = [], code }) => sized([groupsOf(locals), code, op.end])),
    data: data.map(([at, bytes]) => [0, int(at), op.end, sized(bytes)]),
  }
  return Uint8Array.from(
    flat([
      [header, section(1, sections.types), section(3, sections.functions), section(4, sections.table)],
      [section(5, sections.memory), section(6, sections.globals), section(7, sections.exports)],
      start === undefined ? [] : [8, sized(unsigned(start))],
      [section(9, sections.elements), section(10, sections.code), section(11, sections.data)],
    ]),
  )
}

function groupsOf(locals: readonly number[]): Bytes {
  const starts = locals.flatMap((type, at) => (type === locals[at - 1] ? [] : [[at, type] as const]))
  return vector(starts.map(([at, type], group) => [unsigned((starts[group + 1]?.[0] ?? locals.length) - at), type]))
}
